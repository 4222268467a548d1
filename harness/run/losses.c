/* losses.c: see losses.h.
 *
 * Each count follows from the real-time order of a few operations, so nothing here searches. An operation of
 * unknown outcome never ends: it may take effect at any later time. */
#include "harness/run/losses.h"

#include <stdlib.h>
#include <string.h>

#include "histories/canonical.h"
#include "histories/jscan.h"

#define EXAMPLES_MAX 5

enum finding { LOST, DUPLICATED, UNEXPECTED, RECOVERED, MISSING, FINDINGS };
static const char *const finding_names[FINDINGS] = {"lost", "duplicated", "unexpected", "recovered",
                                                    "missing"};

/* The times in the structs below are positions in the history's order of events, counted from 1, so 0
 * precedes every event. NEVER is the end of an operation with an unknown outcome. */
#define NEVER UINT32_MAX

/* A key, or a path of a file system. */
struct object {
  uint64_t hash;
  char *name;
  /* Ends of this object's list of items, which is linked through item.next. Each is an index into
   * losses.items plus 1, or 0 if the list is empty. */
  uint32_t first_item, last_item;
  unsigned findings; /* For registers: bit N is set once this key has been counted for enum finding N. */
  bool acknowledged;
  /* The latest invocation of a write, or of a `set` of this path, that was acknowledged before the final
   * read. */
  uint32_t written;

  /* For counters: the sums of the adds that were acknowledged before the final read, that were acknowledged,
   * and that did not fail. */
  double settled_sum, acknowledged_sum, possible_sum;

  const struct operation *empty; /* queues: the final dequeue that found the queue empty */
  /* For at-least-once queues: bit (node % 64) is set if that node's last dequeue in the final read returned
   * an item. */
  uint64_t undrained;
  uint32_t unknown_dequeues;

  /* For paths. `made` and `removed` are the latest invocation of a creation, and of a removal, that was
   * acknowledged before the final read. Each `may_` field is the latest end of a creation, a rename to this
   * path, or a removal that succeeded or has an unknown outcome. */
  uint32_t made, removed;
  uint32_t may_make, may_move_here, may_remove;
  bool certainly_made, certainly_moved_here;
  /* In the final read: `listings` counts the listings of this directory, and `listed` counts the listings of
   * its parent that include it. */
  uint32_t listings, listed;
  bool present, absent; /* some final read found the path present, or absent */
};

/* An element of a set or queue, or a value of a register. */
struct item {
  struct text value;
  uint32_t next;
  uint32_t writes;          /* number of writes of this item that did not fail */
  uint32_t acknowledged_at; /* completion of the first acknowledged write; 0 if there is none */
  uint32_t may_write;       /* latest end of a write of this item that did not fail */
  uint32_t seen;            /* number of dequeues or final reads that returned this item */
  uint32_t seen_at;         /* sets: invocation of the last final read that contains this item */
  /* For sets: `lost` is set if a final read lacked this element after its addition was acknowledged, and
   * `repeated` if one contained it twice. */
  bool lost, repeated;
};

struct slot {
  uint64_t hash;
  uint32_t index; /* index of the object or item, counted from 1 */
};

struct losses {
  const struct history *history;
  int64_t began_ns;
  struct object *objects;
  size_t object_count, object_capacity;
  struct item *items;
  size_t item_count, item_capacity;
  struct hash_table object_slots, item_slots;
  struct bytes scratch;
  struct history *texts; /* owns the elements of parsed lists */
  bool key_value, redelivers;
  uint64_t acknowledged, unknown_dequeues, counts[FINDINGS];
  json_t *examples;
};

/* ---- Operations ---- */

static uint32_t start_of(const struct operation *operation) {
  return operation->invoke_event + 1;
}

static uint32_t end_of(const struct operation *operation) {
  return operation->outcome == OUTCOME_INFO ? NEVER : operation->complete_event + 1;
}

static void raise_to(uint32_t *moment, uint32_t other) {
  if (other > *moment)
    *moment = other;
}

static bool is_final(const struct losses *losses, const struct operation *operation) {
  return operation->invoke_time_ns >= losses->began_ns;
}

/* Returns true if the operation was acknowledged before the final read began. */
static bool is_settled(const struct losses *losses, const struct operation *operation) {
  return operation->outcome == OUTCOME_OK && operation->complete_time_ns < losses->began_ns;
}

