/* output_relay.h: keeps the caller's output pipes out of a sandbox.
 *
 * The reader of a pipe, such as a CI runner, waits until every writer has closed it, and a stuck process
 * never does. The sandbox therefore writes to pipes of its own, which the caller copies to the real ones.
 * Terminals and files are passed on as they are. */
#ifndef ASSAY_NEMESIS_TEARDOWN_OUTPUT_RELAY_H
#define ASSAY_NEMESIS_TEARDOWN_OUTPUT_RELAY_H

#include <poll.h>
#include <stdbool.h>
#include <sys/stat.h>

#define OUTPUT_RELAYS 2 /* standard output and standard error */

struct output_relay {
  int target;
  struct stat identity; /* that of `target` */
  int ends[2];          /* the sandbox's pipe; -1 if unused or closed */
  bool has_data;        /* the pipe is readable, and the relay waits until `target` is writable */
};

/* Creates the pipes. Returns false, with errno, on failure. output_relays_close() must follow either way. */
bool output_relays_open(struct output_relay relays[OUTPUT_RELAYS]);

/* In the sandbox: replaces every descriptor that refers to a target by the relay's pipe. */
void output_relays_enter(struct output_relay relays[OUTPUT_RELAYS]);

/* In the caller: output_relay_step() must be called when output_relay_poll() reports an event. It does not
 * block. SIGPIPE must be ignored. */
struct pollfd output_relay_poll(const struct output_relay *relay);
void output_relay_step(struct output_relay *relay);

/* Copies what the pipes contain now, and closes them. */
void output_relays_close(struct output_relay relays[OUTPUT_RELAYS]);

#endif
