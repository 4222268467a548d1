#include "harness/judge/bounds.h"

#include <stdlib.h>
#include <string.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/judge/verdict/crashes.h"
#include "workloads/workloads.h"

struct spans {
  struct availability_span *items;
  size_t count;
};

struct bounds_state {
  const struct history *history;
  const struct timeline *timeline;
  const struct availability_bounds *bounds;
  int64_t zero_ns; /* timestamp that is shown to users as time 0 */
  struct availability_span period;
  struct spans transfers, exemptions;
  struct timeline_client *one_node_clients; /* sorted by process number */
  size_t period_transfers;                  /* leadership transfers within the fault-free period */
  bool standbys_serve[2];                   /* reads, writes */
  json_t *last_servers; /* By process, the node of its last success; NULL until it is needed */
  uint64_t stalls, elections, exempted, at_standbys;
  int64_t longest_stall_ns;
  struct availability_result result;
};

/* -- Time spans ------------------------------------------------------------------------------------------ */

static void add_span(struct spans *spans, int64_t from_ns, int64_t to_ns) {
  spans->items = xrealloc(spans->items, (spans->count + 1) * sizeof *spans->items);
  spans->items[spans->count++] = (struct availability_span){from_ns, to_ns};
}

static bool overlap(struct availability_span a, struct availability_span b) {
  return a.from_ns <= b.to_ns && b.from_ns <= a.to_ns;
}

static int compare_numbers(int64_t a, int64_t b) {
  return (a > b) - (a < b);
}

static int compare_beginnings(const void *a, const void *b) {
  return compare_numbers(((const struct availability_span *)a)->from_ns,
                         ((const struct availability_span *)b)->from_ns);
}

/* Comparison for bsearch() that treats overlapping spans as equal. */
static int compare_spans(const void *a, const void *b) {
  return overlap(*(const struct availability_span *)a, *(const struct availability_span *)b)
             ? 0
             : compare_beginnings(a, b);
}

/* Sorts the spans and merges those that overlap. */
static void merge(struct spans *spans) {
  if (spans->count == 0)
    return;
  qsort(spans->items, spans->count, sizeof *spans->items, compare_beginnings);
  struct availability_span *last = spans->items;
  for (size_t i = 1; i < spans->count; i++)
    if (!overlap(*last, spans->items[i]))
      *++last = spans->items[i];
    else if (spans->items[i].to_ns > last->to_ns)
      last->to_ns = spans->items[i].to_ns;
  spans->count = (size_t)(last - spans->items) + 1;
}

/* Returns true if `span` overlaps any of `spans`, which must have been merged. */
static bool meets(const struct spans *spans, struct availability_span span) {
  return spans->count > 0 && bsearch(&span, spans->items, spans->count, sizeof span, compare_spans);
}

/* -- The fault-free period ------------------------------------------------------------------------------- */

static bool is_transfer(const struct timeline_fault *fault) {
  return strcmp(fault->name, "membership-transfer") == 0;
}

/* Returns true if any fault other than a leadership transfer was injected. A skipped fault counts, because it
 * may have been partly applied, unless the cluster does not support it at all. */
static bool had_faults(const struct timeline *timeline) {
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (!timeline->faults[i].lacking && !is_transfer(&timeline->faults[i]))
      return true;
  return false;
}

/* Determines the fault-free period, which ends with the last response to any client. Returns NULL, or the
 * reason why the run has no such period. */
static const char *find_period(struct bounds_state *state) {
  const struct timeline *timeline = state->timeline;
  struct availability_span *period = &state->period;
  if (!timeline->live || timeline->drained_ns == 0)
    return "the run did not reach its fault-free load phase";
  period->from_ns =
      (had_faults(timeline) ? timeline->liveness_known_ns : timeline->load_began_ns) + BOUNDS_SETTLE_NS;
  period->to_ns = timeline->drained_ns;
  for (size_t i = 0; i < state->history->count; i++) {
    const struct operation *operation = &state->history->operations[i];
    if (operation->complete_event != NO_EVENT && operation->complete_time_ns > period->to_ns)
      period->to_ns = operation->complete_time_ns;
  }
  if (timeline->interrupted_ns != 0 && timeline->interrupted_ns < period->to_ns) {
    period->to_ns = timeline->interrupted_ns;
    return period->from_ns < period->to_ns ? NULL : "the run was interrupted before the fault-free period";
  }
  return period->from_ns < timeline->drained_ns
             ? NULL
             : "the fault-free period begins 1 s into the final load phase: "
               "increase --final";
}