static bool is(struct text text, const char *word) {
  return text_equal(text, text_of(word));
}

static bool calls(const struct operation *operation, const char *function) {
  return is(operation->arguments->function, function);
}

static bool is_null(struct text value) {
  return !value.data || is(value, "null");
}

/* ---- Objects and items. A pointer to one is valid until another of its kind is added. ---- */

static struct object *find_object(const struct losses *losses, struct text name) {
  const struct slot *slot =
      hash_table_find(&losses->object_slots, sizeof *slot, checksum(name.data, name.size));
  return slot ? &losses->objects[slot->index - 1] : NULL;
}

static struct object *object_of(struct losses *losses, struct text name) {
  if (!name.data)
    name = text_of("null");
  struct slot *slot = hash_table_add(&losses->object_slots, sizeof *slot, checksum(name.data, name.size));
  if (slot->index == 0) {
    ARRAY_MAKE_ROOM(losses->objects, losses->object_count, losses->object_capacity);
    char *copy = memcpy(xcalloc(name.size + (size_t)1, 1), name.data, name.size);
    losses->objects[losses->object_count++] = (struct object){.hash = slot->hash, .name = copy};
    slot->index = (uint32_t)losses->object_count;
  }
  return &losses->objects[slot->index - 1];
}

/* Finds or adds the item of `object` with the given `identity`. */
static struct item *item_named(struct losses *losses, struct object *object, struct text identity,
                               struct text value) {
  const uint64_t hash = checksum_fold(object->hash, identity.data, identity.size);
  struct slot *slot = hash_table_add(&losses->item_slots, sizeof *slot, hash);
  if (slot->index == 0) {
    ARRAY_MAKE_ROOM(losses->items, losses->item_count, losses->item_capacity);
    losses->items[losses->item_count++] = (struct item){.value = value};
    slot->index = (uint32_t)losses->item_count;
    *(object->last_item ? &losses->items[object->last_item - 1].next : &object->first_item) = slot->index;
    object->last_item = slot->index;
  }
  return &losses->items[slot->index - 1];
}

/* Finds or adds the item for the JSON `value`. Values are compared as the checker compares them. */
static struct item *item_of(struct losses *losses, struct object *object, struct text value) {
  if (is_null(value) || (losses->key_value && is(value, "\"\"")))
    value = text_of("null");
  bytes_clear(&losses->scratch);
  canonical_append(value, &losses->scratch);
  struct text identity = text_of_bytes(&losses->scratch);
  if (losses->key_value && identity.data[0] == '"') /* this model compares texts, so 17 equals "17" */
    identity = text_make(identity.data + 1, identity.size - 2);
  return item_named(losses, object, identity, value);
}

static struct item *item_at(const struct losses *losses, uint32_t index) {
  return index ? &losses->items[index - 1] : NULL;
}

static void record_write(struct item *item, const struct operation *operation) {
  if (operation->outcome == OUTCOME_FAIL)
    return;
  item->writes++;
  raise_to(&item->may_write, end_of(operation));
  if (operation->outcome == OUTCOME_OK && item->acknowledged_at == 0)
    item->acknowledged_at = end_of(operation);
}

/* ---- Findings ---- */

static json_t *parse_or_quote(struct text text) {
  json_t *value = json_loadb(text.data, text.size, JSON_DECODE_ANY, NULL);
  return value ? value : json_stringn(text.data, text.size);
}

static struct text element_of(struct losses *losses, const json_t *list, size_t index) {
  char *dumped = json_dumps(json_array_get(list, index), JSON_ENCODE_ANY | JSON_COMPACT);
  const struct text element = history_text(losses->texts, dumped, dumped ? strlen(dumped) : 0);
  free(dumped);
  return element;
}

static void add_example(struct losses *losses, enum finding finding, const struct object *object,
                        const struct item *item) {
  json_t *examples = json_object_get(losses->examples, finding_names[finding]);
  if (!examples) {
    examples = json_array();
    json_object_set_new(losses->examples, finding_names[finding], examples);
  }
  if (json_array_size(examples) == EXAMPLES_MAX)
    return;
  json_array_append_new(examples,
                        item ? json_pack("{s:o?, s:o?}", "key", parse_or_quote(text_of(object->name)),
                                         "value", parse_or_quote(item->value))
                             : json_pack("{s:s}", "path", object->name));
}

