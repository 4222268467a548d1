#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/process/sockets.h"

/* Returns the entry of an open socket, whose kind is 0 if the list lacks it. */
static struct socket_entry entry_of(int fd, unsigned kinds) {
  struct stat info;
  cr_assert_eq(fstat(fd, &info), 0);
  const struct sockets sockets = sockets_near_process(getpid(), kinds);
  struct socket_entry found = {};
  for (size_t i = 0; i < sockets.count; i++)
    if (sockets.items[i].inode == info.st_ino)
      found = sockets.items[i];
  free(sockets.items);
  return found;
}

static int bound(int type, struct sockaddr_in *address) {
  *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  const int fd = socket(AF_INET, type, 0);
  cr_assert_eq(bind(fd, (struct sockaddr *)address, sizeof *address), 0);
  cr_assert_eq(getsockname(fd, (struct sockaddr *)address, &(socklen_t){sizeof *address}), 0);
  return fd;
}

Test(sockets, listeners_and_their_connections_are_listed_apart) {
  cr_assert_eq(sockets_supported(nullptr), 0);
  struct sockaddr_in address;
  const int listener = bound(SOCK_STREAM, &address), client = socket(AF_INET, SOCK_STREAM, 0);
  cr_assert_eq(listen(listener, 1), 0);
  cr_assert_eq(connect(client, (struct sockaddr *)&address, sizeof address), 0);
  const int accepted = accept(listener, nullptr, nullptr);
  cr_expect_eq(entry_of(listener, SOCKET_LISTENER).port, ntohs(address.sin_port));
  cr_expect_eq(entry_of(listener, SOCKET_CONNECTION).kind, 0);
  cr_expect_eq(entry_of(accepted, SOCKET_LISTENER).kind, 0);
  const struct socket_entry connection = entry_of(accepted, SOCKET_LISTENER | SOCKET_CONNECTION);
  cr_expect_eq(connection.kind, SOCKET_CONNECTION);
  cr_expect_eq(connection.port, ntohs(address.sin_port));
  cr_expect_eq(connection.peer, htonl(INADDR_LOOPBACK));
  cr_expect_eq(connection.retransmit_ns, 0);
}

Test(sockets, udp_has_a_port_and_unix_may_have_a_name) {
  struct sockaddr_in address;
  const int udp = bound(SOCK_DGRAM, &address);
  cr_expect_eq(entry_of(udp, SOCKET_UDP).port, ntohs(address.sin_port));
  const int local = socket(AF_UNIX, SOCK_STREAM, 0);
  cr_expect_eq(entry_of(local, SOCKET_UNIX).kind, SOCKET_UNIX);
  cr_expect_not(entry_of(local, SOCKET_UNIX).has_name);
  /* The kernel chooses an abstract name. */
  cr_assert_eq(bind(local, (struct sockaddr *)&(struct sockaddr_un){AF_UNIX}, sizeof(sa_family_t)), 0);
  cr_expect(entry_of(local, SOCKET_UNIX).has_name);
}
