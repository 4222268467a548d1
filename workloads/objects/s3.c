/* s3.c: the workload of the model s3. A group of clients goes through a sequence of turns. In most it uses
 * one feature on new keys, so that a broken feature cannot hide the state of the others
 * (harness/judge/features/). In the last it mixes all features on the keys of its set. Values form chains as
 * in objects.c. */
#include <inttypes.h>
#include <stdio.h>

#include "base/operations/bodies.h"
#include "workloads/objects/objects.h"

#define OWN_KEYS KEYS_PER_SET /* The first object that is not mixed */
/* Turns grow by their first length after this many, because the final read must visit every key. */
#define TURNS_PER_GROWTH 64

/* The functions in their order, and then the two kinds of cas */
enum request_kind { PUT, CAS, GET, HEAD, LIST, DELETE, SWAP, CREATE, KINDS };
enum {
  NO_SWAP = 1 << MODEL_FUNCTIONS_MAX,
  NO_CREATE = NO_SWAP << 1,
  NO_UPLOAD = NO_SWAP << 2,
  NO_CONDITIONAL_UPLOAD = NO_SWAP << 3,
  NO_PARTS = NO_SWAP << 4
};

struct mix {
  unsigned operations; /* Of the clients that write. Fast readers would leave them no time. */
  unsigned keys;
  unsigned omitted_by;
  unsigned bodies;
  unsigned weights[KINDS];
};

/* On one key, requests race. On four, most writes are read before another could hide their loss. */
static const struct mix turns[] = {
    {6, 1, NO_CREATE | 1 << CAS, BODIES_WHOLE, {[CREATE] = 9, [GET] = 1}},
    {24, 1, NO_SWAP | 1 << CAS, BODIES_WHOLE, {[PUT] = 1, [SWAP] = 12, [GET] = 2, [HEAD] = 1}},
    {36, 4, 1 << DELETE, BODIES_WHOLE, {[PUT] = 3, [DELETE] = 12, [GET] = 3, [HEAD] = 1, [LIST] = 2}},
    {36, 4, 0, BODIES_WHOLE, {[PUT] = 4, [GET] = 3, [HEAD] = 1, [LIST] = 2}},
    {36, 4, NO_UPLOAD, BODIES_MULTIPART, {[PUT] = 6, [GET] = 2, [HEAD] = 2, [LIST] = 1}},
    {12, 1, 0, BODIES_WHOLE, {[PUT] = 6, [GET] = 3, [HEAD] = 1}},
    {18, 1, 1 << LIST, BODIES_WHOLE, {[PUT] = 1, [LIST] = 1}},
    {6, 1, NO_CREATE | 1 << CAS, BODIES_WHOLE, {[CREATE] = 9, [GET] = 1}},
    {18, 1, NO_SWAP | 1 << CAS | 1 << DELETE, BODIES_WHOLE, {[PUT] = 2, [SWAP] = 6, [DELETE] = 2, [GET] = 1}},
    {12, 1, NO_CREATE | 1 << CAS | 1 << DELETE, BODIES_WHOLE, {[CREATE] = 3, [DELETE] = 3, [GET] = 1}},
    {6, 1, 0, BODIES_WHOLE, {[PUT] = 1}},
    {6, 1, NO_CONDITIONAL_UPLOAD | NO_CREATE | 1 << CAS, BODY_ONE_PART, {[CREATE] = 1}},
    {18, 1, NO_CONDITIONAL_UPLOAD | NO_SWAP | 1 << CAS, BODY_ONE_PART, {[PUT] = 1, [SWAP] = 24, [GET] = 2}},
    {72, 4, 0, BODIES_ALL, {[PUT] = 25, [SWAP] = 40, [CREATE] = 5, [GET] = 12, [HEAD] = 6, [LIST] = 30}},
};
static const struct mix *const mixed = &turns[ARRAY_SIZE(turns) - 1];
/* Only one mixed key is deleted, because a concurrent delete can explain a read that misses an object. */
static const unsigned weights_of_last_key[KINDS] = {
    [PUT] = 25, [SWAP] = 14, [CREATE] = 31, [GET] = 12, [HEAD] = 6, [LIST] = 30, [DELETE] = 40};

