/* Tests the checker's certificates with assay-verify's code, which must accept all of them and reject every
 * wrong order. */
#include <criterion/criterion.h>
#include <glob.h>
#include <stdlib.h>

#include "checker/bench/confirmed.h"
#include "checker/objects/test/small_calls.h"

#define DEQUEUE 1 /* function number in small_calls.c */

/* Checks a history and, if it is valid, verifies its certificate. Returns true if it is valid. */
static bool expect_confirmed_if_valid(const struct history *history, const char *initial, const char *name) {
  struct check_result result;
  struct error error = {0};
  cr_assert_eq(check_history(history, &(struct check_options){.initial = initial}, &result, &error), 0,
               "%s: %s", name, error.message);
  const bool valid = result.verdict == VERDICT_VALID;
  if (valid && !is_confirmed(history, initial, &result, &error)) {
    struct bytes text = {0};
    history_print(history, 20, "", &text);
    certificate_print(history, &result, &text);
    cr_assert_fail("%s, initial value %s: %s\n"
                   "%.*s",
                   name, initial ?: "nothing", error.message, (int)text.size, text.data);
  }
  check_result_free(&result);
  return valid;
}

Test(certificate, accepted_for_every_valid_history_of_the_corpus) {
  cr_assert_not_null(getenv("ASSAY_SOURCE"), "run by ctest, or set ASSAY_SOURCE to the root of the sources");
  char *pattern = path_join(getenv("ASSAY_SOURCE"), "histories/{corpus,examples}/*.{jsonl,json,edn,log,txt}");
  glob_t found;
  size_t valid = 0;
  cr_assert_eq(glob(pattern, GLOB_BRACE, NULL, &found), 0);
  for (size_t i = 0; i < found.gl_pathc; i++) {
    struct history *history;
    struct error error;
    cr_assert_eq(history_read(found.gl_pathv[i], &history, NULL, &error), 0, "%s", error.message);
    if (history_family(history) != LOG_FAMILY) /* A log has no certificate. */
      valid += expect_confirmed_if_valid(history, NULL, found.gl_pathv[i]);
    history_free(history);
  }
  cr_assert_geq(valid, 25);
  globfree(&found);
  free(pattern);
}

/* Generates a random order of some calls that respects real time and includes all completed ones. Returns its
 * length. */
static size_t draw_order(struct random *random, const struct small_call *calls, int count, uint32_t *order) {
  size_t length = 0;
  for (unsigned placed = 0; placed != (1u << count) - 1;) {
    const int next = (int)random_below(random, (uint64_t)count);
    if (!small_may_be_next(calls, count, placed, next))
      continue;
    placed |= 1u << next;
    if (calls[next].complete >= 0 || random_chance(random, 0.7))
      order[length++] = (uint32_t)next;
  }
  return length;
}

/* Returns true if the order is valid. An unknown-outcome dequeue from an unordered queue may be in the order
 * without having had an effect. */
static bool is_right(enum kind kind, struct content initial, const struct small_call *calls,
                     const uint32_t *order, size_t count) {
  bool right = small_allows_order(kind, initial, calls, order, count);
  for (size_t i = 0; i < count && !right && kind == UNORDERED_QUEUE; i++) {
    uint32_t others[CALLS_MAX + 1];
    if (calls[order[i]].outcome != OUTCOME_INFO || calls[order[i]].function != DEQUEUE)
      continue;
    memcpy(others, order, i * sizeof *order);
    memcpy(others + i, order + i + 1, (count - i - 1) * sizeof *order);
    right = is_right(kind, initial, calls, others, count - 1);
  }
  return right;
}

