/* output.h: records what a node's process logs, where the process cannot erase it.
 *
 *   standard output and error ──────────────────────────▶ pipe ──▶ collector ──▶ DIRECTORY/log
 *   fatal signals of its children ──────────┐               ▲
 *   panics in its own log files ────────────┼──▶ witness ───┘
 *   what it writes to a file named `log` ───┘
 *   the files of Antithesis's SDKs ──▶ spool ──▶ the same log
 *
 * The collector, the witness and the spool are processes. The caller may therefore block for long without
 * blocking the node, and a slow search of the node's files does not delay the copying. */
#ifndef ASSAY_NEMESIS_OUTPUT_OUTPUT_H
#define ASSAY_NEMESIS_OUTPUT_OUTPUT_H

#include <sys/types.h>

#include "base/base.h"

struct output_helper {
  pid_t pid;   /* 0 if there is none */
  int control; /* A socket to it */
};

#define SPOOL_LINK "node" /* The name in its spool that a node writes to */

/* All zero is a closed spool. */
struct sdk_spool {
  struct output_helper helper;
  char *directory;
};

/* Creates `directory`, and copies the assertions that SDKs write to any file in it to the file `log`. On a
 * full disk, the spool stays closed. */
int sdk_spool_open(struct sdk_spool *spool, const char *directory, const char *log, struct error *error);

/* Returns when all that was written is in the log, and removes the directory. */
void sdk_spool_close(struct sdk_spool *spool);

/* All zero is a closed output. */
struct node_output {
  int pipe; /* For the process to write to; open until node_output_follow() */
  struct output_helper collector, witness;
  struct sdk_spool spool; /* Open if there is a witness */
};

/* Call this before the process starts. `log_roots` lists the directories besides `directory` in which the
 * process may keep log files, and ends with NULL. Without that list there is no witness. */
int node_output_open(struct node_output *output, const char *directory, char *const *log_roots,
                     struct error *error);

/* Gives the calling process a mount namespace in which `log` in its working directory is another file, and in
 * which each process has its own SPOOL_LINK. Does nothing if that is not allowed. It is async-signal-safe. */
void node_output_cover_log(const struct node_output *output);

/* Call this once the process runs, or with a `pid` of -1 if it has failed to. The descendants of `pid`
 * belong to the node. */
void node_output_follow(struct node_output *output, const char *directory, pid_t pid);

/* Call this after the process has ended. It returns when the log is complete, or after a few seconds.
 * Descendants that survive can still add to the log. */
void node_output_close(struct node_output *output, int wait_status);

#endif
