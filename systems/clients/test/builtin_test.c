/* Runs the built-in clients against servers that fail in known ways. An operation that may have happened is
 * never reported as failed, and one that certainly failed is never reported as unknown. */
#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "master/zookeeper/jute.h"
#include "systems/clients/builtin.h"

#define WRITE "{\"f\":\"write\",\"key\":\"k\",\"value\":17}\n"
#define READ "{\"f\":\"read\",\"key\":\"k\"}\n"

/* The ways in which a fake server reacts to a request. Any other value is a gRPC status or a ZooKeeper error
 * code to return. */
enum {
  ANSWERS = 0,
  REFUSES_CONNECTIONS = 1000,
  HANGS_UP_FIRST,
  HANGS_UP,
  SAYS_NOTHING,
  FAILS_SYNC,
  IS_PAUSED
};
#define ZOOKEEPER_THROTTLED (-127)

/* Returns false if the client has disconnected. */
static bool read_all(int fd, void *data, size_t size) {
  return size == 0 || recv(fd, data, size, MSG_WAITALL) == (ssize_t)size;
}

static void write_all(int fd, const void *data, size_t size) {
  send(fd, data, size, MSG_NOSIGNAL); /* the next read detects a disconnect */
}

/* A fake etcd server. An HTTP/2 frame header has a 3-byte length, a type, flags and a stream id. A request
 * ends with a DATA frame that has flag 1. */
static void be_etcd(int fd, int does) {
  unsigned char head[24], body[4096];
  bool serves = false;
  read_all(fd, head, sizeof head); /* the preface */
  write_all(fd, "\0\0\0\4\0\0\0\0\0", 9);
  while (read_all(fd, head, 9) && read_all(fd, body, (size_t)head[1] << 8 | head[2])) {
    if (head[3] != 0 || !(head[4] & 1) || (serves && does == SAYS_NOTHING))
      continue;
    if (does == (serves ? HANGS_UP : HANGS_UP_FIRST))
      return;
    const int status = serves ? does : ANSWERS;
    serves = true;
    char answer[] = "\0\0\x01\1\4????\x88"                     /* ":status: 200" */
                    "\0\0\x05\0\0????\0\0\0\0\0"               /* an empty message */
                    "\0\0\x22\1\5????\0\x0cgrpc-message\3a\"b" /* the trailers */
                    "\0\x0bgrpc-status\2"
                    "00";
    for (size_t i = 0; i + 4 < sizeof answer; i++)
      if (memcmp(answer + i, "????", 4) == 0)
        memcpy(answer + i, head + 5, 4);
    answer[sizeof answer - 3] = (char)('0' + status / 10);
    answer[sizeof answer - 2] = (char)('0' + status % 10);
    write_all(fd, answer, sizeof answer - 1);
  }
}

static const char *srvr_response, *stored = "17", *children[3] = {"zookeeper", "a", "b"};

static void be_zookeeper(int fd, int does) {
  const struct jute_connected accepted = {.timeout_ms = 4000, .session = {.id = 1}};
  unsigned char frame[4096];
  for (bool connected = false; read_all(fd, frame, 4); connected = true) {
    const size_t size = (size_t)frame[2] << 8 | frame[3];
    struct jute_request request;
    struct bytes out = {0};
    if (memcmp(frame, "srvr", 4) == 0) {
      write_all(fd, srvr_response, strlen(srvr_response));
      return;
    }
    read_all(fd, frame + 4, size);
    jute_read_request(frame, size + 4, &request);
    if (does == (connected ? HANGS_UP : HANGS_UP_FIRST))
      return;
    if (!connected)
      jute_accept(&out, &accepted);
    else if (does == FAILS_SYNC)
      jute_answer(&out, request.xid, request.operation == JUTE_SYNC ? ZOOKEEPER_THROTTLED : JUTE_NO_NODE,
                  NULL);
    else if (does == JUTE_NO_NODE && request.operation == JUTE_SYNC)
      jute_answer(&out, request.xid, JUTE_OK, NULL);
    else if (does == ANSWERS && request.operation == JUTE_CHILDREN)
      jute_answer_children(&out, request.xid, children, ARRAY_SIZE(children));
    else if (does != SAYS_NOTHING)
      jute_answer(&out, request.xid, does, request.operation == JUTE_GET ? stored : NULL);
    write_all(fd, out.data, out.size);
    bytes_free(&out);
  }
}

