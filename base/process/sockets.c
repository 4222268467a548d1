#include "base/process/sockets.h"

#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define ALL_STATES (~0u)
enum { RETRANSMIT_TIMER = 1, PROBE_TIMER = 4 }; /* Values of `idiag_timer` */

/* ---- Responses ---- */

/* Returns an attribute of a message whose fixed part has `size` bytes, or null. */
static const void *attribute_of(const struct nlmsghdr *message, size_t size, unsigned type) {
  const struct rtattr *attribute = (const void *)((const char *)NLMSG_DATA(message) + NLMSG_ALIGN(size));
  for (long left = (long)NLMSG_PAYLOAD(message, size); RTA_OK(attribute, left);
       attribute = RTA_NEXT(attribute, left))
    if (attribute->rta_type == type)
      return RTA_DATA(attribute);
  return nullptr;
}

static in_addr_t peer_of(const struct inet_diag_msg *socket) {
  const uint32_t *words = socket->id.idiag_dst;
  if (socket->idiag_family == AF_INET)
    return words[0];
  return IN6_IS_ADDR_V4MAPPED((const struct in6_addr *)words) ? words[3] : 0;
}

static int64_t retransmit_ns_of(const struct nlmsghdr *message) {
  const struct inet_diag_msg *socket = NLMSG_DATA(message);
  const struct tcp_info *info = attribute_of(message, sizeof *socket, INET_DIAG_INFO);
  const bool may_send = socket->idiag_state == TCP_ESTABLISHED || socket->idiag_state == TCP_SYN_SENT ||
                        socket->idiag_state == TCP_FIN_WAIT1;
  if (!info || !may_send || (socket->idiag_timer != RETRANSMIT_TIMER && socket->idiag_timer != PROBE_TIMER))
    return 0;
  /* The kernel's timers may be late by an eighth of their length. */
  return socket->idiag_expires * NS_PER_MS + info->tcpi_rto * NS_PER_US / 8;
}

static struct socket_entry entry_of(enum socket_kind kind, const struct nlmsghdr *message) {
  if (kind == SOCKET_UNIX) {
    const struct unix_diag_msg *socket = NLMSG_DATA(message);
    return (struct socket_entry){kind, socket->udiag_ino,
                                 .has_name = attribute_of(message, sizeof *socket, UNIX_DIAG_NAME)};
  }
  const struct inet_diag_msg *socket = NLMSG_DATA(message);
  return (struct socket_entry){kind,
                               socket->idiag_inode,
                               ntohs(socket->id.idiag_sport),
                               peer_of(socket),
                               retransmit_ns_of(message),
                               .is_closing = socket->idiag_state == TCP_FIN_WAIT1};
}

/* ---- Queries ---- */

static bool send_query(int diag, enum socket_kind kind, uint8_t family) {
  struct {
    struct nlmsghdr header;
    union {
      struct inet_diag_req_v2 inet;
      struct unix_diag_req local;
    };
  } query = {{sizeof query, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP}};
  if (kind == SOCKET_LISTENER)
    query.inet = (struct inet_diag_req_v2){family, IPPROTO_TCP, .idiag_states = 1 << TCP_LISTEN};
  else if (kind == SOCKET_CONNECTION)
    query.inet = (struct inet_diag_req_v2){family, IPPROTO_TCP, .idiag_ext = 1 << (INET_DIAG_INFO - 1),
                                           .idiag_states = ALL_STATES & ~(1u << TCP_LISTEN)};
  else if (kind == SOCKET_UDP)
    query.inet = (struct inet_diag_req_v2){family, IPPROTO_UDP, .idiag_states = ALL_STATES};
  else
    query.local = (struct unix_diag_req){family, .udiag_states = ALL_STATES, .udiag_show = UDIAG_SHOW_NAME};
  return send(diag, &query, sizeof query, 0) == sizeof query;
}

/* Returns false if the kernel refuses the query. */
static bool add_family(int diag, enum socket_kind kind, uint8_t family, struct sockets *sockets) {
  struct nlmsghdr buffer[1024];
  if (!send_query(diag, kind, family))
    return false;
  for (ssize_t size; (size = TEMP_FAILURE_RETRY(recv(diag, buffer, sizeof buffer, 0))) > 0;)
    for (const struct nlmsghdr *message = buffer; NLMSG_OK(message, size);
         message = NLMSG_NEXT(message, size)) {
      if (message->nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return message->nlmsg_type == NLMSG_DONE && *(const int *)NLMSG_DATA(message) == 0;
      ARRAY_MAKE_ROOM(sockets->items, sockets->count, sockets->capacity);
      sockets->items[sockets->count++] = entry_of(kind, message);
    }
  return false;
}

static int open_here(void) {
  return socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
}

/* A socket stays in the namespace in which it was opened. Entering one's own needs a privilege too. */
static int open_in(int network) {
  const int home = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
  struct stat own, other;
  int diag = -1;
  if (fstat(home, &own) == 0 && fstat(network, &other) == 0 && own.st_ino == other.st_ino) {
    diag = open_here();
  } else if (home >= 0 && setns(network, CLONE_NEWNET) == 0) {
    diag = open_here();
    const int status = setns(home, CLONE_NEWNET);
    assert(status == 0); /* Whoever may enter a node's namespace owns its own. */
  }
  if (home >= 0)
    close(home);
  return diag;
}

struct sockets sockets_of_network(int network, unsigned kinds) {
  struct sockets sockets = {};
  const int diag = network >= 0 ? open_in(network) : open_here();
  if (diag < 0)
    return sockets;
  for (unsigned kind = SOCKET_LISTENER; kind <= SOCKET_UDP; kind *= 2)
    if (kinds & kind) {
      add_family(diag, kind, AF_INET, &sockets);
      add_family(diag, kind, AF_INET6, &sockets);
    }
  if (kinds & SOCKET_UNIX)
    add_family(diag, SOCKET_UNIX, AF_UNIX, &sockets);
  close(diag);
  return sockets;
}

struct sockets sockets_near_process(pid_t pid, unsigned kinds) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/ns/net", (int)pid);
  const int network = open(path, O_RDONLY | O_CLOEXEC);
  if (network < 0)
    return (struct sockets){};
  const struct sockets sockets = sockets_of_network(network, kinds);
  close(network);
  return sockets;
}

int sockets_supported(struct error *error) {
  struct sockets sockets = {};
  const int diag = open_here();
  const bool works = diag >= 0 && add_family(diag, SOCKET_LISTENER, AF_INET, &sockets);
  free(sockets.items);
  if (diag >= 0)
    close(diag);
  return works
             ? 0
             : error_set(error, ERR_UNSUPPORTED,
                         "this kernel does not list sockets through sock_diag, so Assay cannot tell whether "
                         "a node is up: run `modprobe tcp_diag`, or use a kernel with CONFIG_INET_DIAG");
}
