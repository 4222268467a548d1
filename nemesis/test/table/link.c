/* link.c: verifies the link faults with numbered datagrams from n2 to n3, the shaped direction. It also
 * checks unshaped paths: n3 to n2, n4 to n3, and between n2 and the clients.
 *
 * Packet fractions must be within four standard deviations of the configured probability. Delays must match
 * the configured value, plus the delay measured on this machine without a fault. */
#include <math.h>
#include <poll.h>
#include <stdio.h>

#include "nemesis/link/network.h"
#include "nemesis/link/test/link_probe.h"
#include "nemesis/test/inside.h"
#include "nemesis/test/table/table.h"

/* Number of datagrams during the fault. Fewer are enough before and after it. */
#define COUNT 1500
#define PLAIN_COUNT 500
#define CLIENTS_COUNT 200
#define FROM 1
#define TO 2
#define BYSTANDER 3
#define CLIENTS_HOST "10.23.0.254"
#define OVERRIDES(numbers) "\"targets\": [\"n2\"], \"links\": {\"n2\": [\"n3\"]}, \"numbers\": {" numbers "}"

#define MS(ns) ((double)(ns) / (double)NS_PER_MS)
#define PERCENT(part, of) (100.0 * (double)(part) / (double)(of))
/* Tolerances for an unshaped link on a busy machine, where a packet may move to another CPU and be
 * reordered. */
#define PLAIN_DELAY_MS 2.0
#define PLAIN_OVERTAKEN (PLAIN_COUNT / 50)

static struct link_probe probe_between(const struct testbed *testbed, size_t from, size_t to) {
  const struct cluster_node *nodes = testbed->cluster->nodes;
  return (struct link_probe){.from = nodes[from].network,
                             .to = nodes[to].network,
                             .to_host = nodes[to].host,
                             .count = COUNT,
                             .payload = 1000,
                             .every_ns = NS_PER_MS};
}

/* The 90th percentile of the delay before the fault. It can be global because each fault is tested in its own
 * process. */
static double slack_ms;

static size_t count_in(enum table_phase phase) {
  return phase == DURING ? COUNT : PLAIN_COUNT;
}

static struct link_probe_result send_over(const struct testbed *testbed, enum table_phase phase) {
  struct link_probe probe = probe_between(testbed, FROM, TO);
  probe.count = count_in(phase);
  const struct link_probe_result found = link_probe_run(&probe);
  slack_ms = phase == BEFORE ? MS(found.delay_p90_ns) : slack_ms;
  return found;
}

static bool is_near_ms(double ms, double wanted) {
  return fabs(ms - wanted) <= fmax(2, 0.05 * wanted) + slack_ms;
}

static bool is_plain(const struct link_probe_result *found, size_t count) {
  return found->distinct == count && found->received == count && found->overtaken <= PLAIN_OVERTAKEN &&
         MS(found->delay_p50_ns) < PLAIN_DELAY_MS;
}

/* Returns true if the other paths are unaffected: the reverse direction, a link from another node, and the
 * clients' links. */
static bool others_are_plain(const struct testbed *testbed) {
  struct error error = {0};
  const int home = network_open_own(&error);
  CHECK(home >= 0, "%s", error.message);
  struct link_probe others[] = {probe_between(testbed, TO, FROM), probe_between(testbed, BYSTANDER, TO),
                                probe_between(testbed, FROM, FROM), probe_between(testbed, FROM, TO)};
  others[2].from = home;
  others[3].to = home;
  others[3].to_host = CLIENTS_HOST;
  bool plain = true;
  for (size_t i = 0; i < ARRAY_SIZE(others) && plain; i++) {
    others[i].count = 200;
    const struct link_probe_result found = link_probe_run(&others[i]);
    plain = is_plain(&found, others[i].count);
  }
  close(home);
  return plain;
}

/* Returns true if the measured fraction of `count` packets matches the probability. Both are in percent. */
static bool is_share(double percent, double probability, size_t count) {
  const double deviation = sqrt(probability * (100 - probability) / (double)count);
  return fabs(percent - probability) <= 4 * deviation;
}

/* ---- Delay ---- */

