#include "harness/judge/situations/traffic.h"

#include <stdlib.h>
#include <string.h>

#include "harness/judge/verdict/strength.h"
#include "histories/transaction.h"

/* What a request does to a key, as a bit set. */
enum { READS = 1, STORES = 2, REMOVES = 4, IS_PLAIN = 8 /* It stores unconditionally. */ };

/* How a read relates to the write that it returned, as a bit set. */
enum { OTHER_CLIENT = 1, OTHER_NODE = 2, BEFORE_RESTART = 4, BEFORE_UPGRADE = 8 };

struct key_state {
  uint64_t hash;
  const struct operation *first_write, *last_write; /* The acknowledged ones that stored data */
  /* The last completion of an access with a result, a write, a removal, and a second write */
  uint32_t used_until, written_until, removed_until, rewritten_until;
  uint32_t second_writes;  /* Since the last removal */
  uint32_t refused_others; /* Failed writes of other clients at the node of `last_write`, since then */
  unsigned variety;        /* OTHER_CLIENT and OTHER_NODE, if the writes differ in that */
  bool has_data;
  bool has_final_read;
};

/* The workloads write increasing numbers, so a table that is indexed by them keeps the recent writes. A prime
 * size suits any stride. */
#define RECENT_WRITES 262139
struct recent_write {
  uint32_t number, position; /* The position counts from 1. */
};

struct pass {
  struct traffic *traffic;
  const struct history *history;
  const struct timeline *timeline;
  const struct model_entry *model;
  bool is_chosen; /* The clients have chosen the calls, which have no shapes. */
  unsigned actions[SHAPES_MAX];
  bool had_result[CLUSTER_NODES_MAX + 1]; /* Of the last operation at each node */
  struct hash_table keys;
  struct recent_write *writes; /* NULL if values do not identify their writes */
  struct transaction transaction;
  size_t next_fault;
  int64_t start_ns;
  int64_t upgrade_began_ns, upgrade_ended_ns; /* 0 without an upgrade */
  int32_t last_reader;                        /* The node of the last read with data */
  int64_t stopped_ns[CLUSTER_NODES_MAX + 1];  /* When the last completed restart of each node began, or 0 */
  /* The current operation: */
  const struct operation *operation;
  int32_t node; /* 0 if it is unknown */
  bool is_final, has_result;
};

/* ---- Values ---- */

/* Removes the last number, and what follows it, from `json`. Returns false if there is none. */
static bool take_last_number(struct text *json, uint32_t *number) {
  uint32_t scale = 1;
  bool is_found = false;
  for (*number = 0; json->size > 0; json->size--) {
    const uint32_t digit = (uint32_t)(json->data[json->size - 1] - '0');
    if (digit > 9 && is_found)
      break;
    if (digit > 9)
      continue;
    *number += digit * scale;
    scale *= 10;
    is_found = true;
  }
  return is_found;
}

static bool returns_data(const struct operation *read, struct text value) {
  /* The pairs have the version 0. */
  static const struct text nothing[] = {TEXT("[]"),       TEXT("{}"),    TEXT("null"),
                                        TEXT("false"),    TEXT("0"),     TEXT("\"\""),
                                        TEXT("[0,null]"), TEXT("[0,0]"), TEXT("[0,\"\"]")};
  if (read->outcome != OUTCOME_OK)
    return false;
  if (read->arguments->kind != OPERATION_CALL)
    return read->arguments->kind == OPERATION_STAT || read->answer->exists;
  for (size_t i = 0; i < ARRAY_SIZE(nothing); i++)
    if (text_equal(value, nothing[i]))
      return false;
  return value.data != NULL;
}

/* ---- Keys ---- */

static unsigned relation_to(const struct pass *pass, const struct operation *write) {
  unsigned relation = write->process != pass->operation->process ? OTHER_CLIENT : 0;
  if (pass->node > 0 && write->node > 0 && write->node != pass->node)
    relation |= OTHER_NODE;
  if (write->complete_time_ns < pass->stopped_ns[pass->node])
    relation |= BEFORE_RESTART;
  if (write->complete_time_ns < pass->upgrade_began_ns &&
      pass->operation->invoke_time_ns > pass->upgrade_ended_ns)
    relation |= BEFORE_UPGRADE;
  return relation;
}

