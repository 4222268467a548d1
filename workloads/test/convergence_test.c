#include <criterion/criterion.h>
#include <sys/param.h>

#include "workloads/final/convergence.h"

#define PERIOD 30

/* Returns the round that ends the wait. One replica has the final state, and `state_at` gives the other's. */
static int last_round(uint64_t (*state_at)(int round)) {
  struct convergence *convergence = convergence_new(2, PERIOD, 0);
  int round = 0;
  do {
    round++;
    cr_expect_eq(convergence_needs(convergence, 0), round == 1, "an item that agrees is read once");
    for (size_t node = 0; node < 2 && round == 1; node++)
      convergence_note(convergence, node, 0, 7);
    convergence_note(convergence, 0, 1, 40);
    convergence_note(convergence, 1, 1, state_at(round));
  } while (convergence_end_round(convergence, round));
  convergence_free(convergence);
  return round;
}

static uint64_t equal(int) {
  return 40;
}

static uint64_t dead(int) {
  return 0;
}

static uint64_t catching_up(int round) {
  return (uint64_t)round;
}

static uint64_t stopping(int round) {
  return (uint64_t)MIN(round, 5);
}

static uint64_t alternating(int round) {
  return (uint64_t)round % 2;
}

static uint64_t endless(int round) {
  return 100 + (uint64_t)round;
}

Test(convergence, the_wait_lasts_while_a_replica_returns_new_states) {
  cr_expect_eq(last_round(equal), 1);
  cr_expect_eq(last_round(dead), 1 + PERIOD / 3);
  cr_expect_eq(last_round(catching_up), 40);
  cr_expect_eq(last_round(stopping), 5 + PERIOD);
  cr_expect_eq(last_round(alternating), 2 + PERIOD);
  cr_expect_eq(last_round(endless), 6 * PERIOD);
}

static uint64_t state_of(const char *value) {
  return convergence_state_of(&(struct answer){.value = text_of(value)});
}

Test(convergence, the_order_of_a_set_is_no_difference) {
  cr_expect_eq(state_of("[1,22,3]"), state_of("[3, 1, 22]"));
  cr_expect_neq(state_of("[1,22,3]"), state_of("[12,2,3]"));
  cr_expect_neq(state_of("[1]"), state_of("[]"));
  cr_expect_neq(state_of("null"), convergence_state_of(&(struct answer){.code = ANSWER_NOT_FOUND}));
}
