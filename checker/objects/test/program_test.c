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

static int exchange(void *context, struct text batch, struct text *response, struct error *error) {
  (void)error;
  static char line[100];
  static struct text unanswered;
  if (!batch.data) {
    history_free(requests);
    requests = history_new();
    *response = text_of(context);
    return 0;
  }
  if ((batch.size > 0) == (unanswered.size > 0))
    cr_assert_fail("a batch must be sent exactly when the previous one is answered");
  if (batch.size > 0)
    unanswered = batch;
  const char *newline = memchr(unanswered.data, '\n', unanswered.size);
  const struct text request = text_make(unanswered.data, (size_t)(newline + 1 - unanswered.data));
  unanswered = text_make(newline + 1, unanswered.size - request.size);
  const uint32_t count = requests->text_count;
  const bool is_repeated = history_text(requests, request.data, request.size).number <= count;
  const char *f, *type;
  int state, value;
  json_t *call = json_loadb(request.data, request.size, 0, NULL), *result;
  if (json_unpack(call, "{ss ss si si so}", "f", &f, "type", &type, "state", &state, "value", &value,
                  "result", &result) != 0)
    cr_assert_fail("%s", request.data);
  const bool reads = *f == 'b', failed = *type == 'f';
  const int after = state + (*f == 'd' ? value : -value);
  const bool is_allowed = reads ? json_integer_value(result) == state : failed == (after < 0);
  /* Only a rejection is asked about again, for its reason. */
  if (is_repeated && is_allowed)
    cr_assert_fail("asked twice: %s", request.data);
  snprintf(line, sizeof line, "{\"ok\":%s,\"state\":%d,\"why\":\"wrong\",\"later\":1}",
           is_allowed ? "true" : "false", reads || failed ? state : after);
  *response = text_of(line);
  json_decref(call);
  return 0;
}

#define BANK(reads)                                                                                          \
  {                                                                                                          \
    "{\"history\":1,\"model\":\"custom\"}", draw, print, execute, "\"type\":\"info\"", {                     \
      .program = &(const struct model_program) {                                                             \
        exchange, (char[]) {                                                                                 \
          "{\"initial\":0,\"" reads "\":[\"balance\"],\"errors\":[\"low\"]}"                                 \
        }                                                                                                    \
      }                                                                                                      \
    }                                                                                                        \
  }

static const struct simulation bank = BANK("reads"), revealing_bank = BANK("reveals");

Test(program, agrees_with_brute_force) {
  oracle_compare(&bank);
}

Test(program, reads_that_may_reveal_agree_with_brute_force) {
  oracle_compare(&revealing_bank);
}

Test(program, long_histories_are_decided_and_explained) {
  oracle_try_long(&bank, 0, 0);
}
