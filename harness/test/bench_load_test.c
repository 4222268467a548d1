#include <criterion/criterion.h>
#include <stdlib.h>

#include "harness/master/bench/load.h"

/* A fake cluster for the load generator. It responds after a fixed delay, holds all responses until the end
 * of a stall, and counts the requests. */
struct delayed_answer {
  int64_t due_ns;
  system_done *done;
  void *context;
};

struct system_cluster {
  uv_loop_t loop;
  uv_timer_t timer;
  int64_t delay_ns, stall_from_ns, stall_to_ns; /* the stall is relative to the first stat request */
  int64_t first_ns;
  struct delayed_answer waiting[CONNECTIONS_MAX * OUTSTANDING_MAX];
  size_t count, lanes;
  size_t most; /* peak number of outstanding requests, excluding creates */
  uint64_t requests[LOAD_KINDS];
  uint64_t new_directories;
  const char *error; /* if set, every request except create fails with it */
  bool mute;
  void (*lost)(void *context, const char *why);
  void *lost_context;
};

static void answer_due(uv_timer_t *timer) {
  struct system_cluster *cluster = timer->data;
  const int64_t now_ns = time_monotonic_ns();
  for (size_t i = 0; i < cluster->count;) {
    const struct delayed_answer waiting = cluster->waiting[i];
    if (waiting.due_ns > now_ns) {
      i++;
      continue;
    }
    cluster->waiting[i] = cluster->waiting[--cluster->count];
    waiting.done(waiting.context, cluster->requests[LOAD_STAT] > 0 ? cluster->error : NULL);
  }
}

static int fake_open(struct system_cluster *cluster, size_t lanes,
                     void (*lost)(void *context, const char *why), void *context, struct error *error) {
  (void)error;
  cluster->lanes = lanes;
  cluster->lost = lost;
  cluster->lost_context = context;
  uv_timer_init(&cluster->loop, &cluster->timer);
  cluster->timer.data = cluster;
  uv_timer_start(&cluster->timer, answer_due, 1, 1);
  return 0;
}

static void fake_submit(struct system_cluster *cluster, size_t lane, const struct system_request *request,
                        system_done *done, void *context) {
  const int64_t now_ns = time_monotonic_ns();
  cr_assert(lane < cluster->lanes);
  cr_assert_neq(request->kind, LOAD_MIXED);
  if (request->kind == LOAD_STAT && cluster->requests[LOAD_STAT] == 0)
    cluster->first_ns = now_ns;
  cluster->requests[request->kind]++;
  cluster->new_directories += request->new_directory;
  int64_t due_ns = now_ns + (request->kind == LOAD_CREATE ? 0 : cluster->delay_ns);
  const int64_t at_ns = now_ns - cluster->first_ns;
  if (request->kind == LOAD_STAT && at_ns >= cluster->stall_from_ns && at_ns < cluster->stall_to_ns)
    due_ns = cluster->first_ns + cluster->stall_to_ns;
  if (cluster->mute && request->kind == LOAD_STAT) {
    if (cluster->requests[LOAD_STAT] == 10)
      cluster->lost(cluster->lost_context, "it hangs up");
    return;
  }
  cluster->waiting[cluster->count++] = (struct delayed_answer){due_ns, done, context};
  if (request->kind != LOAD_CREATE && cluster->count > cluster->most)
    cluster->most = cluster->count;
}

static void on_closed(uv_handle_t *handle) {
  ((struct system_cluster *)handle->data)->lanes = 0;
}

static void fake_close(struct system_cluster *cluster) {
  uv_close((uv_handle_t *)&cluster->timer, on_closed);
  while (cluster->lanes > 0)
    uv_run(&cluster->loop, UV_RUN_ONCE);
}

static const struct bench_system fake = {
    .name = "fake", .rate = 1000, .open = fake_open, .submit = fake_submit, .close = fake_close};

/* State of the current test. Each test runs in its own process. */
static struct system_cluster cluster;
static struct load_result result;
static struct error error;
static bool interrupted;

static int run(const char *text, uint64_t rate) {
  struct load_case cases[CASES_MAX];
  size_t count;
  cr_assert_eq(cases_parse(text, cases, &count, &error), 0, "%s", error.message);
  const struct load_options options = {.item = cases[0],
                                       .rate = rate,
                                       .warm_up_ns = 100 * NS_PER_MS,
                                       .time_ns = 900 * NS_PER_MS,
                                       .interrupted = &interrupted,
                                       .round = 3};
  uv_loop_init(&cluster.loop);
  const int status = load_run(&cluster.loop, &fake, &cluster, &options, &result, &error);
  cr_assert_eq(uv_loop_close(&cluster.loop), 0, "a handle was not closed");
  return status;
}

static double quantile_ms(double quantile) {
  return (double)histogram_quantile(&result.latencies, quantile) / (double)NS_PER_MS;
}

