/* calls.h: executes the requests of all workloads, one at a time, so that a call that hangs costs one
 * client. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_CALLS_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_CALLS_H

/* Answers the JSON lines of standard input until it ends. The name "a/x" of the key "k" is `root`/k/a/x. */
void posix_serve(const char *mount, const char *root);

#endif
