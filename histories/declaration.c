#include "histories/declaration.h"

#include "histories/canonical.h"
#include "histories/jscan.h"
#include "histories/share.h"

/* Returns false unless `list` is absent or a list. Function names must be strings, and are unescaped. */
static bool take_list(struct text list, bool are_names, struct words *words) {
  struct jscan json = list.data ? jscan_make(list.data, list.size) : jscan_make("[]", 2);
  struct bytes name = {0};
  jscan_begin_array(&json);
  for (struct text item; jscan_next_element(&json) && jscan_skip(&json, &item);) {
    if (are_names && *item.data != '"')
      jscan_fail(&json, "not a name");
    bytes_clear(&name);
    canonical_append(item, &name);
    item = are_names ? without_quotes(text_of_bytes(&name)) : item;
    words_add(words, "%.*s", (int)item.size, item.data);
  }
  bytes_free(&name);
  return !json.problem;
}

bool declaration_parse(struct text object, struct declaration *declaration) {
  enum { READS, REVEALS, ERRORS, MEMBERS };
  static const char *const names[MEMBERS] = {"reads", "reveals", "errors"};
  struct text found[MEMBERS];
  return jscan_some_members(object, names, MEMBERS, found) &&
         take_list(found[READS], true, &declaration->reads) &&
         take_list(found[REVEALS], true, &declaration->reveals) &&
         take_list(found[ERRORS], false, &declaration->errors);
}

static void write_list(const struct words *words, bool are_names, struct bytes *out) {
  bytes_append_u8(out, '[');
  for (size_t i = 0; i < words->count; i++) {
    if (i > 0)
      bytes_append_u8(out, ',');
    if (are_names)
      canonical_write_string(text_of(words->items[i]), out);
    else
      bytes_append_format(out, "%s", words->items[i]);
  }
  bytes_append_u8(out, ']');
}

void declaration_write(const struct declaration *declaration, struct bytes *out) {
  bytes_append_format(out, "{\"reads\":");
  write_list(&declaration->reads, true, out);
  bytes_append_format(out, ",\"reveals\":");
  write_list(&declaration->reveals, true, out);
  bytes_append_format(out, ",\"errors\":");
  write_list(&declaration->errors, false, out);
  bytes_append_format(out, "}");
}

void declaration_free(struct declaration *declaration) {
  words_free(&declaration->reads);
  words_free(&declaration->reveals);
  words_free(&declaration->errors);
}

bool declaration_has_reads(const struct declaration *declaration) {
  return declaration->reads.count + declaration->reveals.count > 0;
}

enum declared_role declaration_role(const struct declaration *declaration, const char *function) {
  return words_have(&declaration->reads, function) || words_have(&declaration->reveals, function)
             ? CALL_READS
             : CALL_WRITES;
}

bool declaration_has_error(const struct declaration *declaration, struct text error) {
  for (size_t i = 0; i < declaration->errors.count; i++)
    if (canonical_equal(error, text_of(declaration->errors.items[i])))
      return true;
  return false;
}

static void apply(const struct declaration *declaration, struct history *history) {
  const bool has_roles = model_is_program(history->model);
  for (struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (at->arguments->kind != OPERATION_CALL)
      continue;
    /* Only calls of one function share their arguments, so all of them get the same role. */
    if (has_roles && at->arguments->role == CALL_BY_NAME)
      ((struct arguments *)at->arguments)->role = declaration_role(declaration, at->arguments->function.data);
    if (at->outcome != OUTCOME_FAIL || !declaration_has_error(declaration, operation_output(at)))
      continue;
    const struct text error = operation_output(at);
    history_keep_answer(
        history, at,
        &(struct answer){.code = ANSWER_DECLARED, .value = history_text(history, error.data, error.size)});
  }
}

void declaration_apply_header(struct history *history) {
  struct declaration declaration = {0};
  const struct text object = history_header_member(history, DECLARATION_MEMBER);
  if (object.data && declaration_parse(object, &declaration))
    apply(&declaration, history);
  declaration_free(&declaration);
}
