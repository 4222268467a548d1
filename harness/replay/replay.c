/* replay.c: `assay replay` repeats a stored run with the same workload, masters and recorded faults. */
#include "harness/replay/replay.h"

#include <dirent.h>
#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "harness/check/timeline.h"
#include "harness/commands.h"
#include "harness/document.h"
#include "harness/replay/rerun.h"
#include "harness/stops.h"
#include "harness/store/recover.h"
#include "harness/store/store.h"
#include "harness/verdict/verdict.h"

#define OVERHEAD_NS (300 * NS_PER_S)

static int read_parts(const char *schedule, struct replayed *replayed, struct error *error) {
  char *own = path_join(replayed->run, "schedule.json"), absolute[PATH_MAX];
  struct error why = {0};
  int status = 0;
  /* Only a run that was killed or is still running lacks schedule.json. */
  const bool lacks =
      !schedule && !file_exists(own) && recover_run(replayed->run, &why) != 0 && !file_exists(own);
  replayed->parameters = document_read_in(replayed->run, "test.json", error);
  if (!replayed->parameters)
    status = ERR_NOT_FOUND;
  else if (lacks)
    status = error_set(error, ERR_NOT_FOUND, "%s", why.message);
  else if (!json_is_array(json_object_get(replayed->parameters, "arguments")))
    status = error_set(error, ERR_BAD_INPUT, "%s was made by an older version and cannot be replayed",
                       replayed->run);
  else if (!realpath(schedule ? schedule : own, absolute))
    status = error_set_errno(error, ERR_NOT_FOUND, "cannot open %s", schedule ? schedule : own);
  if (status == 0) {
    replayed->schedule_path = xstrdup(absolute);
    replayed->schedule = document_read(absolute, error);
    status = replayed->schedule ? 0 : ERR_BAD_INPUT;
  }
  free(own);
  return status;
}

static bool is_link(const char *path) {
  struct stat info;
  return lstat(path, &info) == 0 && S_ISLNK(info.st_mode);
}

/* Refuses a store inside the run that would redirect new runs through a symbolic link. If the run is the
 * working directory, its sender controls what the default store name refers to. */
static int check_store(const char *store, const char *run, struct error *error) {
  char here[PATH_MAX];
  const size_t size = strlen(run);
  if (store[0] == '/' || strchr(store, '/') || !realpath(".", here) || strncmp(here, run, size) != 0 ||
      (here[size] != '\0' && here[size] != '/'))
    return 0;
  struct dirent **entries = NULL;
  const int count = scandir(store, &entries, NULL, NULL);
  bool has_link = is_link(store);
  for (int i = 0; i < count; i++) {
    char *path = path_join(store, entries[i]->d_name);
    has_link |= strcmp(entries[i]->d_name, "latest") != 0 && is_link(path);
    free(path);
    free(entries[i]);
  }
  free((void *)entries);
  if (!has_link)
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "the store %s is inside the run and is or contains a symbolic link: choose another with "
                   "--store",
                   store);
}

/* Returns true if the run was refused because a fault could not be injected. Such a run has recorded no
 * fault, so its replay requests the same faults again. */
static bool was_refused(const char *run) {
  json_t *result = document_read_in(run, "result.json", NULL);
  const bool refused = document_boolean(result, "refused", false);
  json_decref(result);
  return refused;
}

/* Returns true if the run requested no fault. Its empty schedule would make the replay vacuous. */
static bool was_faultless(const struct replayed *replayed) {
  return json_array_size(json_object_get(replayed->schedule, "faults")) == 0 &&
         strcmp(document_string(replayed->parameters, "nemesis", ""), "none") == 0 &&
         !json_object_get(replayed->parameters, "told_faults");
}

int replayed_open(const struct replay_request *request, struct replayed *replayed, struct error *error) {
  *replayed = (struct replayed){0};
  int status = store_run_find(request->store, request->run, &replayed->run, error);
  if (status == 0)
    status = check_store(request->store, replayed->run, error);
  if (status == 0)
    status = read_parts(request->schedule, replayed, error);
  if (status == 0) {
    replayed->keeps_faults = !request->schedule && (was_refused(replayed->run) || was_faultless(replayed));
    status = recipe_prepare(&(struct recipe_request){.program = request->program,
                                                     .run = replayed->run,
                                                     .parameters = replayed->parameters,
                                                     .keeps_faults = replayed->keeps_faults,
                                                     .trust = request->trust},
                            &replayed->flags, error);
  }
  if (status != 0)
    replayed_close(replayed);
  return status;
}