static void measure_delay(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const struct link_probe_result found = send_over(testbed, phase);
  const double median = MS(found.delay_p50_ns), width = MS(found.delay_p90_ns - found.delay_p10_ns);
  bool holds = is_plain(&found, PLAIN_COUNT);
  if (phase == DURING) {
    const double delay = testbed_number(testbed, "delay_ms"), jitter = testbed_number(testbed, "jitter_ms");
    /* The jitter is uniform, so 80 % of the packets fall within 80 % of its range. */
    holds = found.distinct == COUNT && is_near_ms(median, delay) && width >= 1.2 * jitter &&
            width <= 2 * jitter + slack_ms && others_are_plain(testbed);
    row_expect(row, "%.0f ms, 80 %% within %.0f", delay, 1.6 * jitter);
  }
  row_found(row, phase, holds, "%.2f ms, 80 %% within %.2f", median, width);
}

/* -- Loss, duplication, corruption and reordering -------------------------------------------------------- */

static void measure_share(struct testbed *testbed, enum table_phase phase, struct table_row *row,
                          const char *number,
                          double (*share)(const struct link_probe_result *found, size_t sent),
                          const char *word) {
  const struct link_probe_result found = send_over(testbed, phase);
  const double percent = share(&found, count_in(phase));
  bool holds = is_plain(&found, PLAIN_COUNT);
  if (phase == DURING) {
    const double wanted = testbed_number(testbed, number);
    holds = is_share(percent, wanted, COUNT) && others_are_plain(testbed);
    row_expect(row, "%.1f %% %s", wanted, word);
  }
  row_found(row, phase, holds, "%.1f %% %s", percent, word);
}

static double missing(const struct link_probe_result *found, size_t sent) {
  return PERCENT(sent - found->distinct - found->damaged, sent);
}

static double twice(const struct link_probe_result *found, size_t sent) {
  return PERCENT(found->duplicates, sent);
}

/* Returns the percentage of corrupted packets, including those that were dropped for a corrupted header. */
static double unsound(const struct link_probe_result *found, size_t sent) {
  return found->damaged > 0 ? PERCENT(sent - found->distinct, sent) : 0;
}

static void measure_loss(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  measure_share(testbed, phase, row, "loss_percent", missing, "lost");
}

static void measure_duplicate(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  measure_share(testbed, phase, row, "duplicate_percent", twice, "twice");
}

static void measure_corrupt(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  measure_share(testbed, phase, row, "corrupt_percent", unsound, "damaged");
}

/* The packets that skip the delay overtake all delayed ones. */
static void measure_reorder(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const struct link_probe_result found = send_over(testbed, phase);
  const double percent = PERCENT(found.overtaken, count_in(phase));
  bool holds = is_plain(&found, PLAIN_COUNT);
  if (phase == DURING) {
    const double wanted = 100 - testbed_number(testbed, "reorder_percent"),
                 delay = testbed_number(testbed, "delay_ms");
    holds = found.distinct == COUNT && is_share(percent, wanted, COUNT) &&
            MS(found.delay_p10_ns) < PLAIN_DELAY_MS + slack_ms && is_near_ms(MS(found.delay_p50_ns), delay) &&
            others_are_plain(testbed);
    row_expect(row, "%.1f %% overtaken by %.0f ms", wanted, delay);
  }
  row_found(row, phase, holds, "%.1f %%, median %.1f ms", percent, MS(found.delay_p50_ns));
}

/* ---- Rates ---- */

/* Throughput, in kB/s, above which a link counts as unlimited. It is higher than any rate limit used here. */
#define UNLIMITED 600

/* Sends packets as fast as possible and returns the throughput in kB/s. */
static double flood(const struct testbed *testbed, size_t count) {
  struct link_probe probe = probe_between(testbed, FROM, TO);
  probe.count = count;
  probe.every_ns = 0;
  return link_probe_run(&probe).bytes_per_s / 1000;
}

static bool is_rate(double rate, double wanted) {
  return fabs(rate - wanted) <= 0.1 * wanted;
}

static void measure_rate(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const double rate = flood(testbed, 200),
               wanted = phase == DURING ? testbed_number(testbed, "rate_kb_per_s") : 0;
  if (phase == DURING)
    row_expect(row, "%.0f kB/s", wanted);
  row_found(row, phase,
            phase == DURING ? is_rate(rate, wanted) && others_are_plain(testbed) : rate > UNLIMITED,
            "%.0f kB/s", rate);
}

