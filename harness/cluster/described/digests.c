#include "harness/cluster/described/digests.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "workloads/adapter.h"
#include "workloads/workloads.h"

#define ANSWER_WITHIN_NS (5 * NS_PER_S)
#define APPLY_WITHIN_NS (2 * NS_PER_S)
#define RETRY_INTERVAL_MS 250

struct node_digest {
  struct digests *digests;
  char *text; /* the digest as JSON text; NULL if the node returned none */
  char *before_write;
  bool accepted_write;
};

struct digests {
  struct adapter *adapter;
  const struct system_description *system;
  struct generator *generator; /* generates `write`; NULL before that */
  struct request write;
  uv_timer_t timer;
  size_t count, outstanding;
  struct node_digest nodes[CLUSTER_NODES_MAX];
  int64_t deadline_ns;
  int64_t quiet_ns, last_deadline_ns; /* how far progress moves the deadline, each time and in all */
  size_t changes;                     /* of digests, in this round */
  bool unknown;                       /* the client does not support the digest query */
  void (*done)(void *context, const struct digests_report *report);
  void *context;
};

static bool has_changed(const struct node_digest *node) {
  return node->text && strcmp(node->text, node->before_write) != 0;
}

/* Marks the nodes that have neither accepted nor applied the write, if they explain the whole difference. */
static void find_stuck(const struct digests *digests, struct digests_report *report) {
  const char *current = NULL;
  for (const struct node_digest *node = digests->nodes; node < digests->nodes + digests->count; node++) {
    if (has_changed(node) ? current && strcmp(current, node->text) != 0 : node->accepted_write)
      return;
    if (has_changed(node))
      current = node->text;
  }
  for (size_t i = 0; current && i < digests->count; i++) {
    report->stuck[i] = !has_changed(&digests->nodes[i]);
    report->comparable = false;
  }
}

static struct digests_report report_of(const struct digests *digests) {
  struct digests_report report = {.comparable = true, .equal = true};
  const char *first = digests->nodes[0].text;
  for (size_t i = 0; i < digests->count; i++) {
    report.digests[i] = digests->nodes[i].text;
    report.comparable = report.comparable && report.digests[i];
    report.equal = report.equal && first && report.digests[i] && strcmp(first, report.digests[i]) == 0;
  }
  if (digests->generator) {
    report.equal = false; /* The digests have missed their deadline, even if the write has aligned them. */
    find_stuck(digests, &report);
  }
  if (digests->unknown)
    report.failure = "the key 'questions' lists digest, but the client reports it as unsupported";
  return report;
}

static void on_written(void *context, const struct reply *reply) {
  struct node_digest *node = context;
  struct digests *digests = node->digests;
  node->accepted_write = reply->outcome == OUTCOME_OK || reply->answer.code == ANSWER_EXISTS;
  digests->outstanding--;
  digests->deadline_ns = time_running_ns() + system_scale_ns(digests->system, APPLY_WITHIN_NS);
}

/* Sends one write, under a name that the load does not use, to every node, because only the leader may accept
 * it. Returns false if the model stores no data, or only the client knows its writes. */
static bool send_write(struct digests *digests) {
  const struct system_description *system = digests->system;
  const struct generator_options options = {.workload = "mixed",
                                            .model = system->file_system ? NULL : system->model};
  assert(!digests->generator && digests->outstanding == 0);
  if (model_is_chosen(options.model) || generator_new(&options, &digests->generator, NULL) != 0 ||
      !generator_next_cold(digests->generator, 0, 0, &digests->write.args))
    return false;
  digests->write.op_id = INT32_MAX;
  digests->outstanding = digests->count;
  for (size_t i = 0; i < digests->count; i++) {
    digests->nodes[i].before_write = xstrdup(digests->nodes[i].text);
    adapter_submit(digests->adapter, i, &digests->write, on_written, &digests->nodes[i]);
  }
  return true;
}

/* Without load, a digest changes because its node catches up. If all change, no node has the final state:
 * they depend on something else, such as the time. */
static void follow_progress(struct digests *digests) {
  const int64_t until_ns = MIN(time_running_ns() + digests->quiet_ns, digests->last_deadline_ns);
  if (digests->changes > 0 && digests->changes < digests->count && !digests->generator)
    digests->deadline_ns = MAX(digests->deadline_ns, until_ns);
  digests->changes = 0;
}

static void on_digest(void *context, const struct reply *reply) {
  struct node_digest *node = context;
  struct digests *digests = node->digests;
  char *previous = node->text;
  const struct text value = reply->answer.value;
  node->text = reply->outcome == OUTCOME_OK && value.data ? strndup(value.data, value.size) : NULL;
  digests->changes += previous && node->text && strcmp(previous, node->text) != 0;
  free(previous);
  digests->unknown = digests->unknown || reply->answer.code == ANSWER_UNSUPPORTED;
  if (--digests->outstanding > 0 || !digests->done)
    return;
  follow_progress(digests);
  const struct digests_report report = report_of(digests);
  if (!report.equal && !report.failure && time_running_ns() < digests->deadline_ns)
    return; /* the timer starts another round */
  if (report.comparable && !report.equal && !digests->generator && send_write(digests))
    return;
  void (*done)(void *, const struct digests_report *) = digests->done;
  digests->done = NULL;
  uv_timer_stop(&digests->timer);
  done(digests->context, &report);
}

static void on_timer(uv_timer_t *timer) {
  static const struct request request = {
      .args = {.kind = OPERATION_CALL, .function = {.data = "digest", .size = 6}}};
  struct digests *digests = timer->data;
  if (digests->outstanding > 0)
    return;
  digests->outstanding = digests->count;
  for (size_t i = 0; i < digests->count; i++)
    adapter_submit(digests->adapter, i, &request, on_digest, &digests->nodes[i]);
}

struct digests *digests_compare(uv_loop_t *loop, const struct system_description *system,
                                const char *const *addresses, size_t count, int64_t timeout_ns,
                                void (*done)(void *context, const struct digests_report *report),
                                void *context) {
  struct digests *digests = xcalloc(1, sizeof *digests);
  *digests = (struct digests){.system = system,
                              .count = count,
                              .deadline_ns = time_running_ns() + timeout_ns,
                              .quiet_ns = timeout_ns / QUIET_DIVISOR,
                              .last_deadline_ns = time_running_ns() + PROGRESS_PERIODS * timeout_ns,
                              .done = done,
                              .context = context};
  for (size_t i = 0; i < count; i++)
    digests->nodes[i].digests = digests;
  digests->adapter =
      adapter_open_questions(loop, system, addresses, count, system_scale_ns(system, ANSWER_WITHIN_NS));
  uv_timer_init(loop, &digests->timer);
  digests->timer.data = digests;
  uv_timer_start(&digests->timer, on_timer, 0, RETRY_INTERVAL_MS);
  return digests;
}

void digests_extend(struct digests *digests) {
  if (!digests->generator)
    digests->deadline_ns = MAX(digests->deadline_ns, time_running_ns() + digests->quiet_ns);
}

static void on_closed(uv_handle_t *handle) {
  struct digests *digests = handle->data;
  for (size_t i = 0; i < digests->count; i++) {
    free(digests->nodes[i].text);
    free(digests->nodes[i].before_write);
  }
  generator_free(digests->generator);
  free(digests);
}

void digests_close(struct digests *digests) {
  if (!digests)
    return;
  digests->done = NULL;
  adapter_close(digests->adapter);
  uv_close((uv_handle_t *)&digests->timer, on_closed);
}
