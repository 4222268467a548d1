#include "nemesis/schedule/follow_up.h"

#include <assert.h>
#include <math.h>
#include <string.h>

#define REPEAT_CHANCE 0.25   /* That a follow-up is followed up */
#define ELECTION_CHANCE 0.33 /* Such a follow-up takes the place of the one after the heal. */

static bool restarts(const struct fault *fault) {
  return fault->kind == FAULT_KILL || fault->kind == FAULT_POWER_LOSS || fault->kind == FAULT_STOP;
}

static bool can_follow(const struct fault *fault) {
  if (restarts(fault) || fault->kind == FAULT_PAUSE)
    return fault->aim == aim_at_one || fault->aim == aim_at_all;
  return strcmp(fault->description.name, "partition-one") == 0;
}

/* A fast clock at the others is like a slow one at the holder, but takes far longer to heal. */
static bool can_accompany(const struct fault *fault) {
  return fault->kind == FAULT_CLOCK_JUMP || (fault->kind == FAULT_CLOCK_DRIFT && fault->backwards);
}

static size_t select_faults(const char *list, bool (*suits)(const struct fault *), const struct facts *facts,
                            const struct fault **faults) {
  size_t count = 0, kept = 0;
  catalogue_select(list, faults, &count, NULL);
  for (size_t i = 0; i < count; i++)
    if (suits(faults[i]) && !(facts && fault_unsuitable(faults[i], facts, NULL)))
      faults[kept++] = faults[i];
  return kept;
}

/* A mix such as `all` brings no wrong clocks, which a correct system may rule out. */
static size_t select_clocks(const char *list, const struct facts *facts, const struct fault **faults) {
  return strstr(list, "clock") ? select_faults(list, can_accompany, facts, faults) : 0;
}

int fault_follow_ups_check(const char *list, struct error *error) {
  const struct fault *faults[FAULTS_MAX];
  const int status = fault_list_check(list, error);
  if (status != 0 || select_faults(list, can_follow, NULL, faults) > 0 ||
      select_clocks(list, NULL, faults) > 0)
    return status;
  return error_set(
      error, ERR_BAD_INPUT,
      "--follow-up %s has no fault that can follow another: use clock, partition-one, or a kill, stop, "
      "pause or power loss with -one or -all",
      shortened(list, 60));
}

void follow_ups_init(struct follow_ups *follow_ups, const char *list, uint64_t seed, int64_t scale_ns,
                     const struct facts *facts) {
  *follow_ups = (struct follow_ups){.list = list, .nodes = facts->nodes, .scale_ns = scale_ns};
  random_seed(&follow_ups->random, seed ^ 0x666f6c6c6f77);
  if (list) {
    follow_ups->count = select_faults(list, can_follow, facts, follow_ups->faults);
    follow_ups->clocks.dealt = follow_ups->clocks.count =
        select_clocks(list, facts, follow_ups->clocks.faults);
  }
  assert(follow_ups->count == 0 || scale_ns > 0);
}

/* The window of a bug may be milliseconds or seconds long, so each order of magnitude is equally likely. */
static int64_t draw_ns(struct follow_ups *follow_ups, double low, double high) {
  return (int64_t)((double)follow_ups->scale_ns * low * pow(high / low, random_unit(&follow_ups->random)));
}

static bool draw_plan(struct follow_ups *follow_ups, const struct fault *const *faults, size_t count,
                      unsigned nodes, struct nemesis_plan *plan) {
  if (count == 0 || nodes == 0)
    return false;
  *plan = (struct nemesis_plan){.drawn = true, .followed = nodes};
  plan->fault = faults[random_below(&follow_ups->random, count)];
  plan->wait_ns = draw_ns(follow_ups, 0.005, 0.25);
  /* A restart erases the memory at once, while a pause or partition must exceed some timeout. */
  plan->duration_ns =
      restarts(plan->fault) ? draw_ns(follow_ups, 0.025, 0.25) : draw_ns(follow_ups, 0.25, 1.5);
  plan->aim = random_split(&follow_ups->random);
  return true;
}

