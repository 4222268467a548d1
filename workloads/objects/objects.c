/* objects.c: workloads for systems that are not file systems. A group of clients makes calls on a few shared
 * keys, and moves on to new keys after `operations_per_set` operations, so that each object's history stays
 * small.
 *
 * Except in a counter, no value is written twice, so a read identifies the write that it saw.
 *
 * A counterexample must explain each value in it, and a value written by a cas needs the previous value, back
 * to a plain write. Such chains are therefore limited to one cas, or two on the first key of a set so that a
 * cas also operates on the result of a cas. The last digit of a value is the number of cas operations that
 * led to it, so a client that has only read the value still knows where the chain ends:
 *
 *   write 170    cas [170,231]    cas [231,262]    no cas expects 262 */
#include <stdio.h>
#include <string.h>

#include "workloads/objects/objects.h"

/* Equal adds of unknown outcome are interchangeable, so few amounts keep the check of a counter fast. */
#define AMOUNT_MAX 2

/* Returns the bit set of the functions that change nothing. */
static unsigned reads_of(const struct workload *workload, const struct call_function *all) {
  const struct model_entry *model = &model_table[model_named(text_of(workload->description.name))];
  unsigned reads = 0;
  for (int i = 0; all[i].name; i++) {
    const int index = model_function(model, text_of(all[i].name));
    assert(index >= 0);
    reads |= (unsigned)(model->functions[index].effect == EFFECT_NONE) << i;
  }
  return reads;
}

static bool can_take(const struct working_set *set, int object, enum takes takes) {
  const uint64_t known = set->versions[object], chain_max = object == 0 ? 2 : 1;
  return takes < KNOWN_VALUE || (known != 0 && (takes == KNOWN_VALUE || known % CHAIN_BASE < chain_max));
}

const struct call_function *draw_function(const struct draw *draw, const struct call_function *all,
                                          int object) {
  struct weight weights[MODEL_FUNCTIONS_MAX]; /* Here `kind` holds an index into `all`. */
  size_t count = 0;
  const unsigned reads = draw->only_reads ? reads_of(draw->workload, all) & ~draw->unsupported : 0;
  for (int i = 0; all[i].name; i++)
    if ((reads ?: ~draw->unsupported) >> i & 1 && all[i].weight > 0 &&
        can_take(draw->set, object, all[i].takes))
      weights[count++] = (struct weight){(enum operation_kind)i, all[i].weight};
  return &all[count > 0 ? (int)draw_kind(draw->random, weights, count) : 0];
}

struct text objects_key(const char *top, int object, struct drawn_text *text) {
  const int size = snprintf(text->path, sizeof text->path, "\"k%s-%d\"", top + strlen("/w"), object);
  return text_make(text->path, (size_t)size);
}

struct arguments workload_read(const struct workload *workload, const char *top, int object,
                               struct text function, struct drawn_text *text) {
  if (workload == &workload_posix.workload)
    return posix_read(top, object, function, text);
  if (workload == &workload_lists.workload || workload == &workload_rw_registers.workload)
    return lists_read_set(top, object, text);
  const struct object_workload *objects = CONTAINER_OF(workload, struct object_workload, workload);
  const struct text key =
      objects->key_of ? objects->key_of(objects, top, object, text->path) : objects_key(top, object, text);
  return (struct arguments){.kind = OPERATION_CALL, .function = function, .key = key};
}

void objects_begin_keys(struct working_set *set) {
  set->last_written = -1;
  for (int object = 0; object < KEYS_PER_SET; object++) {
    struct drawn_text text;
    const struct text key = objects_key(set->top, object, &text);
    assert(key.size < KEY_CAPACITY);
    memcpy(set->keys[object], key.data, key.size + 1);
  }
}

void draw_on(struct draw *draw, int object, const char *function) {
  draw->note->object = object;
  *draw->arguments = (struct arguments){
      .kind = OPERATION_CALL, .function = text_of(function), .key = text_of(draw->set->keys[object])};
}