Test(certificate, accepted_for_small_histories_exactly_when_the_order_is_right) {
  struct random random;
  size_t accepted = 0, refused = 0;
  random_seed(&random, 1);
  for (int round = 0; round < 16000; round++) {
    const enum kind kind = (enum kind)(round % KINDS);
    char json[4 * ROOM];
    struct small_call calls[CALLS_MAX + 1];
    uint32_t order[CALLS_MAX + 1];
    const struct content initial = small_initial(&random, kind, json);
    const int count = small_make(&random, kind, initial, calls);
    struct history *history = small_history(kind, calls, count);
    expect_confirmed_if_valid(history, *json ? json : NULL, small_model(kind));
    const struct check_result drawn = {.linearization = order,
                                       .linearization_count = draw_order(&random, calls, count, order)};
    const bool right = is_right(kind, initial, calls, order, drawn.linearization_count);
    struct error why = {0};
    cr_assert_eq(is_confirmed(history, *json ? json : NULL, &drawn, &why), right, "round %d, %s: %s", round,
                 small_model(kind), why.message);
    accepted += right;
    refused += !right;
    history_free(history);
  }
  cr_assert(accepted > 3000 && refused > 3000, "%zu accepted, %zu refused", accepted, refused);
}

/* ---- Drains ---- */

#define CLIENTS 3

struct draining_client {
  size_t position;
  enum { IDLE, ASKED, DONE } stage;
  int64_t process;
  struct bytes taken; /* the items taken so far, such as "1,2" */
};

struct drained_queue {
  struct random *random;
  struct history *history;
  bool ordered;
  char items[64];
  size_t count;
};

static void invoke(struct drained_queue *queue, struct draining_client *client) {
  static const char *const functions[] = {"enqueue", "enqueue", "enqueue", "dequeue", "dequeue", "drain"};
  const char *function = functions[random_below(queue->random, ARRAY_SIZE(functions))];
  const char value = (char)('1' + random_below(queue->random, 5));
  const struct arguments args = {.kind = OPERATION_CALL,
                                 .function = text_of(function),
                                 .value = *function == 'e' ? text_make(&value, 1) : (struct text){0}};
  client->position = history_invoke(queue->history, client->process, 0, &args, 0);
  client->stage = ASKED;
  bytes_clear(&client->taken);
}

/* Executes one step of the client's operation. A drain takes one item per step. */
static void step(struct drained_queue *queue, struct draining_client *client) {
  const struct operation *operation = &queue->history->operations[client->position];
  const struct text value = operation_input(operation);
  client->stage = DONE;
  if (value.data) {
    queue->items[queue->count++] = *value.data;
  } else if (queue->count > 0) {
    const size_t at = queue->ordered ? 0 : random_below(queue->random, queue->count);
    bytes_append_format(&client->taken, "%s%c", client->taken.size > 0 ? "," : "", queue->items[at]);
    memmove(&queue->items[at], &queue->items[at + 1], --queue->count - at);
    client->stage = text_equal(operation->arguments->function, text_of("drain")) ? ASKED : DONE;
  }
}

static void answer(struct drained_queue *queue, struct draining_client *client) {
  const struct text function = queue->history->operations[client->position].arguments->function;
  struct answer answer = {.value = client->taken.size > 0 ? text_of_bytes(&client->taken) : (struct text){0}};
  char list[128];
  if (text_equal(function, text_of("drain"))) {
    snprintf(list, sizeof list, "[%.*s]", (int)answer.value.size, answer.value.data ?: "");
    answer.value = text_of(random_chance(queue->random, 0.3) ? "\"exhausted\"" : list);
  }
  history_complete(queue->history, client->position, OUTCOME_OK, &answer, 0);
  client->stage = IDLE;
}

Test(certificate, accepted_for_queues_with_concurrent_drains) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 6000; round++) {
    struct drained_queue queue = {.random = &random, .history = history_new(), .ordered = round % 2};
    struct draining_client clients[CLIENTS] = {{.process = 0}, {.process = 1}, {.process = 2}};
    queue.history->model = text_of(queue.ordered ? "queue" : "unordered-queue");
    for (int turn = 0; turn < 45; turn++) {
      struct draining_client *client = &clients[random_below(&random, CLIENTS)];
      if (client->stage != IDLE && random_chance(&random, 0.04)) { /* the operation never completes */
        client->stage = IDLE;
        client->process += CLIENTS;
      }
      if (client->stage == IDLE)
        invoke(&queue, client);
      else if (client->stage == ASKED)
        step(&queue, client);
      else
        answer(&queue, client);
    }
    cr_assert(expect_confirmed_if_valid(queue.history, NULL, queue.history->model.data), "round %d", round);
    for (size_t i = 0; i < CLIENTS; i++)
      bytes_free(&clients[i].taken);
    history_free(queue.history);
  }
}