/* Starts a fake server in a child process that dies with this one. */
static pid_t start_server(const char *system, int does) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  socklen_t size = sizeof address;
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  cr_assert_eq(bind(listener, (struct sockaddr *)&address, size), 0);
  getsockname(listener, (struct sockaddr *)&address, &size);
  char port[16];
  snprintf(port, sizeof port, "%d", ntohs(address.sin_port));
  setenv("HOST", "127.0.0.1", 1);
  setenv("PORT", port, 1);
  if (does != REFUSES_CONNECTIONS)
    cr_assert_eq(listen(listener, 8), 0);
  const pid_t server = fork();
  for (int fd; server == 0 && does != IS_PAUSED && (fd = accept(listener, NULL, NULL)) >= 0; close(fd))
    (strcmp(system, "etcd") == 0 ? be_etcd : be_zookeeper)(fd, does);
  if (server == 0) /* it is paused, or accept() failed, because the socket does not listen */
    pause();
  close(listener);
  return server;
}

/* Runs the client on `line` and stores its output in `answer`. */
static void run_client(const char *system, const char *line, char *answer, size_t room) {
  int in[2], out[2];
  cr_assert(pipe(in) == 0 && pipe(out) == 0);
  const pid_t client = fork();
  if (client == 0) {
    struct error error;
    dup2(in[0], STDIN_FILENO);
    dup2(out[1], STDOUT_FILENO);
    close(in[1]);
    _exit(builtin_client_run(system, BUILTIN_PLAIN, &error));
  }
  close(in[0]);
  close(out[1]);
  cr_assert_eq(write(in[1], line, strlen(line)), (ssize_t)strlen(line));
  close(in[1]);
  size_t size = 0;
  ssize_t got;
  while ((got = read(out[0], answer + size, room - size - 1)) > 0)
    size += (size_t)got;
  answer[size] = '\0';
  close(out[0]);
  int status;
  waitpid(client, &status, 0);
  cr_assert_eq(status, 0);
}

Test(builtin, errors_are_classified) {
  static const struct {
    const char *system;
    int does;
    const char *write, *read; /* expected start of each result, from its type on */
  } cases[] = {
      {"etcd", REFUSES_CONNECTIONS, "fail", "fail"},
      {"etcd", ANSWERS, "ok\"}", "ok\"}"},
      {"etcd", 14, "info\",\"error\":\"unavailable: a\\u0022b\"",
       "fail\",\"error\":\"unavailable"}, /* etcd returns this status after a leader change or a timeout */
      /* etcd returns this status for too many requests */
      {"etcd", 8, "info\",\"error\":\"exhausted", "fail"},
      {"etcd", HANGS_UP_FIRST, "fail", "fail"},
      {"etcd", HANGS_UP, "info", "fail"},
      {"etcd", SAYS_NOTHING, "info\",\"error\":\"timeout", "fail\",\"error\":\"timeout"},
      {"zookeeper", REFUSES_CONNECTIONS, "fail", "fail"},
      {"zookeeper", ANSWERS, "ok\"}", "ok\",\"value\":17}"},
      {"zookeeper", HANGS_UP_FIRST, "fail", "fail"},
      {"zookeeper", HANGS_UP, "info\",\"error\":\"connection-loss", "fail"},
      {"zookeeper", JUTE_SESSION_EXPIRED, "info", "fail"},
      {"zookeeper", JUTE_NO_NODE, "", "ok\"}"},
      {"zookeeper", FAILS_SYNC, "", "fail\",\"error\":\"throttled"},
      {"zookeeper", SAYS_NOTHING, "info\",\"error\":\"timeout", "fail"},
  };
  setenv("TIMEOUT", "0.5", 1);
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    const char *const wanted[] = {cases[i].write, cases[i].read}, *const lines[] = {WRITE, READ};
    const pid_t server = start_server(cases[i].system, cases[i].does);
    for (size_t j = 0; j < ARRAY_SIZE(lines); j++) {
      char answer[300], begins[100];
      if (wanted[j][0] == '\0') /* skip: the write would retry forever */
        continue;
      run_client(cases[i].system, lines[j], answer, sizeof answer);
      snprintf(begins, sizeof begins, "{\"type\":\"%s", wanted[j]);
      cr_expect(strncmp(answer, begins, strlen(begins)) == 0 && strchr(answer, '\n'), "%s, %d: %s -> %s",
                cases[i].system, cases[i].does, lines[j], answer);
    }
    kill(server, SIGKILL);
    waitpid(server, NULL, 0);
  }
}

