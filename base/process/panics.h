/* panics.h: recognises panics, failed assertions and fatal signals in the text of a log. */
#ifndef ASSAY_PROCESS_PANICS_H
#define ASSAY_PROCESS_PANICS_H

#include "base/base.h"

/* The beginnings of the lines that Assay itself adds to a node's log. */
#define LOGGED_SIGNAL "assay: a process of this node was terminated by " /* signal 6 (Aborted) */
#define LOGGED_PANIC "assay: panic in the file "                         /* NAME: LINE */
#define LOGGED_ERASURE "assay: this node has erased a part of this log"

#define PANIC_LINE_BYTES 299 /* A longer line is cut, and gets CUT_MARK. */
#define PANIC_LINE_SIZE (PANIC_LINE_BYTES + sizeof CUT_MARK)
/* The end of a log that is searched for the cause of an exit. The stacks of all threads may follow a panic.
 */
#define ENDING_BYTES (256 << 10)

/* Returns true for a signal that a defect raises, such as SIGSEGV. */
bool signal_is_fatal(int number);

enum panic_kind {
  PANIC_MESSAGE, /* A runtime states the cause. */
  PANIC_SIGNAL,  /* A shell or a supervisor reports a fatal signal of its child. */
  PANIC_ERASURE, /* LOGGED_ERASURE: a panic may be missing. */
};

struct panic {
  enum panic_kind kind;
  int signal;     /* Of PANIC_SIGNAL */
  int64_t offset; /* Of the line in its file */
  char line[PANIC_LINE_SIZE];
};

struct panic_search {
  int fd;
  int64_t offset; /* Where the search begins. It advances to the end of the last complete line. */
  bool is_final;  /* The file will not grow, so its last line needs no newline. */
  void (*found)(void *context, const struct panic *panic);
  void *context;
};

/* Reports the lines of a file that prove a panic by themselves, even if no process is known to have exited.
 * It moves the position of the descriptor. */
void panics_search(struct panic_search *search);

/* Returns true if a line is a PANIC_SIGNAL. */
bool panic_names_only_signal(const char *line);

struct log_ending {
  char line[PANIC_LINE_SIZE]; /* Empty if the process logged nothing */
  bool is_panic;              /* The line reports a panic, a failed assertion or a fatal signal. */
  size_t offset;              /* Of a panic's line in the text */
};

/* Returns at most ENDING_BYTES that end at the offset `to`, as a string for log_ending_in(). The caller frees
 * it. */
char *log_ending_read(int fd, int64_t from, int64_t to);

/* Explains the exit of the process that logged `text`, which this function changes. Returns its panic, or
 * else the last line that is not part of a stack trace, routine, a mere exit status or from the shutdown
 * after an error, or else the last line. The exit is evidence too, so more wordings count than in
 * panics_search(). */
struct log_ending log_ending_in(char *text);

#endif
