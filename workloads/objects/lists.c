/* lists.c: the workloads of the models list-append and rw-register: transactions of a few reads and writes on
 * the keys of a working set.
 *
 * The sets are short-lived. That keeps the reads short, and some faults need rows that are still being
 * inserted. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "histories/transaction.h"
#include "workloads/objects/objects.h"

#define STEPS_MAX 4

/* The number of transactions in a set, for lists of about 4, 16 and 32 elements. Each takes about a third of
 * the load. */
static const unsigned set_lengths[] = {13, 13, 13, 13, 13, 13, 13, 13, 50, 50, 100};

static void begin(struct working_set *set) {
  objects_begin_keys(set);
  set->usual_length = set_lengths[set->number % ARRAY_SIZE(set_lengths)];
}

/* Appends a read, or the step `write` if `element` is not 0, to the transaction in `text`. */
static struct arguments add_step(struct drawn_text *text, const char *key, const char *write,
                                 uint64_t element) {
  const size_t used = strlen(text->value) - (text->value[0] != '\0'), left = sizeof text->value - used;
  char *end = text->value + used;
  const char before = used == 0 ? '[' : ',';
  const int size = element == 0
                       ? snprintf(end, left, "%c[\"r\",%s,null]]", before, key)
                       : snprintf(end, left, "%c[\"%s\",%s,%" PRIu64 "]]", before, write, key, element);
  assert(size > 0 && (size_t)size < left);
  return (struct arguments){
      .kind = OPERATION_CALL, .function = text_of(TRANSACTION_FUNCTION), .value = text_of(text->value)};
}

struct arguments lists_read_set(const char *top, int object, struct drawn_text *text) {
  struct arguments read = {0};
  text->value[0] = '\0';
  for (int i = 0; i < (object == ALL_OBJECTS ? KEYS_PER_SET : 1); i++)
    read = add_step(text, objects_key(top, object == ALL_OBJECTS ? i : object, text).data, "", 0);
  return read;
}

static const char *write_name(const struct draw *draw) {
  return workload_overwrites(draw->workload) ? "w" : "append";
}

/* Later writes hide what a register has lost. So of the four cold transactions of a set, one writes two keys
 * and one updates what it reads, and the final read can prove at any level that a part of them is missing. */
void lists_draw_append(struct draw *draw, int object) {
  const bool has_two_steps = workload_overwrites(draw->workload) && !generator_lacks_forms(draw->generator);
  draw->text->value[0] = '\0';
  if (has_two_steps && object == 1)
    add_step(draw->text, draw->set->keys[2], "w", draw_number(draw));
  if (has_two_steps && object == 2) {
    object = 0;
    add_step(draw->text, draw->set->keys[object], "", 0);
  }
  *draw->arguments = add_step(draw->text, draw->set->keys[object], write_name(draw), draw_number(draw));
}

static void draw_steps(struct draw *draw) {
  draw->text->value[0] = '\0';
  for (int64_t left = random_between(draw->random, 1, STEPS_MAX); left > 0; left--) {
    const char *key = draw->set->keys[random_below(draw->random, KEYS_PER_SET)];
    *draw->arguments = add_step(draw->text, key, write_name(draw),
                                draw->only_reads || random_chance(draw->random, 0.5) ? 0 : draw_number(draw));
  }
}

/* This ends, because transactions of one step are never left out. */
static void draw_transaction(struct draw *draw) {
  do
    draw_steps(draw);
  while (generator_lacks(draw->generator, draw->arguments));
}

enum {
  READ_ONLY,
  MULTI_READ,
  APPEND_ONLY,
  MULTI_APPEND,
  MIXED,
  READ_APPEND,
  APPEND_READ,
  APPEND_TWICE,
  CROSS_KEY,
  LONGEST,
  READ_TWICE
};