Test(load, a_closed_loop_keeps_exactly_the_configured_requests_outstanding) {
  cluster.delay_ns = 10 * NS_PER_MS;
  cr_assert_eq(run("set:4x8", 0), 0, "%s", error.message);
  cr_assert_eq(cluster.most, 32);
  cr_assert(quantile_ms(0) >= 9.9, "%g", quantile_ms(0));
  /* 32 requests are outstanding at a time, and each takes at least 10 ms. */
  cr_assert(result.done > 0 && result.done <= 32 * 91, "%lu", (unsigned long)result.done);
  cr_assert_eq(result.done, result.latencies.count);
  cr_assert_eq(result.created, 4 * 1000);
  cr_assert_eq(cluster.new_directories, 4);
  cr_assert_float_eq(result.seconds, 0.9, 0.001);
}

/* At 1000 requests per second, a 300 ms stall delays 300 requests. A closed loop would see only four of
 * them. */
Test(load, an_open_loop_counts_every_request_that_a_stall_delays) {
  cluster.delay_ns = NS_PER_MS;
  cluster.stall_from_ns = 400 * NS_PER_MS;
  cluster.stall_to_ns = 700 * NS_PER_MS;
  cr_assert_eq(run("stat:4x1", 1000), 0, "%s", error.message);
  cr_assert_eq(result.latencies.count, 900, "every due request must be counted, but %lu were",
               (unsigned long)result.latencies.count);
  /* 300 of the 900 requests are delayed, evenly between 0 and 300 ms. */
  cr_assert(quantile_ms(0.70) > 5, "%g ms", quantile_ms(0.70));
  cr_assert(quantile_ms(0.9) > 150, "%g ms", quantile_ms(0.9));
  cr_assert(quantile_ms(0.99) > 270, "%g ms", quantile_ms(0.99));
}

Test(load, a_closed_loop_omits_the_requests_that_a_stall_delays) {
  cluster.delay_ns = NS_PER_MS;
  cluster.stall_from_ns = 400 * NS_PER_MS;
  cluster.stall_to_ns = 700 * NS_PER_MS;
  cr_assert_eq(run("stat:4x1", 0), 0, "%s", error.message);
  cr_assert(quantile_ms(0.9) < 150, "%g ms: the difference to the open loop is gone", quantile_ms(0.9));
}

/* Two slots at 100 ms per request manage 20 of the 1000 requests per second. */
Test(load, an_open_loop_that_falls_behind_counts_unsent_requests) {
  cluster.delay_ns = 100 * NS_PER_MS;
  cr_assert_eq(run("stat:1x2", 1000), 0, "%s", error.message);
  cr_assert(result.unsent > 850 && result.unsent <= 900, "%lu", (unsigned long)result.unsent);
  cr_assert(result.done > 5 && result.done < 25, "%lu", (unsigned long)result.done);
  cr_assert(result.latencies.count >= result.unsent, "unsent requests must count in the latencies");
  cr_assert(quantile_ms(0.9) > 500, "%g ms", quantile_ms(0.9));
}

Test(load, errors_are_counted_and_named) {
  cluster.error = "no-luck";
  cr_assert_eq(run("stat:2x2", 0), 0, "%s", error.message);
  cr_assert(result.failed > 0 && result.done == 0 && result.latencies.count == 0);
  cr_assert_str_eq(result.first_error, "no-luck");
}

Test(load, a_lost_connection_ends_the_load) {
  cluster.mute = true;
  cr_assert_eq(run("stat:4x8", 0), ERR_UNAVAILABLE);
  cr_assert(strstr(error.message, "fake: a connection was lost: it hangs up"), "%s", error.message);
}

Test(load, delete_ends_when_all_files_are_deleted) {
  cluster.delay_ns = 2 * NS_PER_MS;
  cr_assert_eq(run("delete:4x1", 0), 0, "%s", error.message);
  cr_assert_eq(cluster.requests[LOAD_CREATE], 4 * 251);
  cr_assert(result.seconds > 0 && result.seconds < 0.91, "%g s", result.seconds);
}

Test(load, mixed_sends_each_operation_in_its_share) {
  cr_assert_eq(run("mixed:8x16:50", 0), 0, "%s", error.message);
  const double all = (double)result.answered - 8 * 50;
  cr_assert_float_eq((double)cluster.requests[LOAD_STAT] / all, 0.5, 0.03);
  cr_assert_float_eq((double)cluster.requests[LOAD_LIST] / all, 0.1, 0.03);
  cr_assert_float_eq((double)(cluster.requests[LOAD_CREATE] - 8 * 50) / all, 0.25, 0.03);
  cr_assert_float_eq((double)cluster.requests[LOAD_SET] / all, 0.15, 0.03);
  cr_assert_geq(cluster.new_directories, 16, "creates must go to directories that are not listed");
}
