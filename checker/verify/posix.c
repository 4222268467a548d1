#include "checker/verify/posix.h"

#include "histories/canonical.h"
#include "histories/jscan.h"

struct verified_name {
  struct text name;
  struct text entry; /* Absent, {} for a directory, or the contents of a file */
};

enum kind { MISSING, REGULAR, FOLDER, KINDS };

/* The allowed errors of each function, by what its name holds. A call without one succeeds. */
static const struct rule {
  const char *function, *errors[KINDS];
  bool takes_pair;
  const char *leaves;
} rules[] = {
    {"create", {NULL, " EEXIST ", " EEXIST EISDIR "}, .leaves = "\"\""},
    {"mkdir", {NULL, " EEXIST ", " EEXIST "}, .leaves = "{}"},
    {"link", {NULL, " EEXIST ", " EEXIST "}, .takes_pair = true},
    {"replace", {NULL, NULL, " EISDIR "}, .takes_pair = true},
    {"rename", {" ENOENT "}, .takes_pair = true},
    {"unlink", {" ENOENT ", NULL, " EISDIR EPERM "}},
    {"rmdir", {" ENOENT ", " ENOTDIR "}},
    {"readfile", {" ENOENT ", NULL, " EISDIR "}},
    {"lstat", {" ENOENT "}},
    {"readdir"},
};

/* The pointer is valid until the next call. */
static struct text *entry_of(struct verified_names *names, struct text name) {
  for (size_t i = 0; i < names->count; i++)
    if (canonical_equal(names->all[i].name, name))
      return &names->all[i].entry;
  ARRAY_MAKE_ROOM(names->all, names->count, names->capacity);
  names->all[names->count] = (struct verified_name){.name = name};
  return &names->all[names->count++].entry;
}

static enum kind kind_of(struct text entry) {
  if (!entry.data)
    return MISSING;
  return *entry.data == '{' ? FOLDER : REGULAR;
}

const char *verified_posix_fill(struct verified_names *names, struct text initial) {
  struct jscan list = jscan_make(initial.data, initial.size);
  struct text item, pair[2];
  bool is_right = jscan_begin_array(&list);
  while (is_right && jscan_next_element(&list) && jscan_skip(&list, &item)) {
    is_right = verified_list_split(item, pair, 2);
    if (is_right)
      *entry_of(names, pair[0]) = pair[1];
  }
  return is_right ? NULL : "a list of [name, contents]";
}

static struct text result_of(const struct verified_call *read, struct text entry) {
  if (verified_call_is(read, "readdir"))
    return text_of(entry.data ? "true" : "false");
  if (verified_call_is(read, "lstat"))
    return text_of(kind_of(entry) == FOLDER ? "\"directory\"" : "\"file\"");
  return entry;
}

static bool follows(const struct rule *rule, struct verified_names *names, const struct verified_call *call,
                    const struct text arguments[2]) {
  const struct text entry = *entry_of(names, arguments[0]);
  const bool renames = verified_call_is(call, "rename");
  const enum kind kind = kind_of(entry),
                  replaced = renames ? kind_of(*entry_of(names, arguments[1])) : MISSING;
  const char *errors = rule->errors[kind];
  if (!errors && replaced != MISSING && replaced != kind)
    errors = replaced == FOLDER ? " EISDIR " : " ENOTDIR ";
  if (call->end == END_REFUSED)
    return errors && has_word(errors, without_quotes(call->error));
  if (errors)
    return call->end == END_UNKNOWN;
  if (function_answers(call->function))
    return call->end == END_UNKNOWN || canonical_equal(call->output, result_of(call, entry));
  *entry_of(names, arguments[0]) = renames ? (struct text){0} : arguments[1];
  if (renames)
    *entry_of(names, arguments[1]) = entry;
  return true;
}

bool verified_posix_execute(struct verified_names *names, const struct verified_call *call,
                            struct bytes *found) {
  const struct rule *rule = rules;
  while (rule + 1 < rules + ARRAY_SIZE(rules) && !verified_call_is(call, rule->function))
    rule++;
  assert(verified_call_is(call, rule->function));
  struct text arguments[2] = {call->input, text_of(rule->leaves)};
  if ((rule->takes_pair && !verified_list_split(call->input, arguments, 2)) || !arguments[0].data ||
      *arguments[0].data != '"') {
    bytes_append_format(found, "its \"value\" is malformed");
    return false;
  }
  if (follows(rule, names, call, arguments))
    return true;
  const struct text entry = *entry_of(names, arguments[0]);
  if (kind_of(entry) == REGULAR)
    bytes_append_format(found, "the name is a file with the contents %.*s", (int)entry.size, entry.data);
  else
    bytes_append_format(found, "the name is %s", entry.data ? "a directory" : "absent");
  return false;
}
