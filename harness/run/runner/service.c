#include "harness/run/runner/service.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/operations/operation.h"
#include "harness/common/document.h"
#include "harness/run/runner/recovery.h"
#include "nemesis/nemesis.h"

/* A correct system aborts more transactions at some times than at others, but not by this factor. */
#define COLLAPSE_FACTOR 4
#define BASELINE_OK_MIN 5     /* Fewer successes at a node may have been luck. */
#define BASELINE_OK_WANTED 32 /* With fewer, the baseline goes on after the first fault. */
#define STREAK_MIN 8
#define OVERLAP_NS (200 * NS_PER_MS) /* A correct leader may still serve while it hands over. */
#define RECENT_CALLS 32
#define HALF_LIVES 6   /* In --live-within. Failures of a rare function must be forgotten before its end. */
#define FAILURES_MIN 3 /* To prove that a function which always succeeded has stopped */

/* Recent calls. Older ones count as a fraction. */
struct recent {
  double ok, checked, failed;
  int64_t time_ns;
  bool is_pending;
};

/* One function at one node. */
struct cell {
  /* From its first success to its last one in the baseline, and the failures since then */
  int64_t ok, failed, failed_since;
  /* Its results since the last failure. The first was before `from_ns`, and the last after `to_ns`. */
  struct streak {
    int64_t results, from_ns, to_ns;
  } streak;
  bool was_sharing;
  /* Before the first fault: whether it got calls, and how many failed since its last result */
  bool was_called;
  int64_t refusals;
  struct recent recent;
  char error[200];
};

struct service_function {
  char name[FUNCTION_NAME_MAX + 1];
  int64_t ok;  /* In the baseline */
  int sharing; /* The most nodes that have served it at the same time */
  struct cell cells[CLUSTER_NODES_MAX];
};

#define FOR_EACH_CELL(cell, function)                                                                        \
  for (__typeof__ (&(function)->cells[0])(cell) = (function)->cells;                                         \
       (cell) < (function)->cells + CLUSTER_NODES_MAX; (cell)++)

/* ---- What works ---- */

static void add_to_baseline(struct service_function *function, const struct service_report *report) {
  struct cell *cell = &function->cells[report->node];
  /* Failures before the first success belong to the start, and those after the last may be the defect. */
  if (report->ok > 0 || cell->ok > 0)
    cell->failed_since += report->failed;
  if (report->ok == 0)
    return;
  function->ok += report->ok;
  cell->ok += report->ok;
  cell->failed += cell->failed_since;
  cell->failed_since = 0;
}

static void extend_streak(struct streak *streak, const struct service_report *report) {
  const int64_t results = report->ok + report->checked;
  if (report->failed > 0)
    *streak = (struct streak){0};
  if (report->failed > 0 || results == 0)
    return;
  if (streak->results == 0 || report->to_ns < streak->from_ns)
    streak->from_ns = report->to_ns;
  if (report->from_ns > streak->to_ns)
    streak->to_ns = report->from_ns;
  streak->results += results;
}

static bool spans(const struct streak *streak, int64_t from_ns, int64_t to_ns) {
  return streak->results >= STREAK_MIN && streak->from_ns <= from_ns && streak->to_ns >= to_ns;
}

static void count_refusals(struct cell *cell, const struct service_report *report) {
  cell->was_called |= report->ok + report->checked + report->failed > 0;
  cell->refusals = report->ok + report->checked > 0 ? 0 : cell->refusals + report->failed;
}

/* If some nodes refused the function before the first fault, it belongs to a role. More nodes than had that
 * role then are deposed leaders, which may serve for long: Redis Sentinel demotes one after 10 s. */
static int most_sharing(const struct service_function *function) {
  int called = 0, refusing = 0;
  FOR_EACH_CELL (cell, function) {
    called += cell->was_called;
    refusing += cell->refusals >= FAILURES_MIN;
  }
  /* If all refused, the system was still starting, which shows nothing. */
  return refusing == 0 || refusing == called ? CLUSTER_NODES_MAX : called - refusing;
}

