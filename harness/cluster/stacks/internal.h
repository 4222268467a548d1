/* internal.h: what the files of this folder share. */
#ifndef ASSAY_HARNESS_CLUSTER_STACKS_INTERNAL_H
#define ASSAY_HARNESS_CLUSTER_STACKS_INTERNAL_H

#include "harness/cluster/processes.h"
#include "harness/cluster/stacks/stacks.h"

/* ---- threads.c ---- */

/* Opens the file of the stacks of `name` for appending. Returns NULL after a warning. */
FILE *stacks_open(const char *run, const char *name);
void stacks_close(FILE *out, const char *name);

void stacks_print_title(FILE *out, const char *name, pid_t pid, const char *why);
/* Prints what /proc shows of the threads. Without `all`, it omits those that merely sleep. */
void stacks_print_threads(FILE *out, pid_t pid, bool all);
void stacks_print_native(FILE *out, pid_t pid, int64_t deadline_ns);

/* ---- runtimes.c ---- */

enum runtime { RUNTIME_NATIVE, RUNTIME_GO, RUNTIME_JVM };

enum runtime runtime_of(pid_t pid);

/* Prints the threads of a JVM, which goes on running. If it refuses, it prints them to its own output
 * instead. */
void runtime_print_jvm(FILE *out, pid_t pid, int64_t deadline_ns);

/* Makes a Go program print all its goroutines to its standard error, and exit. */
void runtime_abort_go(pid_t pid);

#endif
