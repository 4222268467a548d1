#include "checker/verify/numbers.h"

#include "histories/canonical.h"
#include "histories/jscan.h"

static bool read_number(struct text json, int64_t *number) {
  struct bytes plain = {0};
  canonical_append(json.data ? json : text_of("null"), &plain);
  bytes_append_u8(&plain, 0);
  struct jscan scanner = jscan_make((const char *)plain.data, plain.size - 1);
  const bool is_number = jscan_signed(&scanner, number);
  bytes_free(&plain);
  return is_number;
}

static bool equals(struct text json, __int128_t number) {
  int64_t given;
  return read_number(json, &given) && given == number;
}

static bool read_key(struct text json, struct verified_number *key) {
  struct text pair[2] = {TEXT("0"), {0}};
  int64_t version;
  if ((json.data && !verified_list_split(json, pair, 2)) || !read_number(pair[0], &version) || version < 0)
    return false;
  *key = (struct verified_number){version, version == 0 && spells_zero(pair[1]) ? (struct text){0} : pair[1]};
  return true;
}

const char *verified_number_fill(enum model_id model, struct verified_number *state, struct text json) {
  int64_t number;
  if (model == MODEL_VERSIONED_KEY_VALUE)
    return read_key(json, state) ? NULL : "[version, value], such as [3,0]";
  if (!read_number(json, &number))
    return "a whole number";
  state->number = number;
  return NULL;
}

static bool on_counter(struct verified_number *counter, const struct verified_call *call) {
  int64_t amount = 1;
  if (verified_call_is(call, "read"))
    return call->end != END_DONE || equals(call->output.data ? call->output : text_of("0"), counter->number);
  if ((call->input.data || verified_call_is(call, "add")) && !read_number(call->input, &amount))
    return false;
  if (call->returns == RETURNS_PREVIOUS && !equals(call->output, counter->number))
    return false;
  counter->number += verified_call_is(call, "decr") ? -(__int128_t)amount : amount;
  return call->returns != RETURNS_WRITTEN || equals(call->output, counter->number);
}

static bool on_key(struct verified_number *key, const struct verified_call *call) {
  struct verified_number read;
  if (verified_call_is(call, "get"))
    return call->end != END_DONE || (read_key(call->output, &read) && read.number == key->number &&
                                     canonical_equal(read.value, key->value));
  const bool deletes = verified_call_is(call, "delete");
  const struct text condition = deletes ? call->input : call->expected;
  if ((condition.data || verified_call_is(call, "cas")) && !equals(condition, key->number))
    return call->end != END_DONE;
  *key = deletes ? (struct verified_number){0} : (struct verified_number){key->number + 1, call->input};
  if (call->returns == RETURNS_WRITTEN)
    return equals(call->output, key->number);
  return call->end != END_REFUSED && call->returns != RETURNS_PREVIOUS;
}

bool verified_number_execute(enum model_id model, struct verified_number *state,
                             const struct verified_call *call, struct bytes *found) {
  const struct verified_number before = *state;
  assert(model == MODEL_COUNTER || model == MODEL_VERSIONED_KEY_VALUE);
  if (model == MODEL_COUNTER ? on_counter(state, call) : on_key(state, call))
    return true;
  bytes_append_format(found, "the %s is %.0Lf", model == MODEL_COUNTER ? "counter" : "version",
                      (long double)before.number);
  if (before.value.data)
    bytes_append_format(found, " and the value is %.*s", (int)before.value.size, before.value.data);
  return false;
}