/* Nodes that have results before and after one period, and no failure in between, have served together. */
static void find_sharing(const struct service *service, struct service_function *function) {
  const int64_t overlap_ns = (int64_t)(OVERLAP_NS * service->time_scale);
  FOR_EACH_CELL (latest, function) {
    const int64_t from_ns = latest->streak.from_ns;
    int count = 0;
    FOR_EACH_CELL (cell, function)
      count += spans(&cell->streak, from_ns, from_ns + overlap_ns);
    if (count < 2 || count < function->sharing || count > most_sharing(function))
      continue;
    function->sharing = count;
    FOR_EACH_CELL (cell, function)
      cell->was_sharing |= spans(&cell->streak, from_ns, from_ns + overlap_ns);
  }
}

static void learn(const struct service *service, struct service_function *function,
                  const struct service_report *report) {
  struct streak *streak = &function->cells[report->node].streak;
  if (service->fault_ns == 0 || function->ok < BASELINE_OK_WANTED)
    add_to_baseline(function, report);
  if (service->fault_ns == 0)
    count_refusals(&function->cells[report->node], report);
  /* A deposed leader serves beside its successor. */
  const int64_t step_down_ns = (int64_t)(RECOVERY_STEP_DOWN_NS * service->time_scale);
  if (service->fault_ns != 0 && report->from_ns < service->fault_ns + step_down_ns)
    return;
  extend_streak(streak, report);
  find_sharing(service, function);
}

/* ---- What works again ---- */

static struct recent scaled(struct recent recent, double factor) {
  recent.ok *= factor;
  recent.checked *= factor;
  recent.failed *= factor;
  return recent;
}

static struct recent recent_at(const struct service *service, const struct cell *cell, int64_t now_ns) {
  const double age = (double)(now_ns - cell->recent.time_ns) / (double)service->live_within_ns;
  return age > 0 ? scaled(cell->recent, exp2(-HALF_LIVES * age)) : cell->recent;
}

static void add_to_recent(const struct service *service, struct cell *cell,
                          const struct service_report *report) {
  struct recent recent = recent_at(service, cell, report->to_ns);
  const double calls = (double)(report->ok + report->checked + report->failed);
  const double earlier = recent.ok + recent.checked + recent.failed;
  /* The earlier calls make room for the new ones. */
  if (earlier > 0 && earlier + calls > RECENT_CALLS)
    recent = scaled(recent, fmax(0, RECENT_CALLS - calls) / earlier);
  recent.ok += (double)report->ok;
  recent.checked += (double)report->checked;
  recent.failed += (double)report->failed;
  recent.time_ns = report->to_ns;
  recent.is_pending = report->is_pending || (recent.is_pending && calls == 0);
  cell->recent = recent;
  if (report->failed > 0)
    text_format(cell->error, sizeof cell->error, "%s", report->error);
}

static bool has_failures(struct recent recent) {
  return recent.failed >= 0.5;
}

/* A call that hangs is no failure yet, but the verdict must wait for it. */
static bool fails_or_hangs(struct recent recent) {
  return has_failures(recent) || (recent.is_pending && recent.ok + recent.checked == 0);
}

static double share_of(struct recent recent) {
  if (has_failures(recent))
    return recent.ok / (recent.ok + recent.failed);
  /* A node works if all its answers are explained, as when all locks are held. */
  return recent.ok + recent.checked > 0 ? 1 : 0;
}

static bool has_collapsed(struct recent recent) {
  return fails_or_hangs(recent) && share_of(recent) < 1.0 / COLLAPSE_FACTOR;
}

static enum service_state state_in_cluster(const struct service *service,
                                           const struct service_function *function, int64_t now_ns) {
  double before = 0, now = 0, failed = 0;
  bool has_failing_node = false;
  FOR_EACH_CELL (cell, function) {
    const struct recent recent = recent_at(service, cell, now_ns);
    if (cell->ok >= BASELINE_OK_MIN)
      before += (double)cell->ok / (double)(cell->ok + cell->failed);
    now += share_of(recent);
    failed += recent.failed;
    has_failing_node |= fails_or_hangs(recent);
  }
  before = fmin(before, 1);
  if (!has_failing_node || now >= before / COLLAPSE_FACTOR)
    return SERVICE_WORKS;
  return failed * before >= FAILURES_MIN ? SERVICE_STOPPED : SERVICE_DOUBTFUL;
}

