#include "checker/verify/objects.h"

#include <inttypes.h>
#include <stdlib.h>

#include "checker/verify/etcd.h"
#include "checker/verify/numbers.h"
#include "checker/verify/posix.h"
#include "checker/verify/tokens.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

/* An item of a queue or stack. Values are interned canonical texts, so equal values have equal numbers. Null
 * is absent and has number 0. */

struct verified_item {
  struct text value; /* In an unordered queue, an item without a value records a dequeue of unknown outcome */
  size_t same;       /* In an unordered queue: 1 + the index of the previous item with this value */
  bool is_gone;
};

struct verified_member {
  uint64_t number; /* The number of the interned value */
  /* In a set: the serial number of the last read that returned the value. In an unordered queue: 1 + the
   * index of the last remaining item with the value, or 0. */
  size_t mark;
};

struct verified_object {
  uint64_t key;
  bool is_made;
  struct verified_number number;
  struct verified_etcd *etcd;
  struct verified_names names;
  struct verified_tokens tokens;
  struct text value;           /* The value of a register */
  uint64_t version;            /* The version of a versioned register */
  bool is_there;               /* True if the key exists or the lock is held */
  int64_t holder;              /* The process that holds the lock */
  struct bytes text;           /* The string of a key */
  struct hash_table members;   /* The values in a set, unordered queue or at-least-once queue */
  struct verified_item *items; /* The items of a queue or stack, oldest first */
  size_t first, count, capacity;
  size_t drains; /* Number of running drains that do not report their items */
  /* The remaining fields are for an at-least-once queue, and are computed from the whole history. */
  struct hash_table accounted; /* Items that were delivered, or are counted in `missing` */
  uint32_t last_drain;         /* The invocation of the last drain that completed */
  size_t missing; /* Number of items that were acknowledged before `last_drain` and never delivered */
  size_t unknown_dequeues;
  bool has_unlisted_drain;
};

/* A drain that has begun. */
struct verified_drain {
  uint64_t position;
  bool has_begun;
  struct jscan rest; /* The unprocessed items of its result */
  bool has_all;
};

struct verified_objects {
  const struct verified_calls *calls;
  /* Initial value, as JSON, that all objects share; absent if the initial values are given by key */
  struct text initial;
  struct hash_table objects; /* Indexed by the number of the key */
  struct hash_table drains;
  size_t reads;           /* Number of set reads so far */
  struct history *values; /* Interns the values */
  struct bytes scratch;
  struct bytes *found;
};

/* ---- Values ---- */

static struct text value_of(struct verified_objects *objects, struct text json) {
  if (!verified_unless_null(json).data)
    return (struct text){0};
  bytes_clear(&objects->scratch);
  canonical_append(json, &objects->scratch);
  return history_text(objects->values, (const char *)objects->scratch.data, objects->scratch.size);
}

/* Returns a string without its quotes, or the JSON text of any other value. */
static struct text content_of(struct text value) {
  if (!value.data)
    return text_of("");
  return *value.data == '"' ? text_make(value.data + 1, value.size - 2) : value;
}

static bool whole_number_of(struct text value, int64_t *number) {
  const struct text content = content_of(value);
  char *end;
  *number = strtoll(content.data, &end, 10);
  return content.size > 0 && end == content.data + content.size;
}

static struct jscan open_list(struct text json) {
  struct jscan list = json.data ? jscan_make(json.data, json.size) : jscan_make("[]", 2);
  jscan_begin_array(&list);
  return list;
}

static bool next_value(struct verified_objects *objects, struct jscan *list, struct text *value) {
  if (!jscan_next_element(list) || !jscan_skip(list, value))
    return false;
  *value = value_of(objects, *value);
  return true;
}

