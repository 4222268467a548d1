/* Tests models of other programs, with a bank account that answers in this process. */
#include <jansson.h>

#include "checker/objects/test/oracle.h"
#include "checker/test/checked.h"

enum { KIND, AMOUNT };
enum { BALANCE, DEPOSIT, WITHDRAW };

/* A variant of 0 makes the balance grow, so that an old one is certainly wrong. */
static struct cells draw(struct random *random, uint64_t variant, const struct cells *state) {
  (void)state;
  const int kind = (int)random_below(random, 3);
  return (struct cells){{kind, (int)random_between(random, 1, variant == 0 && kind == DEPOSIT ? 6 : 3)}};
}

static void print(const struct cells *call, struct bytes *out) {
  static const char *const names[] = {"balance", "deposit", "withdraw"};
  bytes_append_format(out, "\"f\":\"%s\",\"value\":%d", names[call->at[KIND]], call->at[AMOUNT]);
}

static void execute(struct cells *state, const struct cells *call, struct bytes *out) {
  if (call->at[KIND] == BALANCE) {
    bytes_append_format(out, "\"result\":%d", state->at[AMOUNT]);
  } else if (call->at[KIND] == WITHDRAW && call->at[AMOUNT] > state->at[AMOUNT]) {
    bytes_append_format(out, "\"type\":\"fail\",\"error\":\"low\"");
  } else {
    state->at[AMOUNT] += call->at[KIND] == DEPOSIT ? call->at[AMOUNT] : -call->at[AMOUNT];
    bytes_append_format(out, "\"type\":\"ok\"");
  }
}

static struct history *requests; /* Interns the requests of one check */

/* Returns the answer to a call in the state, and updates that. */
static json_t *step(json_t *call, int *state) {
  const char *f, *type;
  int value;
  json_t *result;
  if (json_unpack(call, "{ss ss si so}", "f", &f, "type", &type, "value", &value, "result", &result) != 0)
    cr_assert_fail("%s", json_dumps(call, 0));
  const bool reads = *f == 'b', failed = *type == 'f';
  const int after = *state + (*f == 'd' ? value : -value);
  const bool is_allowed = reads ? json_integer_value(result) == *state : failed == (after < 0);
  if (is_allowed && !reads && !failed)
    *state = after;
  return json_pack("{sb si ss si}", "ok", is_allowed, "state", *state, "why", "wrong", "later", 1);
}

static json_t *answer_batch(json_t *batch) {
  static json_t *calls[4096];
  json_t *item, *answers = json_array();
  int states[200] = {(int)json_integer_value(json_object_get(batch, "state"))};
  size_t i;
  json_array_foreach(json_object_get(batch, "new"), i, item) {
    json_t **known = &calls[json_integer_value(json_object_get(item, "id"))];
    json_decref(*known);
    *known = json_incref(item);
  }
  json_array_foreach(json_object_get(batch, "calls"), i, item) {
    states[i + 1] = states[json_integer_value(json_array_get(json_object_get(batch, "after"), i))];
    json_array_append_new(answers, step(calls[json_integer_value(item)], &states[i + 1]));
  }
  return answers;
}

static int exchange(void *context, struct text lines, struct text *response, struct error *error) {
  (void)error;
  static char *line;
  static struct text unanswered;
  if (!lines.data) {
    history_free(requests);
    requests = history_new();
    *response = text_of(context);
    return 0;
  }
  if ((lines.size > 0) == (unanswered.size > 0))
    cr_assert_fail("requests must be sent exactly when the previous ones are answered");
  if (lines.size > 0)
    unanswered = lines;
  const char *newline = memchr(unanswered.data, '\n', unanswered.size);
  const struct text request = text_make(unanswered.data, (size_t)(newline + 1 - unanswered.data));
  unanswered = text_make(newline + 1, unanswered.size - request.size);
  const uint32_t count = requests->text_count;
  const bool is_repeated = history_text(requests, request.data, request.size).number <= count;
  json_t *call = json_loadb(request.data, request.size, 0, NULL);
  int state = (int)json_integer_value(json_object_get(call, "state"));
  json_t *answer = json_object_get(call, "calls") ? answer_batch(call) : step(call, &state);
  /* Only a rejection is asked about again, for its reason. */
  if (is_repeated && json_is_true(json_object_get(answer, "ok")))
    cr_assert_fail("asked twice: %s", request.data);
  free(line);
  line = json_dumps(answer, 0);
  *response = text_of(line);
  json_decref(answer);
  json_decref(call);
  return 0;
}

#define BANK(reads, batches)                                                                                 \
  {                                                                                                          \
    "{\"history\":1,\"model\":\"custom\"}", draw, print, execute, "\"type\":\"info\"", {                     \
      .program = &(const struct model_program) {                                                             \
        exchange, (char[]) {                                                                                 \
          "{\"initial\":0,\"" reads "\":[\"balance\"],\"errors\":[\"low\"],\"batches\":" batches "}"         \
        }                                                                                                    \
      }                                                                                                      \
    }                                                                                                        \
  }

static const struct simulation bank = BANK("reads", "false"), revealing_bank = BANK("reveals", "false"),
                               batched_bank = BANK("reads", "true");

Test(program, agrees_with_brute_force) {
  oracle_compare(&bank);
}

Test(program, reads_that_may_reveal_agree_with_brute_force) {
  oracle_compare(&revealing_bank);
}

Test(program, long_histories_are_decided_and_explained) {
  oracle_try_long(&bank, 0, 0);
}

Test(program, batches_agree_with_brute_force) {
  oracle_compare(&batched_bank);
  oracle_try_long(&batched_bank, 0, 0);
}