/* Counts nodes instead of naming them, because a failover may pass the role of a reader to another node. */
static enum service_state state_at_nodes(const struct service *service,
                                         const struct service_function *function, int64_t now_ns) {
  int serving = 0, doubtful = 0;
  FOR_EACH_CELL (cell, function) {
    const struct recent recent = recent_at(service, cell, now_ns);
    if (!has_collapsed(recent))
      serving += cell->was_sharing || share_of(recent) > 0;
    else if (recent.failed < FAILURES_MIN)
      doubtful++;
  }
  if (serving >= function->sharing)
    return SERVICE_WORKS;
  return serving + doubtful >= function->sharing ? SERVICE_DOUBTFUL : SERVICE_STOPPED;
}

static enum service_state worse(enum service_state one, enum service_state other) {
  return one > other ? one : other;
}

static enum service_state state_of(const struct service *service, const struct service_function *function,
                                   int64_t now_ns) {
  return worse(state_in_cluster(service, function, now_ns), state_at_nodes(service, function, now_ns));
}

/* ---- The interface ---- */

static struct service_function *function_named(struct service *service, const char *name) {
  for (size_t i = 0; i < service->count; i++)
    if (strcmp(service->functions[i].name, name) == 0)
      return &service->functions[i];
  ARRAY_MAKE_ROOM(service->functions, service->count, service->capacity);
  struct service_function *function = &service->functions[service->count++];
  *function = (struct service_function){0};
  snprintf(function->name, sizeof function->name, "%s", name);
  return function;
}

void service_note(struct service *service, const struct service_report *report) {
  assert(report->node < CLUSTER_NODES_MAX && report->from_ns <= report->to_ns);
  struct service_function *function = function_named(service, report->function);
  if (service->is_judging)
    add_to_recent(service, &function->cells[report->node], report);
  else
    learn(service, function, report);
}

void service_note_fault(struct service *service, int64_t now_ns) {
  service->fault_ns = now_ns;
  for (size_t i = 0; i < service->count; i++)
    FOR_EACH_CELL (cell, &service->functions[i])
      cell->streak = (struct streak){0};
}

void service_begin_judging(struct service *service) {
  assert(service->live_within_ns > 0);
  service->is_judging = true;
}

enum service_state service_state(const struct service *service, int64_t now_ns) {
  enum service_state state = SERVICE_WORKS;
  for (size_t i = 0; i < service->count; i++)
    state = worse(state, state_of(service, &service->functions[i], now_ns));
  return state;
}

static bool lists_node(const json_t *nodes, const char *name) {
  for (size_t i = 0; i < json_array_size(nodes); i++)
    if (document_is(json_array_get(nodes, i), "node", name))
      return true;
  return false;
}

static void add_nodes(const struct service *service, const struct service_function *function, int64_t now_ns,
                      json_t *nodes) {
  /* If the function works elsewhere, a node that has always refused it is not to blame. */
  const bool is_everywhere = state_in_cluster(service, function, now_ns) == SERVICE_STOPPED;
  FOR_EACH_CELL (cell, function) {
    char name[16];
    snprintf(name, sizeof name, "n%d", (int)(cell - function->cells) + 1);
    if (!has_collapsed(recent_at(service, cell, now_ns)) || lists_node(nodes, name))
      continue;
    if (is_everywhere || cell->was_sharing)
      json_array_append_new(nodes,
                            json_pack("{s:s, s:s, s:s, s:o}", "node", name, "state", "not serving",
                                      "function", function->name, "error", document_text(cell->error)));
  }
}

void service_add_missing(const struct service *service, int64_t now_ns, json_t *nodes) {
  for (size_t i = 0; i < service->count; i++)
    if (state_of(service, &service->functions[i], now_ns) == SERVICE_STOPPED)
      add_nodes(service, &service->functions[i], now_ns, nodes);
}

void service_free(struct service *service) {
  free(service->functions);
}
