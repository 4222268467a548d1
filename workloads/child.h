/* child.h: a child process on a libuv loop. The owner writes to its standard input and receives its standard
 * output line by line. Its standard error goes to a file. */
#ifndef ASSAY_WORKLOADS_CHILD_H
#define ASSAY_WORKLOADS_CHILD_H

#include <stdbool.h>
#include <uv.h>

#include "base/base.h"

struct child {
  /* The owner sets these fields before child_start(). */
  char name[32]; /* For example "client-0". */
  void *context;
  size_t line_limit; /* The child is killed if it prints a longer line. 0 stands for 1 MiB. */
  /* Called for each line of output, without the newline. */
  void (*line)(struct child *child, const char *text);
  void (*ended)(
      /* Called after the exit and the last line. exit_status and term_signal are set. */
      struct child *child);

  int64_t exit_status;
  int term_signal;
  bool running; /* True from child_start() until `ended` is called. */
  bool killed;  /* child_kill() was called. */

  uint64_t input_bytes; /* Number of bytes written to its standard input and not retracted. */

  uv_process_t process;
  uv_pipe_t input, output;
  uv_timer_t abandon_timer; /* Initialized only if `killed` is set. */
  struct bytes pending;
  int handles_open;
  int input_peer; /* The child's end of its standard input, kept open to see how much it has read. */
  /* A write did not fit into the socket, so the amount of unread input is unknown and child_retract() does
   * nothing. */
  bool input_overran;
  bool input_open;
  bool killed_for_noise; /* The child was killed because it printed an overlong line. */
};

/* Starts arguments[0] in a new session, so that Ctrl-C in the terminal does not reach it directly. Its
 * standard error is appended to the file `error_log`, or inherited if that is NULL. */
int child_start(uv_loop_t *loop, struct child *child, char **arguments, const char *error_log,
                struct error *error);

/* Writes text to the child's standard input. Does nothing if that is closed. */
void child_write(struct child *child, const char *text);

/* Returns true if the child has read from its standard input. */
bool child_has_read(const struct child *child);

/* Removes the text that the child has not read from its standard input, and lowers input_bytes by its size.
 * The child can never see that text. Does nothing if input_overran is set. It is also called automatically
 * before `ended`. */
void child_retract(struct child *child);

/* Closes the child's standard input, which asks an Assay process to stop cleanly. */
void child_close_input(struct child *child);

void child_signal(struct child *child, int signal);

/* Sends SIGKILL to the child's process group. `ended` is called within a second, even if the child is stuck
 * in the kernel or a process outside its group holds its output open. */
void child_kill(struct child *child);

/* Writes "exit code 3", "signal 9 (Killed)" or similar to `out`, and returns `out`. */
const char *child_ending(const struct child *child, char *out, size_t size);

#endif
