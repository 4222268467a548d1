/* player.h: runs the rounds of a plan, again and again. Does no I/O; the caller supplies the time.
 *
 * The player decides when a round ends, and who leaves and restarts (change.c). It adds those faults to the
 * script of the schedule and sets the times of the heals, so that they are injected and recorded like any
 * others. */
#ifndef ASSAY_NEMESIS_SCHEDULE_ROUNDS_PLAYER_H
#define ASSAY_NEMESIS_SCHEDULE_ROUNDS_PLAYER_H

#include "nemesis/schedule/rounds/limits.h"
#include "nemesis/schedule/schedule.h"

#define ROUND_WAIT_DEFAULT_NS (15 * NS_PER_S) /* Before scaling by the system's `time-scale` */

/* What the caller sees of the nodes. */
struct round_view {
  struct facts facts;
  unsigned back;                           /* The nodes that answer. Only those in `behind` matter. */
  uint32_t compactions[CLUSTER_NODES_MAX]; /* How often each disk has seen a file of data go */
};

/* A round as it happened. */
struct played_round {
  uint64_t number;    /* From 1 */
  size_t listed;      /* Its place in the plan, from 1; 0 for a rest that the player inserted */
  struct round round; /* If its event did not come, it has its duration instead. */
  bool is_cut_short;  /* It has timed out, or the load has ended. */
  int64_t began_ns;
  int64_t snapshot_ns; /* The time after which an absent node needed a snapshot, or 0 */
};

/* All sets of nodes have bit 0 for the first node. */
struct round_player {
  struct round_plan plan;
  struct round_limits limits;
  struct random random;
  int64_t wait_ns;   /* How long a round waits for its event */
  int64_t second_ns; /* One second, scaled by the system's `time-scale` */
  bool is_playing;
  size_t next; /* In the plan */
  struct played_round current;
  int64_t changed_ns;             /* When the round's faults were all in place; 0 before that */
  int64_t due_ns;                 /* When it may end, because its event has come; 0 before that */
  unsigned writers;               /* The nodes that have acknowledged a write since `changed_ns` */
  int64_t write_ns;               /* The last invocation of a write that the majority has acknowledged */
  unsigned out, cut_off, bounced; /* In the current round */
  /* The nodes that have not caught up since they were out or restarted, since they lost their memory, and
   * since they lost power. Each set includes the next. */
  unsigned behind, crashed, unpowered;
  struct {
    uint64_t hit_round;   /* Rises with each round in which it is out or restarts */
    uint64_t left_round;  /* The last round in which it left */
    int64_t back_ns;      /* Since when it answers, while it is behind; or 0 */
    uint32_t compactions; /* When a node last left */
  } nodes[CLUSTER_NODES_MAX];
};

/* The plan must have passed round_plan_check(). */
void round_player_init(struct round_player *player, const struct round_plan *plan, const char *list,
                       const struct facts *facts, uint64_t seed, int64_t wait_ns, int64_t second_ns);

/* Call this after schedule_begin(). */
void round_player_begin(struct round_player *player, struct schedule *schedule, int64_t now_ns);

/* Records that the node has acknowledged a write that was invoked at this time. */
void round_player_note_write(struct round_player *player, size_t node, int64_t invoked_ns);

/* Call this often. Returns true if a round has ended, which it stores in `ended`. */
bool round_player_turn(struct round_player *player, struct schedule *schedule, const struct round_view *view,
                       int64_t now_ns, struct played_round *ended);

/* Ends the rounds, but heals nothing. Returns true if it has stored the last one in `ended`. */
bool round_player_end(struct round_player *player, int64_t now_ns, struct played_round *ended);

#endif