static void find_transfers(struct bounds_state *state) {
  for (size_t i = 0; i < state->timeline->fault_count; i++) {
    const struct timeline_fault *fault = &state->timeline->faults[i];
    const int64_t began_ns =
        document_integer(fault->event, "began_ns", fault->skipped ? 0 : fault->installed_ns);
    if (!is_transfer(fault) || began_ns == 0)
      continue;
    add_span(&state->transfers, began_ns, fault->installed_ns);
    state->period_transfers +=
        overlap((struct availability_span){began_ns, fault->installed_ns}, state->period);
  }
}

/* -- Exempt operations ----------------------------------------------------------------------------------- */

/* Exempts operations that overlap a stall of the machine. The span is extended by the length of the stall, up
 * to the response bound, to let the backlog drain. */
static void exempt_stalls(struct bounds_state *state) {
  for (size_t i = 0; i < state->timeline->stall_count; i++) {
    const struct timeline_stall *stall = &state->timeline->stalls[i];
    const int64_t length_ns = stall->to_ns - stall->from_ns, bound_ns = state->bounds->answer_ns;
    const struct availability_span span = {stall->from_ns,
                                           stall->to_ns + (length_ns < bound_ns ? length_ns : bound_ns)};
    if (!overlap(span, state->period))
      continue;
    add_span(&state->exemptions, span.from_ns, span.to_ns);
    state->stalls++;
    if (length_ns > state->longest_stall_ns)
      state->longest_stall_ns = length_ns;
  }
}

/* Returns true if a primary seen at `seen_ns` resulted from a requested transfer. The observer sees a new
 * primary slightly late. */
static bool was_planned(const struct bounds_state *state, int64_t seen_ns) {
  return meets(&state->transfers, (struct availability_span){seen_ns - BOUNDS_SETTLE_NS, seen_ns});
}

/* Exempts operations around unplanned elections. If only the primary is starved of CPU for a moment, it loses
 * leadership although the harness sees no stall. */
static void exempt_elections(struct bounds_state *state) {
  uint64_t term = 0;
  for (size_t i = 0; i < state->timeline->primary_count; i++) {
    const struct timeline_primary *primary = &state->timeline->primaries[i];
    if (primary->node[0] == '\0' || primary->term <= term)
      continue;
    const bool first = term == 0;
    term = primary->term;
    if (first || primary->time_ns < state->period.from_ns - BOUNDS_SETTLE_NS ||
        primary->time_ns > state->period.to_ns + BOUNDS_SETTLE_NS || was_planned(state, primary->time_ns))
      continue;
    const struct timeline_primary *before = primary - 1;
    const int64_t lost_ns = before->node[0] == '\0' ? before->time_ns : primary->time_ns;
    add_span(&state->exemptions, lost_ns - BOUNDS_SETTLE_NS, primary->time_ns + BOUNDS_SETTLE_NS);
    state->elections++;
  }
}

static int compare_clients(const void *a, const void *b) {
  return compare_numbers(((const struct timeline_client *)a)->process,
                         ((const struct timeline_client *)b)->process);
}

static void sort_one_node_clients(struct bounds_state *state) {
  const size_t count = state->timeline->one_node_client_count;
  state->one_node_clients = xcalloc(count + 1, sizeof *state->one_node_clients);
  for (size_t i = 0; i < count; i++)
    state->one_node_clients[i] = state->timeline->one_node_clients[i];
  qsort(state->one_node_clients, count, sizeof *state->one_node_clients, compare_clients);
}

/* Returns the node that was the primary during the whole span, or "" if there is none or a leadership
 * transfer overlapped the span. */
static const char *steady_primary(const struct bounds_state *state, struct availability_span span) {
  const struct timeline_primary *primaries = state->timeline->primaries;
  const size_t seen = COUNT_WHILE(i, state->timeline->primary_count, primaries[i].time_ns <= span.to_ns);
  return seen > 0 && primaries[seen - 1].time_ns <= span.from_ns && !meets(&state->transfers, span)
             ? primaries[seen - 1].node
             : "";
}

