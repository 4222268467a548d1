/* round.h: the language of --rounds (docs/reference/rounds.md).
 *
 * A round is a period with one majority. It is written as words between colons, one for each parameter, as in
 * "leader:partition:+kill:elected". A plan is a comma-separated list of rounds and settings. */
#ifndef ASSAY_NEMESIS_SCHEDULE_ROUNDS_ROUND_H
#define ASSAY_NEMESIS_SCHEDULE_ROUNDS_ROUND_H

#include "nemesis/schedule/fault.h"

#define ROUNDS_MAX 64

enum round_parameter { ROUND_OUT, ROUND_WHY, ROUND_WIDTH, ROUND_BOUNCE, ROUND_END, ROUND_PARAMETERS };

/* The words of each parameter are adjacent. */
enum round_word {
  OUT_NONE,
  OUT_SAME,
  OUT_AHEAD, /* The node that has been in the majorities for the longest time */
  OUT_LEADER,
  OUT_FOLLOWER,
  OUT_RETURNED,
  WHY_PARTITION,
  WHY_PAUSE,
  WHY_KILL,
  WHY_STOP,
  WHY_POWER_LOSS,
  WIDTH_ONE,
  WIDTH_MOST,    /* The largest minority leaves. */
  WIDTH_OVERLAP, /* One node leaves, and those that have been out the longest stay out with it. */
  BOUNCE_NONE,
  BOUNCE_KILL,
  BOUNCE_STOP,
  BOUNCE_POWER_LOSS,
  BOUNCE_KILL_ALL,
  BOUNCE_POWER_LOSS_ALL,
  BOUNCE_KILL_POINT,
  BOUNCE_POWER_POINT,
  END_WRITES,
  END_NOW,
  END_ELECTED,
  END_CAUGHT_UP,
  END_SNAPSHOT,
  ROUND_WORDS,
  NO_WORD = ROUND_WORDS
};

struct round_word_entry {
  const char *text;
  enum round_parameter parameter;
  enum round_word cause; /* The WHY_ word that has the same effect on a node, or NO_WORD */
  const char *faults;    /* The faults of the catalogue from which it chooses, or NULL */
};
extern const struct round_word_entry round_words[ROUND_WORDS];

struct round {
  /* ROUND_WHY and ROUND_WIDTH are NO_WORD unless a node leaves, and ROUND_END if the round has a time. */
  enum round_word of[ROUND_PARAMETERS];
  int64_t for_ns;
};

/* The round without faults, in which the nodes catch up. */
static inline struct round round_of_rest(void) {
  return (struct round){{OUT_NONE, NO_WORD, NO_WORD, BOUNCE_NONE, END_CAUGHT_UP}};
}

static inline bool round_has_leaver(const struct round *round) {
  return round->of[ROUND_OUT] != OUT_NONE && round->of[ROUND_OUT] != OUT_SAME;
}

static inline bool round_bounces_all(const struct round *round) {
  return round->of[ROUND_BOUNCE] == BOUNCE_KILL_ALL || round->of[ROUND_BOUNCE] == BOUNCE_POWER_LOSS_ALL;
}

static inline bool round_has_crash_point(const struct round *round) {
  return round->of[ROUND_BOUNCE] == BOUNCE_KILL_POINT || round->of[ROUND_BOUNCE] == BOUNCE_POWER_POINT;
}

/* Returns true if a node loses its memory. */
static inline bool round_cause_crashes(enum round_word cause) {
  return cause == WHY_KILL || cause == WHY_STOP || cause == WHY_POWER_LOSS;
}

#define ROUND_SLOW_DISKS "disk-slow-all"
#define ROUND_SLOW_LINKS "link-delay"

struct round_plan {
  struct round rounds[ROUNDS_MAX];
  size_t count;
  int64_t disk_delay_ns, link_delay_ns; /* For the whole run; 0 for none */
  char role[ROLE_NAME_SIZE];            /* "" for the first role that serves clients */
};

/* Returns ERR_BAD_INPUT with the round, the word and the fix. */
int round_plan_parse(const char *text, struct round_plan *plan, struct error *error);

/* These append text that round_plan_parse() accepts, without the words that are defaults. */
void round_append(const struct round *round, struct bytes *text);
void round_plan_append(const struct round_plan *plan, struct bytes *text);

/* Appends the fault list that allows everything in the plan. */
void round_plan_append_faults(const struct round_plan *plan, struct bytes *text);

/* Returns true if a round may be long enough for a snapshot. */
bool round_plan_awaits_snapshots(const struct round_plan *plan);

#endif