/* Data that does not identify its write is attributed to the last one. */
static unsigned relations_of_read(const struct pass *pass, const struct key_state *key, struct text value) {
  const unsigned possible = relation_to(pass, key->first_write) | key->variety;
  unsigned found = 0;
  bool is_identified = false;
  for (uint32_t number; pass->writes && found != possible && take_last_number(&value, &number);) {
    const struct recent_write *write = &pass->writes[number % RECENT_WRITES];
    if (family_of(pass->model)->has_offsets)
      take_last_number(&value, &(uint32_t){0}); /* The entry's offset */
    is_identified |= write->number <= number;
    if (write->position != 0 && write->number == number)
      found |= relation_to(pass, &pass->history->operations[write->position - 1]);
  }
  return is_identified ? found : relation_to(pass, key->last_write);
}

static void count_at_node(struct occurrences *nodes, int32_t node, bool happened, bool was_possible) {
  nodes[0].count += happened;
  nodes[0].chances += was_possible;
  nodes[node].count += node > 0 && happened;
  nodes[node].chances += node > 0 && was_possible;
}

static void take_read(struct pass *pass, const struct key_state *key, struct text value) {
  struct traffic *traffic = pass->traffic;
  const bool has_data = returns_data(pass->operation, value);
  const unsigned relations = has_data && key->last_write ? relations_of_read(pass, key, value) : 0;
  traffic->restart_reads.count += (relations & BEFORE_RESTART) != 0;
  traffic->old_reads += (relations & BEFORE_UPGRADE) != 0;
  if (pass->is_final) {
    traffic->final_data_reads += has_data;
    return;
  }
  if (has_data) {
    traffic->node_changes += pass->node != pass->last_reader;
    pass->last_reader = pass->node;
  }
  const bool could_have_data = key->last_write && key->has_data;
  traffic->shared_reads += (relations & OTHER_CLIENT) != 0;
  count_at_node(traffic->data_reads, pass->node, has_data, could_have_data);
  count_at_node(traffic->replicated_reads, pass->node, relations & OTHER_NODE,
                could_have_data && (relation_to(pass, key->last_write) & OTHER_NODE));
}

static void extend(uint32_t *until, const struct operation *operation) {
  if (operation->complete_event > *until)
    *until = operation->complete_event;
}

static void take_write(struct pass *pass, struct key_state *key, bool is_plain, struct text value) {
  const struct operation *write = pass->operation;
  assert(write && (key->last_write || !key->has_data));
  struct traffic *traffic = pass->traffic;
  const unsigned relation =
      key->last_write ? relation_to(pass, key->last_write) & (OTHER_CLIENT | OTHER_NODE) : 0;
  const bool is_second = is_plain && key->has_data && key->last_write != write;
  traffic->second_writes.chances += is_second;
  if (write->outcome != OUTCOME_OK) {
    key->refused_others += relation == OTHER_CLIENT && !pass->has_result;
    return;
  }
  if (is_second) {
    traffic->second_writes.count++;
    key->second_writes++;
    extend(&key->rewritten_until, write);
  }
  /* Only this write shows that the refused clients were not the last writer under a new process number. */
  traffic->shared_writes.chances += key->refused_others + (relation & OTHER_CLIENT);
  traffic->shared_writes.count += relation & OTHER_CLIENT;
  key->refused_others = 0;
  key->variety |= relation;
  key->has_data = write->invoke_event >= key->removed_until;
  traffic->read_keys.chances += !key->first_write;
  key->first_write = key->first_write ?: write;
  key->last_write = write;
  uint32_t number;
  if (pass->writes && take_last_number(&value, &number))
    pass->writes[number % RECENT_WRITES] =
        (struct recent_write){number, (uint32_t)(write - pass->history->operations) + 1};
}

static void take_removal(struct pass *pass, struct key_state *key) {
  if (pass->operation->invoke_event < key->rewritten_until) /* That write may have found no data. */
    pass->traffic->second_writes.count -= key->second_writes;
  assert(pass->traffic->second_writes.count >= 0);
  key->second_writes = 0;
  key->has_data = false;
  extend(&key->removed_until, pass->operation);
}

