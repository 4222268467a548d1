/* places.h: the table of the file operations that a cluster's nodes make, and the trap that holds a node at
 * one.
 *
 * The table is in memory that the nemesis shares with the processes of all disks, so it outlives their power
 * losses. A disk adds places and holds calls; the nemesis arms the trap, polls it, and crashes the node. */
#ifndef ASSAY_NEMESIS_PLACES_PLACES_H
#define ASSAY_NEMESIS_PLACES_PLACES_H

#include <pthread.h>

#include "nemesis/schedule/fault.h"

#define PLACES_MAX 1024
#define RECENT_CALLS 8

struct place_tally {
  int32_t crashes[CRASH_POINT_FAULTS]; /* In the order of crash_point_faults */
  int32_t waits[CRASH_POINT_FAULTS];   /* How often a fault has waited for it and timed out */
};

/* The crash that ended a node's previous life. */
struct place_origin {
  uint16_t row; /* Numbered from 1; 0 if it had no place */
  bool is_early, is_power_loss;
};

struct place_row {
  struct crash_place place;
  struct place_tally own, earlier; /* Of this run, and of those that places_load() has read */
  uint64_t calls;                  /* In this run */
  bool is_avoided;
  bool compacts;              /* A serving node has renamed or removed a large file here. */
  struct place_origin origin; /* That of the last recovery that had one and met this place */
  int wanted;                 /* The occurrence at which an armed node is held; 0 for none */
};

/* In the last two states, the node has been killed, and its held call takes effect or fails. */
enum trap_state { TRAP_OPEN, TRAP_ARMED, TRAP_HOLDING, TRAP_PASSING, TRAP_REFUSING };

struct node_places {
  struct places *table;
  _Atomic enum trap_state state;
  uint32_t life;                           /* Number of starts */
  struct place_origin origin, next_origin; /* Of this life and of the next */
  bool is_recovering;
  bool is_sweeping;                /* Its last call synced a file that it had not changed. */
  uint32_t first_tick[PLACES_MAX]; /* When this recovery first met each place; 0 if it has not */
  int met[PLACES_MAX];             /* Since the trap was armed */
  int matches;                     /* The same for the places that match `named` */
  /* The places of the last different calls, numbered from 1. The newest is first, and may be held. */
  uint16_t recent[RECENT_CALLS];
  int occurrence; /* That of the held call */
  /* The number of ticks in which it has renamed or removed large files while it served, and the last of them
   */
  _Atomic uint32_t compactions;
  uint32_t compacted_tick;
};

struct places {
  pthread_mutex_t mutex;   /* Guards everything that is not atomic. */
  _Atomic uint32_t tick;   /* Rises whenever clients report progress; 0 before the load */
  _Atomic bool has_called; /* An armed node has made a call since the nemesis cleared this. */
  _Atomic bool is_steady;  /* An armed node has made a call after the steps of its recovery. */
  bool is_full;
  bool follows_restart;      /* The armed nodes have been restarted for this crash. */
  struct crash_moment named; /* If specified, it overrides `wanted`. */
  struct crash_moment first; /* That of the active fault's crash before the recovery, if it has a place */
  uint64_t calls;            /* At all places */
  size_t count;
  uint64_t hashes[PLACES_MAX];
  struct place_row rows[PLACES_MAX];
  struct node_places nodes[CLUSTER_NODES_MAX];
};

/* ---- paths.c ---- */

/* Copies a relative path with '*' for each variable part, and '?' for each byte that is not printable ASCII.
 * A path that is too long loses its middle. */
void places_generalize(const char *path, char *out, size_t size);

/* ---- table.c ---- */

/* Returns NULL without memory. Only processes that are forked later share the table. */
struct places *places_new(void);
void places_free(struct places *table);
void places_lock(struct places *table);
void places_unlock(struct places *table);

/* Finds or adds a row of a locked table. Returns NULL if it is full. */
struct place_row *places_row(struct places *table, struct crash_place place);

/* Records that the node is about to start. */
void places_note_start(struct node_places *node);

/* The last call on a file or directory, which is the context of its next one. Initially zero. */
struct place_context {
  uint32_t life;
  char call[CALL_TEXT_SIZE];
};

/* Records a call. Returns true if the caller must wait while the node's state is TRAP_HOLDING. */
bool places_meet(struct node_places *node, const char *call, struct place_context *context);
/* Adds that this call renames or removes a file of that size. */
void places_note_size(struct node_places *node, const char *call, int64_t size);

/* ---- coverage.c: `fault` is a crash point ---- */

/* Some steps of a recovery only clean up after a crash at a certain place. If such a step is due, returns the
 * moment of that crash, and otherwise an unspecified one. */
struct crash_moment places_choose_first(struct places *table, const struct fault *fault);
/* Arms the targets for the aim's moment, or else for the places at which its fault has crashed least. */
void places_arm(struct places *table, const struct aim *aim);
/* Records that the wanted places did not come, and accepts any other. */
void places_widen(struct places *table, const struct fault *fault);
/* Counts the crash of a node that is held. Stores its moment, and returns the preceding calls, oldest first.
 */
json_t *places_count_crash(struct node_places *node, const struct fault *fault, struct crash_moment *moment);
/* Disarms all nodes, and lets held calls take effect. Accepts NULL. */
void places_release(struct places *table);

/* Returns the rows that this run has seen or waited for, as in the "crash_points" of a result. */
json_t *places_json(struct places *table);
void places_load(struct places *table, const json_t *rows);

#endif