/* ---- Requests ---- */

static enum request_kind function_of(enum request_kind kind) {
  return kind >= SWAP ? CAS : kind;
}

static bool is_read(enum request_kind kind) {
  return kind >= GET && kind <= LIST;
}

static bool is_possible(const struct draw *draw, enum request_kind kind, int object) {
  const uint64_t known = draw->set->versions[object], chain_max = object == 0 || object == OWN_KEYS ? 2 : 1;
  if (draw->unsupported >> function_of(kind) & 1 || (draw->only_reads && !is_read(kind)))
    return false;
  if (kind == SWAP)
    return !(draw->unsupported & NO_SWAP) && known != 0 && known % CHAIN_BASE < chain_max;
  if (kind == DELETE)
    return known != 0 || object < OWN_KEYS;
  return kind != CREATE || !(draw->unsupported & NO_CREATE);
}

static enum request_kind draw_request_kind(const struct draw *draw, const unsigned *weights, int object) {
  struct weight possible[KINDS];
  size_t count = 0;
  for (enum request_kind kind = PUT; kind < KINDS; kind++)
    if (weights[kind] > 0 && is_possible(draw, kind, object))
      possible[count++] = (struct weight){(enum operation_kind)kind, weights[kind]};
  if (count > 0)
    return (enum request_kind)draw_kind(draw->random, possible, count);
  for (enum request_kind kind = GET; is_read(kind); kind++)
    if (is_possible(draw, kind, object))
      return kind;
  return PUT;
}

static void draw_write(struct draw *draw, enum request_kind kind, int object, unsigned bodies) {
  if (draw->unsupported & (kind == PUT ? NO_UPLOAD : NO_CONDITIONAL_UPLOAD))
    bodies &= BODIES_WHOLE;
  if (draw->unsupported & NO_PARTS)
    bodies &= ~(unsigned)BODY_TWO_PARTS;
  assert(bodies != 0);
  const uint64_t known = draw->set->versions[object];
  uint64_t value;
  do
    value = draw_number(draw) * CHAIN_BASE + (kind == SWAP ? known % CHAIN_BASE + 1 : 0);
  while (!(body_kind_of((int64_t)value) & bodies));
  char *text = draw->text->value;
  if (kind == SWAP)
    snprintf(text, sizeof draw->text->value, "[%" PRIu64 ",%" PRIu64 "]", known, value);
  else
    snprintf(text, sizeof draw->text->value, kind == CREATE ? "[null,%" PRIu64 "]" : "%" PRIu64, value);
  draw->arguments->value = text_of(text);
}

void s3_draw_put(struct draw *draw, int object) {
  draw_on(draw, object, "put");
  draw_write(draw, PUT, object, mixed->bodies);
}

/* ---- Turns ---- */

static const struct mix *mix_of(const struct turn *turn) {
  assert(turn->number > 0);
  return &turns[(turn->number - 1) % ARRAY_SIZE(turns)];
}

static const struct mix *continue_turn(struct draw *draw) {
  struct working_set *set = draw->set;
  struct turn *turn = &set->turn;
  while (turn->operations_left == 0) {
    *turn = (struct turn){turn->number + 1};
    if (mix_of(turn)->omitted_by & draw->unsupported)
      continue;
    turn->operations_left = mix_of(turn)->operations * (1 + turn->number / TURNS_PER_GROWTH);
    assert(mix_of(turn)->keys <= KEYS_PER_SET);
    for (unsigned i = 0; mix_of(turn) != mixed && i < mix_of(turn)->keys; i++) {
      memcpy(set->keys[OWN_KEYS + i], draw_unused_key(draw), KEY_CAPACITY);
      set->versions[OWN_KEYS + i] = 0;
    }
  }
  turn->operations_left -= !draw->only_reads;
  return mix_of(turn);
}