void replayed_close(struct replayed *replayed) {
  free(replayed->run);
  free(replayed->schedule_path);
  words_free(&replayed->flags);
  json_decref(replayed->parameters);
  json_decref(replayed->schedule);
  *replayed = (struct replayed){0};
}

/* ---- The arguments of `assay run` ---- */

struct words replayed_words(const struct replayed *replayed, const char *schedule, int64_t time_ns,
                            const char *const *further) {
  struct words words = {0};
  words_add_all(&words, (const char *const[]){"assay", "run", NULL});
  for (size_t i = 0; i < replayed->flags.count; i++)
    words_add(&words, "%s", replayed->flags.items[i]);
  if (schedule)
    words_add_flag(&words, "--schedule", "%s", schedule);
  if (time_ns != 0) /* The last value of a flag counts. */
    words_add(&words, "--time=%" PRId64 "ns", time_ns);
  words_add_all(&words, further);
  return words;
}

bool replayed_is_invalid(const json_t *result) {
  return strcmp(document_string(result, "verdict", ""), "invalid") == 0;
}

int64_t replayed_timeout_ns(const struct replayed *replayed, int64_t time_ns) {
  const double scale = json_number_value(json_object_get(replayed->parameters, "time_scale"));
  return time_ns + (int64_t)((double)OVERHEAD_NS * fmin(fmax(scale, 1), TIME_SCALE_MAX));
}

/* Returns how long the recorded load lasted, plus a margin if it ended before `planned_ns`. */
#define EARLY_END_MARGIN_NS (2 * NS_PER_S)
static int64_t recorded_time_ns(const struct replayed *replayed, int64_t planned_ns) {
  struct timeline timeline = {0};
  char *events = path_join(replayed->run, "events.jsonl");
  if (store_run_check_files(replayed->run, NULL) == 0)
    timeline_read(events, &timeline, NULL);
  const int64_t began_ns = timeline.load_began_ns,
                ended_ns = timeline.load_ended_ns != 0 ? timeline.load_ended_ns : timeline.drained_ns;
  timeline_free(&timeline);
  free(events);
  const bool ended_early =
      began_ns > 0 && ended_ns > began_ns && ended_ns - began_ns < planned_ns - EARLY_END_MARGIN_NS;
  return ended_early ? (ended_ns - began_ns) / NS_PER_MS * NS_PER_MS + EARLY_END_MARGIN_NS : planned_ns;
}

/* If the triggering event of a fault does not occur, the fault still starts, a few seconds after its recorded
 * time. time_needed_ns() returns the duration that allows for this, or 0 to keep the recorded --time. Another
 * schedule than the recorded one may need all of that time. */
#define EVENT_GRACE_MS 4000
static int64_t time_needed_ns(const struct replayed *replayed, bool recorded_schedule) {
  const int64_t planned_ns = document_integer(replayed->parameters, "time_ns", 0),
                load_ns = recorded_schedule ? recorded_time_ns(replayed, planned_ns) : planned_ns;
  const json_t *faults = json_object_get(replayed->schedule, "faults"), *fault;
  int64_t last_ms = 0;
  size_t i;
  json_array_foreach(faults, i, fault) {
    const int64_t at_ms = document_integer(fault, "at_ms", 0);
    if (json_object_get(fault, "on") && at_ms + EVENT_GRACE_MS > last_ms)
      last_ms = at_ms + EVENT_GRACE_MS;
  }
  const int64_t needed_ns = last_ms * NS_PER_MS > load_ns ? last_ms * NS_PER_MS : load_ns;
  return needed_ns == planned_ns ? 0 : needed_ns;
}

/* ---- The command ---- */

struct replay_settings {
  struct replay_request request;
  int64_t tries;
  bool json;
};

static struct words replay_words(const struct replayed *replayed, const struct replay_settings *settings,
                                 bool json) {
  const char *const further[] = {"--store", settings->request.store, json ? "--json" : NULL, NULL};
  return replayed_words(replayed, replayed->keeps_faults ? NULL : replayed->schedule_path,
                        time_needed_ns(replayed, !settings->request.schedule), further);
}