/* Describes the state that contradicts a call's result. Always returns false. */
static bool mismatch(struct verified_objects *objects, const char *before, struct text value,
                     const char *after) {
  bytes_append_format(objects->found, "%s", before);
  canonical_write(value.data ? value : text_of("null"), objects->found);
  bytes_append_format(objects->found, "%s", after);
  return false;
}

static bool mismatch_because(struct verified_objects *objects, const char *what) {
  bytes_append_format(objects->found, "%s", what);
  return false;
}

static bool answers_flag(struct verified_objects *objects, const struct verified_call *call, bool flag) {
  return text_equal(call->output, text_of(flag ? "true" : "false")) ||
         mismatch_because(objects, flag ? "it is present" : "it is absent");
}

/* Checks the result of an add, remove or delete that says whether it changed anything. */
static bool reports_change(struct verified_objects *objects, const struct verified_call *call,
                           bool is_present) {
  const bool changes = is_present != verified_call_is(call, "add");
  return call->returns != RETURNS_CHANGED || changes == text_equal(call->output, text_of("true")) ||
         mismatch_because(objects, is_present ? "it is present" : "it is absent");
}

/* ---- Registers ---- */

static bool on_register(struct verified_objects *objects, struct verified_object *object,
                        const struct verified_call *call) {
  const bool versioned = objects->calls->model == MODEL_VERSIONED_REGISTER;
  if (!reports_change(objects, call, object->value.data != NULL))
    return false;
  if (has_word(" head list ", call->function) && spells_flag(call->output))
    return answers_flag(objects, call, object->value.data != NULL);
  const bool reads = has_word(" read get head list ", call->function);
  if (reads || call->returns == RETURNS_PREVIOUS) {
    const bool has_result = call->end == END_DONE && (call->output.data || !versioned);
    if (has_result && value_of(objects, call->output).number != object->value.number)
      return mismatch(objects, "the register holds ", object->value, "");
  }
  if (!reads && !call->only_reads) {
    const bool possible =
        !verified_call_is(call, "cas") || value_of(objects, call->expected).number == object->value.number;
    if (call->end == (possible ? END_REFUSED : END_DONE))
      return mismatch(objects, "the register holds ", object->value, "");
    if (possible) {
      object->value = verified_call_is(call, "delete") ? (struct text){0} : value_of(objects, call->input);
      object->version++;
    }
  }
  int64_t version;
  if (!whole_number_of(value_of(objects, call->version), &version) || version < 0 ||
      (uint64_t)version == object->version)
    return true;
  bytes_append_format(objects->found, "the version is %" PRIu64, object->version);
  return false;
}

/* ---- Keys ---- */

static void append_to_key(struct verified_objects *objects, struct verified_object *object,
                          struct text json) {
  const struct text content = content_of(value_of(objects, json));
  bytes_append(&object->text, content.data, content.size);
  object->is_there = true;
}

static bool key_reads_as(struct verified_objects *objects, const struct verified_object *object,
                         struct text json) {
  const struct text read = content_of(value_of(objects, json));
  return json.data ? bytes_order(read.data, read.size, object->text.data, object->text.size) == 0
                   : !object->is_there;
}

static bool key_mismatch(struct verified_objects *objects, const struct verified_object *object) {
  if (!object->is_there)
    return mismatch_because(objects, "there is no such key");
  bytes_append_format(objects->found, "the key holds \"");
  bytes_append(objects->found, object->text.data, object->text.size);
  return mismatch_because(objects, "\"");
}