static bool is_near_fault(const struct timeline *timeline, const struct operation *operation) {
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (timeline_fault_was_on(&timeline->faults[i], operation->invoke_time_ns - BOUNDS_SETTLE_NS,
                              operation->complete_time_ns))
      return true;
  return false;
}

/* The observer sees a new primary slightly late, so a node that leads just afterwards is no standby. Nor is a
 * deposed primary that a fault keeps from noticing that. */
static void find_servers(struct bounds_state *state) {
  assert(!state->last_servers);
  state->last_servers = json_object();
  for (size_t i = 0; i < state->history->count; i++) {
    const struct operation *operation = &state->history->operations[i];
    if (operation->outcome != OUTCOME_OK || operation->node < 1)
      continue;
    json_object_setn_new_nocheck(state->last_servers, (const char *)&operation->process,
                                 sizeof operation->process, json_integer(operation->node));
    const char *primary =
        steady_primary(state, (struct availability_span){operation->invoke_time_ns,
                                                         operation->complete_time_ns + BOUNDS_SETTLE_NS});
    bool *serves = &state->standbys_serve[workload_is_recorded_write(operation)];
    if (!*serves && *primary && operation->node != node_number_of(primary))
      *serves = !is_near_fault(state->timeline, operation);
  }
}

/* Where only the primary serves, the other nodes are right to refuse a client that stays with them. The
 * reference master, which reports its terms, names such clients instead. */
static bool is_usual_refusal(struct bounds_state *state, const struct operation *operation,
                             struct availability_span span) {
  if (operation->outcome != OUTCOME_FAIL || operation_observes_state(operation) || operation->node < 1 ||
      span.to_ns - span.from_ns > state->bounds->answer_ns || !state->timeline->counts_terms ||
      timeline_has_shards(state->timeline))
    return false;
  const char *primary = steady_primary(state, span);
  if (!*primary || operation->node == node_number_of(primary))
    return false;
  if (!state->last_servers)
    find_servers(state);
  const json_t *server =
      json_object_getn(state->last_servers, (const char *)&operation->process, sizeof operation->process);
  return !state->standbys_serve[workload_is_recorded_write(operation)] &&
         (!server || json_integer_value(server) == operation->node);
}

static bool is_exempt(void *context, const struct operation *operation) {
  struct bounds_state *state = context;
  const int64_t end_ns =
      operation->complete_event == NO_EVENT ? state->period.to_ns : operation->complete_time_ns;
  const struct availability_span span = {operation->invoke_time_ns, end_ns};
  const struct timeline_client key = {.process = operation->process};
  const struct timeline_client *client = bsearch(
      &key, state->one_node_clients, state->timeline->one_node_client_count, sizeof key, compare_clients);
  if (client ? strcmp(steady_primary(state, span), client->node) != 0
             : is_usual_refusal(state, operation, span)) {
    state->at_standbys++;
    return true;
  }
  const bool exempt = meets(&state->exemptions, span);
  state->exempted += exempt;
  return exempt;
}

/* ---- The result ---- */

static const char *plural(uint64_t count) {
  return count == 1 ? "" : "s";
}

static void append_exemptions(struct bytes *text, const struct bounds_state *state) {
  char exempted[COUNT_TEXT_SIZE], stalls[COUNT_TEXT_SIZE], longest[COUNT_TEXT_SIZE];
  if (state->exempted == 0)
    return;
  bytes_append_format(text, " · %s exempt because of ", count_text((int64_t)state->exempted, exempted));
  if (state->stalls > 0)
    bytes_append_format(text, "%s stall%s of this machine (at most %s)%s",
                        count_text((int64_t)state->stalls, stalls), plural(state->stalls),
                        duration_text(state->longest_stall_ns, longest), state->elections > 0 ? " and " : "");
  if (state->elections > 0)
    bytes_append_format(text, "%d unplanned election%s", (int)state->elections, plural(state->elections));
}

/* Returns the summary line, such as "5 120 operations, 3 leadership transfers · slowest 4.21 ms · 0 unknown ·
 * 0 refused". */
