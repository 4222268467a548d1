/* job.h: one execution of a user's command, with a time limit: an action, an undo or a change of members. */
#ifndef ASSAY_NEMESIS_ADMIN_JOB_H
#define ASSAY_NEMESIS_ADMIN_JOB_H

#include <sys/types.h>

#include "systems/description.h"

#define JOB_LOG "logs/commands.log"
#define JOB_RUNS 1

struct job {
  /* The caller sets these. */
  char title[48];        /* Names the command in messages, as in "--heal" */
  const char *node;      /* The name of its target */
  const char *directory; /* Where it runs; NULL for the working directory */
  const char *run;       /* The directory of JOB_LOG */
  int64_t limit_ns;

  pid_t pid; /* 0 unless it runs */
  int64_t deadline_ns;
};

/* Returns a job without `node` and `run`. An action without a name is --inject and --heal. */
struct job job_of_action(const struct system_description *system, const struct system_action *action,
                         bool undoes);

int job_start(struct job *job, char *const *argv, struct error *error);

/* Returns JOB_RUNS, unless `waits` is set; or 0 if it has succeeded; or ERR_UNAVAILABLE if it has exited with
 * EX_TEMPFAIL; or another error. A job that is over its limit is killed with its process group. */
int job_poll(struct job *job, bool waits, struct error *error);

/* Does nothing unless the job runs. */
void job_kill(struct job *job);

#endif
