/* user_program.h: runs a program of the user that judges a history, and exchanges lines with it. */
#ifndef ASSAY_HARNESS_CHECK_USER_PROGRAM_H
#define ASSAY_HARNESS_CHECK_USER_PROGRAM_H

#include <sys/types.h>

#include "base/base.h"
#include "histories/histories.h"

#define PROGRAM_LINE_MAX_MIB 16u
#define PROGRAM_EXIT_NS NS_PER_S /* How long a program may run after the end of its input or output */

/* A model or a check. */
struct model_command {
  const char *command;   /* For /bin/sh. NULL if there is no such program. */
  const char *directory; /* NULL for the current one */
  int64_t timeout_ns;    /* For each line of a model; 0 for the default */
  const char *log;       /* The file to which its standard error is appended; NULL to inherit that */
};

struct user_program {
  const char *name; /* As in "the model" */
  pid_t pid;
  bool is_reaped;
  int wait_status;
  /* Pipes. The reading end of `input` stays open here, so that writing to a dead program raises no SIGPIPE.
   */
  int input[2], output[2];
  struct text unsent; /* What is to be written. The owner sets it, and keeps it valid. */
  /* Called whenever all has been written. It sets `unsent`, or closes the input. Optional. */
  void (*refill)(struct user_program *program);
  struct bytes received;
  size_t taken; /* Bytes of `received` that were returned as lines */
};

/* Its process group ends in user_program_stop(), or when a stop signal ends the caller. Call that even after
 * an error. Only one program may run at a time. */
int user_program_start(struct user_program *program, const char *name, const struct model_command *command,
                       struct error *error);
void user_program_stop(struct user_program *program);

/* Writes while it reads, until a line has arrived. `line` excludes the newline that follows it, and is valid
 * until the next call. Returns ERR_TIMEOUT, ERR_UNAVAILABLE at the end of the output, or ERR_BUDGET if the
 * line is too long. */
int user_program_read_line(struct user_program *program, int64_t timeout_ns, struct text *line);

/* Returns what has arrived after the last line. */
struct text user_program_untaken(const struct user_program *program);

void user_program_close_input(struct user_program *program);

/* Waits briefly for the exit, and returns an error that says how the program has ended without an answer. */
int user_program_report_end(struct user_program *program, struct error *error);

#endif
