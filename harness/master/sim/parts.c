/* parts.c: splits a range of seeds into parts that can run on different machines, and merges them into the
 * totals that a single process would report. A part file looks like this:
 *
 *   {"part": 1, "build": "0.1.0 6991645f0c3a", "flags": "assay sim --nodes 5", "first": 501, "last": 1000,
 *    "jobs": 2, "digest": "…", "counts": {"seeds": [500], …}, "failures": [{"seed": 512, …}], "digests": "…"}
 *
 * Counts are merged by addition. The digest cannot be, because it is folded seed by seed. A part therefore
 * stores the digest of each seed as 16 hexadecimal digits, and merging folds them again. */
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/formats/formats.h"
#include "base/version.h"
#include "harness/common/document.h"
#include "harness/master/sim/sim.h"

#define DIGEST_DIGITS 16

/* The fields of struct pool_totals that are merged by addition. Each is 64 bits wide and never negative. */
#define COUNT(name)                                                                                          \
  { #name, offsetof(struct pool_totals, name), 1 }
#define COUNTS(name)                                                                                         \
  { #name, offsetof(struct pool_totals, name), ARRAY_SIZE(((struct pool_totals *)0)->name) }
static const struct {
  const char *name;
  size_t offset, length;
} counts[] = {COUNT(seeds),      COUNT(failed),  COUNT(unknown),        COUNTS(kinds), COUNT(transitions),
              COUNT(operations), COUNT(ok),      COUNT(fail),           COUNT(info),   COUNT(elections),
              COUNT(crashes),    COUNTS(faults), COUNT(snapshots_sent), COUNT(cpu_ns), COUNT(simulated_ns)};

static uint64_t *count_of(struct pool_totals *totals, size_t i) {
  return (uint64_t *)(void *)((char *)totals + counts[i].offset);
}

/* ---- Writing ---- */

static void append_checksum_of(struct bytes *text, const char *path) {
  struct bytes content = {0};
  if (file_read(path, &content, NULL) == 0)
    bytes_append_format(text, " (checksum %016" PRIx64 ")", checksum(content.data, content.size));
  bytes_free(&content);
}

static json_t *take_text(struct bytes *text) {
  bytes_append_u8(text, 0);
  json_t *string = document_text((const char *)text->data);
  bytes_free(text);
  return string;
}

/* Identifies the build. A clean commit is enough, so each machine may build it separately. Otherwise the
 * executable's checksum is added, so all parts must use the same binary. */
static json_t *build_json(void) {
  struct bytes text = {0};
  const char *commit = version_commit();
  bytes_append_format(&text, "%s %s", ASSAY_VERSION, commit);
  if (commit[0] == '\0' || strstr(commit, "-dirty"))
    append_checksum_of(&text, "/proc/self/exe");
  return take_text(&text);
}

static json_t *flags_json(const struct sim_settings *settings) {
  struct bytes text = {0};
  bytes_append_format(&text, "%s", SIM_PROGRAM);
  sim_append_flags(settings, &text);
  if (settings->schedule_path)
    append_checksum_of(&text, settings->schedule_path);
  return take_text(&text);
}

int sim_part_prepare(const char *path, struct error *error) {
  struct stat info;
  if (path[0] == '\0' || path[strlen(path) - 1] == '/' || (stat(path, &info) == 0 && !S_ISREG(info.st_mode)))
    return error_set(error, ERR_BAD_INPUT, "--part must name a regular file, not '%s'", path);
  char *copy = xstrdup(path);
  const char *directory = dirname(copy);
  int status = directory_make(directory, error);
  if (status == 0 && access(directory, W_OK) != 0)
    status = error_set_errno(error, ERR_IO, "cannot write the part %s", path);
  free(copy);
  return status;
}

void sim_part_add(struct sim_part *part, const struct seed_record *record) {
  bytes_append_format(&part->digests, "%016" PRIx64, record->digest);
}

int sim_part_write(const struct sim_settings *settings, const struct sim_part *part,
                   const struct pool_totals *totals, struct error *error) {
  struct pool_totals copy = *totals;
  json_t *all = json_object();
  for (size_t i = 0; i < ARRAY_SIZE(counts); i++) {
    json_t *list = json_array();
    for (size_t k = 0; k < counts[i].length; k++)
      json_array_append_new(list, json_integer((json_int_t)count_of(&copy, i)[k]));
    json_object_set_new(all, counts[i].name, list);
  }
  json_t *document = json_pack(
      "{s:i, s:o, s:o, s:I, s:I, s:I, s:I, s:o, s:o, s:O, s:s%}", "part", stored_number(STORED_PART), "build",
      build_json(), "flags", flags_json(settings), "first", (json_int_t)settings->first, "last",
      (json_int_t)settings->last, "jobs", (json_int_t)settings->jobs, "wall_ns", (json_int_t)totals->wall_ns,
      "digest", json_sprintf("%016" PRIx64, totals->digest), "counts", all, "failures", part->failures,
      "digests", part->digests.data ? (const char *)part->digests.data : "", part->digests.size);
  const int status = document_write(settings->part_path, document, error);
  json_decref(document);
  return status;
}

/* ---- Reading ---- */

struct read_part {
  const char *path;
  json_t *document; /* owns the strings and `failures` below */
  const char *build, *flags, *digests;
  json_t *failures;
  uint64_t first, last;
  json_int_t jobs;
  struct pool_totals totals;
};

/* Folds the digests of a part's seeds into `so_far`, the digest of all earlier seeds. */
static uint64_t fold_digests(uint64_t so_far, const struct read_part *part) {
  for (uint64_t i = 0; i < part->totals.seeds; i++) {
    char digits[DIGEST_DIGITS + 1] = "";
    memcpy(digits, part->digests + i * DIGEST_DIGITS, DIGEST_DIGITS);
    so_far = pool_fold_digest(so_far, part->first + i, strtoull(digits, NULL, 16));
  }
  return so_far;
}

static bool read_counts(const json_t *all, struct pool_totals *totals) {
  for (size_t i = 0; i < ARRAY_SIZE(counts); i++) {
    const json_t *list = json_object_get(all, counts[i].name);
    if (json_array_size(list) != counts[i].length)
      return false;
    for (size_t k = 0; k < counts[i].length; k++) {
      const json_t *value = json_array_get(list, k);
      if (!json_is_integer(value) || json_integer_value(value) < 0)
        return false;
      count_of(totals, i)[k] = (uint64_t)json_integer_value(value);
    }
  }
  return true;
}

static int read_part(const char *path, struct read_part *part, struct error *error) {
  *part = (struct read_part){.path = path, .document = document_read(path, error)};
  if (!part->document)
    return ERR_BAD_INPUT;
  json_int_t format, first, last, wall_ns;
  const char *digest;
  size_t digits;
  json_t *all;
  if (json_unpack(part->document, "{s:I, s:s, s:s, s:I, s:I, s:I, s:I, s:s, s:o, s:o, s:s%}", "part", &format,
                  "build", &part->build, "flags", &part->flags, "first", &first, "last", &last, "jobs",
                  &part->jobs, "wall_ns", &wall_ns, "digest", &digest, "counts", &all, "failures",
                  &part->failures, "digests", &part->digests, &digits) != 0 ||
      format != stored_number(STORED_PART))
    return error_set(error, ERR_BAD_INPUT, "%s is not a file written by --part", path);
  part->first = (uint64_t)first;
  part->last = (uint64_t)last;
  part->totals.wall_ns = wall_ns;
  const struct pool_totals *totals = &part->totals;
  if (first < 0 || last < first || part->jobs < 1 || part->jobs > SIM_JOBS_MAX ||
      !read_counts(all, &part->totals) || digits / DIGEST_DIGITS != totals->seeds ||
      json_array_size(part->failures) != totals->failed + totals->unknown ||
      fold_digests(0, part) != strtoull(digest, NULL, 16))
    return error_set(error, ERR_BAD_INPUT,
                     "%s is corrupt or comes from another build (%s): run its seeds again", path,
                     part->build);
  if (totals->seeds != part->last - part->first + 1)
    return error_set(error, ERR_BAD_INPUT,
                     "%s is incomplete, with only %" PRIu64 " of the seeds %" PRIu64 "..%" PRIu64
                     ": run them again",
                     path, totals->seeds, part->first, part->last);
  return 0;
}

/* ---- Merging ---- */

static int by_first_seed(const void *one, const void *other) {
  const struct read_part *a = one, *b = other;
  if (a->first != b->first)
    return a->first < b->first ? -1 : 1;
  return strcmp(a->path, b->path);
}

static int missing(uint64_t first, uint64_t last, struct error *error) {
  return error_set(error, ERR_BAD_INPUT,
                   "no part covers the seeds %" PRIu64 "..%" PRIu64 ": run them and add that part", first,
                   last);
}

static int check_neighbours(const struct read_part *a, const struct read_part *b, struct error *error) {
  if (strcmp(a->build, b->build) != 0)
    return error_set(error, ERR_BAD_INPUT,
                     "%s comes from build %s, but %s from %s: run all parts with the same build", a->path,
                     a->build, b->path, b->build);
  if (strcmp(a->flags, b->flags) != 0)
    return error_set(error, ERR_BAD_INPUT,
                     "%s was run as '%s', but %s as '%s': run all parts with the same flags", a->path,
                     a->flags, b->path, b->flags);
  if (b->first <= a->last)
    return error_set(error, ERR_BAD_INPUT,
                     "%s and %s both cover the seeds %" PRIu64 "..%" PRIu64 ": parts must not overlap",
                     a->path, b->path, b->first, a->last < b->last ? a->last : b->last);
  return b->first - a->last > 1 ? missing(a->last + 1, b->first - 1, error) : 0;
}

/* Checks the parts against --seeds. Without that flag, a missing first or last part cannot be detected. */
static int check_ends(const struct sim_settings *settings, const struct read_part *lowest,
                      const struct read_part *highest, struct error *error) {
  if (lowest->first < settings->first || highest->last > settings->last)
    return error_set(error, ERR_BAD_INPUT, "%s has seeds outside --seeds %s: leave it out",
                     lowest->first < settings->first ? lowest->path : highest->path, settings->seeds_text);
  if (lowest->first > settings->first)
    return missing(settings->first, lowest->first - 1, error);
  return highest->last < settings->last ? missing(highest->last + 1, settings->last, error) : 0;
}

/* If simulation flags were given with --merge, checks that the parts were run with the same ones. */
static int check_flags(const struct sim_settings *settings, const struct read_part *part,
                       struct error *error) {
  json_t *flags = flags_json(settings);
  const char *given = json_string_value(flags);
  const int status = strcmp(given, SIM_PROGRAM) == 0 || strcmp(given, part->flags) == 0
                         ? 0
                         : error_set(error, ERR_BAD_INPUT,
                                     "%s was run as '%s', not as '%s': give the same flags as for "
                                     "the parts, or none",
                                     part->path, part->flags, given);
  json_decref(flags);
  return status;
}

static void print_failure(const struct sim_settings *settings, json_t *failure, size_t number) {
  FILE *out = settings->json ? stderr : stdout;
  const char *invariant = document_string(failure, "invariant", "");
  if (number < SIM_PRINTED_MAX)
    fprintf(out, "seed %" PRId64 ": %s%s%s at %.3f s: %s\n  %s --trace\n",
            document_integer(failure, "seed", 0), document_string(failure, "kind", ""),
            invariant[0] ? " " : "", invariant, document_number(failure, "at_seconds", 0),
            document_string(failure, "text", ""), document_string(failure, "command", ""));
  sim_junit_add_failure(settings, failure, "");
  if (settings->json)
    document_print(json_incref(failure));
}

/* Prints the merged totals as if the parts had run in parallel: jobs are summed, and the wall time is that of
 * the slowest part. */
static int print_merged(const struct sim_settings *settings, struct read_part *parts, size_t count) {
  struct pool_totals totals = {0};
  size_t jobs = 0, printed = 0;
  for (struct read_part *part = parts; part < parts + count; part++) {
    for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
      for (size_t k = 0; k < counts[i].length; k++)
        count_of(&totals, i)[k] += count_of(&part->totals, i)[k];
    totals.digest = fold_digests(totals.digest, part);
    totals.wall_ns = part->totals.wall_ns > totals.wall_ns ? part->totals.wall_ns : totals.wall_ns;
    jobs += (size_t)part->jobs;
    for (size_t i = 0; i < json_array_size(part->failures); i++)
      print_failure(settings, json_array_get(part->failures, i), printed++);
  }
  sim_junit_add_totals(settings, &totals, "seed", false);
  sim_totals_print(settings->json ? stderr : stdout, &totals, "seed");
  if (settings->json)
    document_print(sim_totals_json(&totals, jobs));
  return sim_exit_code(&totals);
}

int sim_merge_parts(const struct sim_settings *settings) {
  const size_t count = settings->merged_count;
  struct read_part *parts = xcalloc(count, sizeof *parts);
  struct error error = {0};
  int status = 0;
  for (size_t i = 0; i < count && status == 0; i++)
    status = read_part(settings->merged[i], &parts[i], &error);
  if (status == 0)
    qsort(parts, count, sizeof *parts, by_first_seed);
  for (size_t i = 1; i < count && status == 0; i++)
    status = check_neighbours(&parts[i - 1], &parts[i], &error);
  if (status == 0)
    status = check_flags(settings, &parts[0], &error);
  if (status == 0 && settings->seeds_text)
    status = check_ends(settings, &parts[0], &parts[count - 1], &error);
  if (status != 0)
    sim_report_error(settings, &error);
  const int code = status == 0 ? print_merged(settings, parts, count) : EXIT_USAGE;
  for (size_t i = 0; i < count; i++)
    json_decref(parts[i].document);
  free(parts);
  return code;
}