static bool on_key(struct verified_objects *objects, struct verified_object *object,
                   const struct verified_call *call) {
  if (verified_call_is(call, "exists"))
    return !call->output.data || answers_flag(objects, call, object->is_there);
  const bool is_get = verified_call_is(call, "get");
  if (call->end == END_DONE && (is_get || call->returns == RETURNS_PREVIOUS) &&
      !key_reads_as(objects, object, call->output))
    return key_mismatch(objects, object);
  if (is_get || call->only_reads)
    return true;
  if (verified_call_is(call, "cas") && !key_reads_as(objects, object, call->expected))
    return call->end != END_DONE || key_mismatch(objects, object);
  if (call->end == END_REFUSED) /* A cas that expects "" may fail on a missing key. */
    return (call->expected.data && !object->is_there) || key_mismatch(objects, object);
  if (!reports_change(objects, call, object->is_there))
    return false;
  if (!verified_call_is(call, "append")) {
    bytes_clear(&object->text);
    object->is_there = false;
  }
  if (!verified_call_is(call, "delete") && call->input.data)
    append_to_key(objects, object, call->input);
  return true;
}

/* ---- Sets ---- */

static struct verified_member *find_member(const struct verified_object *object, struct text value) {
  return hash_table_find(&object->members, sizeof(struct verified_member), value.number);
}

static struct verified_member *add_member(struct verified_object *object, struct text value) {
  return hash_table_add(&object->members, sizeof(struct verified_member), value.number);
}

static bool read_set(struct verified_objects *objects, struct verified_object *object, struct text answer) {
  struct jscan list = open_list(answer);
  size_t count = 0;
  objects->reads++;
  for (struct text value; next_value(objects, &list, &value); count++) {
    struct verified_member *member = find_member(object, value);
    if (!member || member->mark == objects->reads)
      return mismatch(objects, "", value, member ? " is in the set only once" : " is not in the set");
    member->mark = objects->reads;
  }
  if (count == object->members.count)
    return true;
  bytes_append_format(objects->found, "the set has %zu more than the read returned",
                      object->members.count - count);
  return false;
}

static bool on_set(struct verified_objects *objects, struct verified_object *object,
                   const struct verified_call *call) {
  const struct text value = value_of(objects, call->input);
  if (!reports_change(objects, call, find_member(object, value) != NULL))
    return false;
  if (verified_call_is(call, "add"))
    add_member(object, value);
  else if (verified_call_is(call, "remove"))
    hash_table_remove(&object->members, sizeof(struct verified_member), value.number);
  else if (call->end == END_DONE)
    return verified_call_is(call, "read") ? read_set(objects, object, call->output)
                                          : answers_flag(objects, call, find_member(object, value) != NULL);
  return true;
}

/* ---- Queues and stacks ----
 *
 * A certificate does not say which items were removed by a drain without a list, or by a dequeue of unknown
 * outcome from an unordered queue. That is decided lazily, when a call needs an item to be gone: the item
 * went to a running drain, or to such a dequeue that came after its enqueue. */

static void put_in(struct verified_objects *objects, struct verified_object *object, struct text value) {
  ARRAY_MAKE_ROOM(object->items, object->count, object->capacity);
  struct verified_item *item = &object->items[object->count++];
  *item = (struct verified_item){.value = value};
  if (objects->calls->model == MODEL_UNORDERED_QUEUE && value.data) {
    struct verified_member *member = add_member(object, value);
    item->same = member->mark;
    member->mark = object->count;
  }
}

static void take_unknown(struct verified_objects *objects, struct verified_object *object) {
  if (objects->calls->model == MODEL_UNORDERED_QUEUE)
    put_in(objects, object, (struct text){0});
  else if (object->first < object->count && objects->calls->model == MODEL_STACK)
    object->count--;
  else if (object->first < object->count)
    object->first++;
}

static bool expect_empty(struct verified_objects *objects, struct verified_object *object) {
  size_t left = 0;
  struct text last = {0};
  for (size_t i = object->first; i < object->count; i++) {
    const struct verified_item *item = &object->items[i];
    if (!item->value.data) {
      left -= left > 0;
    } else if (!item->is_gone) {
      left++;
      last = item->value;
    }
  }
  object->first = object->count = 0;
  hash_table_free(&object->members, sizeof(struct verified_member));
  return left == 0 || object->drains > 0 || mismatch(objects, "", last, " is still there");
}

