#include "harness/cluster/described/claims.h"

static bool add_names(json_t *claims, const json_t *names) {
  const json_t *name;
  size_t i;
  json_array_foreach(names, i, name) {
    char number[24];
    if (json_string_length(name) == 0 && !json_is_integer(name))
      return false;
    snprintf(number, sizeof number, "%lld", json_integer_value(name));
    json_object_set_new(claims, json_string_value(name) ?: number, json_null());
  }
  return true;
}

static bool add_terms(json_t *claims, json_t *terms) {
  const char *name;
  json_t *term;
  json_object_foreach(terms, name, term) {
    if (*name == '\0' || !(json_is_null(term) || (json_is_integer(term) && json_integer_value(term) >= 0)))
      return false;
    json_object_set(claims, name, term);
  }
  return true;
}

json_t *claims_parse(struct text value) {
  json_t *answer = value.data ? json_loadb(value.data, value.size, JSON_DECODE_ANY, NULL) : json_null();
  json_t *claims = json_is_true(answer) ? json_pack("{s:n}", "") : json_object();
  const bool is_valid = json_is_boolean(answer) || json_is_null(answer) ||
                        (json_is_array(answer) && add_names(claims, answer)) ||
                        (json_is_object(answer) && add_terms(claims, answer));
  json_decref(answer);
  if (is_valid)
    return claims;
  json_decref(claims);
  return NULL;
}