static uint64_t draw_argument(struct draw *draw, enum takes takes, uint64_t known) {
  switch (takes) {
  case KNOWN_VALUE:
    return known;
  case AMOUNT:
    return 1 + random_below(draw->random, AMOUNT_MAX);
  case CHAIN_START:
    return draw_number(draw) * CHAIN_BASE;
  case KNOWN_AND_NEW:
    return draw_number(draw) * CHAIN_BASE + known % CHAIN_BASE + 1;
  default:
    return draw_number(draw);
  }
}

static void draw_call_of(struct draw *draw, const struct call_function *function, int object) {
  const uint64_t known = draw->set->versions[object];
  struct arguments *arguments = draw->arguments;
  struct drawn_text *text = draw->text;
  draw_on(draw, object, function->name);
  if (function->takes == NOTHING)
    return;
  const unsigned long long new = draw_argument(draw, function->takes, known);
  int size;
  if (function->takes == KNOWN_AND_NEW || function->takes == VERSION_AND_NEW)
    size = snprintf(text->value, sizeof text->value, "[%llu,%llu]", (unsigned long long)known, new);
  else
    size = snprintf(text->value, sizeof text->value, "%llu", new);
  arguments->value = text_make(text->value, (size_t)size);
}

void draw_plain_write(struct draw *draw, int object) {
  if (draw->workload == &workload_posix.workload)
    posix_draw_write(draw, object);
  else if (draw->workload == &workload_lists.workload || draw->workload == &workload_rw_registers.workload)
    lists_draw_append(draw, object);
  else if (draw->workload == &workload_s3.workload)
    s3_draw_put(draw, object);
  else if (draw->workload == &workload_chosen.workload)
    chosen_draw_on(draw, object);
  else
    draw_call_of(draw, &CONTAINER_OF(draw->workload, struct object_workload, workload)->functions[0], object);
}

bool workload_removes(const struct workload *workload) {
  return workload->setup_count == 0 && CONTAINER_OF(workload, struct object_workload, workload)->draw_removal;
}

bool draw_removal(struct draw *draw, int object) {
  return workload_removes(draw->workload) &&
         CONTAINER_OF(draw->workload, struct object_workload, workload)->draw_removal(draw, object);
}

static bool draw_delete(struct draw *draw, int object) {
  draw_on(draw, object, "delete");
  return !(draw->unsupported >> workload_function(draw->workload, draw->arguments->function) & 1);
}

void objects_draw_call(struct draw *draw) {
  const struct object_workload *objects = CONTAINER_OF(draw->workload, struct object_workload, workload);
  const int object = (int)random_below(draw->random, KEYS_PER_SET);
  const struct call_function *function = draw_function(draw, objects->functions, object);
  draw_call_of(draw, function, object);
  if (draw->set->frozen_key[0] != '\0' &&
      reads_of(draw->workload, objects->functions) >> (function - objects->functions) & 1)
    draw_frozen_key(draw);
}

void draw_frozen_key(struct draw *draw) {
  if (draw->set->frozen_key[0] != '\0' && random_below(draw->random, KEYS_PER_SET + 1) == 0)
    draw->arguments->key = text_of(draw->set->frozen_key);
}

uint64_t objects_last_number(struct text value) {
  uint64_t number = 0;
  for (size_t i = 0; value.data && i < value.size; i++)
    if (value.data[i] >= '0' && value.data[i] <= '9')
      number = (i > 0 && value.data[i - 1] >= '0' && value.data[i - 1] <= '9' ? 10 * number : 0) +
               (uint64_t)(value.data[i] - '0');
  return number;
}

void learn_call(struct working_set *set, const struct note *note, const struct arguments *arguments,
                enum outcome outcome, const struct answer *answer) {
  if (outcome != OUTCOME_OK || !text_equal(arguments->key, text_of(set->keys[note->object])))
    return;
  if (workload_is_write(arguments))
    set->last_written = note->object;
  const uint64_t seen = objects_last_number(arguments->value.data ? arguments->value : answer->value);
  if (seen != 0)
    set->versions[note->object] = seen;
}