/* Removes an item from an unordered queue. Of several equal items it takes the newest, because an older one
 * can have been removed by more of the dequeues of unknown outcome. */
static bool take_anywhere(struct verified_objects *objects, struct verified_object *object,
                          struct text value) {
  struct verified_member *member = find_member(object, value);
  if (!member || member->mark == 0)
    return mismatch(objects, "", value, " is not in the queue");
  struct verified_item *item = &object->items[member->mark - 1];
  item->is_gone = true;
  member->mark = item->same;
  return true;
}

/* Removes an item. An absent `value` means that the call found the collection empty. */
static bool take_out(struct verified_objects *objects, struct verified_object *object, struct text value) {
  if (!value.data)
    return expect_empty(objects, object);
  if (objects->calls->model == MODEL_UNORDERED_QUEUE)
    return take_anywhere(objects, object, value);
  while (object->first < object->count) {
    const struct text next =
        object->items[objects->calls->model == MODEL_STACK ? --object->count : object->first++].value;
    if (next.number == value.number)
      return true;
    if (object->drains == 0)
      return mismatch(objects, "", next, " is the next item");
  }
  return mismatch_because(objects, "there is no item");
}

/* Executes a step of a drain. A drain with a list removes one item per step, and the rest in its last step.
 * Any other drain may remove any items from its first step on. Afterwards the queue must be empty, unless the
 * outcome is unknown. */
static bool drain(struct verified_objects *objects, struct verified_object *object,
                  const struct verified_call *call, bool ends) {
  struct verified_drain *drain =
      hash_table_add(&objects->drains, sizeof *drain, (uint64_t)(call - objects->calls->calls));
  const bool has_result = call->end == END_REFUSED || verified_is_list(call->output);
  if (!drain->has_begun) {
    drain->has_begun = true;
    drain->rest = open_list(has_result ? call->output : (struct text){0});
    object->drains += !has_result;
  }
  do {
    struct text value;
    drain->has_all = drain->has_all || !next_value(objects, &drain->rest, &value);
    if (!drain->has_all && !take_out(objects, object, value))
      return false;
  } while (ends && !drain->has_all);
  if (!ends || call->end == END_UNKNOWN)
    return true;
  const bool is_empty = expect_empty(objects, object);
  object->drains -= !has_result;
  return is_empty;
}

static bool on_items(struct verified_objects *objects, struct verified_object *object,
                     const struct verified_call *call, bool ends) {
  if (verified_call_is(call, "drain"))
    return drain(objects, object, call, ends);
  if (verified_call_is(call, "enqueue") || verified_call_is(call, "push"))
    put_in(objects, object, value_of(objects, call->input));
  else if (call->end == END_UNKNOWN)
    take_unknown(objects, object);
  else
    return take_out(objects, object, value_of(objects, call->output));
  return true;
}

/* ---- At-least-once queues ----
 *
 * The order must show that each delivery follows an enqueue of its item. Whether an item is lost does not
 * depend on the order, so it is counted beforehand. */

static struct verified_object *object_of(struct verified_objects *objects, struct text key) {
  return hash_table_add(&objects->objects, sizeof(struct verified_object), value_of(objects, key).number);
}

/* Adds the item to `accounted`. Returns true if it was not there yet. */
static bool account_for(struct verified_object *object, struct text value) {
  const size_t before = object->accounted.count;
  hash_table_add(&object->accounted, sizeof(struct verified_member), value.number);
  return object->accounted.count > before;
}

static void count_deliveries(struct verified_objects *objects, const struct verified_call *call) {
  struct verified_object *object = object_of(objects, call->key);
  if (verified_call_is(call, "dequeue")) {
    object->unknown_dequeues += call->end == END_UNKNOWN;
    if (call->output.data)
      account_for(object, value_of(objects, call->output));
    return;
  }
  if (call->end != END_UNKNOWN)
    object->last_drain = call->invoke;
  if (!verified_is_list(call->output)) {
    object->has_unlisted_drain |= call->end != END_REFUSED;
    return;
  }
  struct jscan list = open_list(call->output);
  for (struct text value; next_value(objects, &list, &value);)
    account_for(object, value);
}

