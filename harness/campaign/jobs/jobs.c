#include "harness/campaign/jobs/jobs.h"

#include <inttypes.h>
#include <math.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "harness/campaign/jobs/overload.h"
#include "harness/common/crowd.h"
#include "harness/common/live.h"
#include "harness/common/stops.h"
#include "harness/judge/verdict/verdict.h"
#include "harness/store/store.h"

/* ---- A child without a result ---- */

/* Returns the directory that the child has created, or NULL. */
static char *find_directory(const struct job *job) {
  const struct settings *settings = job->settings;
  char *test = path_join(settings->store, settings->name), *run = NULL;
  struct words paths = {0};
  directory_list(test, alphasort, &paths);
  for (size_t i = paths.count; !run && i-- > 0;) {
    json_t *parameters = document_read_in(paths.items[i], "test.json", NULL);
    const int64_t created_ns = document_integer(parameters, "began_monotonic_ns", 0);
    if (document_integer(parameters, "seed", -1) == settings->seed &&
        document_integer(parameters, "time_ns", 0) == settings->time_ns && created_ns >= job->began_ns &&
        created_ns <= time_monotonic_ns())
      run = realpath(paths.items[i], NULL);
    json_decref(parameters);
  }
  words_free(&paths);
  free(test);
  return run;
}

/* A signal can end the child after it has stored its verdict, so the store is consulted first. */
static json_t *recover_result(const struct job *job) {
  char *directory = job->began_ns != 0 ? find_directory(job) : NULL;
  json_t *result = directory ? document_read_in(directory, "result.json", NULL) : NULL;
  if (!result) {
    char *command = settings_command(job->settings);
    result = verdict_failure(directory ?: "", command, job->settings->seed,
                             stops_count() > 0 ? NULL : job->error.message);
    free(command);
  }
  free(directory);
  return result;
}

/* ---- The queue ---- */

static int64_t count_in(const struct jobs *jobs, enum job_state state) {
  int64_t count = 0;
  for (const struct job *job = jobs->first; job; job = job->next)
    count += job->state == state;
  return count;
}

int64_t jobs_at_once(const struct jobs *jobs) {
  return MIN(jobs->limit, (int64_t)jobs->allowance);
}

void jobs_begin(struct jobs *jobs) {
  assert(!jobs->first && jobs->wanted >= 0 && jobs->wanted <= JOBS_MAX);
  jobs->highest = jobs->limit = jobs->wanted == JOBS_AUTO ? 1 : jobs->wanted;
  jobs->allowance = JOBS_MAX;
  if (jobs->wanted == JOBS_AUTO)
    capacity_begin(&jobs->capacity);
}

bool jobs_have_room(const struct jobs *jobs) {
  return count_in(jobs, JOB_SUSPECTED) + count_in(jobs, JOB_REPEATING) == 0 &&
         count_in(jobs, JOB_QUEUED) + count_in(jobs, JOB_RUNNING) < jobs_at_once(jobs);
}

struct job *jobs_add(struct jobs *jobs, struct words words, const char *title) {
  struct job **end = &jobs->first;
  while (*end)
    end = &(*end)->next;
  *end = xmalloc(sizeof **end);
  **end = (struct job){.words = words, .text = -1};
  snprintf((*end)->title, sizeof(*end)->title, "%s", title);
  return *end;
}

struct job *jobs_add_run(struct jobs *jobs, const struct settings *settings, const char *title) {
  struct words arguments = settings_arguments(settings), words = {0};
  words_add(&words, "%s", program_invocation_name); /* The child's reproduce command starts with this name. */
  words_add_all(&words, (const char *const *)arguments.items + 1);
  words_add(&words, "--json");
  words_free(&arguments);
  struct job *job = jobs_add(jobs, words, title);
  job->settings = settings;
  store_hold_new_runs(settings->store, settings->name); /* Any of them may become the example of a finding. */
  return job;
}

void jobs_cancel(struct job *job) {
  job->is_cancelled = true;
  if ((job->state == JOB_RUNNING || job->state == JOB_REPEATING) && job->child.pid > 0)
    kill(job->child.pid, SIGTERM);
}

void job_free(struct job *job) {
  assert(job->state == JOB_ENDED);
  words_free(&job->words);
  json_decref(job->result);
  free(job);
}

/* ---- The life of a job ---- */

/* All runs of this process share the machine, whichever queue they belong to. */
static int own_crowd(void) {
  static int crowd = -1;
  if (crowd < 0)
    crowd = crowd_open();
  return crowd;
}

static void start(struct jobs *jobs, struct job *job, enum job_state state) {
  for (struct job *other = jobs->first; other; other = other->next)
    if (other->state == JOB_RUNNING)
      other->is_crowded = job->is_crowded = true;
  job->state = state;
  job->began_ns = time_monotonic_ns();
  const int member = crowd_admit(own_crowd());
  rerun_start(&job->child, job->words.items, job->text, member);
  if (member >= 0)
    close(member);
}

/* Returns true if the job needs a repeat, and ends it otherwise. */
static bool review(struct jobs *jobs, struct job *job) {
  const enum job_review decision =
      job->is_crowded && job->result ? jobs->review(jobs->context, job) : JOB_ACCEPT;
  job->state = decision == JOB_REPEAT && stops_count() == 0 && !job->is_cancelled ? JOB_SUSPECTED : JOB_ENDED;
  if (job->state == JOB_ENDED && decision != JOB_ACCEPT)
    overload_doubt(job->result, NULL);
  return job->state == JOB_SUSPECTED;
}

