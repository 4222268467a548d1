/* losses.c: see losses.h.
 *
 * Each count follows from the real-time order of a few operations, so nothing here searches. An operation of
 * unknown outcome never ends: it may take effect at any later time. */
#include "harness/check/losses/losses.h"

#include <stdlib.h>
#include <string.h>

#include "harness/check/losses/ledger.h"
#include "histories/jscan.h"
#include "histories/values/log_call.h"

/* Counts the findings that apply to both sets and queues: unexpected and recovered elements. */
static void count_element(struct losses *losses, const struct object *object, const struct item *item) {
  losses->acknowledged += item->acknowledged_at != 0;
  if (item->seen > 0 && item->writes == 0)
    ledger_count(losses, UNEXPECTED, object, item);
  else if (item->seen > 0 && item->acknowledged_at == 0)
    ledger_count(losses, RECOVERED, object, item);
}

static bool acknowledged_before(const struct item *item, const struct operation *operation) {
  return item->acknowledged_at != 0 && item->acknowledged_at < start_of(operation);
}

/* ---- Sets ---- */

void losses_take_set_read(struct losses *losses, struct object *object, const struct operation *read,
                          struct text elements) {
  struct jscan list = is_null(elements) ? jscan_make("[]", 2) : jscan_make(elements.data, elements.size);
  if (!jscan_begin_array(&list))
    return;
  for (struct text element; jscan_next_element(&list) && jscan_skip(&list, &element);) {
    struct item *item = ledger_item(losses, object, element);
    item->repeated |= item->seen_at == start_of(read);
    item->seen_at = start_of(read);
    item->seen++;
  }
  for (struct item *item = ledger_item_at(losses, object->first_item); item;
       item = ledger_item_at(losses, item->next))
    item->lost |= item->seen_at != start_of(read) && acknowledged_before(item, read);
}

static void take_set_call(struct losses *losses, const struct operation *operation) {
  struct object *object = ledger_object(losses, operation->arguments->key);
  if (calls(operation, "add"))
    ledger_write(ledger_item(losses, object, operation_input(operation)), operation);
  if (operation->outcome != OUTCOME_OK || !is_final(losses, operation))
    return;
  if (calls(operation, "read"))
    losses_take_set_read(losses, object, operation, operation_output(operation));
  if (calls(operation, "contains")) {
    struct item *item = ledger_item(losses, object, operation_input(operation));
    item->seen += is(operation_output(operation), "true");
    item->lost |= is(operation_output(operation), "false") && acknowledged_before(item, operation);
  }
}

static void count_elements(struct losses *losses) {
  for (size_t i = 0; i < losses->object_count; i++) {
    const struct object *object = &losses->objects[i];
    for (struct item *item = ledger_item_at(losses, object->first_item); item;
         item = ledger_item_at(losses, item->next)) {
      count_element(losses, object, item);
      if (item->lost)
        ledger_count(losses, LOST, object, item);
      losses->lost_at_some_nodes += item->lost && item->seen > 0;
      if (item->repeated)
        ledger_count(losses, DUPLICATED, object, item);
    }
  }
}

/* ---- Logs: a final read is several polls, which begin at 0 and end with an empty one. ---- */

static void read_log_until(struct object *object, int64_t end) {
  object->is_at_end &= end <= object->read_until;
  object->read_until = end <= object->read_until ? object->read_until : end;
}

static void take_final_poll(struct losses *losses, struct object *object, const struct log_call *call) {
  struct log_reader reader = log_reader_make(call);
  bool is_empty = true;
  if (log_next_key(&reader) && reader.is_trimmed) {
    is_empty = reader.first <= call->offset;
    object->trimmed_until = reader.first < object->trimmed_until ? object->trimmed_until : reader.first;
    read_log_until(object, reader.first);
  }
  while (log_next_entry(&reader)) {
    is_empty = false;
    read_log_until(object, reader.offset + 1);
    if (spells_null(reader.value)) /* A delete */
      continue;
    struct item *item = ledger_item(losses, object, reader.value);
    item->repeated |= item->seen++ > 0 && item->seen_at != (uint32_t)reader.offset;
    item->seen_at = (uint32_t)reader.offset;
  }
  object->is_at_end |= is_empty && call->offset == object->read_until;
}