static void count_missing(struct verified_objects *objects) {
  const struct verified_call *calls = objects->calls->calls;
  for (size_t i = 0; i < objects->calls->count; i++)
    if (calls[i].end != END_NOTHING && !verified_call_is(&calls[i], "enqueue"))
      count_deliveries(objects, &calls[i]);
  for (size_t i = 0; i < objects->calls->count; i++) {
    if (calls[i].end != END_DONE || !verified_call_is(&calls[i], "enqueue"))
      continue;
    struct verified_object *object = object_of(objects, calls[i].key);
    if (calls[i].complete < object->last_drain)
      object->missing += account_for(object, value_of(objects, calls[i].input));
  }
}

static bool deliver(struct verified_objects *objects, const struct verified_object *object,
                    struct text value) {
  return !value.data || find_member(object, value) || mismatch(objects, "", value, " has not been enqueued");
}

static bool on_deliveries(struct verified_objects *objects, struct verified_object *object,
                          const struct verified_call *call, bool ends) {
  if (verified_call_is(call, "enqueue")) {
    add_member(object, value_of(objects, call->input));
    return true;
  }
  if (verified_call_is(call, "dequeue"))
    return deliver(objects, object, value_of(objects, call->output));
  /* An item stays deliverable, so it is enough to check those of a drain at its last step. */
  if (!ends || call->end == END_UNKNOWN)
    return true;
  struct jscan list = open_list(verified_is_list(call->output) ? call->output : (struct text){0});
  for (struct text value; next_value(objects, &list, &value);)
    if (!deliver(objects, object, value))
      return false;
  return object->has_unlisted_drain || object->missing <= object->unknown_dequeues ||
         mismatch_because(objects, "an acknowledged item is never delivered");
}

/* ---- Locks ---- */

/* Returns true if the token lets an acquire or a release succeed. A release may be the first call to show the
 * token of its grant. */
static bool token_fits(const struct verified_objects *objects, const struct verified_tokens *tokens,
                       struct text token) {
  if (!token.data)
    return true;
  return tokens->current.data ? verified_tokens_equal(objects->calls->grants, tokens->current, token)
                              : verified_tokens_allow(tokens, objects->calls->grants, token);
}

static bool on_lock(struct verified_objects *objects, struct verified_object *object,
                    const struct verified_call *call) {
  const bool acquires = verified_call_is(call, "acquire"), is_mutex = objects->calls->model == MODEL_MUTEX;
  int64_t process = call->process;
  if (verified_call_is(call, "lapse"))
    whole_number_of(value_of(objects, call->input), &process);
  const bool possible =
      acquires ? !object->is_there : object->is_there && (is_mutex || object->holder == process);
  const struct text token = value_of(objects, call->token);
  struct verified_tokens *tokens = &object->tokens;
  if (possible && !token_fits(objects, tokens, token))
    return call->end != END_DONE ||
           mismatch_because(objects, tokens->current.data ? "it is held with another token"
                                                          : "an earlier grant rules out that token");
  if (call->end == END_REFUSED && token.data && !tokens->current.data)
    return true; /* The unknown token of the grant may be another one. */
  if (call->end == (possible ? END_REFUSED : END_DONE)) {
    if (!object->is_there || is_mutex)
      return mismatch_because(objects, object->is_there ? "it is held" : "it is free");
    bytes_append_format(objects->found, "process %" PRId64 " holds it", object->holder);
    return false;
  }
  if (possible) {
    object->is_there = acquires;
    object->holder = process;
    tokens->current = acquires ? token : (struct text){0};
    if (token.data)
      verified_tokens_use(tokens, token);
  }
  return true;
}

