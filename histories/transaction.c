#include "histories/transaction.h"

#include "histories/jscan.h"

/* Reads one micro-operation, such as ["r", 1, null]. */
static bool take_micro_operation(struct jscan *json) {
  static const char *const names[] = {"r", "w", "read", "write", "append"};
  struct jscan_string name;
  size_t known = 0, count = 1;
  if (jscan_peek(json) != '[' || !jscan_begin_array(json) || !jscan_next_element(json) ||
      jscan_peek(json) != '"' || !jscan_take_string(json, &name))
    return false;
  while (known < ARRAY_SIZE(names) && !jscan_string_is(&name, names[known]))
    known++;
  while (jscan_next_element(json) && jscan_skip(json, NULL))
    count++;
  return known < ARRAY_SIZE(names) && count > 1;
}

static bool take_transaction(struct jscan *json) {
  size_t count = 0;
  if (jscan_peek(json) != '[')
    return false;
  jscan_begin_array(json);
  for (; jscan_next_element(json); count++)
    if (!take_micro_operation(json))
      return false;
  return count > 0;
}

bool is_transaction(struct text value) {
  if (!value.data)
    return false;
  struct jscan json = jscan_make(value.data, value.size), after_key = json;
  if (take_transaction(&json))
    return true;
  return jscan_peek(&after_key) == '[' && jscan_begin_array(&after_key) && jscan_next_element(&after_key) &&
         jscan_skip(&after_key, NULL) && jscan_next_element(&after_key) && take_transaction(&after_key);
}
