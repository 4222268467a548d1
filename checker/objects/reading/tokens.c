#include "checker/objects/reading/tokens.h"

#include <stdlib.h>
#include <string.h>

/* Tokens are compared as texts, because they may have more than 64 bits. */
struct ranked_token {
  struct call *call;
  uint32_t key;
  bool is_negative;
  struct text digits; /* Without a sign or leading zeros; the whole text of a token without an order */
};

static struct ranked_token token_of(const struct objects *objects, struct call *call, uint32_t key) {
  const bool is_grant = objects_function(objects, call) == FUNCTION_ACQUIRE;
  const uint32_t atom = is_grant ? call->output.atom : call->input.atom;
  struct ranked_token token = {.call = call, .key = key, .digits = atoms_text(&objects->atoms, atom)};
  assert(atom != ATOM_NULL);
  if (call->is_unordered)
    return token;
  token.is_negative = *token.digits.data == '-';
  while (token.digits.size > 0 && (*token.digits.data == '-' || *token.digits.data == '0'))
    token.digits = text_make(token.digits.data + 1, token.digits.size - (size_t)1);
  return token;
}

static int compare_tokens(const void *a, const void *b) {
  const struct ranked_token *x = a, *y = b;
  if (x->key != y->key)
    return COMPARE(x->key, y->key);
  if (x->is_negative != y->is_negative)
    return x->is_negative ? -1 : 1;
  const int order =
      COMPARE(x->digits.size, y->digits.size) ?: memcmp(x->digits.data, y->digits.data, x->digits.size);
  return x->is_negative ? COMPARE(0, order) : order;
}

void tokens_rank(const struct objects *objects, struct call_list *list) {
  const enum returns meaning = objects->meaning.results[FUNCTION_ACQUIRE].meaning;
  if (!returns_tokens(meaning))
    return;
  struct ranked_token *tokens = xmalloc((list->count + 1) * sizeof *tokens);
  size_t count = 0;
  for (size_t i = 0; i < list->count; i++) {
    struct call *call = &list->calls[i];
    if (!objects->meaning.readings[call->operation].has_token)
      continue;
    call->is_unordered = meaning == RETURNS_UNIQUE;
    if (objects_function(objects, call) == FUNCTION_ACQUIRE)
      call->report = REPORT_NEW;
    tokens[count++] = token_of(objects, call, list->keys[i]);
  }
  qsort(tokens, count, sizeof *tokens, compare_tokens);
  uint32_t rank = 0;
  for (size_t i = 0; i < count; i++) {
    if (i == 0 || tokens[i - 1].key != tokens[i].key)
      rank = 1;
    else if (compare_tokens(&tokens[i - 1], &tokens[i]) != 0)
      rank++;
    tokens[i].call->slot = rank;
  }
  free(tokens);
}