Test(builtin, each_logical_client_gets_its_own_result) {
  char answer[600];
  const pid_t server = start_server("etcd", ANSWERS);
  run_client("etcd",
             "{\"f\":\"write\",\"key\":\"k\",\"value\":1,\"client\":7}\n"
             "{\"f\":\"push\",\"key\":\"k\",\"value\":1,\"client\":8}\n"
             "{\"client\": 9, \"value\": [1, 2], \"key\": \"k\", \"f\": \"cas\", \"more\": {\"a\": []}}\n"
             "hello\n",
             answer, sizeof answer);
  cr_expect(strstr(answer, "{\"type\":\"ok\",\"client\":7}\n"), "%s", answer);
  cr_expect(strstr(answer, "{\"type\":\"unsupported\",\"client\":8}\n"), "%s", answer);
  cr_expect(strstr(answer, "{\"type\":\"fail\",\"error\":\"mismatch\",\"client\":9}\n"), "%s", answer);
  cr_expect(strstr(answer, "{\"type\":\"unsupported\"}\n"), "%s", answer);
  kill(server, SIGKILL);
  waitpid(server, NULL, 0);
}

struct printed {
  char text[300];
};

static struct printed ask_zookeeper(int does, const char *line) {
  struct printed printed;
  const pid_t server = start_server("zookeeper", does);
  run_client("zookeeper", line, printed.text, sizeof printed.text);
  kill(server, SIGKILL);
  waitpid(server, NULL, 0);
  return printed;
}

Test(builtin, zookeeper_tells_its_role_without_a_session) {
  static const struct {
    int does;
    const char *response, *wanted;
  } cases[] = {
      {HANGS_UP_FIRST, "Zxid: 0x100000002\nMode: leader\nNode count: 5\n", "\"ok\",\"value\":true"},
      {HANGS_UP_FIRST, "Zxid: 0x2\nMode: standalone\nNode count: 5\n", "\"ok\",\"value\":true"},
      {HANGS_UP_FIRST, "Zxid: 0x100000002\nMode: follower\nNode count: 5\n", "\"ok\",\"value\":false"},
      {HANGS_UP_FIRST, "This ZooKeeper instance is not currently serving requests\n",
       "\"ok\",\"value\":false"},
      {HANGS_UP_FIRST, "srvr is not executed because it is not in the whitelist.\n",
       "\"fail\",\"error\":\"srvr is"},
      {REFUSES_CONNECTIONS, "", "\"fail\",\"error\":\"connection refused"},
      {IS_PAUSED, "", "\"fail\",\"error\":\"timeout"},
  };
  setenv("TIMEOUT", "2", 1);
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    srvr_response = cases[i].response;
    const struct printed printed = ask_zookeeper(cases[i].does, "{\"f\":\"primary\"}\n");
    cr_expect(strstr(printed.text, cases[i].wanted), "%zu: %s", i, printed.text);
  }
}

Test(builtin, the_digest_of_zookeeper_depends_on_its_data_alone) {
  const char *const line = "{\"f\":\"digest\"}\n";
  const struct printed first = ask_zookeeper(ANSWERS, line);
  cr_expect(strstr(first.text, "of 2 znodes"), "%s", first.text);
  children[1] = "b", children[2] = "a";
  cr_expect(strcmp(ask_zookeeper(ANSWERS, line).text, first.text) == 0);
  stored = "18";
  cr_expect(strcmp(ask_zookeeper(ANSWERS, line).text, first.text) != 0);
  stored = "17", children[1] = "c";
  cr_expect(strcmp(ask_zookeeper(ANSWERS, line).text, first.text) != 0);
  cr_expect(strstr(ask_zookeeper(HANGS_UP, line).text, "\"fail\""));
}

Test(builtin, a_request_waits_while_zookeeper_refuses_sessions) {
  setenv("TIMEOUT", "10", 1);
  const int64_t began_ns = time_monotonic_ns();
  const struct printed printed = ask_zookeeper(HANGS_UP_FIRST, WRITE);
  cr_expect(strstr(printed.text, "\"fail\"") && !strstr(printed.text, "timeout"), "%s", printed.text);
  cr_expect_geq(time_monotonic_ns() - began_ns, 500 * NS_PER_MS);
}