/* An upload of two parts has 5 MiB, so a turn of uploads has only one. */
static unsigned next_bodies(struct draw *draw, const struct mix *mix) {
  if (mix->bodies != BODIES_MULTIPART)
    return mix->bodies;
  return draw->set->turn.writes++ == 0 && !(draw->unsupported & NO_PARTS) ? BODY_TWO_PARTS : BODY_ONE_PART;
}

static void draw_request(struct draw *draw) {
  const struct mix *mix = draw->is_long_lived ? mixed : continue_turn(draw);
  const int object = (mix == mixed ? 0 : OWN_KEYS) + (int)random_below(draw->random, mix->keys);
  const enum request_kind kind =
      draw_request_kind(draw, object == KEYS_PER_SET - 1 ? weights_of_last_key : mix->weights, object);
  draw_on(draw, object, workload_s3.functions[function_of(kind)].name);
  if (is_read(kind))
    draw_frozen_key(draw);
  else if (kind != DELETE)
    draw_write(draw, kind, object, next_bodies(draw, mix));
  else if (mix->weights[SWAP] == 0) /* If-Match should also meet missing objects. */
    draw->set->versions[object] = 0;
}

/* ---- Shapes ---- */

static const struct shape put_variants[] = {
    {"put:multipart", "multipart upload", .need = SHAPE_NEEDS_OK_IF_BUSY, .omitted_by = NO_UPLOAD},
    {"put:parts", "multipart upload of two parts", .omitted_by = NO_PARTS},
    {.phrase = NULL}};
static const struct shape cas_variants[] = {
    {"cas:swap", "cas that expects a value (If-Match)", .need = SHAPE_NEEDS_OK, .is_conditional = true,
     NO_SWAP},
    {"cas:create", "cas that expects null (If-None-Match)", .need = SHAPE_NEEDS_RESULT,
     .is_conditional = true, NO_CREATE},
    {"cas:multipart", "conditional multipart upload", .omitted_by = NO_CONDITIONAL_UPLOAD},
    {.phrase = NULL}};

static unsigned put_variants_of(struct text value) {
  const enum body_kind body = body_kind_of((int64_t)objects_last_number(value));
  return (unsigned)((body & BODIES_MULTIPART) != 0) | (unsigned)(body == BODY_TWO_PARTS) << 1;
}

static unsigned cas_variants_of(struct text pair) {
  return 1u << text_begins(pair, text_of("[null,")) | (put_variants_of(pair) & 1) << 2;
}

bool s3_leave_out(const char *name, unsigned *unsupported) {
  static const struct {
    const char *name;
    unsigned bits;
  } variants[] = {{"cas:swap", NO_SWAP},
                  {"cas:create", NO_CREATE},
                  {"multipart", NO_UPLOAD | NO_CONDITIONAL_UPLOAD | NO_PARTS},
                  {"cas:multipart", NO_CONDITIONAL_UPLOAD},
                  {"put:parts", NO_PARTS}};
  for (size_t i = 0; i < ARRAY_SIZE(variants); i++) {
    if (strcmp(name, variants[i].name) != 0)
      continue;
    *unsupported |= variants[i].bits;
    if ((*unsupported & NO_SWAP) && (*unsupported & NO_CREATE))
      *unsupported |= 1u << CAS;
    return true;
  }
  return false;
}

const struct object_workload workload_s3 = {
    {.description = {"s3", "put, cas, get, head, list and delete"},
     .begin = objects_begin_keys,
     .draw = draw_request,
     .learn = learn_call},
    .overwrites = true,
    .functions = {[PUT] = {"put", .variants = put_variants, put_variants_of},
                  [CAS] = {"cas", .variants = cas_variants, cas_variants_of},
                  [GET] = {"get"},
                  [HEAD] = {"head"},
                  [LIST] = {"list"},
                  [DELETE] = {"delete"}}};