/* Counts a finding and keeps it as an example. `item` is NULL for a path. */
static void count(struct losses *losses, enum finding finding, const struct object *object,
                  const struct item *item) {
  losses->counts[finding]++;
  add_example(losses, finding, object, item);
}

/* Counts the findings that apply to both sets and queues: unexpected and recovered elements. */
static void count_element(struct losses *losses, const struct object *object, const struct item *item) {
  losses->acknowledged += item->acknowledged_at != 0;
  if (item->seen > 0 && item->writes == 0)
    count(losses, UNEXPECTED, object, item);
  else if (item->seen > 0 && item->acknowledged_at == 0)
    count(losses, RECOVERED, object, item);
}

static bool acknowledged_before(const struct item *item, const struct operation *operation) {
  return item->acknowledged_at != 0 && item->acknowledged_at < start_of(operation);
}

/* ---- Sets ---- */

static void take_set_read(struct losses *losses, struct object *object, const struct operation *read) {
  json_t *list = is_null(read->answer->value) ? json_array() : parse_or_quote(read->answer->value);
  const bool is_list = json_is_array(list);
  for (size_t i = 0; i < json_array_size(list); i++) {
    struct item *item = item_of(losses, object, element_of(losses, list, i));
    item->repeated |= item->seen_at == start_of(read);
    item->seen_at = start_of(read);
    item->seen++;
  }
  json_decref(list);
  if (!is_list)
    return;
  for (struct item *item = item_at(losses, object->first_item); item; item = item_at(losses, item->next))
    item->lost |= item->seen_at != start_of(read) && acknowledged_before(item, read);
}

static void take_set_call(struct losses *losses, const struct operation *operation) {
  struct object *object = object_of(losses, operation->arguments->key);
  if (calls(operation, "add"))
    record_write(item_of(losses, object, operation->arguments->value), operation);
  if (operation->outcome != OUTCOME_OK || !is_final(losses, operation))
    return;
  if (calls(operation, "read"))
    take_set_read(losses, object, operation);
  if (calls(operation, "contains")) {
    struct item *item = item_of(losses, object, operation->arguments->value);
    item->seen += is(operation->answer->value, "true");
    item->lost |= is(operation->answer->value, "false") && acknowledged_before(item, operation);
  }
}

static void count_sets(struct losses *losses) {
  for (size_t i = 0; i < losses->history->count; i++)
    take_set_call(losses, &losses->history->operations[i]);
  for (size_t i = 0; i < losses->object_count; i++) {
    const struct object *object = &losses->objects[i];
    for (struct item *item = item_at(losses, object->first_item); item; item = item_at(losses, item->next)) {
      count_element(losses, object, item);
      if (item->lost)
        count(losses, LOST, object, item);
      if (item->repeated)
        count(losses, DUPLICATED, object, item);
    }
  }
}

/* ---- Queues and stacks ---- */

static bool removes(const struct operation *operation) {
  return calls(operation, "dequeue") || calls(operation, "pop");
}

/* Processes one queue operation, and records in `empty` the dequeue of the final read that shows the queue to
 * be drained. For a linearizable queue, that is the first empty result, which has the fewest dequeues of
 * unknown outcome before it. An at-least-once queue is drained only when the last result from every node is
 * empty. */
static void take_queue_call(struct losses *losses, const struct operation *operation) {
  struct object *object = object_of(losses, operation->arguments->key);
  const struct text value = operation->answer->value;
  if (!removes(operation)) {
    record_write(item_of(losses, object, operation->arguments->value), operation);
    return;
  }
  const bool ok = operation->outcome == OUTCOME_OK;
  const bool empty = ok ? is_null(value) : operation->outcome == OUTCOME_FAIL && is(value, "\"empty\"");
  const uint64_t node = losses->redelivers ? UINT64_C(1) << ((uint32_t)operation->node % 64) : 0;
  if (ok && !empty) {
    item_of(losses, object, value)->seen++;
    object->undrained |= is_final(losses, operation) ? node : 0;
  } else if (empty && is_final(losses, operation)) {
    object->undrained &= ~node;
    if (!object->empty || losses->redelivers)
      object->empty = operation;
  }
}

/* Counts a dequeue of unknown outcome, which may have taken one item. It does not count if it began after the
 * final read found the queue empty, except in an at-least-once queue. */