/* Tracks the version of each key. Responses may arrive out of order, and the next get corrects that. */
static void learn_version(struct working_set *set, const struct note *note, const struct arguments *arguments,
                          enum outcome outcome, const struct answer *answer) {
  if (outcome != OUTCOME_OK || !text_equal(arguments->key, text_of(set->keys[note->object])))
    return;
  const bool writes = workload_is_write(arguments);
  const struct text pair = writes ? arguments->value : answer->value;
  const char *comma = pair.data ? memchr(pair.data, ',', pair.size) : NULL;
  uint64_t *version = &set->versions[note->object];
  if (comma)
    *version = objects_last_number(text_make(pair.data, (size_t)(comma - pair.data))) + writes;
  else
    *version = writes ? *version + 1 : 0;
  if (writes)
    set->last_written = note->object;
}

/* ---- Locks ---- */

/* A client holds a lock across other calls, while other clients compete for it. */
void draw_lock_of(struct draw *draw, int object) {
  draw_on(draw, object, draw->note->held >> object & 1 ? "release" : "acquire");
}

static void draw_lock(struct draw *draw) {
  draw_lock_of(draw, (int)random_below(draw->random, KEYS_PER_SET));
}

void learn_locks(struct note *note, const struct arguments *call, enum outcome outcome,
                 const struct answer *answer) {
  const unsigned bit = note->object >= 0 ? 1u << note->object : 0;
  if (outcome == OUTCOME_INFO)
    note->held = 0; /* After an info the client continues as a new process, which holds no locks. */
  else if (text_equal(call->function, text_of("acquire")))
    note->held |= outcome == OUTCOME_OK ? bit : 0;
  else if (outcome == OUTCOME_OK || text_equal(answer->value, text_of(LOCK_REFUSED)))
    note->held &= ~bit;
}

/* -- The models ------------------------------------------------------------------------------------------ */

static const struct shape versioned_variants[] = {
    {"cas:swap", "cas that expects a version above 0", .need = SHAPE_NEEDS_OK_IF_BUSY},
    {"cas:create", "cas that expects version 0"},
    {.phrase = NULL}};

static unsigned cas_variants_of(struct text pair) {
  const bool creates = text_begins(pair, text_of("[0,"));
  return 1u << creates;
}

#define OBJECTS(model, summary)                                                                              \
  .workload = {.description = {model, summary},                                                              \
               .begin = objects_begin_keys,                                                                  \
               .draw = objects_draw_call,                                                                    \
               .learn = learn_call}

static const struct object_workload objects[] = {
    {OBJECTS("register", "write and read"), .overwrites = true,
     .functions = {{"write", 50, NEW_VALUE}, {"read", 50, NOTHING}}},
    {OBJECTS("cas-register", "write, read and cas"), .overwrites = true,
     .functions = {{"write", 20, CHAIN_START},
                   {"cas", 35, KNOWN_AND_NEW, .is_conditional = true},
                   {"read", 45, NOTHING}}},
    {OBJECTS("key-value", "put, get, delete and exists"), .overwrites = true, .draw_removal = draw_delete,
     .functions =
         {{"put", 40, NEW_VALUE}, {"get", 40, NOTHING}, {"delete", 10, NOTHING}, {"exists", 10, NOTHING}}},
    {OBJECTS("set", "add, contains and read"),
     .functions = {{"add", 50, NEW_VALUE}, {"contains", 40, KNOWN_VALUE}, {"read", 10, NOTHING}}},
    {OBJECTS("queue", "enqueue and dequeue"),
     .functions = {{"enqueue", 50, NEW_VALUE}, {"dequeue", 50, NOTHING}}},
    {OBJECTS("unordered-queue", "enqueue and dequeue"),
     .functions = {{"enqueue", 50, NEW_VALUE}, {"dequeue", 50, NOTHING}}},
    {OBJECTS("at-least-once-queue", "enqueue and dequeue"),
     .functions = {{"enqueue", 50, NEW_VALUE}, {"dequeue", 50, NOTHING}}},
    {OBJECTS("stack", "push and pop"), .functions = {{"push", 50, NEW_VALUE}, {"pop", 50, NOTHING}}},
    {OBJECTS("counter", "add and read"), .functions = {{"add", 50, AMOUNT}, {"read", 50, NOTHING}}},
    {.workload = {.description = {"versioned-key-value", "put, cas and get"},
                  .begin = objects_begin_keys,
                  .draw = objects_draw_call,
                  .learn = learn_version},
     .overwrites = true,
     .functions = {{"put", 10, NEW_VALUE},
                   {"cas", 45, VERSION_AND_NEW, .is_conditional = true, versioned_variants, cas_variants_of},
                   {"get", 45, NOTHING}}},
    {.workload = {.description = {"lock", "acquire and release"},
                  .begin = objects_begin_keys,
                  .draw = draw_lock},
     .functions = {{"acquire", 50, NOTHING, .is_conditional = true}, {"release", 50, NOTHING}}},
};