static void take_access(struct pass *pass, uint64_t hash, unsigned action, struct text value) {
  const struct operation *operation = pass->operation;
  struct key_state *key = hash_table_add(&pass->keys, sizeof *key, hash);
  if ((action & READS) && pass->has_result)
    take_read(pass, key, value);
  if (pass->is_final) {
    pass->traffic->read_keys.count += key->last_write && !key->has_final_read;
    key->has_final_read = true;
    return;
  }
  if (action & STORES)
    take_write(pass, key, action & IS_PLAIN, value);
  if ((action & REMOVES) && operation->outcome != OUTCOME_FAIL)
    take_removal(pass, key);
  if (!pass->has_result)
    return;
  const bool writes = (action & (STORES | REMOVES)) && operation->outcome == OUTCOME_OK;
  const uint32_t until = writes ? key->used_until : key->written_until;
  pass->traffic->overlaps += operation->invoke_event < until && until != operation->complete_event;
  extend(&key->used_until, operation);
  if (writes)
    extend(&key->written_until, operation);
}

/* ---- Operations ---- */

/* Only read-only transactions count as reads, because a system may send just those to a replica. */
static void take_transaction(struct pass *pass, uint32_t shapes) {
  (void)shapes;
  const struct text output = operation_output(pass->operation);
  const bool has_lists = pass->has_result && output.data;
  if (transaction_parse(has_lists ? output : operation_input(pass->operation), has_lists, &pass->transaction))
    return;
  const struct transaction_step *steps = pass->transaction.steps;
  unsigned of_reads = READS;
  for (size_t i = 0; i < pass->transaction.count; i++)
    if (steps[i].is_write)
      of_reads = 0;
  for (size_t i = 0; i < pass->transaction.count; i++)
    take_access(pass, checksum(steps[i].key.data, steps[i].key.size),
                steps[i].is_write ? STORES | IS_PLAIN : of_reads, steps[i].value);
}

/* Hashes the key, or the first path or name. */
static uint64_t key_of(const struct pass *pass, const struct arguments *request) {
  if (request->kind != OPERATION_CALL) {
    const struct text path = request->item_count > 0 ? request->items[0].path : request->path;
    return checksum(path.data, path.size);
  }
  const uint64_t hash = checksum(request->key.data, request->key.size);
  if (pass->model->kind != OBJECT_DIRECTORY || !request->value.data)
    return hash;
  const char *name = request->value.data + (*request->value.data == '[');
  return checksum_fold(hash, name, strcspn(name, ","));
}

/* Its first shape says what a request does to its one key. A commit names a block, and no path. */
static void take_request(struct pass *pass, uint32_t shapes) {
  const struct arguments request = operation_arguments(pass->operation);
  if (shapes == 0 || request.kind == OPERATION_COMMIT_BLOCK)
    return;
  const unsigned action = pass->actions[__builtin_ctz(shapes)];
  take_access(pass, key_of(pass, &request), action,
              action & READS ? operation_output(pass->operation) : request.value);
}

/* A call that a client has chosen either reads its key or changes it in some way. */
static void take_chosen_call(struct pass *pass) {
  const struct arguments request = operation_arguments(pass->operation);
  const bool reads = pass->is_final || call_answers(&request);
  take_access(pass, key_of(pass, &request), reads ? READS : STORES,
              reads ? operation_output(pass->operation) : request.value);
}

#define TAKER_OF(family, check, reader, losses, situations, ...) [family] = (situations),
static void (*const takers[])(struct pass *pass, uint32_t shapes) = {FAMILY_TABLE(TAKER_OF)};

