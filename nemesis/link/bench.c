/* bench.c: compares the user-space switch with veth pairs on a bridge, in one run. It measures frames per
 * second among five nodes, added latency, and the accuracy of delays. Prints one JSON object, which
 * ci/tools/acceptance checks against its targets. */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "nemesis/link/network.h"
#include "nemesis/link/test/link_probe.h"
#include "nemesis/link/test/link_testbed.h"
#include "nemesis/test/inside.h"

#define NODES 5
#define PORT 7998
#define FLOOD_NS (3 * NS_PER_S)
#define TRIPS 20000
#define BURST 64

/* -- Frame rate: each node sends to the next as fast as that one receives -------------------------------- */

/* Maximum number of frames in flight to the next node. This makes the benchmark measure the link rather than
 * the length of a queue. */
#define WINDOW 512

struct flood {
  _Atomic uint64_t sent[NODES], received[NODES];
  _Atomic bool over;
};

static void open_flood(size_t node, int *in, int *out) {
  struct sockaddr_in own = {.sin_family = AF_INET, .sin_port = htons(PORT)}, next = own;
  const int size = 4 << 20;
  inet_pton(AF_INET, link_testbed_host((node + 1) % NODES), &next.sin_addr);
  *in = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  *out = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  CHECK(bind(*in, (const struct sockaddr *)&own, sizeof own) == 0, "%s", strerror(errno));
  CHECK(connect(*out, (const struct sockaddr *)&next, sizeof next) == 0, "%s", strerror(errno));
  if (setsockopt(*in, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) != 0)
    setsockopt(*in, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
}

static void flood_node(const struct link_testbed *testbed, size_t node, struct flood *flood) {
  static char payload[64];
  struct iovec piece = {payload, sizeof payload};
  struct mmsghdr messages[BURST];
  int in, out;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  network_enter(testbed->networks[node]);
  open_flood(node, &in, &out);
  for (size_t i = 0; i < BURST; i++)
    messages[i] = (struct mmsghdr){.msg_hdr = {.msg_iov = &piece, .msg_iovlen = 1}};
  while (!flood->over) {
    const uint64_t ahead = flood->sent[node] - flood->received[(node + 1) % NODES];
    const int sent = ahead + BURST <= WINDOW ? sendmmsg(out, messages, BURST, 0) : 0;
    const int got = recvmmsg(in, messages, BURST, 0, NULL);
    struct pollfd ready = {.fd = in, .events = POLLIN};
    flood->sent[node] += sent > 0 ? (uint64_t)sent : 0;
    flood->received[node] += got > 0 ? (uint64_t)got : 0;
    if (sent <= 0 && got <= 0)
      poll(&ready, 1, 1);
  }
  _exit(0);
}

static double flood_frames_per_s(const struct link_testbed *testbed) {
  struct flood *flood = mmap(NULL, sizeof *flood, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  CHECK(flood != MAP_FAILED, "out of memory");
  pid_t pids[NODES];
  for (size_t i = 0; i < NODES; i++)
    if ((pids[i] = fork()) == 0)
      flood_node(testbed, i, flood);
  const int64_t begin_ns = time_monotonic_ns();
  while (time_monotonic_ns() - begin_ns < FLOOD_NS)
    poll(NULL, 0, 50);
  uint64_t frames = 0;
  for (size_t i = 0; i < NODES; i++)
    frames += flood->received[i];
  const double seconds = (double)(time_monotonic_ns() - begin_ns) / (double)NS_PER_S;
  flood->over = true;
  for (size_t i = 0; i < NODES; i++)
    waitpid(pids[i], NULL, 0);
  munmap(flood, sizeof *flood);
  return (double)frames / seconds;
}

/* -- Throughput of one TCP connection -------------------------------------------------------------------- */

static void sink(int listening) {
  static char buffer[1 << 16];
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const int fd = accept(listening, NULL, NULL);
  while (recv(fd, buffer, sizeof buffer, 0) > 0)
    ;
  _exit(0);
}

static double bulk_bytes_per_s(const struct link_testbed *testbed) {
  static char buffer[1 << 16];
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
  inet_pton(AF_INET, link_testbed_host(1), &address.sin_addr);
  network_enter(testbed->networks[1]);
  const int listening = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  network_enter(testbed->networks[0]);
  const int sending = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  network_enter(testbed->home);
  CHECK(bind(listening, (struct sockaddr *)&address, sizeof address) == 0 && listen(listening, 1) == 0, "%s",
        strerror(errno));
  const pid_t sinking = fork();
  if (sinking == 0)
    sink(listening);
  CHECK(connect(sending, (struct sockaddr *)&address, sizeof address) == 0, "%s", strerror(errno));
  uint64_t bytes = 0;
  const int64_t begin_ns = time_monotonic_ns();
  while (time_monotonic_ns() - begin_ns < FLOOD_NS) {
    const ssize_t sent = send(sending, buffer, sizeof buffer, 0);
    CHECK(sent > 0, "%s", strerror(errno));
    bytes += (uint64_t)sent;
  }
  const double seconds = (double)(time_monotonic_ns() - begin_ns) / (double)NS_PER_S;
  kill(sinking, SIGKILL);
  waitpid(sinking, NULL, 0);
  close(sending);
  close(listening);
  return (double)bytes / seconds;
}

/* ---- Delays ---- */

static struct link_probe_result delayed(const struct link_testbed *testbed, int64_t delay_ns) {
  const struct link_shape shape = {.delay_ns = delay_ns};
  const struct link_probe probe = {.from = testbed->networks[1],
                                   .to = testbed->networks[0],
                                   .to_host = link_testbed_host(0),
                                   .count = 1000,
                                   .every_ns = 2 * NS_PER_MS,
                                   .await_ns = delay_ns + 300 * NS_PER_MS};
  link_testbed_shape(testbed, 1, 0, &shape);
  const struct link_probe_result result = link_probe_run(&probe);
  CHECK(result.distinct == probe.count, "%zu of %zu arrived", result.distinct, probe.count);
  link_testbed_heal(testbed);
  return result;
}

static void print_delays(const struct link_testbed *testbed) {
  static const int64_t delays_ms[] = {1, 10, 100};
  printf(" \"delays\": [");
  for (size_t i = 0; i < ARRAY_SIZE(delays_ms); i++) {
    const int64_t wanted_ns = delays_ms[i] * NS_PER_MS;
    const struct link_probe_result result = delayed(testbed, wanted_ns);
    printf("%s\n  {\"wanted_ms\": %d, \"over_min_us\": %.1f, \"over_p50_us\": %.1f, \"over_p99_us\": %.1f, "
           "\"over_max_us\": %.1f}",
           i > 0 ? "," : "", (int)delays_ms[i], (double)(result.delay_min_ns - wanted_ns) / NS_PER_US,
           (double)(result.delay_p50_ns - wanted_ns) / NS_PER_US,
           (double)(result.delay_p99_ns - wanted_ns) / NS_PER_US,
           (double)(result.delay_max_ns - wanted_ns) / NS_PER_US);
  }
  printf("]");
}

static int measure(void *context) {
  (void)context;
  for (int tap = 0; tap < 2; tap++) {
    struct link_testbed testbed;
    link_testbed_open(&testbed, NODES, tap ? LINK_TAP : LINK_VETH, NULL);
    const double trip_us = (double)link_probe_half_round_trip_ns(testbed.networks[1], testbed.networks[0],
                                                                 link_testbed_host(0), TRIPS) /
                           NS_PER_US;
    const double frames_per_s = flood_frames_per_s(&testbed), bulk = bulk_bytes_per_s(&testbed);
    printf("%s\"%s\": {\"one_way_p50_us\": %.1f, \"frames_per_s\": %.0f, \"bulk_mb_per_s\": %.0f},\n",
           tap ? " " : "{", tap ? "tap" : "veth", trip_us, frames_per_s, bulk / 1e6);
    if (tap)
      print_delays(&testbed);
    link_testbed_close(&testbed);
  }
  printf("}\n");
  return 0;
}

int main(void) {
  log_open("link-bench", LOG_LEVEL_INFO);
  return run_inside(USER_AS_IS, measure, NULL) == 0 ? 0 : EXIT_HARNESS;
}