static int replay_once(const struct replayed *replayed, const struct replay_settings *settings) {
  struct words words = replay_words(replayed, settings, settings->json);
  const int exit_code = run_command((int)words.count - 1, words.items + 1);
  words_free(&words);
  return exit_code;
}

static int replay_often(const struct replayed *replayed, const struct replay_settings *settings) {
  struct words words = replay_words(replayed, settings, true);
  const int64_t timeout_ns =
      replayed_timeout_ns(replayed, document_integer(replayed->parameters, "time_ns", 0));
  int64_t tries = 0, ended[EXIT_HARNESS + 1] = {0}; /* Number of tries with each exit code */
  struct error error = {0};
  bool refused = false; /* True if a fault cannot be injected here, so further tries are pointless */
  stops_catch();
  for (; tries < settings->tries && !refused && stops_count() == 0; tries++) {
    json_t *result = rerun(words.items, timeout_ns, &error);
    if (!result) {
      if (stops_count() == 0)
        fprintf(stderr, "assay replay: %s\n", error.message);
      break;
    }
    ended[verdict_result_exit_code(result)]++;
    if (!settings->json)
      printf("%2" PRId64 "  %-8s  %s\n", tries + 1, shown(document_string(result, "verdict", "failed")),
             shown(document_string(result, "run", "")));
    fflush(stdout);
    refused = document_boolean(result, "refused", false);
    if (refused || verdict_result_exit_code(result) == EXIT_HARNESS)
      fprintf(stderr, "%s\n", shown_lines(document_string(result, "sentence", "")));
    json_decref(result);
  }
  const bool interrupted = stops_count() > 0;
  stops_release();
  words_free(&words);
  const int64_t found = ended[EXIT_INVALID], nothing = ended[EXIT_UNKNOWN], failed = ended[EXIT_HARNESS];
  if (settings->json) {
    document_print(json_pack("{s:s, s:I, s:I, s:I, s:I, s:b}", "run", as_utf8(replayed->run), "tries", tries,
                             "invalid", found, "valid", ended[EXIT_VALID], "failed", failed, "interrupted",
                             interrupted));
  } else if (tries > 0 || interrupted) {
    printf("invalid in %" PRId64 " of %" PRId64 " tries", found, tries);
    if (nothing + failed > 0)
      printf("; %" PRId64 " of them were inconclusive", nothing + failed);
    printf("%s\n", interrupted ? "; interrupted" : "");
  }
  if (interrupted)
    return found > 0 ? EXIT_INVALID : EXIT_UNKNOWN;
  if (tries < settings->tries && !refused)
    return EXIT_HARNESS;
  if (found > 0)
    return EXIT_INVALID;
  if (failed > 0)
    return EXIT_HARNESS;
  return nothing > 0 ? EXIT_UNKNOWN : EXIT_VALID;
}

static int replay(void *context, struct error *error) {
  const struct replay_settings *settings = context;
  struct replayed replayed;
  const int status = replayed_open(&settings->request, &replayed, error);
  if (status != 0)
    return status == ERR_NOT_FOUND ? ERR_BAD_INPUT : status;
  const int exit_code =
      settings->tries == 1 ? replay_once(&replayed, settings) : replay_often(&replayed, settings);
  replayed_close(&replayed);
  return exit_code;
}

int replay_command(int argc, char **argv) {
  struct replay_settings settings = {.request = {.program = "assay replay", .store = "store"}, .tries = 1};
  const struct flag flags[] = {
      {"tries", FLAG_INT, &settings.tries, "N", "replay N times and count the invalid runs (default 1)", 1,
       1000},
      {"schedule", FLAG_STRING, &settings.request.schedule, "FILE",
       "use this schedule (default: the recorded one)", 0, 0},
      TRUST_FLAG(&settings.request.trust),
      RUNS_FLAG(&settings.request.store),
      {"json", FLAG_BOOL, &settings.json, NULL, "print one JSON object as the last line", 0, 0},
  };
  return command_run(
      &(struct command_frame){
          .program = "assay replay",
          .summary =
              "Repeats a stored run with the same workload, masters and recorded faults. Each fault starts\n"
              "after the same election and hits the same nodes relative to the primary.",
          .positional = "RUN",
          .values = {&settings.request.run},
          .usage_error = "no run given: name its directory, TEST/TIME, or latest (assay list shows the runs)",
          FLAGS(flags),
          .run = replay,
          .context = &settings},
      argc, argv);
}