static void take_unknown_dequeue(struct losses *losses, const struct operation *operation) {
  struct object *object = object_of(losses, operation->arguments->key);
  if (object->empty && (losses->redelivers || start_of(operation) < end_of(object->empty)))
    object->unknown_dequeues++;
}

static void count_queue(struct losses *losses, const struct object *object) {
  const bool drained = object->empty && object->undrained == 0;
  uint64_t absent = 0;
  for (struct item *item = item_at(losses, object->first_item); item; item = item_at(losses, item->next)) {
    count_element(losses, object, item);
    if (item->seen > 1 && item->seen > item->writes)
      count(losses, DUPLICATED, object, item);
    if (drained && item->seen == 0 && acknowledged_before(item, object->empty)) {
      absent++;
      add_example(losses, object->unknown_dequeues == 0 ? LOST : MISSING, object, item);
    }
  }
  const uint64_t missing = absent < object->unknown_dequeues ? absent : object->unknown_dequeues;
  losses->counts[MISSING] += missing;
  losses->counts[LOST] += absent - missing;
  losses->unknown_dequeues += object->unknown_dequeues;
}

static void count_queues(struct losses *losses) {
  const struct history *history = losses->history;
  for (size_t i = 0; i < history->count; i++)
    take_queue_call(losses, &history->operations[i]);
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].outcome == OUTCOME_INFO && removes(&history->operations[i]))
      take_unknown_dequeue(losses, &history->operations[i]);
  for (size_t i = 0; i < losses->object_count; i++)
    count_queue(losses, &losses->objects[i]);
}

/* ---- Registers and keys ---- */

/* Returns the item that represents every non-null value, since `exists` cannot tell values apart. */
static struct item *any_value(struct losses *losses, struct object *object) {
  return item_named(losses, object, text_of(""), text_of("true"));
}

/* Returns the new value of a cas, whose argument is [expected, new]. */
static struct text second_of(struct losses *losses, struct text pair) {
  json_t *list = parse_or_quote(pair);
  const struct text second = element_of(losses, list, 1);
  json_decref(list);
  return second;
}

static void write_register(struct losses *losses, struct object *object, struct text value,
                           const struct operation *operation) {
  record_write(item_of(losses, object, value), operation);
  object->acknowledged |= operation->outcome == OUTCOME_OK;
  if (is_settled(losses, operation))
    raise_to(&object->written, start_of(operation));
}

static void take_register_write(struct losses *losses, const struct operation *operation) {
  const bool cas = calls(operation, "cas"), deletes = calls(operation, "delete");
  if (!cas && !deletes && !calls(operation, "write") && !calls(operation, "put"))
    return;
  struct object *object = object_of(losses, operation->arguments->key);
  const struct text value = operation->arguments->value;
  write_register(losses, object, cas ? second_of(losses, value) : value, operation);
  if ((losses->key_value || is(losses->history->model, "s3")) && !deletes)
    record_write(any_value(losses, object), operation);
}

static void count_key_once(struct losses *losses, enum finding finding, struct object *object,
                           const struct item *item) {
  if (!(object->findings >> finding & 1))
    count(losses, finding, object, item);
  object->findings |= 1u << finding;
}

static void read_register(struct losses *losses, struct object *object, const struct item *item) {
  const bool initial = is_null(item->value);
  if (item->writes == 0 && !initial)
    count_key_once(losses, UNEXPECTED, object, item);
  else if (item->may_write < object->written)
    count_key_once(losses, LOST, object, item);
  else if (item->acknowledged_at == 0 && !initial)
    count_key_once(losses, RECOVERED, object, item);
}

static void take_register_read(struct losses *losses, const struct operation *operation) {
  const bool exists =
      calls(operation, "exists") || (calls(operation, "head") && spells_flag(operation->answer->value));
  if (!exists && !calls(operation, "head") && !calls(operation, "read") && !calls(operation, "get"))
    return;
  struct object *object = object_of(losses, operation->arguments->key);
  struct text value = operation->answer->value;
  if (is(losses->history->model, "versioned-key-value") && !is_null(value))
    value = second_of(losses, value);
  if (is(losses->history->model, "versioned-key-value") && spells_zero(value))
    value = text_of("null");
  const struct item *item;
  if (exists && is(value, "true"))
    item = any_value(losses, object);
  else
    item = item_of(losses, object, exists ? text_of("null") : value);
  read_register(losses, object, item);
}

