/* compare.c: `assay compare`, which tests several journal designs under the same faults. Each design gets
 * thousands of seeds in the simulator, then one run on real processes. */
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/program.h"
#include "harness/judge/verdict/reader.h"
#include "harness/master/compare/compare.h"
#include "harness/store/store.h"
#include "master/shared/shared_journal.h"
#include "nemesis/nemesis.h"

#define DESIGNS_MAX 8
#define COMMAND_TIMEOUT_NS (3600 * NS_PER_S)
#define HEARTBEATS 6 /* heartbeats per Raft election timeout */

struct design {
  char name[32]; /* "raft" or the name of a fence */
  bool is_raft, is_safe;
  /* Results from the simulator. */
  int64_t failed, first_seed;
  /* Plan file and directory of the first failure that the simulator shrank; "" if there is none. */
  char plan[4096], directory[4096];
  int64_t faults, operations;
  /* Results from the run on real processes. */
  char verdict[16], run[4096];
  int64_t installed;
  double creates;
  int64_t p99_ns;
  struct primary_gaps gaps;
};

struct compare {
  const char *designs_text, *seeds, *families, *store;
  int64_t time_ns, detect_ns, seed, fault_duration_ns;
  bool no_processes, json;
  struct design designs[DESIGNS_MAX];
  size_t count;
};

/* -- Running other assay commands ------------------------------------------------------------------------ */

static void add_journal(struct words *words, const struct design *design) {
  if (design->is_raft)
    return;
  words_add(words, "--journal=shared");
  words_add(words, "--fence=%s", design->name);
}

/* Runs the command in `words` and returns the JSON objects that it prints, one per line, in the array
 * *objects. An exit code that stands for a verdict is not an error. */
static int run_words(const struct compare *compare, struct words *words, json_t **objects,
                     struct error *error) {
  char *directory = path_join(compare->store, "compare"), *output = path_join(directory, "output"),
       *log = path_join(directory, "log");
  struct bytes text = {0};
  int end = 0, status = directory_make(directory, error);
  const int fd = file_create(output), errors = file_create(log);
  if (status == 0 && (fd < 0 || errors < 0))
    status = error_set_errno(error, ERR_IO, "cannot write in %s", directory);
  if (status == 0)
    status = program_run(words->items, NULL, fd, errors, COMMAND_TIMEOUT_NS, &end, error);
  if (status == 0 && (!WIFEXITED(end) || WEXITSTATUS(end) >= EXIT_HARNESS)) {
    char *tail = file_tail(log, 3, "  ");
    status = error_set(error, ERR_UNAVAILABLE,
                       "assay %s failed; last lines of %s:\n"
                       "%s",
                       words->items[1], log, tail);
    free(tail);
  }
  if (status == 0)
    status = file_read(output, &text, error);
  bytes_append_u8(&text, 0);
  *objects = json_array();
  for (char *at = (char *)text.data, *line; (line = strsep(&at, "\n"));)
    if (*line == '{')
      json_array_append_new(*objects, json_loads(line, 0, NULL));
  bytes_free(&text);
  close(fd);
  close(errors);
  unlink(output);
  free(output);
  free(log);
  free(directory);
  words_free(words);
  return status;
}

/* ---- The simulator ---- */

static void keep_smallest(struct design *design, const json_t *found) {
  if (design->plan[0] || !json_is_true(json_object_get(found, "shrunk")))
    return;
  snprintf(design->plan, sizeof design->plan, "%s", document_string(found, "plan", ""));
  snprintf(design->directory, sizeof design->directory, "%s", document_string(found, "trace", ""));
  design->faults = document_integer(found, "plan_faults", 0);
  design->operations = document_integer(found, "counterexample_operations", 0);
}

static int simulate_design(const struct compare *compare, struct design *design, struct error *error) {
  struct words words = {0};
  json_t *objects, *found;
  size_t i;
  program_add_own(&words, "assay", "sim");
  words_add(&words, "--seeds=%s", compare->seeds);
  words_add(&words, "--nodes=3");
  words_add(&words, "--faults=network,process");
  add_journal(&words, design);
  words_add(&words, "--store=%s/compare/%s", compare->store, design->name);
  words_add(&words, "--details=1");
  words_add(&words, "--json");
  const int status = run_words(compare, &words, &objects, error);
  json_array_foreach(objects, i, found) {
    if (!json_object_get(found, "seeds")) {
      design->first_seed = design->first_seed ? design->first_seed : document_integer(found, "seed", 0);
      keep_smallest(design, found);
      continue;
    }
    design->failed = document_integer(found, "failed", 0);
  }
  json_decref(objects);
  return status;
}

