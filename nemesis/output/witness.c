/* witness.c: the process that adds to a node's log what its output does not show. */
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "nemesis/output/internal.h"

/* A child that crashes sooner than this after its start can escape notice. */
#define TICK_MS 25
#define FILES_INTERVAL_NS (250 * NS_PER_MS)
/* A search waits this many times its processor time before the next one, because a machine may have many
 * processes and a node many files. */
#define IDLE_FACTOR 100

static int64_t processor_time_ns(void) {
  struct timespec used;
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return used.tv_sec * NS_PER_S + used.tv_nsec;
}

/* Returns the time of the next search, after one that began at the processor time `used_ns`. */
static int64_t next_search_ns(int64_t used_ns, int64_t interval_ns) {
  const int64_t idle_ns = IDLE_FACTOR * (processor_time_ns() - used_ns);
  return time_monotonic_ns() + (idle_ns > interval_ns ? idle_ns : interval_ns);
}

/* Copies what the node has added to the file that it takes for `log`. */
static void copy_cover(const struct witness *witness, struct file_mark *copied) {
  static char buffer[64 << 10];
  int64_t offset = file_mark_holds(*copied, witness->cover) ? copied->offset : 0;
  const int64_t size = lseek(witness->cover, 0, SEEK_END);
  for (ssize_t got; offset < size && (got = pread(witness->cover, buffer, sizeof buffer, offset)) > 0;) {
    file_write_all(witness->pipe, buffer, (size_t)got);
    offset += got;
  }
  *copied = file_mark_at(witness->cover, offset);
}

/* Returns 0 if the parent has exited. */
static int receive_number(const struct witness *witness) {
  int number = 0;
  recv(witness->control, &number, sizeof number, 0);
  return number;
}

void witness_run(const struct witness *witness) {
  struct log_files logs = {witness->pipe, witness->directory, witness->log_roots};
  log_files_search(&logs, LOGS_BEFORE_START);
  send(witness->control, "", 1, MSG_NOSIGNAL);
  struct descendants descendants = {.root = receive_number(witness), .pipe = witness->pipe};
  if (descendants.root <= 0)
    return;
  struct pollfd control = {witness->control, POLLIN};
  struct file_mark copied = {0};
  int64_t processes_due_ns = 0, files_due_ns = 0;
  while (control.revents == 0) {
    if (time_monotonic_ns() >= processes_due_ns) {
      const int64_t used_ns = processor_time_ns();
      descendants_search(&descendants);
      processes_due_ns = next_search_ns(used_ns, 0);
    }
    if (time_monotonic_ns() >= files_due_ns) {
      const int64_t used_ns = processor_time_ns();
      log_files_search(&logs, LOGS_WHILE_RUNNING);
      files_due_ns = next_search_ns(used_ns, FILES_INTERVAL_NS);
    }
    const size_t running = descendants.count;
    descendants_await(&descendants, &control, TICK_MS);
    /* A supervisor is about to restart its server, which may then truncate its log file. */
    if (descendants.count < running && control.revents == 0)
      log_files_search(&logs, LOGS_WHILE_RUNNING);
    copy_cover(witness, &copied);
  }
  const int wait_status = receive_number(witness);
  const bool has_failed = WIFEXITED(wait_status) && WEXITSTATUS(wait_status) != 0;
  log_files_search(&logs, has_failed ? LOGS_AFTER_FAILURE : LOGS_AFTER_END);
}
