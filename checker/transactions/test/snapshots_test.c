/* Compares the search for an order of unseen appends with trying both directions of every conflict. Each
 * dependency has a key of its own, so the histories can have any graph. */
#include <criterion/criterion.h>

#include "checker/checker.h"
#include "checker/verify/verify.h"

#define TRANSACTIONS 14
#define CONFLICTS 24

/* Vertex 2t is the snapshot of transaction t, and 2t + 1 its commit. */
struct closure {
  uint32_t after[2 * TRANSACTIONS];
};

struct puzzle {
  struct closure closure;
  unsigned conflicts[CONFLICTS][2], keys;
  struct bytes steps[TRANSACTIONS];
};

/* Returns false, and changes nothing, if the edge would close a cycle. */
static bool add_edge(struct closure *closure, unsigned from, unsigned to) {
  if (closure->after[to] >> from & 1)
    return false;
  for (unsigned vertex = 0; vertex < 2 * TRANSACTIONS; vertex++)
    if (vertex == from || (closure->after[vertex] >> from & 1))
      closure->after[vertex] |= closure->after[to] | 1u << to;
  return true;
}

static bool can_separate(const struct puzzle *puzzle, const struct closure *closure, unsigned next) {
  for (unsigned first = 0; first < 2 && next < CONFLICTS; first++) {
    struct closure more = *closure;
    if (add_edge(&more, 2 * puzzle->conflicts[next][first] + 1, 2 * puzzle->conflicts[next][1 - first]) &&
        can_separate(puzzle, &more, next + 1))
      return true;
  }
  return next == CONFLICTS;
}

static void draw_pair(struct random *random, unsigned pair[2]) {
  pair[0] = (unsigned)random_below(random, TRANSACTIONS);
  pair[1] = (pair[0] + 1 + (unsigned)random_below(random, TRANSACTIONS - 1)) % TRANSACTIONS;
}

static void draw_puzzle(struct random *random, struct puzzle *puzzle) {
  for (unsigned i = 0; i < TRANSACTIONS; i++)
    add_edge(&puzzle->closure, 2 * i, 2 * i + 1);
  for (int64_t left = random_between(random, 8, 24); left > 0; left--) {
    unsigned pair[2]; /* The reader and the writer */
    draw_pair(random, pair);
    const bool sees = random_chance(random, 0.1);
    if (!(sees ? add_edge(&puzzle->closure, 2 * pair[1] + 1, 2 * pair[0])
               : add_edge(&puzzle->closure, 2 * pair[0], 2 * pair[1] + 1)))
      continue;
    bytes_append_format(&puzzle->steps[pair[0]], ",[\"r\",%u,[%s]]", ++puzzle->keys, sees ? "1" : "");
    bytes_append_format(&puzzle->steps[pair[1]], ",[\"append\",%u,1]", puzzle->keys);
  }
  for (unsigned i = 0; i < CONFLICTS; i++) {
    draw_pair(random, puzzle->conflicts[i]);
    puzzle->keys++;
    for (unsigned side = 0; side < 2; side++)
      bytes_append_format(&puzzle->steps[puzzle->conflicts[i][side]], ",[\"append\",%u,%u]", puzzle->keys,
                          side);
  }
}

static struct history *history_of(struct puzzle *puzzle) {
  struct bytes lines = {0};
  struct history *history = NULL;
  for (unsigned i = 0; i < TRANSACTIONS; i++) {
    bytes_append_format(&lines, "{\"type\":\"ok\",\"value\":[[\"r\",0,[]]%s]}\n",
                        puzzle->steps[i].size ? (const char *)puzzle->steps[i].data : "");
    bytes_free(&puzzle->steps[i]);
  }
  if (history_parse("h", (const char *)lines.data, lines.size, &history, NULL, NULL) != 0)
    cr_assert_fail("%s", lines.data);
  history->conventions.consistency = consistency_of_transactions(ISOLATION_SNAPSHOT, ORDER_FREE);
  bytes_free(&lines);
  return history;
}

/* The same puzzle as serializability on registers: each vertex is a transaction, and a commit reads what its
 * snapshot wrote. */
static struct history *registers_of(struct puzzle *puzzle) {
  struct bytes lines = {0};
  struct history *history = NULL;
  for (unsigned vertex = 0; vertex < 2 * TRANSACTIONS; vertex++) {
    bytes_append_format(&lines, "{\"type\":\"ok\",\"value\":[[\"w\",%u,1]", CONFLICTS + vertex);
    for (unsigned other = 0; other < 2 * TRANSACTIONS; other++)
      if (puzzle->closure.after[other] >> vertex & 1)
        bytes_append_format(&lines, ",[\"r\",%u,1]", CONFLICTS + other);
    for (unsigned i = 0; i < 2 * CONFLICTS; i++)
      if (puzzle->conflicts[i / 2][i % 2] == vertex / 2)
        bytes_append_format(&lines, ",[\"%c\",%u,%u]", "wr"[vertex % 2], i / 2, i % 2);
    bytes_append_format(&lines, "]}\n");
    bytes_free(&puzzle->steps[vertex / 2]);
  }
  if (history_parse("h", (const char *)lines.data, lines.size, &history, NULL, NULL) != 0)
    cr_assert_fail("%s", lines.data);
  bytes_free(&lines);
  return history;
}

static bool is_proved(const struct history *history, const struct check_result *result) {
  struct check_result again = {0};
  struct verification verification = {0};
  struct bytes certificate = {0};
  if (result->verdict == VERDICT_VALID) {
    certificate_print(history, result, &certificate);
    verify_certificate(history, "c", text_of_bytes(&certificate), &verification, NULL);
  } else {
    check_history(result->counterexample, &(struct check_options){0}, &again, NULL);
  }
  const bool is_refuted = again.verdict == VERDICT_INVALID;
  bytes_free(&certificate);
  check_result_free(&again);
  return verification.accepted || is_refuted;
}

Test(snapshots, the_search_is_complete) {
  const unsigned count = 10000;
  unsigned valid = 0;
  struct random random;
  random_seed(&random, 1);
  for (unsigned i = 0; i < count; i++) {
    struct puzzle puzzle = {0};
    struct check_result result;
    draw_puzzle(&random, &puzzle);
    struct history *history = i % 3 == 0 ? registers_of(&puzzle) : history_of(&puzzle);
    const bool is_valid = can_separate(&puzzle, &puzzle.closure, 0);
    if (check_history(history, &(struct check_options){.minimise = i % 20 == 0}, &result, NULL) != 0 ||
        result.verdict != (is_valid ? VERDICT_VALID : VERDICT_INVALID) || !is_proved(history, &result))
      cr_assert_fail("history %u: %s", i, verdict_name(result.verdict));
    valid += is_valid;
    check_result_free(&result);
    history_free(history);
  }
  cr_assert(valid > count / 5 && valid < count - count / 5, "%u", valid);
}