/* ---- Initial values ---- */

/* Gives an object its initial value. Returns NULL, or a description of the expected format. */
static const char *fill(struct verified_objects *objects, struct verified_object *object, struct text json) {
  struct text pair[2], value;
  int64_t version;
  object->is_made = true;
  if (objects->calls->model == MODEL_ETCD)
    return verified_etcd_new(objects->values, json, &object->etcd)
               ? "a state as in docs/reference/etcd-model.md"
               : NULL;
  if (!verified_unless_null(json).data)
    return NULL;
  switch (objects->calls->model) {
  case MODEL_REGISTER:
  case MODEL_CAS_REGISTER:
  case MODEL_S3:
    object->value = value_of(objects, json);
    return NULL;
  case MODEL_VERSIONED_REGISTER:
    if (!verified_list_split(json, pair, 2) || !whole_number_of(value_of(objects, pair[0]), &version) ||
        version < 0)
      return "[version, value], such as [3,0]";
    object->version = (uint64_t)version;
    object->value = value_of(objects, pair[1]);
    return NULL;
  case MODEL_COUNTER:
  case MODEL_VERSIONED_KEY_VALUE:
    return verified_number_fill(objects->calls->model, &object->number, json);
  case MODEL_POSIX:
    return verified_posix_fill(&object->names, json);
  case MODEL_KEY_VALUE:
    append_to_key(objects, object, json);
    return NULL;
  case MODEL_LOCK:
    object->is_there = true;
    return whole_number_of(value_of(objects, json), &object->holder)
               ? NULL
               : "the number of the process that holds it, or null";
  case MODEL_MUTEX:
    object->is_there = text_equal(json, text_of("true"));
    return object->is_there || text_equal(json, text_of("false")) ? NULL : "true if it is held, or false";
  default:
    if (!verified_is_list(json))
      return "a list, such as [1,2]";
    for (struct jscan list = open_list(json); next_value(objects, &list, &value);) {
      if (objects->calls->model == MODEL_AT_LEAST_ONCE_QUEUE)
        object->missing += account_for(object, value);
      if (objects->calls->model == MODEL_SET || objects->calls->model == MODEL_AT_LEAST_ONCE_QUEUE)
        add_member(object, value);
      else
        put_in(objects, object, value.data ? value : history_text(objects->values, "null", 4));
    }
    return NULL;
  }
}

/* Applies initial values by key. A member's name matches a string key and also the JSON value that it spells:
 * {"7": 0} applies to the key 7 too. */
static const char *fill_by_key(struct verified_objects *objects, struct text initial) {
  struct jscan json = jscan_make(initial.data, initial.size);
  struct jscan_string name;
  struct text value;
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &name) && jscan_skip(&json, &value)) {
    const struct text quoted = text_make(name.raw.data - 1, name.raw.size + (size_t)2),
                      content = content_of(value_of(objects, quoted)),
                      spelled = history_text(objects->values, content.data, content.size);
    const struct text keys[] = {quoted, jscan_is_valid(spelled.data, spelled.size) ? spelled : quoted};
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
      struct verified_object *object = object_of(objects, keys[i]);
      const char *wanted = object->is_made ? NULL : fill(objects, object, value);
      if (wanted)
        return wanted;
    }
  }
  return NULL;
}

int verified_objects_new(const struct verified_calls *calls, struct text initial,
                         struct verified_objects **objects, struct error *error) {
  const bool by_key =
      initial.data && *initial.data == '{' && (calls->has_keys || calls->model == MODEL_KEY_VALUE);
  struct verified_objects *made = xmalloc(sizeof *made);
  *made = (struct verified_objects){
      .calls = calls, .initial = by_key ? (struct text){0} : initial, .values = history_new()};
  if (calls->model == MODEL_AT_LEAST_ONCE_QUEUE)
    count_missing(made);
  const char *wanted =
      by_key ? fill_by_key(made, initial) : fill(made, object_of(made, (struct text){0}), initial);
  *objects = wanted ? NULL : made;
  if (!wanted)
    return 0;
  verified_objects_free(made);
  return error_set(error, ERR_BAD_INPUT, "the initial value of a %s must be %s",
                   model_table[calls->model].name, wanted);
}