static void count_logs(struct losses *losses) {
  const struct history *history = losses->history;
  struct log_call call;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (log_call_read(at, &call) || call.is_step)
      continue;
    struct object *object = ledger_object(losses, call.key);
    if (call.function == LOG_APPEND)
      ledger_write(ledger_item(losses, object, call.value), at);
    else if (call.function == LOG_POLL && at->outcome == OUTCOME_OK && at->is_final)
      take_final_poll(losses, object, &call);
  }
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (at->outcome != OUTCOME_OK || log_call_read(at, &call) || call.is_step || call.function != LOG_APPEND)
      continue;
    struct object *object = ledger_object(losses, call.key);
    struct item *item = ledger_item(losses, object, call.value);
    item->lost = item->seen == 0 && call.offset >= object->trimmed_until &&
                 (call.offset < object->read_until || object->is_at_end);
  }
  count_elements(losses);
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
  struct object *object = ledger_object(losses, operation->arguments->key);
  const struct text value = operation_output(operation);
  if (!removes(operation)) {
    ledger_write(ledger_item(losses, object, operation_input(operation)), operation);
    return;
  }
  const bool ok = operation->outcome == OUTCOME_OK;
  const bool empty = ok ? is_null(value) : operation->outcome == OUTCOME_FAIL && is(value, "\"empty\"");
  const uint64_t node = losses->redelivers ? UINT64_C(1) << ((uint32_t)operation->node % 64) : 0;
  if (ok && !empty) {
    ledger_item(losses, object, value)->seen++;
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
  struct object *object = ledger_object(losses, operation->arguments->key);
  if (object->empty && (losses->redelivers || start_of(operation) < end_of(object->empty)))
    object->unknown_dequeues++;
}

static void count_queue(struct losses *losses, const struct object *object) {
  const bool drained = object->empty && object->undrained == 0;
  uint64_t absent = 0;
  for (struct item *item = ledger_item_at(losses, object->first_item); item;
       item = ledger_item_at(losses, item->next)) {
    count_element(losses, object, item);
    if (item->seen > 1 && item->seen > item->writes)
      ledger_count(losses, DUPLICATED, object, item);
    if (drained && item->seen == 0 && acknowledged_before(item, object->empty)) {
      absent++;
      ledger_add_example(losses, object->unknown_dequeues == 0 ? LOST : MISSING, object, item);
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
  return ledger_item_named(losses, object, text_of(""), text_of("true"));
}

/* Returns the new value of a cas, whose argument is [expected, new]. */
static struct text second_of(struct text pair) {
  struct text items[2] = {0};
  jscan_items(pair, items, 2);
  return items[1];
}

void losses_write_register(struct losses *losses, struct object *object, struct text value,
                           const struct operation *operation) {
  ledger_write(ledger_item(losses, object, value), operation);
  object->acknowledged |= operation->outcome == OUTCOME_OK;
  if (is_settled(losses, operation))
    raise_to(&object->written, start_of(operation));
}

static void take_register_write(struct losses *losses, const struct operation *operation) {
  const bool cas = calls(operation, "cas"), deletes = calls(operation, "delete");
  if (!cas && !deletes && !calls(operation, "write") && !calls(operation, "put"))
    return;
  struct object *object = ledger_object(losses, operation->arguments->key);
  const struct text value = operation_input(operation);
  losses_write_register(losses, object, cas ? second_of(value) : value, operation);
  if ((losses->key_value || is(losses->history->model, "s3")) && !deletes)
    ledger_write(any_value(losses, object), operation);
}

static void count_key_once(struct losses *losses, enum finding finding, struct object *object,
                           const struct item *item) {
  if (!(object->findings >> finding & 1))
    ledger_count(losses, finding, object, item);
  object->findings |= 1u << finding;
}

void losses_follow(struct losses *losses, struct hash_table *sessions, int64_t session, struct object *object,
                   struct text value, bool writes) {
  struct slot *last =
      hash_table_add(sessions, sizeof *last, checksum_fold(object->hash, &session, sizeof session));
  if (writes && last->index != 0)
    ledger_item_at(losses, last->index)->is_replaced = true;
  const struct item *item = ledger_item(losses, object, value);
  last->index = (uint32_t)(item - losses->items) + 1;
}

static void follow_session(struct losses *losses, struct hash_table *sessions,
                           const struct operation *operation) {
  const bool reads = calls(operation, "read") || calls(operation, "get");
  if (!is_settled(losses, operation) || (!reads && function_answers(operation->arguments->function)))
    return;
  struct object *object = ledger_object(losses, operation->arguments->key);
  const struct text value = reads ? operation_output(operation) : operation_input(operation);
  losses_follow(losses, sessions, operation->process, object,
                calls(operation, "cas") ? second_of(value) : value, !reads);
}

static bool ignores_real_time(const struct losses *losses) {
  const struct consistency level = losses->history->conventions.consistency;
  return consistency_is_of_transactions(level) ? consistency_order(level) != ORDER_OF_TIME
                                               : level.level == CONSISTENCY_SEQUENTIAL;
}

static bool was_overwritten(const struct losses *losses, const struct object *object,
                            const struct item *item) {
  if (ignores_real_time(losses) && item->writes > 0)
    return item->is_replaced && item->writes == 1 && !is_null(item->value);
  return item->may_write < object->written;
}

void losses_read_register(struct losses *losses, struct object *object, const struct item *item) {
  const bool initial = is_null(item->value);
  object->is_intact_somewhere |= !was_overwritten(losses, object, item);
  if (item->writes == 0 && !initial)
    count_key_once(losses, UNEXPECTED, object, item);
  else if (was_overwritten(losses, object, item))
    count_key_once(losses, LOST, object, item);
  else if (item->acknowledged_at == 0 && !initial)
    count_key_once(losses, RECOVERED, object, item);
}

static void take_register_read(struct losses *losses, const struct operation *operation) {
  const bool exists =
      calls(operation, "exists") || (calls(operation, "head") && spells_flag(operation_output(operation)));
  if (!exists && !calls(operation, "head") && !calls(operation, "read") && !calls(operation, "get"))
    return;
  struct object *object = ledger_object(losses, operation->arguments->key);
  struct text value = operation_output(operation);
  if (is(losses->history->model, "versioned-key-value") && !is_null(value))
    value = second_of(value);
  if (is(losses->history->model, "versioned-key-value") && spells_zero(value))
    value = text_of("null");
  const struct item *item;
  if (exists && is(value, "true"))
    item = any_value(losses, object);
  else
    item = ledger_item(losses, object, exists ? text_of("null") : value);
  losses_read_register(losses, object, item);
}

static void count_written_keys(struct losses *losses) {
  for (size_t i = 0; i < losses->object_count; i++)
    losses->acknowledged += losses->objects[i].acknowledged;
}

static void count_registers(struct losses *losses) {
  const struct history *history = losses->history;
  for (size_t i = 0; i < history->count; i++)
    take_register_write(losses, &history->operations[i]);
  struct hash_table sessions = {0};
  for (size_t i = 0; ignores_real_time(losses) && i < history->count; i++)
    follow_session(losses, &sessions, &history->operations[i]);
  hash_table_free(&sessions, sizeof(struct slot));
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].outcome == OUTCOME_OK && is_final(losses, &history->operations[i]))
      take_register_read(losses, &history->operations[i]);
  count_written_keys(losses);
}