static void count_registers(struct losses *losses) {
  const struct history *history = losses->history;
  for (size_t i = 0; i < history->count; i++)
    take_register_write(losses, &history->operations[i]);
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].outcome == OUTCOME_OK && is_final(losses, &history->operations[i]))
      take_register_read(losses, &history->operations[i]);
  for (size_t i = 0; i < losses->object_count; i++)
    losses->acknowledged += losses->objects[i].acknowledged;
}

/* ---- The model posix: each name is a register, in which a rename may have left any file of its key. ---- */

static struct object *name_of(struct losses *losses, const struct operation *operation, size_t index) {
  struct text name = operation->arguments->value;
  struct jscan pair = jscan_make(name.data, name.size);
  if (jscan_begin_array(&pair))
    for (size_t i = 0; i <= index && jscan_next_element(&pair); i++)
      jscan_skip(&pair, &name);
  const struct text key = without_quotes(operation->arguments->key), path = without_quotes(name);
  bytes_clear(&losses->scratch);
  bytes_append_format(&losses->scratch, "\"%.*s/%.*s\"", (int)key.size, key.data, (int)path.size, path.data);
  return object_of(losses, text_of_bytes(&losses->scratch));
}

static void take_name_change(struct losses *losses, const struct operation *change) {
  struct text left = text_of("null");
  if (calls(change, "link") || calls(change, "replace"))
    left = second_of(losses, change->arguments->value);
  else if (calls(change, "create") || calls(change, "mkdir"))
    left = text_of(calls(change, "create") ? "\"\"" : "{}");
  record_write(item_of(losses, object_of(losses, change->arguments->key), left), change);
  write_register(losses, name_of(losses, change, 0), left, change);
  if (!calls(change, "rename"))
    return;
  struct object *target = name_of(losses, change, 1);
  write_register(losses, target, text_of("true"), change);
  raise_to(&target->may_move_here, end_of(change));
}

static void take_name_read(struct losses *losses, const struct operation *read) {
  struct text found = read->answer->value;
  if (read->outcome == OUTCOME_FAIL)
    found = text_of(is(found, "\"EISDIR\"") ? "{}" : "null");
  const bool has_source = item_of(losses, object_of(losses, read->arguments->key), found)->writes > 0;
  struct object *object = name_of(losses, read, 0);
  const bool may_be_moved = !is_null(found) && has_source && object->may_move_here > 0;
  if ((!is_null(found) && !calls(read, "readfile")) ||
      (may_be_moved && object->may_move_here > object->written))
    return;
  const struct item *item = item_of(losses, object, found);
  if (item->writes == 0 && may_be_moved)
    count_key_once(losses, LOST, object, item);
  else
    read_register(losses, object, item);
}

static void count_names(struct losses *losses) {
  const struct history *history = losses->history;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (at->outcome != OUTCOME_FAIL && !function_answers(at->arguments->function))
      take_name_change(losses, at);
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (is_final(losses, at) && function_answers(at->arguments->function) && operation_observes_state(at))
      take_name_read(losses, at);
  for (size_t i = 0; i < losses->object_count; i++)
    losses->acknowledged += losses->objects[i].acknowledged;
}

/* ---- Counters. The workload only adds small positive amounts. ---- */

static double number_of(struct text json) {
  return json.data ? strtod(json.data, NULL) : 0;
}

static void take_total(struct losses *losses, const struct operation *read) {
  struct object *object = object_of(losses, read->arguments->key);
  const struct item *item = item_of(losses, object, read->answer->value);
  const double total = number_of(read->answer->value);
  if (total < object->settled_sum)
    count_key_once(losses, LOST, object, item);
  else if (total > object->possible_sum)
    count_key_once(losses, UNEXPECTED, object, item);
  else if (total > object->acknowledged_sum)
    count_key_once(losses, RECOVERED, object, item);
}

static void count_counters(struct losses *losses) {
  const struct operation *first = losses->history->operations, *end = first + losses->history->count;
  for (const struct operation *at = first; at < end; at++) {
    if (!calls(at, "add") || at->outcome == OUTCOME_FAIL)
      continue;
    struct object *object = object_of(losses, at->arguments->key);
    const double amount = number_of(at->arguments->value);
    object->possible_sum += amount;
    if (at->outcome != OUTCOME_OK)
      continue;
    losses->acknowledged += !object->acknowledged;
    object->acknowledged = true;
    object->acknowledged_sum += amount;
    object->settled_sum += is_settled(losses, at) ? amount : 0;
  }
  for (const struct operation *at = first; at < end; at++)
    if (calls(at, "read") && at->outcome == OUTCOME_OK && is_final(losses, at))
      take_total(losses, at);
}

