/* arena.h: what is behind struct history: its memory, and the growth of its arrays. */
#ifndef ASSAY_HISTORIES_ARENA_H
#define ASSAY_HISTORIES_ARENA_H

#include "histories/share.h"
#include "histories/texts.h"

/* What is left of a chunk of memory. */
struct arena_room {
  char *at, *end;
  size_t size; /* of the chunk */
};

struct named_process {
  int64_t process;
  struct text name;
};

struct history_arena {
  struct arena_chunk *chunks;
  struct arena_room things; /* aligned */
  struct arena_room words;  /* close together: they are looked up all the time while a history is read */
  struct numbered_texts texts;
  struct hash_table shared; /* share.h */
  size_t operation_capacity, nemesis_capacity;
  uint64_t next_index;                 /* the smallest that the next event may have */
  int64_t last_time_ns;                /* of the last event */
  bool last_was_completion;            /* a completion has that time */
  struct hash_table process_names;     /* struct named_process */
  bool has_other_nodes, has_fractions; /* recorded.h */
};

/* Notes what the file calls a process whose number is negative; the name is copied. */
void history_name_process(struct history *history, int64_t process, struct text name);
/* Absent: it has none. */
struct text history_process_name(const struct history *history, int64_t process);

/* A new operation at the end of the order of events, without completion. Its time and index are the caller's
 * to fill. */
struct operation *history_add_operation(struct history *history, const struct arguments *arguments,
                                        int64_t process, uint64_t op_id);
/* Completes it, at the end of the order of events; the same. */
void history_end_operation(struct history *history, struct operation *operation, enum outcome outcome,
                           const struct answer *answer);
/* A zeroed event of the nemesis behind the last one. It counts only once `history->nemesis_count` is raised.
 */
struct nemesis_event *history_next_nemesis(struct history *history);

/* Puts what `more` holds behind what `history` holds: its events come later. `more` is empty then. */
void history_append(struct history *history, struct history *more);

/* The times of a history stand in order, an invocation before a completion at equal times: a time that would
 * not is moved forward as little as that takes. Notes it as that of the last event. */
int64_t history_time_in_order(struct history *history, int64_t time_ns, bool completion);

/* A copy without a number, of what nobody compares; absent for NULL. */
struct text history_copy_text(struct history *history, const char *data, size_t size);

#endif