/* Replays a plan with the Raft journal, and sets *failed if it also fails there. */
static int try_on_raft(const struct compare *compare, const char *plan, bool *failed, struct error *error) {
  struct words words = {0};
  json_t *objects;
  program_add_own(&words, "assay", "sim");
  words_add(&words, "--plan=%s", plan);
  words_add(&words, "--store=%s/compare/raft", compare->store);
  words_add(&words, "--details=0");
  words_add(&words, "--json");
  const int status = run_words(compare, &words, &objects, error);
  const json_t *totals = json_array_get(objects, json_array_size(objects) - 1);
  *failed = document_integer(totals, "failed", 1) > 0;
  json_decref(objects);
  return status;
}

/* ---- Processes ---- */

static void read_result(struct design *design, const json_t *result) {
  const json_t *create = json_object_get(json_object_get(result, "per_operation"), "create"), *fault;
  const char *name;
  snprintf(design->verdict, sizeof design->verdict, "%s", result_verdict_name(result, "unknown"));
  snprintf(design->run, sizeof design->run, "%s", document_string(result, "run", ""));
  const double seconds = json_number_value(json_object_get(result, "seconds"));
  design->creates = seconds > 0 ? (double)document_integer(create, "ok", 0) / seconds : 0;
  design->p99_ns = document_integer(create, "p99_ns", 0);
  json_object_foreach(json_object_get(result, "faults"), name, fault) design->installed +=
      document_integer(fault, "installed", 0);
}

static int run_design(const struct compare *compare, struct design *design, struct error *error) {
  struct words words = {0};
  json_t *objects;
  const int64_t detect_ms = compare->detect_ns / NS_PER_MS;
  program_add_own(&words, "assay", "run");
  words_add(&words, "--nodes=3");
  words_add(&words, "--time=%" PRId64 "ns", compare->time_ns);
  words_add(&words, "--nemesis=%s", compare->families);
  words_add(&words, "--seed=%" PRId64, compare->seed);
  words_add(&words, "--fault-duration=%" PRId64 "ns", compare->fault_duration_ns);
  words_add(&words, "--store=%s/compare/%s", compare->store, design->name);
  add_journal(&words, design);
  if (design->is_raft) {
    words_add(&words, "--master-flag=--election-timeout=%" PRId64, detect_ms);
    words_add(&words, "--master-flag=--heartbeat=%" PRId64, detect_ms / HEARTBEATS);
  } else {
    words_add(&words, "--session-timeout=%" PRId64 "ms", detect_ms);
  }
  words_add(&words, "--json");
  const int status = run_words(compare, &words, &objects, error);
  if (status == 0)
    read_result(design, json_array_get(objects, json_array_size(objects) - 1));
  json_decref(objects);
  return status == 0 ? primary_gaps_read(design->run, &design->gaps, error) : status;
}

/* -- Output ---------------------------------------------------------------------------------------------- */

static const char *full_name(const struct design *design, char out[64]) {
  snprintf(out, 64, design->is_raft ? "Raft" : "ZooKeeper + %s", design->name);
  return out;
}

static void print_design(const struct compare *compare, const struct design *design) {
  char name[64], found[64];
  if (design->failed > 0)
    snprintf(found, sizeof found, "%" PRId64 ", first seed %" PRId64, design->failed, design->first_seed);
  else
    snprintf(found, sizeof found, "0");
  printf("%-20s  %-20s", full_name(design, name), found);
  if (!compare->no_processes)
    printf("  %-8s %6" PRId64 "  %7.1f s  %5.1f/%4.1f s  %9.1f s  %9.0f  %6.0f ms", design->verdict,
           design->installed, (double)design->gaps.without_ns / 1e9, (double)design->gaps.median_ns / 1e9,
           (double)design->gaps.max_ns / 1e9, (double)design->gaps.two_ns / 1e9, design->creates,
           (double)design->p99_ns / 1e6);
  printf("\n");
  fflush(stdout);
}

static void print_head(const struct compare *compare) {
  printf("%-20s  %-20s", "design", "failing seeds");
  if (!compare->no_processes)
    printf("  %-8s %6s  %9s  %12s  %11s  %9s  %9s", "verdict", "faults", "no primary", "p50/max",
           "2 primaries", "creates/s", "p99");
  printf("\n");
  fflush(stdout);
}