/* ---- File systems ---- */

/* Returns the parent of a path, or an empty text if the parent is the root. */
static struct text parent_of(struct text path) {
  const char *slash = path.data ? memrchr(path.data, '/', path.size) : NULL;
  return text_make(path.data, slash ? (size_t)(slash - path.data) : 0);
}

static struct object *record_making(struct losses *losses, struct text path,
                                    const struct operation *operation) {
  struct object *object = object_of(losses, path);
  raise_to(&object->may_make, end_of(operation));
  object->certainly_made |= operation->outcome == OUTCOME_OK;
  if (is_settled(losses, operation))
    raise_to(&object->made, start_of(operation));
  return object;
}

static void record_removal(struct losses *losses, struct text path, const struct operation *operation) {
  struct object *object = object_of(losses, path);
  raise_to(&object->may_remove, end_of(operation));
  if (is_settled(losses, operation))
    raise_to(&object->removed, start_of(operation));
}

/* Records one mutation. `change` is the operation's own arguments, or one item of its batch. */
static void take_change(struct losses *losses, const struct arguments *change,
                        const struct operation *operation) {
  for (size_t i = 0; i < change->item_count; i++)
    take_change(losses, &change->items[i], operation);
  if (change->kind == OPERATION_MKDIR || change->kind == OPERATION_CREATE) {
    record_making(losses, change->path, operation);
    for (struct text path = parent_of(change->path); change->parents && path.size > 0; path = parent_of(path))
      record_making(losses, path, operation);
  }
  if (change->kind == OPERATION_DELETE || change->kind == OPERATION_RENAME)
    record_removal(losses, change->path, operation);
  if (change->kind == OPERATION_RENAME) {
    struct object *object = record_making(losses, change->destination, operation);
    raise_to(&object->may_move_here, end_of(operation));
    object->certainly_moved_here |= operation->outcome == OUTCOME_OK;
  }
  if (change->kind == OPERATION_SET) {
    struct object *object = object_of(losses, change->path);
    record_write(item_named(losses, object, change->value, change->value), operation);
    if (is_settled(losses, operation))
      raise_to(&object->written, start_of(operation));
  }
}

static void take_listing(struct losses *losses, struct text directory, const struct answer *answer) {
  object_of(losses, directory)->listings++;
  for (size_t i = 0; i < answer->entry_count; i++) {
    bytes_clear(&losses->scratch);
    bytes_append(&losses->scratch, directory.data, is(directory, "/") ? 0 : directory.size);
    bytes_append_u8(&losses->scratch, '/');
    bytes_append(&losses->scratch, answer->entries[i].name.data, answer->entries[i].name.size);
    struct object *child = object_of(losses, text_of_bytes(&losses->scratch));
    child->listed++;
    child->present = true;
  }
}

static void take_final_path(struct losses *losses, const struct operation *operation) {
  const struct arguments *args = operation->arguments;
  const struct answer *answer = operation->answer;
  const bool ok = operation->outcome == OUTCOME_OK;
  if (args->kind == OPERATION_LIST && ok && answer->seen & SEEN_ENTRIES)
    take_listing(losses, args->path, answer);
  if (args->kind != OPERATION_STAT || is(args->path, "/"))
    return;
  struct object *object = object_of(losses, args->path);
  object->present |= ok;
  object->absent |= answer->code == ANSWER_NOT_FOUND || answer->code == ANSWER_NOT_DIRECTORY;
  if (ok && answer->seen & SEEN_VALUE)
    item_named(losses, object, answer->value, answer->value)->seen++;
}

/* Returns the path's state together with the effects of its ancestors on it. */
static struct object with_ancestors(const struct losses *losses, const struct object *object) {
  struct object all = *object;
  const struct object *child = object;
  for (struct text path = parent_of(text_of(object->name)); path.size > 0; path = parent_of(path)) {
    const struct object *parent = find_object(losses, path);
    if (parent) {
      raise_to(&all.may_remove, parent->may_remove);
      raise_to(&all.may_make, parent->may_move_here);
      all.certainly_made |= parent->certainly_moved_here;
      all.absent |= parent->absent || (child ? child->listed : 0) < parent->listings;
    }
    child = parent;
  }
  return all;
}

