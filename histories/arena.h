/* arena.h: the internals of struct history: its memory and the growth of its arrays. */
#ifndef ASSAY_HISTORIES_ARENA_H
#define ASSAY_HISTORIES_ARENA_H

#include "histories/share.h"
#include "histories/texts.h"

/* The unused part of a memory chunk. */
struct arena_space {
  char *at, *end;
  size_t size; /* Total size of the chunk */
};

struct named_process {
  int64_t process;
  struct text name;
};

struct history_arena {
  struct arena_chunk *chunks;
  struct arena_space things; /* For aligned objects */
  /* For strings, packed densely because they are looked up constantly during reading */
  struct arena_space words;
  struct numbered_texts texts;
  struct shares shared;
  size_t operation_capacity, nemesis_capacity;
  uint64_t next_index;             /* The smallest index that the next event may have */
  int64_t last_time_ns;            /* Time of the last event */
  bool last_was_completion;        /* True if a completion has that time */
  struct hash_table process_names; /* Table of struct named_process */
  bool has_other_nodes;            /* The value of recorded_other_nodes() */
};

/* Records the name that the history file uses for a process. Such a process has a negative number. The name
 * is copied. */
void history_name_process(struct history *history, int64_t process, struct text name);
/* Returns the recorded name of a process, or an absent text. */
struct text history_process_name(const struct history *history, int64_t process);

/* Appends an operation whose invocation is the last event. The caller sets its time and index. */
struct operation *history_add_operation(struct history *history, const struct arguments *arguments,
                                        int64_t process, uint64_t op_id);
/* Completes an operation with a new last event. The caller sets its time and index. */
void history_end_operation(struct history *history, struct operation *operation, enum outcome outcome,
                           const struct answer *answer);
/* Returns a zeroed nemesis event after the last one. It becomes part of the history when the caller
 * increments `history->nemesis_count`. */
struct nemesis_event *history_next_nemesis(struct history *history);

/* Moves the events of `more` to the end of `history`, leaving `more` empty. */
void history_append(struct history *history, struct history *more);

/* Returns the time for the next event, and records it as the last time. Times must not decrease, and at equal
 * times invocations come before completions; `time_ns` is increased just enough to satisfy that. */
int64_t history_time_in_order(struct history *history, int64_t time_ns, bool completion);

/* Copies a text without interning it, for texts that are never compared. Returns an absent text for NULL. */
struct text history_copy_text(struct history *history, const char *data, size_t size);

#endif
