/* sockets.h: lists the sockets of a network namespace, through sock_diag(7). A table in /proc/net walks all
 * connections of the machine, which can take seconds on a busy one. */
#ifndef ASSAY_PROCESS_SOCKETS_H
#define ASSAY_PROCESS_SOCKETS_H

#include <netinet/in.h>
#include <sys/types.h>

#include "base/base.h"

/* A query costs the same for few listeners on any machine, but more for connections on a large one. */
enum socket_kind {
  SOCKET_LISTENER = 1,   /* TCP */
  SOCKET_CONNECTION = 2, /* TCP, also if it is being opened or was recently closed */
  SOCKET_UDP = 4,
  SOCKET_UNIX = 8,
};

struct socket_entry {
  enum socket_kind kind;
  ino_t inode;           /* 0 if no process has it open */
  int port;              /* The local one */
  in_addr_t peer;        /* Of an IPv4 connection, also on an IPv6 socket; otherwise 0 */
  int64_t retransmit_ns; /* The time until TCP sends lost data again, at the latest; 0 if none is waiting */
  bool is_closing;       /* Its owner has closed it, but TCP still delivers what was written. */
  bool has_name;         /* A Unix socket has one if it listens or was accepted. */
};

struct sockets {
  struct socket_entry *items;
  size_t count, capacity;
};

/* Returns the sockets whose kinds are in the bit set `kinds`. `network` is a descriptor of the namespace, or
 * -1 for the caller's. The list is empty if the caller may not enter that. Free `items` with free(). */
struct sockets sockets_of_network(int network, unsigned kinds);

/* The same for the namespace of a process or a thread. */
struct sockets sockets_near_process(pid_t pid, unsigned kinds);

/* Fails if this kernel cannot list TCP sockets. */
int sockets_supported(struct error *error);

#endif
