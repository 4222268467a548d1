#include "harness/check/keys.h"

#include <ctype.h>
#include <stdlib.h>

#include "histories/jscan.h"
#include "histories/transaction.h"

#define KEYS_MAX 64
/* A client may put a prefix before a key, but a shorter key occurs in many words. */
#define PREFIXED_SIZE_MIN 4

static void add_key(struct words *keys, struct text key) {
  if (key.size == 0 || keys->count >= KEYS_MAX)
    return;
  char *copy = strndup(key.data, key.size);
  if (copy && !words_have(keys, copy))
    words_add(keys, "%s", copy);
  free(copy);
}

static void add_scalars(struct words *keys, struct jscan *json, bool with_numbers) {
  const char first = jscan_peek(json);
  struct jscan_string string;
  struct text other;
  if (first == '{') {
    for (jscan_begin_object(json); jscan_next_member(json, &string);)
      add_scalars(keys, json, with_numbers);
  } else if (first == '[') {
    for (jscan_begin_array(json); jscan_next_element(json);)
      add_scalars(keys, json, with_numbers);
  } else if (first == '"' && jscan_take_string(json, &string)) {
    char *plain = xmalloc(string.raw.size + 1);
    add_key(keys, text_make(plain, jscan_unescape(&string, plain)));
    free(plain);
  } else if (jscan_skip(json, &other) && with_numbers && !isalpha((unsigned char)first)) {
    add_key(keys, other);
  }
}

static void add_scalars_of(struct words *keys, struct text text, bool with_numbers) {
  if (!text.data)
    return;
  struct jscan json = jscan_make(text.data, text.size);
  add_scalars(keys, &json, with_numbers);
}

void keys_add_of_json(struct words *keys, struct text json) {
  add_scalars_of(keys, json, true);
}

static void add_paths(struct words *keys, const struct arguments *arguments) {
  if (arguments->path.size > strlen("/"))
    add_key(keys, arguments->path);
  add_key(keys, arguments->destination);
  for (size_t i = 0; arguments->kind == OPERATION_BATCH && i < arguments->item_count; i++)
    add_paths(keys, &arguments->items[i]);
}

void keys_add_of_operation(struct words *keys, const struct operation *operation) {
  const struct arguments arguments = operation_arguments(operation);
  struct transaction transaction = {};
  if (arguments.kind != OPERATION_CALL)
    add_paths(keys, &arguments);
  else if (arguments.key.data)
    keys_add_of_json(keys, arguments.key);
  else if (is_transaction(arguments.value) && !transaction_parse(arguments.value, false, &transaction))
    for (size_t i = 0; i < transaction.count; i++)
      keys_add_of_json(keys, transaction.steps[i].key);
  else
    add_scalars_of(keys, arguments.value, false);
  free(transaction.steps);
}

/* Returns the byte at an index, or a space outside the text. */
static int byte_at(struct text text, ptrdiff_t index) {
  return index >= 0 && index < (ptrdiff_t)text.size ? (unsigned char)text.data[index] : ' ';
}

/* Returns true if the word goes on at `index`, in the direction of `step`. So do those in "k1-2" and in
 * "10:07.5". */
static bool word_goes_on(struct text text, ptrdiff_t index, ptrdiff_t step, bool is_number) {
  const int next = byte_at(text, index);
  const bool joins = next == '-' || (is_number && (next == '.' || next == ':'));
  return isalnum(next) || (joins && isdigit(byte_at(text, index + step)));
}

bool text_names_key(struct text text, const char *key) {
  const size_t size = strlen(key);
  assert(size > 0);
  const char *const end = text.data + text.size;
  for (const char *at = text.data; text.size > 0 && (at = memmem(at, (size_t)(end - at), key, size)); at++) {
    const bool is_number = strspn(key, "0123456789") == size;
    const bool may_have_prefix = size >= PREFIXED_SIZE_MIN && !isdigit((unsigned char)key[0]);
    const ptrdiff_t index = at - text.data;
    if (!word_goes_on(text, index + (ptrdiff_t)size, 1, is_number) &&
        (may_have_prefix || !word_goes_on(text, index - 1, -1, is_number)))
      return true;
  }
  return false;
}
