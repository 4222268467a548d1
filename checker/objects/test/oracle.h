/* oracle.h: compares the checker and the verifier with brute force, for any model that a test can simulate.
 */
#ifndef ASSAY_CHECKER_OBJECTS_TEST_ORACLE_H
#define ASSAY_CHECKER_OBJECTS_TEST_ORACLE_H

#include "base/random.h"
#include "checker/checker.h"

/* The state of a simulated object, which starts as zeros, or the parameters of a call. */
struct cells {
  int at[32];
};

struct simulation {
  const char *header; /* The first line of a history */
  /* Chooses a call. `variant` is a random number that is constant within a history. */
  struct cells (*draw)(struct random *random, uint64_t variant, const struct cells *state);
  /* Appends the members of a record for the call's arguments. The first string value must be the function. */
  void (*print)(const struct cells *call, struct bytes *members);
  /* Executes the call, and appends the members for its result. Equal results must give equal text. */
  void (*execute)(struct cells *state, const struct cells *call, struct bytes *members);
  const char *unknown; /* The members for an unknown outcome */
  struct check_options options;
  /* Replaces `draw` at the weaker levels, if they allow more for some calls than must_precede() says.
   * Optional. */
  struct cells (*draw_weak)(struct random *random, uint64_t variant, const struct cells *state);
  bool has_sessions; /* The model is a register, and the cell 1 of a call is its key */
};

/* Returns ASSAY_ORACLE_HISTORIES if it is set. */
uint64_t oracle_history_count(uint64_t usual);

/* Checks 5,000 histories of up to 9 operations for linearizability, and 1,000 for each weaker level of the
 * model. */
void oracle_compare(const struct simulation *simulation);

/* Checks that long histories with unknown outcomes are valid, and that a very stale result in one is blamed.
 */
void oracle_try_long(const struct simulation *simulation, uint64_t variant, double unknown_share);

#endif
