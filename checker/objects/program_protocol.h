/* program_protocol.h: the lines that a user's model receives and sends, for program.c. */
#ifndef ASSAY_CHECKER_OBJECTS_PROGRAM_PROTOCOL_H
#define ASSAY_CHECKER_OBJECTS_PROGRAM_PROTOCOL_H

#include "checker/checker.h"
#include "checker/objects/forecast.h"

#define CALL_IDS 4096u   /* The most calls that a program with "batches" has to remember */
#define ENTRY_BYTES 100u /* Estimated memory of a cached transition, or of a state without its text */

struct program_model {
  struct object_model model;
  const struct model_program *program;
  const struct history *history;
  struct declaration declaration;
  /* The states, starting with the initial one. They are compared as text, because the order of an object's
   * members may matter to the program. */
  struct text_table states;
  struct history *texts;
  struct hash_table transitions, effects;
  uint64_t used_bytes, peak_bytes, memory_limit;
  uint32_t key;                 /* Of the last search */
  bool has_answered_unknown[2]; /* Indexed by whether it allowed the call */
  struct hash *known_calls; /* With "batches": the call that the program has under each id. Otherwise NULL. */
  int64_t answer_ns;        /* The mean time of an answer in the last batch; 0 before the first */
  struct bytes requests;
  struct error failure; /* Once this is set, the program is not asked again. */
};

static inline struct program_model *model_of(const struct object_state *state) {
  return CONTAINER_OF(state->model, struct program_model, model);
}

static inline uint32_t current_state(const struct object_state *state) {
  return *(const uint32_t *)state->memory;
}

uint32_t program_add_state(struct program_model *own, struct text json);

/* Reads the first line, which gives state 0. */
int program_read_declaration(struct program_model *own, struct error *error);

/* A request of a batch. */
struct model_question {
  const struct call *call;
  struct hash call_key;
  uint32_t after; /* As in a forecast. It is 0 unless the program has "batches". */
};

static inline uint32_t call_id(const struct call *call) {
  return call->operation % CALL_IDS;
}

/* The answers to the questions of a batch, as they are read. */
struct model_answers {
  const struct model_question *batch;
  size_t size, taken;
  struct text listed[FORECAST_STEPS]; /* With "batches" */
};

enum { OK, STATE, WHY, CLASS, MEMBERS };

/* Reads the next answer; the first call sends the batch. Replaces `*next`, the state of the question, with
 * the next state, or with NONE if the call is not allowed. Returns false if the program fails. `found` is
 * valid until the next exchange. */
bool program_take_answer(const struct object_state *state, struct model_answers *answers, uint32_t *next,
                         struct text found[MEMBERS]);

#endif
