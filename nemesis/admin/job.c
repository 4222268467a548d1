#include "nemesis/admin/job.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"

struct job job_of_action(const struct system_description *system, const struct system_action *action,
                         bool undoes) {
  const bool is_described = action->name[0] != '\0';
  struct job job = {.directory = is_described ? system->directory : NULL, .limit_ns = system->action_ns};
  if (is_described)
    snprintf(job.title, sizeof job.title, "'%s %s'", undoes ? "undo" : "action", action->name);
  else
    snprintf(job.title, sizeof job.title, "%s", undoes ? "--heal" : "--inject");
  return job;
}

static int open_log(const char *run) {
  char *logs = path_join(run, "logs"), *path = path_join(run, JOB_LOG);
  directory_make(logs, NULL);
  const int log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  free(path);
  free(logs);
  return log;
}

/* A server that the command starts may outlive the run, so it inherits none of its descriptors. The command
 * also runs without a log, because it may be an undo. */
int job_start(struct job *job, char *const *argv, struct error *error) {
  assert(job->pid == 0 && job->limit_ns > 0);
  const int log = open_log(job->run), output = log >= 0 ? log : SPAWN_DEV_NULL;
  const struct spawn_options options = {argv, .directory = job->directory,
                                        .streams = {SPAWN_DEV_NULL, output, output},
                                        .group = SPAWN_NEW_SESSION, .closes_others = true};
  char when[32];
  strftime(when, sizeof when, "%FT%TZ", gmtime_r(&(time_t){time(NULL)}, &(struct tm){0}));
  if (log >= 0)
    dprintf(log, "%s for %s at %s\n", job->title, job->node, when);
  const int failure = spawn_program(&options, &job->pid);
  if (log >= 0)
    close(log);
  job->deadline_ns = time_running_ns() + job->limit_ns;
  errno = failure;
  return failure == 0 ? 0 : error_set_errno(error, ERR_IO, "cannot run the %s command", job->title);
}

void job_kill(struct job *job) {
  if (job->pid == 0)
    return;
  kill(-job->pid, SIGKILL);
  kill_and_reap(job->pid, NULL);
  job->pid = 0;
}

int job_poll(struct job *job, bool waits, struct error *error) {
  int status = 0;
  if (!reap_by(job->pid, waits ? job->deadline_ns : 0, &status)) {
    if (time_running_ns() < job->deadline_ns)
      return JOB_RUNS;
    job_kill(job);
    return error_set(error, ERR_TIMEOUT, "the %s command was killed after %g s; %s", job->title,
                     (double)job->limit_ns / (double)NS_PER_S,
                     job->directory ? "the key action-time sets this limit"
                                    : "run slow work in the background");
  }
  job->pid = 0;
  if (WIFSIGNALED(status))
    return error_set(error, ERR_IO, "the %s command got signal %d; see " JOB_LOG, job->title,
                     WTERMSIG(status));
  if (status != 0)
    return error_set(error, WEXITSTATUS(status) == EX_TEMPFAIL ? ERR_UNAVAILABLE : ERR_IO,
                     "the %s command exited with code %d; see " JOB_LOG, job->title, WEXITSTATUS(status));
  return 0;
}
