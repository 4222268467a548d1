#include "checker/verify/posix.h"

#include "histories/canonical.h"
#include "histories/jscan.h"

struct verified_name {
  struct text name;
  struct text entry; /* Absent, {} for a directory, or the contents of a file */
  /* For the two names of a call: the event before which an entry of this name can set out for it, or 0 */
  uint32_t until[2];
};

struct verified_change {
  const struct verified_call *call;
  bool renames, has_moved;
  size_t from, to; /* Positions in `all` */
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

static size_t position_of(struct verified_names *names, struct text name) {
  for (size_t i = 0; i < names->count; i++)
    if (canonical_equal(names->all[i].name, name))
      return i;
  ARRAY_MAKE_ROOM(names->all, names->count, names->capacity);
  names->all[names->count] = (struct verified_name){.name = name};
  return names->count++;
}

/* The pointer is valid until the next call. */
static struct text *entry_of(struct verified_names *names, struct text name) {
  const size_t position = position_of(names, name);
  return &names->all[position].entry;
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

/* Returns NULL if the call is malformed. The second argument is a name, or else the entry that the call
 * leaves. */
static const struct rule *rule_of(const struct verified_call *call, struct text arguments[2]) {
  const struct rule *rule = rules;
  while (rule + 1 < rules + ARRAY_SIZE(rules) && !verified_call_is(call, rule->function))
    rule++;
  assert(verified_call_is(call, rule->function));
  arguments[0] = call->input;
  arguments[1] = text_of(rule->leaves);
  if (rule->takes_pair && !verified_list_split(call->input, arguments, 2))
    return NULL;
  return arguments[0].data && *arguments[0].data == '"' ? rule : NULL;
}

static const char *errors_for(const struct rule *rule, enum kind kind, enum kind replaced) {
  if (rule->errors[kind] || replaced == MISSING || replaced == kind)
    return rule->errors[kind];
  return replaced == FOLDER ? " EISDIR " : " ENOTDIR ";
}

static bool is_observer(const struct verified_call *call) {
  return call->end == END_REFUSED || function_answers(call->function);
}

static bool observes(const struct verified_call *call, const char *errors, struct text entry) {
  if (call->end == END_REFUSED)
    return errors && has_word(errors, without_quotes(call->error));
  return call->end == END_UNKNOWN || (!errors && canonical_equal(call->output, result_of(call, entry)));
}

/* ---- Cached names ---- */

void verified_posix_allow_cache(struct verified_names *names, const struct verified_call *call,
                                uint64_t bound_ns) {
  struct text arguments[2];
  if (call->end == END_NOTHING || is_observer(call) || has_word(" mkdir rmdir ", call->function) ||
      !rule_of(call, arguments))
    return;
  const bool renames = verified_call_is(call, "rename");
  names->bound_ns = bound_ns;
  ARRAY_MAKE_ROOM(names->changes, names->change_count, names->change_capacity);
  names->changes[names->change_count++] = (struct verified_change){
      call, renames, false, position_of(names, arguments[0]), position_of(names, arguments[renames])};
}

/* Returns the event at which a change ended, or 0 if it was not in progress within the bound of `call`. With
 * `may_be_late`, one of unknown outcome never ends. */
static uint32_t recent_end(const struct verified_names *names, const struct verified_change *change,
                           const struct verified_call *call, bool may_be_late) {
  const struct operation *earlier = change->call->operation, *later = call->operation;
  if (earlier == later || earlier->invoke_event > later->complete_event)
    return 0;
  if (earlier->complete_event == NO_EVENT || (may_be_late && change->call->end == END_UNKNOWN))
    return NO_EVENT;
  const bool is_old = later->invoke_time_ns > earlier->complete_time_ns &&
                      (uint64_t)later->invoke_time_ns - (uint64_t)earlier->complete_time_ns > names->bound_ns;
  return is_old ? 0 : earlier->complete_event;
}

/* Sets `until[side]` of all names. */
static void trace_renames(struct verified_names *names, const struct verified_call *call, size_t goal,
                          int side) {
  for (size_t i = 0; i < names->count; i++)
    names->all[i].until[side] = i == goal ? call->operation->complete_event : 0;
  for (bool is_settled = false; !is_settled;) {
    is_settled = true;
    for (size_t i = names->change_count; i-- > 0;) {
      const struct verified_change *change = &names->changes[i];
      const uint32_t end = recent_end(names, change, call, !is_observer(call)),
                     due = names->all[change->to].until[side];
      uint32_t *until = &names->all[change->from].until[side];
      if (change->call->operation->invoke_event < due && *until < end && *until < due) {
        *until = end < due ? end : due;
        is_settled = false;
      }
    }
  }
}

static bool is_same_mount(const struct verified_call *one, const struct verified_call *other) {
  const int32_t first = one->operation->node, second = other->operation->node;
  return first < 0 || second < 0 ? one->operation->process == other->operation->process : first == second;
}

/* Returns true if the call's own mount changed the name after the last rename that used it. */
static bool is_refreshed(const struct verified_names *names, const struct verified_call *call, size_t name) {
  uint32_t own = 0, renamed = 0;
  for (const struct verified_change *change = names->changes; change < names->changes + names->change_count;
       change++) {
    const uint32_t end =
        change->from == name || change->to == name ? recent_end(names, change, call, true) : 0;
    if (change->renames && end > renamed)
      renamed = end;
    else if (!change->renames && end > 0 && end < call->invoke && is_same_mount(call, change->call))
      own = change->call->invoke;
  }
  return own > renamed;
}

bool verified_posix_may_omit(struct verified_names *names, const struct verified_call *call) {
  struct text arguments[2];
  bool is_one_file = false, is_renamed_elsewhere = false, has_moved = false;
  if (names->change_count == 0 || call->end != END_DONE || !verified_call_is(call, "rename") ||
      !rule_of(call, arguments))
    return false;
  for (int side = 0; side < 2; side++) {
    if (is_refreshed(names, call, position_of(names, arguments[side])))
      return false;
    trace_renames(names, call, position_of(names, arguments[side]), side);
  }
  for (size_t i = 0; i < names->count; i++)
    is_one_file |= names->all[i].until[0] > 0 && names->all[i].until[1] > 0;
  for (const struct verified_change *change = names->changes; change < names->changes + names->change_count;
       change++) {
    const uint32_t *until = names->all[change->from].until;
    if (!change->renames || recent_end(names, change, call, true) == 0)
      continue;
    is_renamed_elsewhere |= (until[0] > 0 || until[1] > 0) && !is_same_mount(call, change->call);
    has_moved |= change->has_moved;
  }
  return is_one_file && is_renamed_elsewhere && has_moved;
}

static bool was_file(const struct verified_names *names, const struct verified_call *call, size_t name) {
  bool is_found = kind_of(names->all[name].entry) == REGULAR;
  for (const struct verified_change *change = names->changes; change < names->changes + names->change_count;
       change++)
    is_found |= (change->from == name || change->to == name) && recent_end(names, change, call, true) > 0;
  return is_found;
}

/* A failed rename stands where it saw the directory. */
static bool observes_cache(const struct rule *rule, struct verified_names *names,
                           const struct verified_call *call, const struct text arguments[2]) {
  const bool renames = verified_call_is(call, "rename");
  const int side = renames && has_word(" EISDIR ", without_quotes(call->error));
  if (names->change_count == 0 || verified_call_is(call, "readdir"))
    return false;
  if (renames && (!has_word(" EISDIR ENOTDIR ", without_quotes(call->error)) ||
                  canonical_equal(arguments[0], arguments[1]) ||
                  !was_file(names, call, position_of(names, arguments[!side]))))
    return false;
  trace_renames(names, call, position_of(names, arguments[side]), side);
  for (const struct verified_name *name = names->all; name < names->all + names->count; name++)
    if (name->entry.data && names->now < name->until[side] &&
        (renames ? kind_of(name->entry) == FOLDER
                 : observes(call, rule->errors[kind_of(name->entry)], name->entry)))
      return true;
  return false;
}

/* ---- Executing a call ---- */

static bool follows(const struct rule *rule, struct verified_names *names, const struct verified_call *call,
                    const struct text arguments[2]) {
  const struct text entry = *entry_of(names, arguments[0]);
  const bool renames = verified_call_is(call, "rename");
  const char *errors =
      errors_for(rule, kind_of(entry), renames ? kind_of(*entry_of(names, arguments[1])) : MISSING);
  if (is_observer(call))
    return observes(call, errors, entry) || observes_cache(rule, names, call, arguments);
  if (errors)
    return call->end == END_UNKNOWN;
  *entry_of(names, arguments[0]) = renames ? (struct text){0} : arguments[1];
  if (renames)
    *entry_of(names, arguments[1]) = entry;
  if (names->change_count == 0 || canonical_equal(entry, *entry_of(names, arguments[0])))
    return true;
  if (names->now < call->invoke)
    names->now = call->invoke;
  if (renames)
    names->changes[COUNT_WHILE(i, names->change_count, names->changes[i].call < call)].has_moved = true;
  return true;
}

bool verified_posix_execute(struct verified_names *names, const struct verified_call *call,
                            struct bytes *found) {
  struct text arguments[2];
  const struct rule *rule = rule_of(call, arguments);
  if (!rule) {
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
