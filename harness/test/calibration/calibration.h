/* calibration.h: the small systems on which Assay's verdicts are calibrated (docs/internals/testing.md).
 *
 * One program contains three servers and their client. Environment variables select the behaviour, and BUG
 * selects a planted bug. Without BUG the servers must be obviously correct, so they favour simplicity over
 * speed: one thread per connection, one lock, and one log record in flight. */
#ifndef ASSAY_HARNESS_TEST_CALIBRATION_H
#define ASSAY_HARNESS_TEST_CALIBRATION_H

#include <netinet/in.h>

#include "base/base.h"

/* ---- Settings and process exit (main.c) ---- */

/* Exit status of a node that stops because of a disk error or corrupted data. */
#define EXIT_STORAGE 3

/* Returns the value of an environment variable, or `fallback` if it is unset or empty. */
const char *setting(const char *name, const char *fallback);
bool setting_is(const char *name, const char *value);
int setting_number(const char *name); /* Returns 0 if the variable is unset. */
bool has_bug(const char *name);
void sleep_ms(int ms);

/* Prints the message and ends the process at once. */
_Noreturn void stop(int status, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- The protocol between a client and a node (network.c) ---- */

enum function {
  CALL_READ,
  CALL_WRITE,
  CALL_CAS,
  CALL_DELETE,
  CALL_CONTAINS,
  CALL_APPEND,
  CALL_TAKE,
  CALL_ACQUIRE,
  CALL_RELEASE,
  CALL_DIGEST,
  CALL_TRANSACTION, /* Its result has the length and the elements of each list that was read. */
};

/* This bit of a key is set if the key belongs to the first working set of a load. */
#define KEY_IN_FIRST_SET UINT64_C(1)

#define STEPS_MAX 4

struct call {
  uint64_t function, key, value;
  uint64_t expected; /* Value that CALL_CAS compares with. */
  uint64_t step_count;
  struct step {
    uint64_t key, element; /* The element of a read is 0. */
  } steps[STEPS_MAX];
};

enum status {
  STATUS_OK,
  STATUS_UNKNOWN, /* The call may take effect. Every status below means that it had no effect. */
  STATUS_MISMATCH,
  STATUS_EMPTY,
  STATUS_HELD,
  STATUS_UNREACHABLE,
  STATUS_NOT_LEADER,
  STATUS_NO_QUORUM,
  STATUS_REFUSED,
};

/* Executes a call and appends the values of its result, as uint64_t, to `values`. */
typedef enum status call_handler(const struct call *call, struct bytes *values);

/* Accepts clients at HOST:PORT, each in its own thread. That thread calls `closed`, if any, when its client
 * is gone.
 */
_Noreturn void serve(call_handler *handler, void (*closed)(void));

/* Sends a call over *connection, which is opened if it is -1, and reset to -1 if it breaks. */
enum status call_node(int *connection, const struct sockaddr_in *node, const struct call *call,
                      struct bytes *values);

struct sockaddr_in address_make(const char *host, int port);

/* Parses a variable that holds HOST:PORT pairs separated by spaces, and returns their number. */
#define NODES_MAX 9
size_t addresses_parse(const char *variable, struct sockaddr_in addresses[NODES_MAX]);

void start_thread(void *(*run)(void *), void *argument);

/* ---- The durable log (storage.c, durable.c) ---- */

struct record {
  uint64_t key, value;
  uint64_t tag; /* An enum effect in store.c; a version number in quorum.c; see also lists.c. */
  uint64_t checksum;
};

/* Passes every record in DATA/log to `apply`, in order. Returns true if the node has run before. */
bool storage_open(void (*apply)(const struct record *record));

/* Returns when the record is durable, or ends the process with EXIT_STORAGE. The caller serializes calls. */
void storage_append(struct record record);

/* One way to make a write durable. */
struct durable_method {
  const char *name;
  int open_flags;
  /* Writes durably. Returns false and sets errno on failure. If NULL, every write replaces the whole file. */
  bool (*write)(int fd, const void *data, size_t size, off_t offset);
  bool (*available)(void); /* If NULL, the method is always available. */
};

/* Returns the method that SYNC names. */
const struct durable_method *durable_method(void);

/* ---- Timed waits (wait.c) ---- */

/* Waits briefly with each call of the group that WAIT names. Does nothing if WAIT is unset. */
void wait_briefly(void);

/* ---- The programs ---- */

_Noreturn void store_main(void);
_Noreturn void lists_main(void);
_Noreturn void quorum_main(void);
int client_main(void);

#endif
