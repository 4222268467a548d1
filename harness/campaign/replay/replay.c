#include "harness/campaign/replay/replay.h"

#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/campaign/replay/violation_time.h"
#include "harness/common/document.h"
#include "harness/judge/class.h"
#include "harness/judge/recurrence.h"
#include "harness/settings/jobs.h"
#include "harness/store/recorded_schedule.h"
#include "harness/store/recover.h"
#include "harness/store/store.h"
#include "harness/store/timeline/timeline.h"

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
  else if (!realpath(schedule ? schedule : own, absolute))
    status = error_set_errno(error, ERR_NOT_FOUND, "cannot open %s", schedule ? schedule : own);
  if (status == 0) {
    replayed->is_recorded_schedule = file_is_same(own, absolute);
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
  struct words paths = {0};
  directory_list(store, NULL, &paths);
  bool has_link = is_link(store);
  for (size_t i = 0; i < paths.count; i++)
    has_link |= strcmp(basename(paths.items[i]), "latest") != 0 && is_link(paths.items[i]);
  words_free(&paths);
  if (!has_link)
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "the store %s is inside the run and is or contains a symbolic link: choose another with "
                   "--store",
                   store);
}

static void prefer_shrunk(struct replayed *replayed) {
  json_t *stored = document_read_in(replayed->run, RECURRENCE_FILE, NULL),
         *shrunk = document_read_in(replayed->run, SHRUNK_SCHEDULE_FILE, NULL);
  if (recurrence_prefers_shrunk(stored, replayed->schedule, shrunk)) {
    json_decref(replayed->schedule);
    free(replayed->schedule_path);
    replayed->schedule = json_incref(shrunk);
    replayed->schedule_path = path_join(replayed->run, SHRUNK_SCHEDULE_FILE);
    replayed->is_recorded_schedule = false;
  }
  json_decref(shrunk);
  json_decref(stored);
}

static void note_latest(struct replayed *replayed) {
  char *link = path_join(replayed->request->store, "latest");
  const ssize_t size = readlink(link, replayed->latest, sizeof replayed->latest);
  const bool names_run = size > 0 && size < (ssize_t)sizeof replayed->latest &&
                         strstr(replayed->request->run, "latest") && file_is_same(link, replayed->run);
  replayed->latest[names_run ? size : 0] = '\0';
  free(link);
}

/* Returns true if the run requested no fault. Its empty schedule would make the replay vacuous. */
static bool was_faultless(const struct replayed *replayed) {
  return json_array_size(json_object_get(replayed->schedule, "faults")) == 0 &&
         strcmp(document_string(replayed->parameters, "nemesis", ""), "none") == 0 &&
         !json_object_get(replayed->parameters, "told_faults");
}

static int choose_class(struct replayed *replayed, struct error *error) {
  json_t *all = class_split(replayed->violation, 0);
  struct bytes names = {0};
  json_decref(replayed->violation);
  replayed->violation = NULL;
  for (size_t i = 0; i < json_array_size(all); i++) {
    const struct class_name name = class_name(json_array_get(all, i));
    bytes_append_format(&names, " %s", shell_word(name.text));
    if (strcmp(name.text, replayed->request->class) == 0)
      replayed->violation = json_incref(json_array_get(all, i));
  }
  if (!replayed->violation)
    error_set(error, ERR_BAD_INPUT, "--class: the run has no such violation; it has%s",
              (const char *)names.data ?: " none");
  bytes_free(&names);
  json_decref(all);
  return replayed->violation ? 0 : ERR_BAD_INPUT;
}

