/* plan_check.c: the numeric parameters of a plan, their valid ranges, and their consistency rules. */
#include <inttypes.h>

#include "simulator/plan/plan.h"

#define MOST_BYTES 1e12
#define MOST_COUNT 1e15
#define MOST_REPEATS 1e4
#define MOST_CLIENTS 4e9 /* client numbers have 32 bits, and the run needs some */
#define MOST_MS 1e12
/* raft 0.22.1 overflows a buffer at startup if an index and a term have well over 20 digits together. */
#define MOST_POSITION 9e9

_Static_assert(sizeof(size_t) == sizeof(uint64_t), "sizes are read and written as 64 bits");

#define PLAN(name, type, low, high)                                                                          \
  { #name, type, offsetof(struct plan, name), low, high, false }
#define PLAN_LATER(name, type, low, high)                                                                    \
  { #name, type, offsetof(struct plan, name), low, high, true }
const struct parameter plan_parameters[] = {
    PLAN(nodes, PARAMETER_U64, 3, SIMULATOR_NODES_MAX),
    PLAN(duration_ns, PARAMETER_I64, 1, PARAMETER_DAY_NS),
    PLAN(election_timeout_ms, PARAMETER_UNSIGNED, 10, 600000),
    PLAN(heartbeat_ms, PARAMETER_UNSIGNED, 1, 300000),
    PLAN(snapshot_threshold, PARAMETER_U64, 1, MOST_COUNT),
    PLAN(snapshot_trailing, PARAMETER_U64, 1, MOST_COUNT),
    PLAN(segment_size, PARAMETER_U64, 1024, MOST_BYTES),
    PLAN(cache_size, PARAMETER_U64, 1, MOST_BYTES),
    PLAN(row_cache_size, PARAMETER_U64, 1, MOST_BYTES),
    PLAN(write_size, PARAMETER_U64, 1, MOST_BYTES),
    PLAN(clients, PARAMETER_U64, 1, SIMULATOR_CLIENTS_MAX),
    PLAN(think_ns, PARAMETER_I64, 1, PARAMETER_DAY_NS),
    PLAN(burst_ns, PARAMETER_I64, 1, PARAMETER_DAY_NS),
    PLAN(silence_ns, PARAMETER_I64, 0, PARAMETER_DAY_NS),
    PLAN(request_timeout_ns, PARAMETER_I64, 1e6, PARAMETER_DAY_NS),
    PLAN(attempt_timeout_ns, PARAMETER_I64, 1e6, PARAMETER_DAY_NS),
    PLAN(operations_per_set, PARAMETER_U64, 0, MOST_COUNT),
    PLAN(operations, PARAMETER_U64, 0, 1e7),
    PLAN_LATER(members, PARAMETER_U64, 1, SIMULATOR_NODES_MAX),
    PLAN_LATER(any_readers, PARAMETER_U64, 0, SIMULATOR_CLIENTS_MAX),
    PLAN_LATER(reports, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(worker, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(queue_limit, PARAMETER_U64, 0, MOST_COUNT),
    PLAN_LATER(listing_piece, PARAMETER_U64, 0, MOST_COUNT),
    PLAN_LATER(snapshot_piece, PARAMETER_U64, 0, SNAPSHOT_CHUNK),
    PLAN_LATER(checkpoint_every, PARAMETER_U64, 0, MOST_COUNT),
    PLAN_LATER(refused_batches, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(lost_answers, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(late_messages, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(subtree_deletes, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(table_errors, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(odd_operations, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(mount_operations, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(single_attempts, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(outstanding, PARAMETER_U64, 0, SIMULATOR_CLIENTS_MAX),
    PLAN_LATER(prefix_names, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(races, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(election_wakes, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(promises, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(volleys, PARAMETER_U64, 0, MOST_REPEATS),
    PLAN_LATER(hand_overs, PARAMETER_U64, 0, MOST_REPEATS),
    PLAN_LATER(backups, PARAMETER_U64, 0, MOST_REPEATS),
    PLAN_LATER(hints, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(desertions, PARAMETER_U64, 0, MOST_REPEATS),
    PLAN_LATER(overtakings, PARAMETER_U64, 0, MOST_REPEATS),
    PLAN_LATER(last_questions, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(outage, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(last_hand_over, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(restart, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(recovery, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(restore, PARAMETER_BOOL, 0, 1),
    PLAN_LATER(call_errors, PARAMETER_DOUBLE, 0, 1),
    PLAN_LATER(past_entries, PARAMETER_U64, 0, MOST_POSITION),
    PLAN_LATER(past_terms, PARAMETER_U64, 0, MOST_POSITION),
    PLAN_LATER(past_inodes, PARAMETER_U64, 0, MOST_COUNT),
    PLAN_LATER(past_clients, PARAMETER_U64, 0, MOST_CLIENTS),
    PLAN_LATER(past_ms, PARAMETER_U64, 0, MOST_MS),
    PLAN_LATER(uptime_ms, PARAMETER_U64, 0, MOST_MS),
};
const size_t plan_parameter_count = ARRAY_SIZE(plan_parameters);

static int check_ranges(const char *place, const void *base, const struct parameter *parameters, size_t count,
                        struct error *error) {
  for (const struct parameter *parameter = parameters; parameter < parameters + count; parameter++) {
    const double value = parameter_get(parameter, base);
    if (!(parameter->optional && value == 0) && !(value >= parameter->low && value <= parameter->high))
      return error_set(error, ERR_BAD_INPUT, "%s%s: it must be from %.15g to %.15g", place, parameter->name,
                       parameter->low, parameter->high);
  }
  return 0;
}

int plan_check_parameters(const struct plan *plan, struct error *error) {
  if (plan->members == 0 || plan->members > plan->nodes)
    return error_set(error, ERR_BAD_INPUT, "members: it must be from 1 to the number of nodes, %zu",
                     plan->nodes);
  if (plan->any_readers > plan->clients)
    return error_set(error, ERR_BAD_INPUT, "any_readers: it must be at most the number of clients, %zu",
                     plan->clients);
  if (plan->nodes % 2 == 0)
    return error_set(error, ERR_BAD_INPUT, "nodes: it must be 3 or 5");
  if (plan->heartbeat_ms > plan->election_timeout_ms / 2)
    return error_set(error, ERR_BAD_INPUT, "heartbeat_ms: it must be at most half of election_timeout_ms");
  return check_ranges("", plan, plan_parameters, plan_parameter_count, error);
}

int plan_check(const struct plan *plan, struct error *error) {
  int status = plan_check_parameters(plan, error);
  if (status == 0)
    status = check_ranges("weather.", &plan->environment, environment_parameters, environment_parameter_count,
                          error);
  if (status == 0)
    status = check_ranges("limits.", &plan->limits, limit_parameters, limit_parameter_count, error);
  if (status == 0 && plan->omitted_count > 0 && plan->omitted[plan->omitted_count - 1] >= plan->operations)
    status = error_set(error, ERR_BAD_INPUT,
                       "omitted: its numbers must be below %" PRIu64 ", the number of operations",
                       plan->operations);
  return status;
}
