#include "histories/dialect/dialect.h"

#include <strings.h>

#include "histories/histories.h"

const char *const returns_names[RETURNS_KINDS] = {
    [RETURNS_PREVIOUS] = "previous", [RETURNS_CHANGED] = "changed",    [RETURNS_WRITTEN] = "written",
    [RETURNS_SUCCESS] = "success",   [RETURNS_IGNORED] = NAME_IGNORED, [RETURNS_TOKEN] = "token",
    [RETURNS_UNIQUE] = "unique",
};

enum {
  ANY_WRITE = 1 << RETURNS_SUCCESS | 1 << RETURNS_IGNORED,
  PREVIOUS = ANY_WRITE | 1 << RETURNS_PREVIOUS,
  CHANGED = ANY_WRITE | 1 << RETURNS_CHANGED,
  WRITTEN = ANY_WRITE | 1 << RETURNS_WRITTEN,
  TOKENS = ANY_WRITE | 1 << RETURNS_TOKEN | 1 << RETURNS_UNIQUE,
};

const struct function_form function_forms[KNOWN_FUNCTIONS] = {
    [FUNCTION_READ] = {TEXT("read"), false, RESULT_VALUE, 0, " r get load final-read members "},
    [FUNCTION_WRITE] = {TEXT("write"), true, RESULT_OF_WRITE, PREVIOUS | WRITTEN, " w put set store swap "},
    [FUNCTION_CAS] = {TEXT("cas"), true, RESULT_OF_WRITE, PREVIOUS,
                      " compareandset compareandswap compare-and-set compare_and_set compare_and_swap "},
    [FUNCTION_GET] = {TEXT("get"), false, RESULT_VALUE, 0, " read load lookup "},
    [FUNCTION_PUT] = {TEXT("put"), true, RESULT_OF_WRITE, PREVIOUS | WRITTEN, " write set store "},
    [FUNCTION_APPEND] = {TEXT("append"), true, RESULT_OF_WRITE, PREVIOUS, ""},
    [FUNCTION_DELETE] = {TEXT("delete"), false, RESULT_OF_WRITE, PREVIOUS | CHANGED, " del remove erase "},
    [FUNCTION_EXISTS] = {TEXT("exists"), false, RESULT_FLAG, 0, " has containskey "},
    [FUNCTION_ADD] = {TEXT("add"), true, RESULT_OF_WRITE, CHANGED | WRITTEN, " insert "},
    [FUNCTION_REMOVE] = {TEXT("remove"), true, RESULT_OF_WRITE, CHANGED, " del delete erase "},
    [FUNCTION_CONTAINS] = {TEXT("contains"), true, RESULT_FLAG, 0, " has member "},
    [FUNCTION_ENQUEUE] = {TEXT("enqueue"), true, RESULT_OF_WRITE, WRITTEN, " enq offer "},
    [FUNCTION_DEQUEUE] = {TEXT("dequeue"), false, RESULT_VALUE, 0, " deq poll take "},
    [FUNCTION_DRAIN] = {TEXT("drain"), false, RESULT_ITEMS, 0, ""},
    [FUNCTION_PUSH] = {TEXT("push"), true, RESULT_OF_WRITE, WRITTEN, ""},
    [FUNCTION_POP] = {TEXT("pop"), false, RESULT_VALUE, 0, ""},
    [FUNCTION_ACQUIRE] = {TEXT("acquire"), false, RESULT_OF_WRITE, TOKENS, " lock trylock "},
    [FUNCTION_RELEASE] = {TEXT("release"), false, RESULT_OF_WRITE, ANY_WRITE, " unlock "},
    [FUNCTION_LAPSE] = {TEXT("lapse"), true, RESULT_OF_WRITE, 0, ""},
    [FUNCTION_INCR] = {TEXT("incr"), false, RESULT_OF_WRITE, PREVIOUS | WRITTEN, " inc increment incrby "},
    [FUNCTION_DECR] = {TEXT("decr"), false, RESULT_OF_WRITE, PREVIOUS | WRITTEN, " dec decrement decrby "},
    [FUNCTION_GENERATE] = {TEXT("generate"), false, RESULT_VALUE, 0, " generate-id next-id nextid nextval "},
    [FUNCTION_OTHER] = {TEXT(""), false, RESULT_OF_WRITE, 0, ""},
};

