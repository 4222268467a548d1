/* Tests the longest linearizable prefix of a history against checking every prefix separately. */
#include <criterion/criterion.h>

#include "checker/checker.h"
#include "harness/report/history/order.h"

enum { EVENTS = 40, CLIENTS = 4 };

/* Returns the first `events` events of a random register history. Each operation takes effect at its
 * completion, and a read occasionally returns a wrong value. */
static struct history *beginning(uint64_t seed, size_t events) {
  struct bytes lines = {0};
  struct random random;
  int pending[CLIENTS] = {0}, value = 1; /* pending: the value being written, -1 for a read, 0 if idle */
  random_seed(&random, seed);
  bytes_append_format(&lines, "{\"history\":1,\"model\":\"register\"}\n");
  for (size_t event = 0; event < events; event++) {
    const int client = event < 2 ? 0 : (int)random_below(&random, CLIENTS);
    const bool begins = pending[client] == 0;
    if (begins)
      pending[client] = event == 0 || random_below(&random, 2) ? (int)event + 1 : -1;
    else if (pending[client] > 0)
      value = pending[client];
    const int read = random_below(&random, 8) == 0 ? (int)random_below(&random, event + 1) : value;
    bytes_append_format(&lines, "{\"time\":%zu,\"type\":\"%s\",\"process\":%d,\"f\":\"%s\"",
                        1000 * (event + 1), begins ? "invoke" : "ok", client,
                        pending[client] > 0 ? "write" : "read");
    if (pending[client] > 0 || !begins)
      bytes_append_format(&lines, ",\"value\":%d", pending[client] > 0 ? pending[client] : read);
    bytes_append_format(&lines, "}\n");
    pending[client] = begins ? pending[client] : 0;
  }
  struct history *history = NULL;
  struct error error = {0};
  cr_assert_eq(history_parse("test", (const char *)lines.data, lines.size, &history, NULL, &error), 0, "%s",
               error.message);
  bytes_free(&lines);
  return history;
}

static bool is_linearizable(uint64_t seed, size_t events) {
  struct history *history = beginning(seed, events);
  struct check_result result = {0};
  cr_assert_eq(check_history(history, &(struct check_options){0}, &result, NULL), 0);
  const bool valid = result.verdict == VERDICT_VALID;
  check_result_free(&result);
  history_free(history);
  return valid;
}

static void expect_points_in_order(const struct history *history, const struct longest_order *order) {
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    cr_assert(order->places[i] || operation->complete_event >= order->events,
              "a completed operation is not in the order");
    if (!order->places[i])
      continue;
    cr_assert_geq(order->points[i], operation->invoke_time_ns);
    cr_assert(operation->complete_event == NO_EVENT || order->points[i] <= operation->complete_time_ns);
    for (size_t j = 0; j < history->count; j++)
      cr_assert(order->places[j] <= order->places[i] || order->points[j] >= order->points[i]);
  }
}

Test(longest_order, ends_at_the_first_result_that_cannot_be_linearized) {
  size_t invalid = 0;
  for (uint64_t seed = 1; seed <= 100; seed++) {
    uint32_t right = 2;
    while (right < EVENTS && is_linearizable(seed, right + 1))
      right++;
    struct history *history = beginning(seed, EVENTS);
    struct longest_order order = {0};
    longest_order_find(&order, history, EVENTS + 1, NULL);
    cr_assert_eq(order.events, right, "seed %d", (int)seed);
    cr_assert_eq(order.stuck, right < EVENTS);
    expect_points_in_order(history, &order);
    invalid += order.stuck;
    longest_order_free(&order);
    history_free(history);
  }
  cr_expect(invalid > 20 && invalid < 90, "the sample needs valid and invalid histories, but %zu are invalid",
            invalid);
}