/* Checks that two steps reduce the rate to a quarter each, and that almost nothing passes at the end. */
static void measure_slow_close(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  if (phase != DURING) {
    measure_rate(testbed, phase, row);
    return;
  }
  const double wanted = testbed_number(testbed, "rate_kb_per_s"), first = flood(testbed, 100);
  bool holds = testbed_await_acts(testbed, 2, 10000) && is_rate(first, wanted);
  const double third = flood(testbed, 20);
  holds = holds && testbed->acts == 2 && is_rate(third, wanted / 16) && testbed_await_over(testbed, 10000);
  struct link_probe last = probe_between(testbed, FROM, TO);
  last.count = 10;
  last.every_ns = 0;
  last.await_ns = NS_PER_S;
  const size_t passed = link_probe_run(&last).received;
  row_expect(row, "%.0f, %.0f kB/s; then 10 stay", wanted, wanted / 16);
  row_found(row, phase, holds && passed <= 1 && others_are_plain(testbed), "%.0f, %.0f kB/s; %zu stay", first,
            third, 10 - passed);
}

/* -- Flapping -------------------------------------------------------------------------------------------- */

#define FLAPS 6
#define FLAP_TIMEOUT_NS (20 * NS_PER_S)

struct flaps {
  size_t count;
  double every_ms; /* Mean time between two changes. */
};

static bool passes(const struct testbed *testbed) {
  struct link_probe one = probe_between(testbed, FROM, TO);
  one.count = 1;
  one.await_ns = 20 * NS_PER_MS;
  return link_probe_run(&one).received == 1;
}

static struct flaps watch_flaps(struct testbed *testbed) {
  const int64_t begun_ns = time_monotonic_ns();
  int64_t first_ns = 0, last_ns = begun_ns;
  struct flaps flaps = {0};
  bool up = passes(testbed);
  while (flaps.count < FLAPS && last_ns - begun_ns < FLAP_TIMEOUT_NS) {
    testbed_turn(testbed);
    const bool now = passes(testbed);
    last_ns = time_monotonic_ns();
    if (now != up)
      first_ns = flaps.count++ == 0 ? last_ns : first_ns;
    up = now;
  }
  if (flaps.count > 1)
    flaps.every_ms = MS(last_ns - first_ns) / (double)(flaps.count - 1);
  return flaps;
}

static void measure_flap(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  if (phase != DURING) {
    measure_share(testbed, phase, row, "", missing, "lost");
    return;
  }
  const double every = (testbed_number(testbed, "down_ms") + testbed_number(testbed, "up_ms")) / 2;
  const struct flaps flaps = watch_flaps(testbed);
  row_expect(row, "up or down every %.0f ms", every);
  /* This probe delays the nemesis's timer, so the tolerance for late changes is much larger than for early
   * ones. */
  row_found(row, phase, flaps.count == FLAPS && flaps.every_ms > 0.8 * every && flaps.every_ms < 10 * every,
            "%zu changes, every %.0f ms", flaps.count, flaps.every_ms);
}

/* ---- All at once ---- */

static void measure_mess(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const struct link_probe_result found = send_over(testbed, phase);
  const double late = MS(found.delay_p50_ns),
               gone = PERCENT(count_in(phase) - found.distinct, count_in(phase)),
               doubled = twice(&found, count_in(phase));
  bool holds = is_plain(&found, PLAIN_COUNT);
  if (phase == DURING) {
    const double delay = testbed_number(testbed, "delay_ms"), jitter = testbed_number(testbed, "jitter_ms"),
                 again = testbed_number(testbed, "duplicate_percent"),
                 loss_percent =
                     testbed_number(testbed, "loss_percent") + testbed_number(testbed, "corrupt_percent");
    /* A duplicated packet is lost only if both copies are, so check loose bounds instead of means. */
    holds = late > delay - jitter && late < delay + jitter + slack_ms && gone > 0.4 * loss_percent &&
            gone < 1.4 * loss_percent && found.damaged > 0 && doubled > 0.5 * again &&
            doubled < 1.4 * again && found.overtaken > COUNT / 4 && others_are_plain(testbed);
    row_expect(row, "late %.0f, gone %.0f %%, twice %.0f %%", delay, loss_percent, again);
  }
  row_found(row, phase, holds, "%.1f ms, %.0f %%, %.0f %%", late, gone, doubled);
}

/* ---- The links of clients ---- */

/* Sends from the clients to a node, or back. */
static struct link_probe_result send_with_clients(const struct testbed *testbed, size_t node, bool is_back,
                                                  int64_t every_ns) {
  struct error error = {0};
  const int home = network_open_own(&error);
  CHECK(home >= 0, "%s", error.message);
  struct link_probe probe = probe_between(testbed, node, node);
  *(is_back ? &probe.to : &probe.from) = home;
  probe.to_host = is_back ? CLIENTS_HOST : probe.to_host;
  probe.count = CLIENTS_COUNT;
  probe.every_ns = every_ns;
  const struct link_probe_result found = link_probe_run(&probe);
  close(home);
  return found;
}