/* Replaces the schedule with one that has the same times on the nodes' clocks at the requested speed. */
static int change_speed(struct replayed *replayed, struct error *error) {
  const int64_t speed = replayed->request->speed,
                recorded = document_integer(replayed->parameters, "speed", 1);
  if (speed == recorded)
    return 0;
  words_add(&replayed->flags, "--speed=%" PRId64, speed);
  const int64_t start_ms = speed < recorded && replayed->is_recorded_schedule
                               ? schedule_start_ms(replayed->schedule, replayed->parameters)
                               : 0;
  json_t *stretched =
      stretched_schedule(replayed->schedule, replayed_time_ns(replayed) / NS_PER_MS + start_ms,
                         (double)recorded / (double)speed);
  char name[64];
  snprintf(name, sizeof name, "schedule-speed-%" PRId64 ".json", speed);
  json_decref(replayed->schedule);
  free(replayed->schedule_path);
  replayed->schedule = stretched;
  replayed->schedule_path = path_join(replayed->run, name);
  replayed->is_recorded_schedule = false;
  return document_write(replayed->schedule_path, stretched, error);
}

/* A fault that ends before the online check has seen the violation could repair the state that is to be held.
 * A run with
 * --stop-at-first has even ended its faults at just that time. */
#define HOLD_MARGIN_MS 3000
static int prolong_faults(struct replayed *replayed, struct error *error) {
  const int64_t violation_ms = violation_time_of(replayed).first_ms;
  bool has_changed = false;
  json_t *fault;
  size_t i;
  json_array_foreach(json_object_get(replayed->schedule, "faults"), i, fault) {
    const int64_t at_ms = document_integer(fault, "at_ms", 0), for_ms = document_integer(fault, "for_ms", 0);
    if (at_ms < 0 || at_ms >= violation_ms || for_ms < violation_ms - at_ms || for_ms > INT32_MAX)
      continue;
    document_set(fault, "for_ms", for_ms + HOLD_MARGIN_MS);
    has_changed = true;
  }
  if (!has_changed)
    return 0;
  free(replayed->schedule_path);
  replayed->schedule_path = path_join(replayed->run, "schedule-held.json");
  return document_write(replayed->schedule_path, replayed->schedule, error);
}

int replayed_open(const struct replay_request *request, struct replayed *replayed, struct error *error) {
  *replayed = (struct replayed){.request = request};
  int status = jobs_parse(request->jobs, &replayed->jobs, error)
                   ?: store_run_find(request->store, request->run, &replayed->run, error);
  if (status == 0) {
    store_hold_run(replayed->run);
    status = check_store(request->store, replayed->run, error);
  }
  if (status == 0)
    status = read_parts(request->schedule, replayed, error);
  if (status == 0) {
    json_t *result = document_read_in(replayed->run, "result.json", NULL);
    /* A run that was refused has recorded no fault, so its replay requests the same faults again. */
    replayed->keeps_faults =
        !request->schedule && (document_boolean(result, "refused", false) || was_faultless(replayed));
    replayed->violation = result_is_invalid(result) ? json_incref(result) : NULL;
    json_decref(result);
    if (request->confirms && !request->schedule && !request->class)
      prefer_shrunk(replayed);
    note_latest(replayed);
    status = recipe_prepare(&(struct recipe_request){.program = request->program,
                                                     .run = replayed->run,
                                                     .parameters = replayed->parameters,
                                                     .keeps_faults = replayed->keeps_faults,
                                                     .system = request->system,
                                                     .trust = request->trust,
                                                     .is_parallel = replayed->jobs != 1,
                                                     .is_own = request->is_own},
                            &replayed->flags, error);
  }
  if (status == 0 && request->class)
    status = choose_class(replayed, error);
  if (status == 0 && request->holds && replayed->violation && replayed->is_recorded_schedule &&
      class_check(replayed->violation) == CHECK_HISTORY)
    status = prolong_faults(replayed, error);
  if (status == 0 && request->speed != 0)
    status = change_speed(replayed, error);
  if (status != 0)
    replayed_close(replayed);
  return status;
}

void replayed_close(struct replayed *replayed) {
  free(replayed->run);
  free(replayed->schedule_path);
  words_free(&replayed->flags);
  json_decref(replayed->parameters);
  json_decref(replayed->violation);
  json_decref(replayed->schedule);
  *replayed = (struct replayed){0};
}

/* ---- The arguments of `assay run` ---- */