static int print_smallest(const struct compare *compare, const struct design *design, struct error *error) {
  char name[64], *path = path_join(design->directory, "explanation.txt");
  struct bytes text = {0};
  bool fails_too;
  int status = file_read(path, &text, error);
  free(path);
  if (status == 0)
    status = try_on_raft(compare, design->plan, &fails_too, error);
  if (status == 0)
    printf("\n"
           "%s, smallest failure: %" PRId64 " fault%s and %" PRId64 " operations   %s/sequence.svg\n"
           "  %.*s\n"
           "the same plan on Raft: %s\n",
           full_name(design, name), design->faults, design->faults == 1 ? "" : "s", design->operations,
           design->directory, (int)text.size, (const char *)text.data,
           fails_too ? "also a violation" : "no violation");
  bytes_free(&text);
  return status;
}

static json_t *design_json(const struct compare *compare, const struct design *design) {
  json_t *object =
      json_pack("{s:s, s:b, s:I, s:s?}", "design", design->name, "holds", design->is_safe, "violations",
                (json_int_t)design->failed, "plan", design->plan[0] ? design->plan : NULL);
  if (!compare->no_processes)
    json_object_update_new(object, json_pack("{s:s, s:s, s:I, s:f, s:I, s:I, s:I, s:I, s:I}", "verdict",
                                             design->verdict, "run", design->run, "faults",
                                             (json_int_t)design->installed, "creates_per_second",
                                             design->creates, "create_p99_ns", (json_int_t)design->p99_ns,
                                             "without_primary_ns", (json_int_t)design->gaps.without_ns,
                                             "failover_p50_ns", (json_int_t)design->gaps.median_ns,
                                             "failover_max_ns", (json_int_t)design->gaps.max_ns,
                                             "two_primaries_ns", (json_int_t)design->gaps.two_ns));
  return object;
}

/* -- Saving the comparison ------------------------------------------------------------------------------- */

/* Returns the path of a run's or seed's directory relative to STORE/compare, which is its last three
 * components. */
static json_t *from_compare(const char *directory) {
  const char *at = directory + strlen(directory);
  for (int slashes = 0; at > directory && (at[-1] != '/' || ++slashes < 3);)
    at--;
  return *at ? document_text(at) : json_null();
}

static json_t *comparison_json(const struct compare *compare, const char *began, bool expected) {
  char name[64];
  json_t *designs = json_array();
  for (const struct design *design = compare->designs; design < compare->designs + compare->count; design++) {
    json_t *object = design_json(compare, design);
    json_object_update_new(object,
                           json_pack("{s:s, s:o, s:o}", "title", full_name(design, name), "run",
                                     from_compare(design->run), "smallest", from_compare(design->directory)));
    json_array_append_new(designs, object);
  }
  return json_pack("{s:s, s:b, s:s, s:s*, s:o}", "began", began, "expected", expected, "seeds",
                   compare->seeds, "nemesis", compare->no_processes ? NULL : compare->families, "designs",
                   designs);
}

static int keep(const struct compare *compare, time_t began, bool expected, struct error *error) {
  char stamp[32], text[32], directory[4096];
  struct tm utc;
  gmtime_r(&began, &utc);
  strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &utc);
  strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc);
  snprintf(directory, sizeof directory, "%s/compare/%s", compare->store, stamp);
  for (int attempt = 2; mkdir(directory, 0755) != 0; attempt++) {
    if (errno != EEXIST || attempt == 1000)
      return error_set_errno(error, ERR_IO, "cannot create directory %s", directory);
    snprintf(directory, sizeof directory, "%s/compare/%s-%d", compare->store, stamp, attempt);
  }
  json_t *document = comparison_json(compare, text, expected);
  const int status = document_write_in(directory, COMPARISON_FILE, document, error);
  json_decref(document);
  return status;
}

/* ---- The command ---- */

static int add_design(struct compare *compare, const char *name, struct error *error) {
  struct design *design = &compare->designs[compare->count];
  enum shared_fence fence = FENCE_SLOTS;
  if (compare->count == DESIGNS_MAX)
    return error_set(error, ERR_BAD_INPUT, "--designs accepts at most %d designs", DESIGNS_MAX);
  design->is_raft = strcmp(name, "raft") == 0;
  if (!design->is_raft && (!*name || shared_fence_find(name, &fence, NULL) != 0))
    return error_set(error, ERR_BAD_INPUT,
                     "--designs accepts raft and the fences none, names, quiet, epoch, look and "
                     "slots, not '%s'",
                     name);
  design->is_safe = design->is_raft || shared_fence_holds(fence);
  snprintf(design->name, sizeof design->name, "%s", name);
  compare->count++;
  return 0;
}

