#include "nemesis/teardown/output_relay.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/base.h"

static bool refers_to_target(const struct output_relay *relay, int fd) {
  struct stat info;
  return relay->ends[1] >= 0 && fstat(fd, &info) == 0 && info.st_dev == relay->identity.st_dev &&
         info.st_ino == relay->identity.st_ino;
}

static void close_ends(struct output_relay *relay) {
  for (size_t i = 0; i < ARRAY_SIZE(relay->ends); i++) {
    if (relay->ends[i] >= 0)
      close(relay->ends[i]);
    relay->ends[i] = -1;
  }
}

/* After 2>&1 the first relay carries both streams, which keeps their order. */
bool output_relays_open(struct output_relay relays[OUTPUT_RELAYS]) {
  bool opened = true;
  for (int i = 0; i < OUTPUT_RELAYS; i++) {
    struct output_relay *relay = &relays[i];
    *relay = (struct output_relay){.target = STDOUT_FILENO + i, .ends = {-1, -1}};
    if (opened && fstat(relay->target, &relay->identity) == 0 &&
        (S_ISFIFO(relay->identity.st_mode) || S_ISSOCK(relay->identity.st_mode)) &&
        !refers_to_target(&relays[0], relay->target))
      opened = pipe2(relay->ends, O_CLOEXEC) == 0;
  }
  return opened;
}

void output_relays_enter(struct output_relay relays[OUTPUT_RELAYS]) {
  DIR *descriptors = opendir("/proc/self/fd");
  for (int fd; descriptors && (fd = (int)directory_next_number(descriptors)) != 0;)
    for (size_t i = 0; i < OUTPUT_RELAYS; i++)
      if (refers_to_target(&relays[i], fd))
        dup2(relays[i].ends[1], fd);
  if (descriptors)
    closedir(descriptors);
  for (size_t i = 0; i < OUTPUT_RELAYS; i++)
    close_ends(&relays[i]);
}

struct pollfd output_relay_poll(const struct output_relay *relay) {
  return relay->has_data ? (struct pollfd){.fd = relay->target, .events = POLLOUT}
                         : (struct pollfd){.fd = relay->ends[0], .events = POLLIN};
}

/* Copies as much as a writable pipe takes at once. If the target's reader is gone, closes the relay, so that
 * the sandbox gets the same error. */
static void copy_chunk(struct output_relay *relay) {
  char chunk[PIPE_BUF];
  assert(relay->ends[0] >= 0);
  const ssize_t got = read(relay->ends[0], chunk, sizeof chunk);
  if (got <= 0 || file_write_all(relay->target, chunk, (size_t)got) != 0)
    close_ends(relay);
}

void output_relay_step(struct output_relay *relay) {
  if (relay->has_data)
    copy_chunk(relay);
  relay->has_data = !relay->has_data;
}

void output_relays_close(struct output_relay relays[OUTPUT_RELAYS]) {
  for (size_t i = 0; i < OUTPUT_RELAYS; i++) {
    int left = 0;
    if (relays[i].ends[0] >= 0)
      ioctl(relays[i].ends[0], FIONREAD, &left);
    for (; left > 0 && relays[i].ends[0] >= 0; left -= PIPE_BUF)
      copy_chunk(&relays[i]);
    close_ends(&relays[i]);
  }
}