static json_t *sentence_json(const struct bounds_state *state) {
  const struct availability_result *result = &state->result;
  char count[COUNT_TEXT_SIZE], time[COUNT_TEXT_SIZE], other[COUNT_TEXT_SIZE];
  struct bytes text = {0};
  bytes_append_format(&text, "%s operation%s", count_text((int64_t)result->judged, count),
                      plural(result->judged));
  if (state->period_transfers > 0)
    bytes_append_format(&text, ", %zu leadership transfer%s", state->period_transfers,
                        plural(state->period_transfers));
  if (result->judged > 0)
    bytes_append_format(&text, " · slowest %s · %s unknown · %s refused",
                        duration_text(result->slowest_ns, time), count_text((int64_t)result->unknown, count),
                        count_text((int64_t)result->refused, other));
  if (state->at_standbys > 0)
    bytes_append_format(&text, " · %s ignored because their clients use only a standby",
                        count_text((int64_t)state->at_standbys, count));
  append_exemptions(&text, state);
  json_t *sentence = json_stringn((const char *)text.data, text.size);
  bytes_free(&text);
  return sentence;
}

static json_t *broken_json(const struct bounds_state *state) {
  json_t *broken = json_array();
  for (enum availability_rule promise = 0; promise < AVAILABILITY_RULES; promise++) {
    const struct availability_tally *tally = &state->result.promises[promise];
    if (!tally->broken)
      continue;
    const struct operation *first = &state->history->operations[tally->first];
    char text[AVAILABILITY_TEXT_SIZE];
    availability_explain(state->history, state->bounds, &state->result, promise, state->zero_ns, text,
                         sizeof text);
    json_array_append_new(
        broken, json_pack("{s:s, s:I, s:I, s:I, s:I, s:o}", "promise", availability_rule_name(promise),
                          "operations", (json_int_t)tally->count, "index", (json_int_t)first->invoke_index,
                          "at_ns", (json_int_t)(first->invoke_time_ns - state->zero_ns), "waited_ns",
                          (json_int_t)tally->waited_ns, "sentence", document_text(text)));
  }
  return broken;
}

static void add_findings(json_t *object, const struct bounds_state *state, bool kept) {
  const struct availability_result *result = &state->result;
  if (result->judged > 0)
    json_object_set_new(object, "verdict", json_string(kept ? "kept" : "broken"));
  json_object_set_new(object, "sentence", sentence_json(state));
  json_object_set_new(object, "broken", broken_json(state));
  document_set(object, "from_ns", state->period.from_ns - state->zero_ns);
  document_set(object, "to_ns", state->period.to_ns - state->zero_ns);
  document_set(object, "hand_overs", state->period_transfers);
  document_set(object, "judged", result->judged);
  document_set(object, "unknown", result->unknown);
  document_set(object, "refused", result->refused);
  document_set(object, "slowest_ns", result->slowest_ns);
  document_set(object, "at_standbys", state->at_standbys);
  document_set(object, "excused", state->exempted);
  document_set(object, "stalls", state->stalls);
  document_set(object, "longest_stall_ns", state->longest_stall_ns);
  document_set(object, "unplanned_elections", state->elections);
}

json_t *bounds_check(const struct history *history, const struct timeline *timeline,
                     const struct availability_bounds *bounds, bool required) {
  struct bounds_state state = {.history = history,
                               .timeline = timeline,
                               .bounds = bounds,
                               .zero_ns = explanation_zero_ns(history, timeline)};
  const char *why_not = find_period(&state);
  json_t *object =
      json_pack("{s:s, s:s?, s:b, s:{s:I, s:I, s:I}, s:[]}", "verdict", "not judged", "sentence", why_not,
                "required", required, "bounds", "answer_ns", (json_int_t)bounds->answer_ns, "hand_over_ns",
                (json_int_t)bounds->transfer_ns, "errors", (json_int_t)bounds->errors, "broken");
  if (why_not)
    return object;
  find_transfers(&state);
  merge(&state.transfers);
  exempt_stalls(&state);
  exempt_elections(&state);
  if (timeline->cold_locks) /* Their holders were idle, so a dead connection shows only now. */
    add_span(&state.exemptions, final_read_first_ns(&timeline->final_read), INT64_MAX);
  merge(&state.exemptions);
  sort_one_node_clients(&state);
  const struct availability_periods conditions = {.periods = &state.period,
                                                  .period_count = 1,
                                                  .transfers = state.transfers.items,
                                                  .transfer_count = state.transfers.count,
                                                  .exempt = is_exempt,
                                                  .context = &state};
  add_findings(object, &state, availability_judge(history, &conditions, bounds, &state.result));
  free(state.transfers.items);
  free(state.exemptions.items);
  free(state.one_node_clients);
  json_decref(state.last_servers);
  return object;
}