/* The runs of one round suffer together, so they cause only one reduction. */
static void reduce(struct jobs *jobs, const struct job *job) {
  if (jobs->has_reduced)
    return;
  jobs->has_reduced = true;
  jobs->allowance = fmax(1, floor((double)job->limit / 2));
  fprintf(jobs->out, "  it passed alone; continuing with %s at once\n",
          quantity_of(jobs_at_once(jobs), "run").text);
}

/* The limit changes often, so only a new maximum is reported. */
static void follow_capacity(struct jobs *jobs, struct live *live) {
  const int64_t fitting = capacity_review(&jobs->capacity);
  if (fitting == 0)
    return;
  jobs->limit = MIN(fitting, jobs->ceiling ?: JOBS_MAX);
  if (jobs->limit > jobs->highest)
    live_print(live, "the machine has room for %s at once", quantity_of(jobs->limit, "run").text);
  jobs->highest = MAX(jobs->highest, jobs->limit);
}

void jobs_run_singly(struct jobs *jobs) {
  jobs->wanted = jobs->limit = 1;
}

static void finish(struct jobs *jobs, struct job *job) {
  json_t *result = rerun_finish(&job->child, &job->error);
  job->elapsed_ns = time_monotonic_ns() - job->began_ns;
  if (!result && job->settings)
    result = recover_result(job);
  if (jobs->wanted == JOBS_AUTO)
    capacity_note_end(&jobs->capacity, job->elapsed_ns);
  if (job->state == JOB_RUNNING) {
    job->result = result;
    if (!review(jobs, job))
      jobs->allowance += 1 / jobs->allowance;
    return;
  }
  job->state = JOB_ENDED;
  if (!result) {
    overload_doubt(job->result, NULL);
    return;
  }
  if (result_verdict(result) == RUN_VALID)
    reduce(jobs, job);
  overload_compare(job->result, result);
  json_decref(job->result);
  job->result = result;
}

/* Starts what may start now. A repeat waits until all other runs have ended, and nothing starts while a
 * run waits for that. */
static void advance(struct jobs *jobs, struct live *live) {
  for (struct job *job = jobs->first; job; job = job->next) {
    const bool is_unwanted = stops_count() > 0 || job->is_cancelled;
    const int64_t running = count_in(jobs, JOB_RUNNING), repeating = count_in(jobs, JOB_REPEATING);
    if (job->state == JOB_SUSPECTED && (is_unwanted || running + repeating == 0) && review(jobs, job)) {
      live_print(live, "repeating %s alone, because overload may explain: %s", shown(job->title),
                 shown(document_string(job->result, "sentence", "")));
      start(jobs, job, JOB_REPEATING);
    } else if (job->state == JOB_QUEUED && is_unwanted) {
      job->state = JOB_ENDED;
      job->result = job->settings ? recover_result(job) : NULL;
    } else if (job->state == JOB_QUEUED && repeating + count_in(jobs, JOB_SUSPECTED) == 0 &&
               running < jobs_at_once(jobs) && !crowd_has(own_crowd(), CROWD_WAITING)) {
      jobs->has_reduced = false;
      job->limit = jobs_at_once(jobs);
      start(jobs, job, JOB_RUNNING);
    }
  }
}

static void attend(struct jobs *jobs, struct live *live) {
  struct rerun *children[JOBS_MAX];
  struct bytes titles = {0}, line = {0};
  size_t count = 0;
  for (struct job *job = jobs->first; job; job = job->next)
    if (job->state == JOB_RUNNING || job->state == JOB_REPEATING) {
      assert(count < JOBS_MAX);
      bytes_append_format(&titles, "%s %s", count > 0 ? "," : "", shown(job->title));
      children[count++] = &job->child;
    }
  bytes_append_format(&line, "%zu running:%s", count, (const char *)titles.data ?: "");
  if (live->terminal && count > 0 && jobs->first->text < 0)
    live_line(live, (const char *)line.data);
  bytes_free(&titles);
  bytes_free(&line);
  rerun_poll(children, count);
  if (jobs->wanted == JOBS_AUTO) {
    capacity_sample(&jobs->capacity, count);
    follow_capacity(jobs, live);
  }
  for (struct job *job = jobs->first; job; job = job->next)
    if ((job->state == JOB_RUNNING || job->state == JOB_REPEATING) && job->child.output < 0) {
      live_close(live);
      finish(jobs, job);
    }
}

static struct job **find_ended(struct jobs *jobs, const struct job *wanted) {
  struct job **link = &jobs->first;
  while (*link && ((*link)->state != JOB_ENDED || (wanted && *link != wanted)))
    link = &(*link)->next;
  return *link ? link : NULL;
}

/* Returns the link to the job that has ended, or NULL once more than `most` jobs may run. */
static struct job **perform(struct jobs *jobs, const struct job *wanted, int64_t most) {
  assert(jobs->first);
  struct job **link;
  struct live live;
  live_open(&live, jobs->out);
  while (!(link = find_ended(jobs, wanted)) && jobs_at_once(jobs) <= most) {
    advance(jobs, &live);
    if (!find_ended(jobs, wanted))
      attend(jobs, &live);
  }
  live_close(&live);
  return link;
}

bool jobs_await_change(struct jobs *jobs) {
  return perform(jobs, NULL, jobs_at_once(jobs)) != NULL;
}

struct job *jobs_take(struct jobs *jobs, struct job *wanted) {
  struct job **link = perform(jobs, wanted, JOBS_MAX);
  assert(link);
  struct job *job = *link;
  *link = job->next;
  return job;
}
