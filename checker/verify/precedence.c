#include "checker/verify/precedence.h"

/* Of the operations in the order that belong to some group, the one that was invoked last. */
struct precedence_scope {
  uint64_t id;
  const struct operation *latest;
};

struct process_number {
  uint64_t process;
  uint32_t number;
};

/* The groups of a key. Each process has one after these. */
enum { GROUP_IN_REAL_TIME, GROUP_STALE, GROUPS };

/* Returns the group's latest operation if it was invoked after this one completed. Adds this one to the group
 * if it `belongs`. */
static const struct operation *pass_group(struct precedence *precedence, uint32_t key, uint32_t group,
                                          const struct operation *operation, bool belongs) {
  struct precedence_scope *scope =
      hash_table_add(&precedence->scopes, sizeof *scope, (uint64_t)key << 32 | group);
  const struct operation *latest = scope->latest;
  if (belongs && (!latest || latest->invoke_event < operation->invoke_event))
    scope->latest = operation;
  return latest && operation->outcome != OUTCOME_INFO && operation->complete_event < latest->invoke_event
             ? latest
             : NULL;
}

static uint32_t group_of_process(struct precedence *precedence, int64_t process) {
  struct process_number *entry = hash_table_add(&precedence->processes, sizeof *entry, (uint64_t)process);
  if (entry->number == 0)
    entry->number = GROUPS + (uint32_t)precedence->processes.count;
  return entry->number;
}

const struct operation *precedence_append(struct precedence *precedence, const struct operation *operation,
                                          uint32_t key, bool observes) {
  const enum consistency_level level = precedence->consistency.level;
  if (consistency_is_of_transactions(precedence->consistency)) {
    const enum transaction_order order = consistency_order(precedence->consistency);
    const uint32_t group =
        order == ORDER_OF_SESSIONS ? group_of_process(precedence, operation->process) : GROUP_IN_REAL_TIME;
    return pass_group(precedence, 0, group, operation, order != ORDER_FREE);
  }
  if (consistency_has_sessions(precedence->consistency))
    return pass_group(precedence, key, group_of_process(precedence, operation->process), operation, true)
               ?: pass_group(precedence, key, GROUP_IN_REAL_TIME, operation,
                             level == CONSISTENCY_ORDERED_SEQUENTIAL && !observes);
  if (level != CONSISTENCY_STALE)
    return pass_group(precedence, 0, GROUP_IN_REAL_TIME, operation, true);
  const struct operation *read = pass_group(precedence, 0, GROUP_STALE, operation, observes);
  assert(!read || read->invoke_time_ns >= operation->complete_time_ns);
  if (read && (uint64_t)read->invoke_time_ns - (uint64_t)operation->complete_time_ns >
                  (uint64_t)(precedence->consistency.bound_ns + precedence->slack_ns))
    return read;
  return pass_group(precedence, 0, GROUP_IN_REAL_TIME, operation, !observes);
}

void precedence_free(struct precedence *precedence) {
  hash_table_free(&precedence->scopes, sizeof(struct precedence_scope));
  hash_table_free(&precedence->processes, sizeof(struct process_number));
}