/* Returns true if a final stat shows a value that an acknowledged set of the same inode had overwritten. */
static bool has_stale_value(const struct losses *losses, const struct object *path) {
  if (path->written <= path->may_remove || path->written <= path->may_make)
    return false;
  for (const struct item *item = item_at(losses, path->first_item); item; item = item_at(losses, item->next))
    if (item->seen > 0 && item->may_write < path->written)
      return true;
  return false;
}

static void count_path(struct losses *losses, const struct object *object) {
  const struct object path = with_ancestors(losses, object);
  const bool must_exist = path.made > path.may_remove || path.written > path.may_remove;
  const bool must_not_exist = path.removed > path.may_make;
  losses->acknowledged += path.made || path.removed || path.written;
  if (path.present && path.may_make == 0)
    count(losses, UNEXPECTED, object, NULL);
  else if ((must_exist && path.absent) || (must_not_exist && path.present) || has_stale_value(losses, &path))
    count(losses, LOST, object, NULL);
  else if (path.present && !path.certainly_made)
    count(losses, RECOVERED, object, NULL);
}

static void count_paths(struct losses *losses) {
  for (size_t i = 0; i < losses->history->count; i++) {
    const struct operation *operation = &losses->history->operations[i];
    if (operation->outcome != OUTCOME_FAIL)
      take_change(losses, operation->arguments, operation);
    if (operation->outcome != OUTCOME_INFO && is_final(losses, operation))
      take_final_path(losses, operation);
  }
  for (size_t i = 0; i < losses->object_count; i++)
    count_path(losses, &losses->objects[i]);
}

/* ---- All models ---- */

/* Returns true for a queue or stack. The switch has no default, so that a new model must be added to it. */
static bool count_model(struct losses *losses) {
  switch (model_named(losses->history->model)) {
  case MODEL_REGISTER:
  case MODEL_CAS_REGISTER:
  case MODEL_KEY_VALUE:
  case MODEL_VERSIONED_KEY_VALUE:
  case MODEL_S3:
    count_registers(losses);
    break;
  case MODEL_POSIX:
    count_names(losses);
    break;
  case MODEL_COUNTER:
    count_counters(losses);
    break;
  case MODEL_SET:
    count_sets(losses);
    break;
  case MODEL_QUEUE:
  case MODEL_UNORDERED_QUEUE:
  case MODEL_AT_LEAST_ONCE_QUEUE:
  case MODEL_STACK:
    count_queues(losses);
    return true;
  case MODEL_VERSIONED_REGISTER:
  case MODEL_LOCK:
  case MODEL_MUTEX:
  case MODEL_ETCD:
    break;
  case MODEL_COUNT:
    if (is(losses->history->model, "fs"))
      count_paths(losses);
  }
  return false;
}

json_t *losses_count(const struct history *history, int64_t final_read_began_ns) {
  struct losses losses = {.history = history,
                          .began_ns = final_read_began_ns > 0 ? final_read_began_ns : INT64_MAX,
                          .key_value = is(history->model, "key-value"),
                          .redelivers = is(history->model, "at-least-once-queue"),
                          .texts = history_new(),
                          .examples = json_object()};
  const bool queue = count_model(&losses);
  json_t *result = json_pack("{s:I}", "acknowledged", (json_int_t)losses.acknowledged);
  for (enum finding finding = 0; finding < (queue ? FINDINGS : MISSING); finding++)
    json_object_set_new(result, finding_names[finding], json_integer((json_int_t)losses.counts[finding]));
  if (queue)
    json_object_set_new(result, "unknown_dequeues", json_integer((json_int_t)losses.unknown_dequeues));
  json_object_set_new(result, "examples", losses.examples);
  for (size_t i = 0; i < losses.object_count; i++)
    free(losses.objects[i].name);
  free(losses.objects);
  free(losses.items);
  hash_table_free(&losses.object_slots, sizeof(struct slot));
  hash_table_free(&losses.item_slots, sizeof(struct slot));
  bytes_free(&losses.scratch);
  history_free(losses.texts);
  return result;
}
