#include "checker/verify/tokens.h"

/* Returns the digit with the weight 10^place of an integer, with the sign of the integer. */
static int digit_at(struct text integer, size_t place) {
  const bool is_negative = *integer.data == '-';
  if (place + is_negative >= integer.size)
    return 0;
  const int digit = integer.data[integer.size - 1 - place] - '0';
  return is_negative ? -digit : digit;
}

/* Compares two integers of any length, which may be in quotes. */
static int compare_integers(struct text a, struct text b) {
  a = without_quotes(a);
  b = without_quotes(b);
  for (size_t place = a.size > b.size ? a.size : b.size; place-- > 0;)
    if (digit_at(a, place) != digit_at(b, place))
      return digit_at(a, place) - digit_at(b, place);
  return 0;
}

bool verified_tokens_equal(enum returns meaning, struct text a, struct text b) {
  assert(returns_tokens(meaning) && a.data && b.data);
  return meaning == RETURNS_TOKEN ? compare_integers(a, b) == 0
                                  : text_equal(without_quotes(a), without_quotes(b));
}

static uint64_t sum_of(struct text token) {
  const struct text content = without_quotes(token);
  return checksum(content.data, content.size);
}

bool verified_tokens_allow(const struct verified_tokens *tokens, enum returns meaning, struct text token) {
  assert(returns_tokens(meaning) && token.data);
  if (meaning == RETURNS_UNIQUE)
    return !hash_table_find(&tokens->used, sizeof(uint64_t), sum_of(token));
  return !tokens->last.data || compare_integers(token, tokens->last) > 0;
}

void verified_tokens_use(struct verified_tokens *tokens, struct text token) {
  tokens->last = token;
  hash_table_add(&tokens->used, sizeof(uint64_t), sum_of(token));
}

void verified_tokens_free(struct verified_tokens *tokens) {
  hash_table_free(&tokens->used, sizeof(uint64_t));
}
