/* mix.c: named sets of faults, and the random subset that "swarm" selects. */
#include "nemesis/schedule/planner.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CRASH_POINT_INTERVAL_NS (400 * NS_PER_MS) /* There are many places to visit. */

static const struct fault_mix mixes[] = {
    {"standard", "partition,pause,kill", 0, 0,
     "the basic faults that every replicated service must tolerate"},
    {"survivable",
     "partition,pause,kill,stop-primary,stop-one,pause-long,kill-rolling,kill-loop,link-delay,link-loss,"
     "link-duplicate,link-reorder,link-rate,link-slow-close,link-flap,link-clients-delay,link-clients-rate,"
     "link-clients-cut,disk-power-loss-one,"
     "disk-power-loss-primary,disk-power-loss-minority,disk-power-loss-majority,disk-power-loss-all,"
     "disk-slow-one,disk-slow-primary,disk-slow-all,resource-processor,membership-transfer",
     0, 0, "the default of a search: no wrong clocks, I/O errors or corruption"},
    {"process", "pause,kill,lifecycle", 0, 0, "all process faults"},
    {"network", "partition,link", 0, 0, "all network faults"},
    {"time", "clock,pause,partition", 0, 0, "wrong clocks, and processes that are paused during elections"},
    {"storage", "disk,kill", 0, 0, "disks that fail, fill up and lose data"},
    {"journal", "disk,kill,snapshot,partition", 0, 0, "faults that stress the log and its snapshots"},
    {"members", "membership,kill,partition", 0, 0,
     "membership changes combined with node crashes and partitions"},
    {CRASH_POINT "-kill",
     "crash-point-kill-one,crash-point-kill-all,crash-point-kill-recovery,crash-point-kill-recovery-all,"
     "crash-point-kill-lagging,crash-point-kill-deposed",
     0, 0, "the crash points without a power loss"},
    {"brutal", "all", 600 * NS_PER_MS, 1800 * NS_PER_MS, "all faults, in quick succession"},
    {0},
};

const struct fault_mix *fault_mixes(void) {
  return mixes;
}

const struct fault_mix *mix_find(const char *name) {
  for (const struct fault_mix *mix = mixes; mix->name; mix++)
    if (strcmp(mix->name, name) == 0)
      return mix;
  return NULL;
}

void mix_tempo(const char *list, struct tempo *tempo) {
  char *copy = xstrdup(list), *state = NULL;
  for (char *word = strtok_r(copy, ", ", &state); word; word = strtok_r(NULL, ", ", &state)) {
    word[strcspn(word, "@")] = '\0';
    const struct fault_mix *mix = mix_find(word);
    if (tempo->interval_ns == 0 && text_begins(text_of(word), text_of(CRASH_POINT)))
      tempo->interval_ns = CRASH_POINT_INTERVAL_NS;
    if (!mix)
      continue;
    if (tempo->interval_ns == 0)
      tempo->interval_ns = mix->interval_ns;
    if (tempo->duration_ns == 0)
      tempo->duration_ns = mix->duration_ns;
  }
  free(copy);
}

/* ---- Swarm ---- */

#define FAMILY_CHANCE 0.5
#define FAULT_CHANCE 0.6

static bool same_family(const struct fault *a, const struct fault *b) {
  return strcmp(a->description.family, b->description.family) == 0;
}

static int64_t scale_randomly(struct random *random, int64_t mean_ns, int64_t default_ns) {
  static const double factors[] = {0.25, 0.5, 1, 1, 2};
  return (int64_t)((double)(mean_ns > 0 ? mean_ns : default_ns) *
                   factors[random_below(random, ARRAY_SIZE(factors))]);
}

void swarm_draw(uint64_t seed, const struct fault **faults, size_t *count, struct tempo *tempo) {
  struct random random;
  random_seed(&random, seed ^ 0x7377);
  tempo->interval_ns = scale_randomly(&random, tempo->interval_ns, INTERVAL_DEFAULT_NS);
  tempo->duration_ns = scale_randomly(&random, tempo->duration_ns, DURATION_DEFAULT_NS);
  if (*count == 0)
    return;
  const struct fault *spare = faults[random_below(&random, *count)];
  size_t kept = 0;
  bool family_stays = false;
  for (size_t i = 0; i < *count; i++) {
    /* The faults of a family are adjacent in the list. */
    if (i == 0 || !same_family(faults[i], faults[i - 1]))
      family_stays = random_chance(&random, FAMILY_CHANCE);
    const bool stays = random_chance(&random, FAULT_CHANCE);
    if (family_stays && stays)
      faults[kept++] = faults[i];
  }
  if (kept == 0)
    faults[kept++] = spare;
  *count = kept;
}

static bool is_drawn(const struct swarm *swarm, const struct fault *fault) {
  for (size_t i = 0; i < swarm->drawn_count; i++)
    if (swarm->drawn[i] == fault)
      return true;
  return false;
}

void swarm_restrict(struct swarm *swarm, const struct facts *facts, unsigned lacking) {
  struct swarm kept = {.seed = swarm->seed};
  for (size_t i = 0; i < swarm->possible_count; i++) {
    const struct fault *fault = swarm->possible[i];
    if ((fault->needs & lacking) || fault_unsuitable(fault, facts, NULL))
      continue;
    kept.possible[kept.possible_count++] = fault;
    if (is_drawn(swarm, fault))
      kept.drawn[kept.drawn_count++] = fault;
  }
  if (kept.drawn_count == 0) {
    memcpy(kept.drawn, kept.possible, sizeof kept.drawn);
    kept.drawn_count = kept.possible_count;
    swarm_draw(~kept.seed, kept.drawn, &kept.drawn_count, &(struct tempo){0});
  }
  assert(kept.drawn_count > 0 || kept.possible_count == 0);
  *swarm = kept;
}