void verified_objects_free(struct verified_objects *objects) {
  if (!objects)
    return;
  for (size_t i = 0; i < hash_table_places(&objects->objects); i++) {
    struct verified_object *object = hash_table_at(&objects->objects, sizeof *object, i);
    if (!object)
      continue;
    bytes_free(&object->text);
    hash_table_free(&object->members, sizeof(struct verified_member));
    hash_table_free(&object->accounted, sizeof(struct verified_member));
    verified_tokens_free(&object->tokens);
    free(object->items);
    free(object->names.all);
    free(object->names.changes);
    verified_etcd_free(object->etcd);
  }
  hash_table_free(&objects->objects, sizeof(struct verified_object));
  hash_table_free(&objects->drains, sizeof(struct verified_drain));
  history_free(objects->values);
  bytes_free(&objects->scratch);
  free(objects);
}

void verified_objects_allow_cache(struct verified_objects *objects, uint64_t bound_ns) {
  const struct verified_calls *calls = objects->calls;
  for (size_t i = 0; calls->model == MODEL_POSIX && i < calls->count; i++)
    verified_posix_allow_cache(&object_of(objects, calls->calls[i].key)->names, &calls->calls[i], bound_ns);
}

bool verified_objects_may_omit(struct verified_objects *objects, size_t position) {
  const struct verified_call *call = &objects->calls->calls[position];
  return verified_posix_may_omit(&object_of(objects, call->key)->names, call);
}

uint32_t verified_objects_key(struct verified_objects *objects, size_t position) {
  return (uint32_t)object_of(objects, objects->calls->calls[position].key)->key;
}

bool verified_objects_execute(struct verified_objects *objects, size_t position, bool ends,
                              struct bytes *found) {
  const struct verified_call *call = &objects->calls->calls[position];
  struct verified_object *object = object_of(objects, call->key);
  assert(call->end != END_NOTHING);
  objects->found = found;
  if (!object->is_made)
    fill(objects, object, objects->initial);
  switch (objects->calls->model) {
  case MODEL_KEY_VALUE:
    return on_key(objects, object, call);
  case MODEL_SET:
    return on_set(objects, object, call);
  case MODEL_QUEUE:
  case MODEL_UNORDERED_QUEUE:
  case MODEL_STACK:
    return on_items(objects, object, call, ends);
  case MODEL_AT_LEAST_ONCE_QUEUE:
    return on_deliveries(objects, object, call, ends);
  case MODEL_LOCK:
  case MODEL_MUTEX:
    return on_lock(objects, object, call);
  case MODEL_COUNTER:
  case MODEL_VERSIONED_KEY_VALUE:
    return verified_number_execute(objects->calls->model, &object->number, call, found);
  case MODEL_REGISTER:
  case MODEL_CAS_REGISTER:
  case MODEL_VERSIONED_REGISTER:
  case MODEL_S3:
    return on_register(objects, object, call);
  case MODEL_ETCD:
    return verified_etcd_execute(object->etcd, call, found);
  case MODEL_POSIX:
    return verified_posix_execute(&object->names, call, found);
  case MODEL_BANK:
  case MODEL_UNIQUE_IDS:
  case MODEL_LOG:
  case MODEL_AT_LEAST_ONCE_LOG:
  case MODEL_CHANGE_STREAM:
  case MODEL_RW_REGISTER:
  case MODEL_LIST_APPEND: /* They have no objects (transactions.h). */
  case MODEL_COUNT:       /* There is no default, so that a new model must be added here. */
    break;
  }
  abort();
}
