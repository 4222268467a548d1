/* network.c: calls over TCP. A request is a struct call; a response is a struct response and its values. */
#include <arpa/inet.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "harness/test/calibration/calibration.h"

struct response {
  uint64_t status, size;
};

struct connection {
  int fd;
  call_handler *handler;
  void (*closed)(void);
};

struct sockaddr_in address_make(const char *host, int port) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
  if (inet_pton(AF_INET, host, &address.sin_addr) != 1)
    stop(EXIT_USAGE, "'%s' is not an IPv4 address", host);
  return address;
}

size_t addresses_parse(const char *variable, struct sockaddr_in addresses[NODES_MAX]) {
  char *list = xstrdup(setting(variable, "")), *rest = list;
  size_t count = 0;
  while (rest && count < NODES_MAX) {
    char *port = strsep(&rest, " ");
    const char *host = strsep(&port, ":");
    if (!port)
      stop(EXIT_USAGE, "%s must be a list of HOST:PORT", variable);
    addresses[count++] = address_make(host, (int)strtol(port, NULL, 10));
  }
  free(list);
  return count;
}

void start_thread(void *(*run)(void *), void *argument) {
  pthread_t thread;
  const int status = pthread_create(&thread, NULL, run, argument);
  if (status != 0)
    stop(1, "cannot start a thread: %s", strerror(status));
  pthread_detach(thread);
}

/* SIGSTOP can cut a transfer short, so both directions loop. */
static bool receive_all(int fd, void *data, size_t size) {
  for (size_t done = 0; done < size;) {
    const ssize_t count = recv(fd, (char *)data + done, size - done, 0);
    if (count <= 0)
      return false;
    done += (size_t)count;
  }
  return true;
}

static bool send_all(int fd, const void *data, size_t size) {
  for (size_t done = 0; done < size;) {
    const ssize_t count = send(fd, (const char *)data + done, size - done, MSG_NOSIGNAL);
    if (count <= 0)
      return false;
    done += (size_t)count;
  }
  return true;
}

static void *serve_connection(void *argument) {
  struct connection *connection = argument;
  struct bytes values = {0}, message = {0};
  struct call call;
  while (receive_all(connection->fd, &call, sizeof call)) {
    bytes_clear(&values);
    bytes_clear(&message);
    struct response response = {.status = connection->handler(&call, &values)};
    response.size = values.size;
    bytes_append(&message, &response, sizeof response);
    bytes_append(&message, values.data, values.size);
    if (!send_all(connection->fd, message.data, message.size))
      break;
  }
  if (connection->closed)
    connection->closed();
  close(connection->fd);
  bytes_free(&values);
  bytes_free(&message);
  free(connection);
  return NULL;
}

void serve(call_handler *handler, void (*closed)(void)) {
  const struct sockaddr_in address = address_make(setting("HOST", ""), setting_number("PORT"));
  const int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  if (listener < 0 || setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      bind(listener, (const struct sockaddr *)&address, sizeof address) != 0 || listen(listener, 128) != 0)
    stop(1, "cannot listen: %s", strerror(errno));
  for (;;) {
    const int fd = accept(listener, NULL, NULL);
    if (fd < 0)
      continue;
    struct connection *connection = xmalloc(sizeof *connection);
    *connection = (struct connection){fd, handler, closed};
    start_thread(serve_connection, connection);
  }
}

static enum status disconnect(int *connection, enum status status) {
  close(*connection);
  *connection = -1;
  return status;
}

enum status call_node(int *connection, const struct sockaddr_in *node, const struct call *call,
                      struct bytes *values) {
  if (*connection < 0) {
    *connection = socket(AF_INET, SOCK_STREAM, 0);
    if (*connection < 0)
      return STATUS_UNREACHABLE;
    if (connect(*connection, (const struct sockaddr *)node, sizeof *node) != 0)
      return disconnect(connection, STATUS_UNREACHABLE);
  }
  struct response response;
  if (!send_all(*connection, call, sizeof *call) || !receive_all(*connection, &response, sizeof response) ||
      !receive_all(*connection, bytes_reserve(values, response.size), response.size))
    return disconnect(connection, STATUS_UNKNOWN);
  values->size += response.size;
  return (enum status)response.status;
}