static int parse_designs(struct compare *compare, struct error *error) {
  char *text = xstrdup(compare->designs_text), *at = text;
  int status = 0;
  for (const char *name; status == 0 && (name = strsep(&at, ","));)
    status = add_design(compare, name, error);
  free(text);
  return status;
}

/* Returns true if the result is as expected: a safe design had no violation, or an unsafe one had at least
 * one. */
static bool is_expected(const struct compare *compare, const struct design *design) {
  const bool broke =
      design->failed > 0 || (!compare->no_processes && strcmp(design->verdict, "invalid") == 0);
  return broke != design->is_safe;
}

static int compare_all(void *context, struct error *error) {
  struct compare *compare = context;
  int status = parse_designs(compare, error);
  const time_t began = time(NULL);
  bool expected = true;
  if (status == 0 && !compare->json)
    print_head(compare);
  json_t *all = json_array();
  for (size_t i = 0; status == 0 && i < compare->count; i++) {
    struct design *design = &compare->designs[i];
    status = simulate_design(compare, design, error);
    if (status == 0 && !compare->no_processes)
      status = run_design(compare, design, error);
    if (status != 0)
      break;
    expected &= is_expected(compare, design);
    json_array_append_new(all, design_json(compare, design));
    if (!compare->json)
      print_design(compare, design);
  }
  if (status == 0 && compare->json)
    document_print(json_incref(all));
  json_decref(all);
  if (status == 0)
    status = keep(compare, began, expected, error);
  for (size_t i = 0; status == 0 && !compare->json && i < compare->count; i++)
    if (compare->designs[i].plan[0]) {
      status = print_smallest(compare, &compare->designs[i], error);
      break;
    }
  if (status != 0)
    return status;
  return expected ? 0 : 1;
}

int compare_command(int argc, char **argv) {
  struct compare compare = {.designs_text = "names,slots,raft",
                            .seeds = "1..1000",
                            .families = "partition,pause,kill",
                            .store = "store",
                            .time_ns = 60 * NS_PER_S,
                            .detect_ns = 2 * NS_PER_S,
                            .fault_duration_ns = 6 * NS_PER_S,
                            .seed = 1};
  const struct flag flags[] = {
      {"designs", FLAG_STRING, &compare.designs_text, "NAME,…",
       "designs to compare: raft, or fences of the shared journal: none, names, quiet, epoch, look, slots (default names,slots,raft)",
       0, 0},
      {"seeds", FLAG_STRING, &compare.seeds, "A..B", "range of simulator seeds (default 1..1000)", 0, 0},
      {"no-processes", FLAG_BOOL, &compare.no_processes, NULL, "use only the simulator", 0, 0},
      {"time", FLAG_DURATION, &compare.time_ns, "TIME",
       "duration of the load on real processes, per design (default 60s)", 1e9, 86400e9},
      {"nemesis", FLAG_STRING, &compare.families, "FAULTS",
       "faults to inject into the real processes (default partition,pause,kill)", 0, 0},
      {"seed", FLAG_INT, &compare.seed, "N", "seed for the faults and the load on real processes (default 1)",
       1, 9e15},
      {"fault-duration", FLAG_DURATION, &compare.fault_duration_ns, "TIME",
       "mean duration of a fault (default 6s)", 1e6, 3600e9},
      {"detect", FLAG_DURATION, &compare.detect_ns, "TIME",
       "timeout after which every design considers a silent primary dead (default 2s)", 400e6, 60e9},
      {"store", FLAG_STRING, &compare.store, "DIR", "save the runs in DIR/compare (default store)", 0, 0},
      JSON_FLAG(&compare.json),
  };
  return command_run(
      &(struct command_frame){.program = "assay compare",
                              .summary = "Tests journal designs under the same faults, simulated and real, "
                                         "and prints a comparison.\n"
                                         "Exit codes: 0 the safe designs passed and the unsafe ones failed, "
                                         "1 any other result,\n"
                                         "3 the harness failed, 64 usage error.",
                              FLAGS(flags),
                              .run = compare_all,
                              .context = &compare},
      argc, argv);
}
