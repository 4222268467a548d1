/* choices.h: the protocol by which a client chooses its own calls (docs/reference/client-protocol.md).
 *
 *   Assay   {"f":"next","key":"k1","seed":81,"unique":5,"written":[]}
 *   client  {"f":"create","value":{"name":"a"}}
 *
 * The call is then recorded and sent like any other. This module writes the questions, checks the answers and
 * remembers which keys were used. It does no I/O. */
#ifndef ASSAY_WORKLOADS_CHOSEN_CHOICES_H
#define ASSAY_WORKLOADS_CHOSEN_CHOICES_H

#include "histories/declaration.h"
#include "workloads/generator.h"

#define CHOICE_FUNCTION "next"

/* What a client is to choose. */
struct choice_request {
  char key[KEY_CAPACITY]; /* As JSON */
  bool prefers_read;
  bool is_final; /* The call is to read all that the key holds. */
  size_t step;   /* In a final read: how many of its calls have had a result */
};

struct choice {
  struct arguments call; /* Its `function` is absent if the client has nothing to call. */
  bool has_more;         /* The final read of the key needs another call. */
  char function[FUNCTION_NAME_MAX + 1];
};

struct choices_options {
  const char *model;
  const struct declaration *declaration; /* Needed only for a user's model. It must outlive the choices. */
  uint64_t seed;
  uint64_t shard, shard_count; /* See struct generator_options. */
};

struct choices *choices_new(const struct choices_options *options);
void choices_free(struct choices *choices); /* Accepts NULL. */

/* Returns the members of the question, without braces. They are valid until the next call. */
struct text choices_question(struct choices *choices, const struct choice_request *request);

/* Reads the client's answer. The texts of `choice->call` point into `line`, `request` and `choice`. Returns
 * ERR_BAD_INPUT, with the line in the message, if the answer is malformed. `node` counts from 1. */
int choices_take(struct choices *choices, const struct choice_request *request, uint64_t node,
                 struct text line, struct choice *choice, struct error *error);

/* Returns the code of a response to a chosen call: ANSWER_DECLARED for a declared error, and otherwise its
 * own. */
enum answer_code choices_code_of(const struct choices *choices, enum outcome outcome,
                                 const struct answer *answer);

/* Records the result of a call of the load. */
void choices_learn(struct choices *choices, const struct choice_request *request,
                   const struct arguments *call, enum outcome outcome, const struct answer *answer);

/* These list the keys that may hold data, as JSON, in the order of their first use. */
size_t choices_key_count(const struct choices *choices);
const char *choices_key(const struct choices *choices, size_t index);

/* Now and then returns a key that was used before, and otherwise NULL. A node may lose data and get it back
 * before the final read, so the load must look at old keys too. */
const char *choices_old_key(struct choices *choices);

#endif