/* ---- The model posix: each name is a register, in which a rename may have left any file of its key. ---- */

static struct object *name_of(struct losses *losses, const struct operation *operation, size_t index) {
  struct text name = operation_input(operation);
  struct jscan pair = jscan_make(name.data, name.size);
  if (jscan_begin_array(&pair))
    for (size_t i = 0; i <= index && jscan_next_element(&pair); i++)
      jscan_skip(&pair, &name);
  const struct text key = without_quotes(operation->arguments->key), path = without_quotes(name);
  bytes_clear(&losses->scratch);
  bytes_append_format(&losses->scratch, "\"%.*s/%.*s\"", (int)key.size, key.data, (int)path.size, path.data);
  return ledger_object(losses, text_of_bytes(&losses->scratch));
}

static void take_name_change(struct losses *losses, const struct operation *change) {
  struct text left = text_of("null");
  if (calls(change, "link") || calls(change, "replace"))
    left = second_of(operation_input(change));
  else if (calls(change, "create") || calls(change, "mkdir"))
    left = text_of(calls(change, "create") ? "\"\"" : "{}");
  ledger_write(ledger_item(losses, ledger_object(losses, change->arguments->key), left), change);
  losses_write_register(losses, name_of(losses, change, 0), left, change);
  if (!calls(change, "rename"))
    return;
  struct object *target = name_of(losses, change, 1);
  losses_write_register(losses, target, text_of("true"), change);
  raise_to(&target->may_move_here, end_of(change));
}

static void take_name_read(struct losses *losses, const struct operation *read) {
  struct text found = operation_output(read);
  if (read->outcome == OUTCOME_FAIL)
    found = text_of(is(found, "\"EISDIR\"") ? "{}" : "null");
  const bool has_source = ledger_item(losses, ledger_object(losses, read->arguments->key), found)->writes > 0;
  struct object *object = name_of(losses, read, 0);
  const bool may_be_moved = !is_null(found) && has_source && object->may_move_here > 0;
  if ((!is_null(found) && !calls(read, "readfile")) ||
      (may_be_moved && object->may_move_here > object->written)) {
    object->is_intact_somewhere |= may_be_moved;
    return;
  }
  const struct item *item = ledger_item(losses, object, found);
  if (item->writes == 0 && may_be_moved)
    count_key_once(losses, LOST, object, item);
  else
    losses_read_register(losses, object, item);
}