const struct workload *workload_of_model(const char *model) {
  if (model_is_chosen(model))
    return &workload_chosen.workload;
  for (size_t i = 0; i < ARRAY_SIZE(objects); i++)
    if (strcmp(objects[i].workload.description.name, model) == 0)
      return &objects[i].workload;
  static const struct workload *const others[MODEL_COUNT + 1] = {
      [MODEL_S3] = &workload_s3.workload,
      [MODEL_LIST_APPEND] = &workload_lists.workload,
      [MODEL_RW_REGISTER] = &workload_rw_registers.workload,
      [MODEL_LOG] = &workload_logs[0].workload,
      [MODEL_AT_LEAST_ONCE_LOG] = &workload_logs[1].workload,
      [MODEL_CHANGE_STREAM] = &workload_change_stream.workload};
  return others[model_named(text_of(model))];
}

bool workload_overwrites(const struct workload *workload) {
  return workload->setup_count == 0 && CONTAINER_OF(workload, struct object_workload, workload)->overwrites;
}

int workload_function(const struct workload *workload, struct text function) {
  const struct object_workload *asked = CONTAINER_OF(workload, struct object_workload, workload);
  for (int i = 0; asked->functions[i].name; i++)
    if (text_equal(function, text_of(asked->functions[i].name)))
      return i;
  return -1;
}

bool workload_is_exhausted(const struct workload *workload, unsigned unsupported) {
  const struct object_workload *asked = CONTAINER_OF(workload, struct object_workload, workload);
  size_t count = 0;
  while (asked->functions[count].name)
    count++;
  return (~unsupported & ((1u << count) - 1)) == 0;
}

/* The plain write must remain because cold data uses it, and one function that returns data because the final
 * read uses it. */
int workload_leave_out(const struct workload *workload, const char *function, unsigned *unsupported,
                       struct error *error) {
  const struct call_function *all = CONTAINER_OF(workload, struct object_workload, workload)->functions;
  const int index = workload_function(workload, text_of(function));
  const bool is_s3 = workload == &workload_s3.workload;
  if (is_s3 && s3_leave_out(function, unsupported))
    return 0;
  if (workload == &workload_chosen.workload)
    return error_set(
        error, ERR_BAD_INPUT,
        "--leave-out %s: the client chooses the calls of this model; omit the flag, and change the client",
        shortened(shown(function), 60));
  if (index < 0)
    return error_set(error, ERR_BAD_INPUT, "--leave-out: unknown function '%s'; the model %s has %s%s",
                     shortened(shown(function), 60), workload->description.name,
                     workload->description.summary, is_s3 ? ", and the variants " S3_VARIANTS : "");
  *unsupported |= 1u << index;
  bool can_read = false;
  for (int i = 0; all[i].name; i++)
    can_read |= !(*unsupported >> i & 1) && function_answers(text_of(all[i].name));
  if (index == 0 || !can_read)
    return error_set(error, ERR_BAD_INPUT,
                     "--leave-out %s: the model %s cannot be tested with the functions that remain; keep %s",
                     function, workload->description.name, function);
  return 0;
}