/* Returns true if the target still reaches another node, and the clients do too. */
static bool spares_nodes(const struct testbed *testbed) {
  const struct link_probe_result between = send_over(testbed, AFTER),
                                 other = send_with_clients(testbed, TO, false, NS_PER_MS);
  return is_plain(&between, PLAIN_COUNT) && is_plain(&other, CLIENTS_COUNT);
}

static void measure_clients_delay(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const double there = MS(send_with_clients(testbed, FROM, false, NS_PER_MS).delay_p50_ns),
               back = MS(send_with_clients(testbed, FROM, true, NS_PER_MS).delay_p50_ns),
               wanted = phase == DURING ? testbed_number(testbed, "delay_ms") : 0;
  if (phase == DURING)
    row_expect(row, "%.0f ms each way", wanted);
  row_found(row, phase, is_near_ms(there, wanted) && is_near_ms(back, wanted) && spares_nodes(testbed),
            "%.1f, %.1f ms", there, back);
}

static void measure_clients_rate(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const double rate = send_with_clients(testbed, FROM, true, 0).bytes_per_s / 1000,
               wanted = phase == DURING ? testbed_number(testbed, "rate_kb_per_s") : 0;
  if (phase == DURING)
    row_expect(row, "%.0f kB/s", wanted);
  row_found(row, phase, phase == DURING ? is_rate(rate, wanted) && spares_nodes(testbed) : rate > UNLIMITED,
            "%.0f kB/s", rate);
}

static void measure_clients_cut(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const size_t there = send_with_clients(testbed, FROM, false, NS_PER_MS).distinct,
               back = send_with_clients(testbed, FROM, true, NS_PER_MS).distinct,
               wanted = phase == DURING ? 0 : CLIENTS_COUNT;
  if (phase == DURING)
    row_expect(row, "none arrives");
  row_found(row, phase, there == wanted && back == wanted && spares_nodes(testbed), "%zu, %zu", there, back);
}

#define AT_CLIENTS(numbers) "\"targets\": [\"n2\"], \"numbers\": {" numbers "}"
#define WITH_CLIENTS "datagrams between n2 and the clients"
#define DATAGRAMS "1500 datagrams n2 to n3"
#define FLOOD "a flood of datagrams n2 to n3"

static const struct proof proofs[] = {
    {"link-delay", DATAGRAMS, OVERRIDES("\"delay_ms\": 120, \"jitter_ms\": 30"), measure_delay, 0},
    {"link-loss", DATAGRAMS, OVERRIDES("\"loss_percent\": 20"), measure_loss, 0},
    {"link-duplicate", DATAGRAMS, OVERRIDES("\"duplicate_percent\": 40"), measure_duplicate, 0},
    {"link-reorder", DATAGRAMS, OVERRIDES("\"delay_ms\": 50, \"reorder_percent\": 30"), measure_reorder, 0},
    {"link-corrupt", DATAGRAMS, OVERRIDES("\"corrupt_percent\": 20"), measure_corrupt, 0},
    {"link-rate", FLOOD, OVERRIDES("\"rate_kb_per_s\": 200"), measure_rate, 0},
    {"link-slow-close", FLOOD, OVERRIDES("\"rate_kb_per_s\": 200"), measure_slow_close, 0},
    {"link-flap", "datagrams n2 to n3, one by one", OVERRIDES("\"down_ms\": 200, \"up_ms\": 200"),
     measure_flap, 0},
    {"link-mess", DATAGRAMS,
     OVERRIDES("\"delay_ms\": 40, \"jitter_ms\": 10, \"loss_percent\": 10, \"duplicate_percent\": 20, "
               "\"reorder_percent\": 20, \"corrupt_percent\": 5"),
     measure_mess, 0},
    {"link-clients-delay", WITH_CLIENTS, AT_CLIENTS("\"delay_ms\": 120"), measure_clients_delay, 0},
    {"link-clients-rate", WITH_CLIENTS, AT_CLIENTS("\"rate_kb_per_s\": 200"), measure_clients_rate, 0},
    {"link-clients-cut", WITH_CLIENTS, AT_CLIENTS(""), measure_clients_cut, 0},
};
const struct proof_table link_proofs = {proofs, ARRAY_SIZE(proofs)};