bool follow_up_of_heal(struct follow_ups *follow_ups, const struct nemesis_plan *healed,
                       const struct aim *aim, struct nemesis_plan *plan) {
  if (healed->followed && !random_chance(&follow_ups->random, REPEAT_CHANCE))
    return false;
  /* The cache hides what a failed sync has lost from anything but a power loss. */
  const struct fault *losses[FAULTS_MAX];
  size_t count = 0;
  for (size_t i = 0; healed->fault->kind == FAULT_DISK_ERROR_SYNC && i < follow_ups->count; i++)
    if (follow_ups->faults[i]->kind == FAULT_POWER_LOSS)
      losses[count++] = follow_ups->faults[i];
  if (!draw_plan(follow_ups, count > 0 ? losses : follow_ups->faults, count ?: follow_ups->count,
                 aim_targets(aim), plan))
    return false;
  plan->awaits_return = healed->fault->touches & (TOUCHES_PROCESSES | TOUCHES_LINKS);
  return true;
}

bool follow_up_of_election(struct follow_ups *follow_ups, const struct aim *active,
                           struct nemesis_plan *plan) {
  const struct fault *faults[FAULTS_MAX];
  size_t count = 0;
  for (size_t i = 0; i < follow_ups->count; i++)
    if (!active || faults_may_overlap(active->fault, follow_ups->faults[i]))
      faults[count++] = follow_ups->faults[i];
  const unsigned voters = ((1u << follow_ups->nodes) - 1) & ~(active ? aim_targets(active) : 0);
  return random_chance(&follow_ups->random, ELECTION_CHANCE) &&
         draw_plan(follow_ups, faults, count, voters, plan);
}

bool follow_up_of_onset(struct follow_ups *follow_ups, const struct aim *installed, int64_t left_ns,
                        struct nemesis_plan *plan) {
  const unsigned all = (1u << follow_ups->nodes) - 1, cut_off = aim_targets(installed);
  if (follow_ups->clocks.count == 0 || installed->fault->kind != FAULT_PARTITION || cut_off == 0 ||
      cut_off == all)
    return false;
  const struct fault *fault = deck_deal(&follow_ups->clocks, &follow_ups->random);
  *plan = (struct nemesis_plan){.fault = fault,
                                .drawn = true,
                                .duration_ns = left_ns,
                                .aim = random_split(&follow_ups->random),
                                .followed = fault->backwards ? cut_off : all & ~cut_off,
                                .accompanies = true};
  return true;
}

int follow_up_aim_clock(const struct nemesis_plan *plan, const struct facts *facts, struct aim *aim,
                        struct error *error) {
  assert(plan->accompanies && can_accompany(plan->fault));
  const struct drawn_number *strength = &plan->fault->numbers[0];
  const int role = facts->role ? facts_find_role(facts, facts->role) : -1;
  *aim = (struct aim){.fault = plan->fault};
  /* A slow clock gets the lowest rate: a lease often has under 100 ms left when a partition begins, and must
   * still be valid after the other nodes have elected a new leader. */
  aim_set(aim, strength->name, strength->draw == DRAW_SLOWER ? CLOCK_RATE_MIN : strength->high);
  for (size_t i = 0; i < facts->nodes; i++)
    aim->targets[i] =
        (plan->followed >> i & 1) && !facts->outside[i] && (role < 0 || facts->roles.of[i] == (size_t)role);
  return aim_targets(aim) != 0
             ? 0
             : error_set(error, ERR_UNAVAILABLE, "no node on that side of the partition has the role");
}

void follow_up_restrict(const struct nemesis_plan *plan, struct facts *facts) {
  for (size_t i = 0; plan->followed && plan->fault->aim != aim_at_all && i < facts->nodes; i++)
    facts->free[i] &= plan->followed >> i & 1;
}