static void take_operation(struct pass *pass, const struct operation *operation) {
  const struct arguments request = operation_arguments(operation);
  const struct text output = operation_output(operation);
  const uint32_t shapes = shapes_of(&pass->traffic->shapes, &request);
  const int64_t final_ns = final_read_first_ns(&pass->timeline->final_read);
  const bool is_ok = operation->outcome == OUTCOME_OK;
  pass->operation = operation;
  pass->node = operation->node > 0 && operation->node <= CLUSTER_NODES_MAX ? operation->node : 0;
  pass->is_final = final_ns != 0 && operation->invoke_time_ns >= final_ns;
  pass->has_result =
      operation->outcome == OUTCOME_FAIL && request.kind == OPERATION_CALL && request.role == CALL_BY_NAME
          ? model_checks_error(pass->model, request.function, output)
          : operation_observes_state(operation);
  for (uint32_t left = shapes; left != 0; left &= left - 1) {
    struct shape_counts *counts = &pass->traffic->of_shape[__builtin_ctz(left)];
    counts->sent++;
    counts->errors_at_start += !pass->has_result && operation->invoke_time_ns < pass->start_ns;
    counts->at_node[pass->node].ok += is_ok;
    counts->at_node[pass->node].errors += !pass->has_result && pass->had_result[pass->node];
    counts->ok += is_ok && !pass->is_final;
    counts->final_ok += is_ok && pass->is_final;
    counts->refused += !is_ok && pass->has_result;
    counts->unsupported += !is_ok && (operation->answer->code == ANSWER_UNSUPPORTED ||
                                      text_equal(output, text_of("\"unsupported\"")));
  }
  pass->had_result[pass->node] = pass->has_result;
  if (pass->is_chosen)
    take_chosen_call(pass);
  else
    takers[pass->model->family](pass, shapes);
}

static unsigned action_of(const struct model_entry *model, const struct shapes *shapes, size_t index) {
  const struct text name = text_of(shapes->all[index].name);
  const int function = model_function(model, name);
  if (has_word(" rename ", name))
    return STORES | REMOVES;
  if (has_word(" delete unlink rmdir release ", name))
    return REMOVES;
  if (function < 0)
    return has_word(" stat list exists blocks ", name) ? READS : STORES;
  assert(model->functions);
  if (model->functions[function].removes)
    return READS | REMOVES;
  if (model->functions[function].effect == EFFECT_NONE)
    return READS;
  return index == 0 ? STORES | IS_PLAIN : STORES;
}

/* Takes the restarts that have ended by `now_ns`, and returns when the next one ends. */
static int64_t take_restarts(struct pass *pass, int64_t now_ns) {
  for (; pass->next_fault < pass->timeline->fault_count; pass->next_fault++) {
    const struct timeline_fault *fault = &pass->timeline->faults[pass->next_fault];
    if (!timeline_fault_restarts(fault) || !timeline_fault_counts(fault) || fault->healed_ns == 0)
      continue;
    if (fault->healed_ns > now_ns)
      return fault->healed_ns;
    pass->traffic->restart_reads.chances++;
    for (int32_t node = 1; node <= CLUSTER_NODES_MAX; node++)
      if (timeline_fault_hits(pass->timeline, fault, node))
        pass->stopped_ns[node] = fault->installed_ns;
  }
  return INT64_MAX;
}

void traffic_count(const struct history *history, const struct timeline *timeline, struct traffic *traffic) {
  struct pass pass = {traffic, history, timeline, model_traits(history->model),
                      model_is_chosen(history->model.data)};
  if (pass.model->functions && !pass.is_chosen && pass.model->kind != OBJECT_COUNTER)
    pass.writes = xcalloc(RECENT_WRITES, sizeof *pass.writes);
  for (size_t i = 0; i < traffic->shapes.count; i++)
    pass.actions[i] = action_of(pass.model, &traffic->shapes, i);
  pass.start_ns = strength_start_ns(history, timeline);
  for (const struct timeline_fault *step = NULL; (step = timeline_next_upgrade(timeline, step));) {
    pass.upgrade_began_ns = pass.upgrade_began_ns ?: step->work_began_ns;
    pass.upgrade_ended_ns = step->installed_ns;
  }
  int64_t next_restart_ns = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->invoke_time_ns >= next_restart_ns)
      next_restart_ns = take_restarts(&pass, operation->invoke_time_ns);
    if (operation->process >= 0)
      take_operation(&pass, operation);
  }
  hash_table_free(&pass.keys, sizeof(struct key_state));
  free(pass.writes);
  free(pass.transaction.steps);
}