/* An empty schedule would make every clean try vacuous. A run records one if it stops at a violation before
 * its first fault. */
const char *replayed_schedule(const struct replayed *replayed) {
  const bool needs_no_fault = json_array_size(json_object_get(replayed->schedule, "faults")) == 0 &&
                              (schedule_load_ms(replayed->schedule) > 0 ||
                               (replayed->request->confirms && replayed->is_recorded_schedule));
  return replayed->keeps_faults || needs_no_fault ? NULL : replayed->schedule_path;
}

struct words replayed_words(const struct replayed *replayed, const char *schedule, int64_t time_ns,
                            bool json) {
  struct words words = {0};
  words_add_all(&words, (const char *const[]){"assay", "run", NULL});
  words_add_all(&words, (const char *const *)replayed->flags.items);
  if (schedule)
    words_add_flag(&words, "--schedule", "%s", schedule);
  else if (!replayed->keeps_faults)
    words_add(&words, "--nemesis=none");
  if (time_ns != 0) /* The last value of a flag counts. */
    words_add(&words, "--time=%" PRId64 "ns", time_ns);
  if (replayed->request->flags.count > 0)
    words_add_all(&words, (const char *const *)replayed->request->flags.items);
  words_add_all(&words,
                (const char *const[]){"--store", replayed->request->store, json ? "--json" : NULL, NULL});
  return words;
}

double replayed_time_scale(const struct replayed *replayed) {
  return fmin(fmax(document_number(replayed->parameters, "time_scale", 1), 1), TIME_SCALE_MAX);
}

/* Returns how long the recorded load lasted, plus a margin if it ended before `planned_ns`. It may also have
 * gone on for longer, to give a fault its turn or to wait for a failover. */
#define EARLY_END_MARGIN_NS (2 * NS_PER_S)
static int64_t recorded_time_ns(const struct replayed *replayed, int64_t planned_ns) {
  struct timeline timeline = {0};
  char *events = path_join(replayed->run, "events.jsonl");
  if (store_run_check_files(replayed->run, NULL) == 0)
    timeline_read(events, &timeline, NULL);
  const int64_t began_ns = timeline.load_began_ns,
                ended_ns = timeline.load_ended_ns != 0 ? timeline.load_ended_ns : timeline.drained_ns;
  const bool had_overtime = timeline.had_overtime && ended_ns - began_ns > planned_ns;
  timeline_free(&timeline);
  free(events);
  const bool ended_early =
      began_ns > 0 && ended_ns > began_ns && ended_ns - began_ns < planned_ns - EARLY_END_MARGIN_NS;
  const int64_t lasted_ns = (ended_ns - began_ns) / NS_PER_MS * NS_PER_MS;
  if (began_ns > 0 && had_overtime)
    return lasted_ns;
  return ended_early ? lasted_ns + EARLY_END_MARGIN_NS : planned_ns;
}

/* If the triggering event of a fault does not occur, the fault still starts, a few seconds after its recorded
 * time. The duration allows for this. A schedule of the user may need all of the recorded --time. */
#define EVENT_GRACE_MS 4000
int64_t replayed_time_ns(const struct replayed *replayed) {
  if (schedule_load_ms(replayed->schedule) > 0)
    return schedule_load_ms(replayed->schedule) * NS_PER_MS;
  const int64_t planned_ns = document_integer(replayed->parameters, "time_ns", 0),
                load_ns =
                    replayed->is_recorded_schedule ? recorded_time_ns(replayed, planned_ns) : planned_ns;
  const json_t *faults = json_object_get(replayed->schedule, "faults"), *fault;
  int64_t last_ms = 0;
  size_t i;
  json_array_foreach(faults, i, fault) {
    const int64_t at_ms = document_integer(fault, "at_ms", 0);
    if (json_object_get(fault, "on") && at_ms + EVENT_GRACE_MS > last_ms)
      last_ms = at_ms + EVENT_GRACE_MS;
  }
  return last_ms * NS_PER_MS > load_ns ? last_ms * NS_PER_MS : load_ns;
}