static bool equal_in_any_case(struct text a, struct text b) {
  if (a.size != b.size || a.size == 0)
    return a.size == b.size;
  return (*a.data | 32) == (*b.data | 32) &&
         (!bytes_differ(a.data, b.data, a.size) || strncasecmp(a.data, b.data, a.size) == 0);
}

enum known_function function_named(struct text name) {
  enum known_function function = 0;
  while (function < FUNCTION_OTHER && !equal_in_any_case(name, function_forms[function].name))
    function++;
  return function == FUNCTION_OTHER && equal_in_any_case(name, text_of(BROADCAST_FUNCTION)) ? FUNCTION_ADD
                                                                                            : function;
}

void returns_append_choices(struct bytes *out, enum known_function function) {
  assert(function_may_return(function, RETURNS_SUCCESS));
  for (enum returns returns = RETURNS_PREVIOUS; returns < RETURNS_SUCCESS; returns++)
    if (function_may_return(function, returns))
      bytes_append_format(out, "%s, ", returns_names[returns]);
  bytes_append_format(out, "%s or %s", returns_names[RETURNS_SUCCESS], returns_names[RETURNS_IGNORED]);
}

/* ---- Spellings ---- */

bool has_word(const char *words, struct text word) {
  for (const char *end; word.size > 0 && *words && (end = strchr(words + 1, ' ')) != NULL; words = end)
    if (equal_in_any_case(text_make(words + 1, (size_t)(end - words) - 1), word))
      return true;
  return false;
}

struct text without_quotes(struct text json) {
  return json.size >= 2 && *json.data == '"' ? text_make(json.data + 1, json.size - (size_t)2) : json;
}

bool spells_null(struct text json) {
  return !json.data || text_equal(json, text_of("null"));
}

bool spells_zero(struct text json) {
  return spells_null(json) || text_equal(json, text_of("0")) || text_equal(json, text_of("\"\""));
}

bool spells_flag(struct text json) {
  return text_equal(json, text_of("true")) || text_equal(json, text_of("false"));
}

bool spells_acknowledgement(struct text json) {
  return has_word(" \"\" {} [] ", json) ||
         has_word(" ok +ok done success succeeded ack acked acknowledged committed applied stored written ",
                  without_quotes(json));
}

bool spells_absence(struct text json) {
  char letters[24];
  size_t size = 0;
  if (json.size == 0 || json.size > sizeof letters || *json.data != '"')
    return false;
  for (size_t i = 0; i < json.size; i++)
    if (!strchr("\" _-()<>", json.data[i]))
      letters[size++] = json.data[i];
  return has_word(
      " empty exhausted none nil null nothing absent missing notfound keynotfound errnotfound nokey "
      "errnokey nosuchkey ",
      text_make(letters, size));
}

bool is_nemesis(struct text process) {
  return process.size >= strlen("nemesis") && strncasecmp(process.data, "nemesis", strlen("nemesis")) == 0;
}

/* ---- Settings ---- */

int conventions_set_returns(struct conventions *conventions, struct text name, struct text meaning,
                            struct error *error) {
  const enum known_function function = function_named(name);
  if (function_forms[function].returns == 0)
    return error_set(error, ERR_BAD_INPUT, "\"%s\" is not a write of any model, such as put, cas or add",
                     excerpt_of(name).text);
  for (enum returns returns = RETURNS_PREVIOUS; returns < RETURNS_KINDS; returns++) {
    if (!function_may_return(function, returns) || !text_equal(meaning, text_of(returns_names[returns])))
      continue;
    if (conventions->returns[function] == RETURNS_GUESSED)
      conventions->returns[function] = returns;
    return 0;
  }
  struct bytes choices = {0};
  returns_append_choices(&choices, function);
  error_set(error, ERR_BAD_INPUT, "the result of %s can mean %s, not \"%s\"",
            function_forms[function].name.data, (const char *)choices.data, excerpt_of(meaning).text);
  bytes_free(&choices);
  return ERR_BAD_INPUT;
}

bool conventions_name_eventual(const struct conventions *conventions, struct text model) {
  return conventions->consistency.level == CONSISTENCY_EVENTUAL || has_word(" g-counter pn-counter ", model);
}

struct text name_map_find(const struct name_map *renames, struct text theirs) {
  struct text ours = {0};
  for (size_t i = 0; i < renames->count; i++) {
    if (text_equal(renames->all[i].theirs, theirs))
      return renames->all[i].ours;
    if (equal_in_any_case(renames->all[i].theirs, theirs))
      ours = renames->all[i].ours;
  }
  return ours;
}
