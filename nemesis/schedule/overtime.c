#include "nemesis/schedule/overtime.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/containers/words.h"

static bool is_among(const struct fault *fault, const struct fault *const *faults, size_t count) {
  for (size_t i = 0; i < count; i++)
    if (faults[i] == fault)
      return true;
  return false;
}

static struct demand demand_of(const char *word, const char *selected, const struct facts *facts) {
  const struct fault *named[FAULTS_MAX], *allowed[FAULTS_MAX];
  size_t named_count, allowed_count;
  catalogue_select(word, named, &named_count, NULL);
  catalogue_select(selected, allowed, &allowed_count, NULL);
  struct facts aimed = *facts;
  aimed.role = strchr(word, '@') ? strchr(word, '@') + 1 : NULL;
  struct demand demand = {0};
  for (size_t i = 0; i < named_count; i++)
    if (is_among(named[i], allowed, allowed_count) && named[i]->kind != FAULT_UPGRADE &&
        !fault_unsuitable(named[i], &aimed, NULL))
      demand.faults[demand.fault_count++] = named[i];
  for (size_t node = 0; node < facts->nodes; node++)
    if (!aimed.role || (int)facts->roles.of[node] == facts_find_role(facts, aimed.role))
      demand.nodes |= 1u << node;
  return demand;
}

void overtime_init(struct overtime *overtime, const char *asked, const char *selected,
                   const struct facts *facts, int64_t duration_max_ns) {
  struct words words = words_of_lists((const char *const[]){asked, NULL});
  *overtime = (struct overtime){.demands = xcalloc(words.count, sizeof *overtime->demands),
                                .duration_max_ns = duration_max_ns};
  for (size_t i = 0; i < words.count; i++) {
    struct demand demand = demand_of(words.items[i], selected, facts);
    if (demand.fault_count == 0)
      continue;
    demand.word = xstrdup(words.items[i]);
    overtime->demands[overtime->count++] = demand;
  }
  words_free(&words);
}

void overtime_free(struct overtime *overtime) {
  for (size_t i = 0; i < overtime->count; i++)
    free(overtime->demands[i].word);
  free(overtime->demands);
}

static bool meets(const struct aim *aim, const struct demand *demand) {
  bool hits_role = false;
  for (size_t node = 0; node < CLUSTER_NODES_MAX; node++)
    hits_role |= aim->targets[node] && (demand->nodes >> node & 1);
  return hits_role && is_among(aim->fault, demand->faults, demand->fault_count);
}

void overtime_note_effect(struct overtime *overtime, const struct aim *aim) {
  for (size_t i = 0; i < overtime->count; i++)
    overtime->demands[i].is_met |= meets(aim, &overtime->demands[i]);
}

/* Returns an unmet demand that the active fault may meet, or NULL. */
static const struct demand *demand_served_by(const struct overtime *overtime, const struct present *present) {
  for (size_t i = 0; i < overtime->count; i++)
    if (!overtime->demands[i].is_met && meets(&present->aim, &overtime->demands[i]))
      return &overtime->demands[i];
  return NULL;
}

/* Returns the latest time at which an active fault must end, or NEVER if it ends by itself. */
static int64_t deadline_of(const struct overtime *overtime, const struct present *present, int64_t now_ns) {
  const struct fault *fault = present->plan.fault;
  if (present->has_isolated_writer && !present->has_failed_over)
    return NEVER;
  /* After the failover, the new leader must still acknowledge writes of its own. */
  if (present->has_isolated_writer)
    return now_ns + overtime->duration_max_ns;
  if (present->begins || present->ends || present->stuck || fault->kind == FAULT_UPGRADE)
    return NEVER;
  if (!demand_served_by(overtime, present))
    return now_ns;
  if (fault_is_crash_point(fault))
    return NEVER;
  return present->installed_ns + MAX(overtime->duration_max_ns, fault->duration_min_ns);
}

static void shorten_faults(const struct overtime *overtime, struct schedule *schedule, int64_t now_ns) {
  for (struct present *at = schedule->present; at < schedule->present + schedule->present_count; at++)
    at->heal_ns = MIN(at->heal_ns, deadline_of(overtime, at, now_ns));
}

void overtime_begin(struct overtime *overtime, struct schedule *schedule, int64_t now_ns) {
  schedule_close(schedule);
  shorten_faults(overtime, schedule, now_ns);
}

/* Each demand gets its first try before any gets a second. */
static struct demand *next_demand(const struct overtime *overtime) {
  struct demand *next = NULL;
  for (struct demand *at = overtime->demands; at < overtime->demands + overtime->count; at++)
    if (!at->is_met && at->tries < DEMAND_TRIES && (!next || at->tries < next->tries))
      next = at;
  return next;
}

/* A fault on the primary shows the most. Later tries vary, because the reason may lie in the fault. */
static const struct fault *choose_fault(const struct demand *demand, struct random *random) {
  for (size_t i = 0; i < demand->fault_count && demand->tries == 0; i++)
    if (demand->faults[i]->at_primary)
      return demand->faults[i];
  return demand->faults[random_below(random, demand->fault_count)];
}

bool overtime_continue(struct overtime *overtime, struct schedule *schedule, int64_t now_ns, char *reason,
                       size_t size) {
  assert(schedule->is_closed);
  shorten_faults(overtime, schedule, now_ns);
  const struct demand *awaited = schedule->has_next ? overtime->current : NULL;
  for (const struct present *at = schedule->present; at < schedule->present + schedule->present_count; at++) {
    if (at->has_isolated_writer) {
      snprintf(reason, size, "a node wrote while it was cut off; waiting for a failover");
      return true;
    }
    awaited = awaited ?: demand_served_by(overtime, at);
  }
  if (!awaited && (overtime->current = next_demand(overtime))) {
    awaited = overtime->current;
    schedule_add_turn(schedule, choose_fault(awaited, &schedule->planner.random), awaited->word,
                      overtime->duration_max_ns, now_ns);
    overtime->current->tries++;
  }
  if (awaited && awaited->tries == 0)
    snprintf(reason, size, "the first %s has not ended yet", awaited->word);
  else if (awaited)
    snprintf(reason, size, "no %s has taken effect yet", awaited->word);
  return awaited != NULL;
}
