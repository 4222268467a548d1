/* kept.h: the plans that are kept, what each reaches, and which of them is worth most. In memory alone.
 * Private to simulator/guide. */
#ifndef ASSAY_SIMULATOR_GUIDE_KEPT_H
#define ASSAY_SIMULATOR_GUIDE_KEPT_H

#include "simulator/guide/features.h"

struct kept_plan {
  struct plan plan;
  char *name;           /* of its file in the corpus; NULL: it has none */
  uint64_t transitions; /* what a run of it costs */
  uint64_t chosen;      /* so often it was varied */
  size_t count;
  uint32_t *features; /* numbers in `known` */
  uint32_t *at_ms;    /* when it reaches each */
};

struct known_feature {
  uint64_t runs;        /* that reached it */
  uint64_t transitions; /* of the cheapest kept plan that does */
};

/* All zero is a valid empty one. */
struct kept {
  struct kept_plan *plans;
  size_t count, capacity;
  struct hash_table numbers; /* of features */
  struct known_feature *known;
  size_t known_count, known_capacity;
  uint64_t branches; /* of the known */
};

/* Counts what a run reached. Returns when it last reached something new, or something for which far more
 * transitions were needed so far; -1: never. */
int64_t kept_count(struct kept *kept, const struct sightings *sightings, uint64_t transitions);

/* Keeps a plan, which it takes, with what it reaches until then, all of which was counted. The result holds
 * until the next one is added. */
struct kept_plan *kept_add(struct kept *kept, struct plan *plan, const struct sightings *sightings,
                           int64_t until_ns, uint64_t transitions);

/* One to vary, of at least one, and when it reaches something rare. */
const struct kept_plan *kept_choose(struct kept *kept, struct random *random, int64_t *focus_ns);

/* Puts the numbers of all plans into `order`: each next one reaches the most for its transitions that none
 * before it does. Returns after how many all is reached. What the first `given` plans reach counts as
 * reached, and they stand last. */
size_t kept_rank(const struct kept *kept, size_t given, size_t *order);

void kept_free(struct kept *kept);

#endif