#define VARIANTS(write, a_write)                                                                             \
  {                                                                                                          \
    [READ_ONLY] = {"txn:read-only", "transaction that only reads", .need = SHAPE_NEEDS_OK_IF_BUSY},          \
    [MULTI_READ] = {"txn:multi-read", "read-only transaction on several keys"},                              \
    [APPEND_ONLY] = {"txn:" write "-only", "transaction that only " write "s"},                              \
    [MULTI_APPEND] = {"txn:multi-" write, "transaction that " write "s to several keys",                     \
                      .need = SHAPE_NEEDS_OK_IF_BUSY},                                                       \
    [MIXED] = {"txn:mixed", "transaction that both reads and " write "s", .need = SHAPE_NEEDS_OK_IF_BUSY},   \
    [READ_APPEND] = {"txn:read-" write, "transaction that reads a key and then " write "s to it"},           \
    [APPEND_READ] = {"txn:" write "-read", "transaction that reads its own " write},                         \
    [APPEND_TWICE] = {"txn:" write "-twice", "transaction that " write "s twice to one key"},                \
    [CROSS_KEY] = {"txn:cross-key", "transaction that reads one key and " write "s to another"},             \
    [LONGEST] = {"txn:long", "transaction of four steps with " a_write},                                     \
    [READ_TWICE] = {"txn:read-twice", "read-only transaction that reads a key twice"}, {.phrase = NULL},     \
  }

static const struct shape variants[] = VARIANTS("append", "an append"),
                          register_variants[] = VARIANTS("write", "a write");

static unsigned variants_of_pair(const struct transaction_step *first,
                                 const struct transaction_step *second) {
  /* Indexed by whether each step is an append */
  static const unsigned on_one_key[2][2] = {{1u << READ_TWICE, 1u << READ_APPEND},
                                            {1u << APPEND_READ, 1u << APPEND_TWICE}},
                        on_two_keys[2][2] = {{1u << MULTI_READ, 1u << CROSS_KEY},
                                             {1u << CROSS_KEY, 1u << MULTI_APPEND}};
  return (text_equal(first->key, second->key) ? on_one_key : on_two_keys)[first->is_write][second->is_write];
}

static unsigned variants_of(struct text steps) {
  struct transaction transaction = {0};
  const size_t count = transaction_parse(steps, false, &transaction) ? 0 : transaction.count;
  unsigned found = 0;
  size_t appends = 0;
  for (size_t i = 0; i < count; i++) {
    appends += transaction.steps[i].is_write;
    for (size_t earlier = 0; earlier < i; earlier++)
      found |= variants_of_pair(&transaction.steps[earlier], &transaction.steps[i]);
  }
  free(transaction.steps);
  if (appends == 0)
    return found | 1u << READ_ONLY;
  if (count == STEPS_MAX)
    found |= 1u << LONGEST;
  return (found & ~(1u << MULTI_READ | 1u << READ_TWICE)) | 1u << (appends == count ? APPEND_ONLY : MIXED);
}

static uint32_t form_with(int variant) {
  return 1u | 1u << (MODEL_FUNCTIONS_MAX + variant);
}

/* Any two steps have a variant of their own. */
bool lists_is_single_step(uint32_t form) {
  return form == form_with(READ_ONLY) || form == form_with(APPEND_ONLY);
}

int lists_leave_out(const struct workload *workload, const char *name, struct bytes *lacking,
                    struct error *error) {
  const struct shape *all = workload_overwrites(workload) ? register_variants : variants;
  struct bytes known = {0};
  for (int i = 0; all[i].phrase; i++) {
    if (lists_is_single_step(form_with(i)))
      continue;
    bytes_append_format(&known, "%s%s", known.size > 0 ? ", " : "", all[i].name);
    if (strcmp(name, all[i].name) == 0) {
      forms_add(lacking, form_with(i));
      bytes_free(&known);
      return 0;
    }
  }
  error_set(error, ERR_BAD_INPUT,
            "--leave-out %s: the model %s needs its transactions of one step, and can leave out %s",
            shortened(shown(name), 60), workload->description.name, (const char *)known.data);
  bytes_free(&known);
  return ERR_BAD_INPUT;
}

const struct object_workload workload_lists = {
    .workload = {.description = {"list-append", "txn"}, .begin = begin, .draw = draw_transaction},
    .functions = {{TRANSACTION_FUNCTION, 1, .variants = variants, variants_of}},
};

const struct object_workload workload_rw_registers = {
    .workload = {.description = {"rw-register", "txn"}, .begin = begin, .draw = draw_transaction},
    .overwrites = true,
    .functions = {{TRANSACTION_FUNCTION, 1, .variants = register_variants, variants_of}},
};
