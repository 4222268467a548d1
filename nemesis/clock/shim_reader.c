/* shim_reader.c: records in the page what kind of process reads the wrong clock. A process inspects itself,
 * because it may be gone, or in another pid namespace, when the nemesis looks. */
#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "nemesis/clock/page.h"
#include "nemesis/clock/shim.h"

#define DESCRIPTORS_SEARCHED 1024
#define SEARCH_INTERVAL_NS (SECOND_NS / 20) /* A server that is starting has no socket yet. */

static unsigned classify(int fd, int port) {
  union {
    struct sockaddr any;
    struct sockaddr_in6 inet; /* Both versions have the port at the same offset. */
  } address = {.inet = {0}};
  int listens = 0;
  socklen_t size = sizeof address, option_size = sizeof listens;
  if (getsockname(fd, &address.any, &size) != 0)
    return 0;
  const int family = address.any.sa_family;
  if ((family == AF_INET || family == AF_INET6) && ntohs(address.inet.sin6_port) == port)
    return READERS_ALL;
  getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &option_size);
  const bool is_accepted = family == AF_UNIX && size > sizeof(sa_family_t); /* It has its listener's name. */
  return READER_HAS_SOCKET | (listens || is_accepted ? READER_LISTENS : 0);
}

void shim_note_reader(struct clock_page *page) {
  static _Atomic int64_t searched_ns;
  if (atomic_load_explicit(&page->readers, memory_order_acquire) == READERS_ALL)
    return;
  struct timespec now;
  REAL(clock_gettime)(CLOCK_MONOTONIC_COARSE, &now);
  if (skew_nanoseconds(&now) - searched_ns < SEARCH_INTERVAL_NS)
    return;
  const int saved_errno = errno;
  unsigned found = 0;
  for (int fd = 0; fd < DESCRIPTORS_SEARCHED && found != READERS_ALL; fd++)
    found |= classify(fd, page->port);
  searched_ns = found == READERS_ALL ? 0 : skew_nanoseconds(&now);
  atomic_fetch_or(&page->readers, found);
  errno = saved_errno;
}