static void count_names(struct losses *losses) {
  const struct history *history = losses->history;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (at->outcome != OUTCOME_FAIL && !function_answers(at->arguments->function))
      take_name_change(losses, at);
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (is_final(losses, at) && function_answers(at->arguments->function) && operation_observes_state(at))
      take_name_read(losses, at);
  count_written_keys(losses);
}

/* ---- Counters. The workload only adds small positive amounts. ---- */

static double number_of(struct text json) {
  return json.data ? strtod(json.data, NULL) : 0;
}

static void take_total(struct losses *losses, const struct operation *read) {
  struct object *object = ledger_object(losses, read->arguments->key);
  const struct item *item = ledger_item(losses, object, operation_output(read));
  const double total = number_of(operation_output(read));
  object->is_intact_somewhere |= total >= object->settled_sum;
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
    struct object *object = ledger_object(losses, at->arguments->key);
    const double amount = number_of(operation_input(at));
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

/* ---- All models ---- */

/* The switch has no default, so that a new model must be added to it. */
static void count_objects(struct losses *losses) {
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
    for (size_t i = 0; i < losses->history->count; i++)
      take_set_call(losses, &losses->history->operations[i]);
    count_elements(losses);
    break;
  case MODEL_QUEUE:
  case MODEL_UNORDERED_QUEUE:
  case MODEL_AT_LEAST_ONCE_QUEUE:
  case MODEL_STACK:
    count_queues(losses);
    break;
  case MODEL_VERSIONED_REGISTER:
  case MODEL_LOCK:
  case MODEL_MUTEX:
  case MODEL_ETCD:
  case MODEL_BANK:
  case MODEL_UNIQUE_IDS:
  case MODEL_COUNT:       /* A user's model */
  case MODEL_RW_REGISTER: /* These have other families. */
  case MODEL_LIST_APPEND:
  case MODEL_LOG:
  case MODEL_AT_LEAST_ONCE_LOG:
  case MODEL_CHANGE_STREAM:
    break;
  }
}

static void count_transactions(struct losses *losses) {
  losses_take_transactions(losses);
  if (model_named(losses->history->model) == MODEL_RW_REGISTER)
    count_written_keys(losses);
  else
    count_elements(losses);
}

#define COUNTER_OF(family, check, reader, losses, ...) [family] = (losses),
static void (*const counters[])(struct losses *losses) = {FAMILY_TABLE(COUNTER_OF)};

/* `losses` has the history, and says which reads are final. */
static json_t *count_all(struct losses losses) {
  losses.key_value = is(losses.history->model, "key-value");
  losses.redelivers = is(losses.history->model, "at-least-once-queue");
  losses.examples = json_object();
  const struct model_entry *model = model_traits(losses.history->model);
  const bool queue = model->kind == OBJECT_ITEMS;
  counters[model->family](&losses);
  json_t *result = json_pack("{s:I}", "acknowledged", (json_int_t)losses.acknowledged);
  for (enum finding finding = 0; finding < (queue ? FINDINGS : MISSING); finding++)
    json_object_set_new(result, finding_names[finding], json_integer((json_int_t)losses.counts[finding]));
  if (queue)
    json_object_set_new(result, "unknown_dequeues", json_integer((json_int_t)losses.unknown_dequeues));
  if (losses.lost_unacknowledged > 0)
    json_object_set_new(result, "lost_unacknowledged", json_integer((json_int_t)losses.lost_unacknowledged));
  for (size_t i = 0; i < losses.object_count; i++)
    losses.lost_at_some_nodes +=
        (losses.objects[i].findings >> LOST & 1) && losses.objects[i].is_intact_somewhere;
  if (losses.lost_at_some_nodes > 0)
    json_object_set_new(result, "lost_at_some_nodes", json_integer((json_int_t)losses.lost_at_some_nodes));
  json_object_set_new(result, "examples", losses.examples);
  for (size_t i = 0; i < losses.object_count; i++)
    free(losses.objects[i].name);
  free(losses.objects);
  free(losses.items);
  hash_table_free(&losses.object_slots, sizeof(struct slot));
  hash_table_free(&losses.item_slots, sizeof(struct slot));
  bytes_free(&losses.scratch);
  return result;
}

json_t *losses_count(const struct history *history, int64_t final_read_began_ns) {
  return count_all((struct losses){history, final_read_began_ns > 0 ? final_read_began_ns : INT64_MAX});
}

json_t *losses_count_marked(const struct history *history, struct text initial) {
  const struct operation *first = history_first_final(history);
  assert(first);
  return count_all((struct losses){history, .marked_from = start_of(first), .initial = initial});
}

int64_t losses_violations(const json_t *losses) {
  return json_integer_value(json_object_get(losses, "lost")) +
         json_integer_value(json_object_get(losses, "unexpected"));
}
