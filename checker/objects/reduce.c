#include "checker/objects/reduce.h"

#include <stdlib.h>
#include <string.h>

/* State limit of one attempt. An attempt that exceeds it is abandoned, and its calls are kept. */
#define TRY_STATES 20000u
/* State limit of all attempts for one proof or one example. */
#define ALL_STATES 400000u
#define TRY_MEMORY (UINT64_C(64) << 20)

struct reduction {
  const struct object_model *model;
  const struct atoms *atoms;
  struct call *calls; /* The remaining calls. A call whose result was dropped has an unknown outcome. */
  uint32_t count;
  uint32_t *list;     /* Indices of the calls that may be dropped */
  struct call *trial; /* Buffer for one attempt; the setup calls precede it in memory */
  uint32_t given;     /* Number of setup calls */
  int64_t deadline_ns;
  uint64_t states; /* States used by all attempts so far */
};

static bool is_over(const struct reduction *reduction) {
  return reduction->states > ALL_STATES || time_running_ns() > reduction->deadline_ns;
}

static bool has_no_result(const struct call *call) {
  return call->complete == NO_EVENT;
}

struct call call_without_result(struct call call) {
  call.complete = NO_EVENT;
  call.outcome = OUTCOME_INFO;
  call.output = (struct value){0};
  return call;
}

/* Searches for a linearization of the first `count` calls in `trial`. */
static enum order_end try_order(struct reduction *reduction, uint32_t count) {
  struct object_calls part = {.calls = reduction->trial - reduction->given,
                              .count = reduction->given + count,
                              .given = reduction->given,
                              .atoms = reduction->atoms};
  struct order_budget budget = {
      .deadline_ns = reduction->deadline_ns, .memory_limit = TRY_MEMORY, .state_limit = TRY_STATES};
  struct order order;
  const enum order_end result = order_find(reduction->model, &part, &budget, &order);
  free(order.calls);
  reduction->states += budget.states;
  return result;
}

static uint32_t list_answers(void *context) {
  const struct reduction *reduction = context;
  uint32_t count = 0;
  for (uint32_t i = 0; i < reduction->count; i++)
    if (!has_no_result(&reduction->calls[i]))
      reduction->list[count++] = i;
  return count;
}

static bool drop_answers(void *context, uint32_t first, uint32_t end) {
  struct reduction *reduction = context;
  uint32_t count = 0, next = first;
  if (is_over(reduction))
    return false;
  for (uint32_t i = 0; i < reduction->count; i++) {
    const bool goes = next < end && reduction->list[next] == i;
    const struct call call = goes ? call_without_result(reduction->calls[i]) : reduction->calls[i];
    next += goes;
    if (!has_no_result(&call) || call.effect != EFFECT_NONE)
      reduction->trial[count++] = call;
  }
  if (try_order(reduction, count) != ORDER_NONE)
    return false;
  for (uint32_t i = first; i < end; i++)
    reduction->calls[reduction->list[i]] = call_without_result(reduction->calls[reduction->list[i]]);
  return true;
}

/* Copies the calls invoked before event `now`. A call that completes later gets an unknown outcome. */
static void copy_prefix(struct reduction *reduction, const struct object_calls *part, uint32_t now) {
  reduction->count = 0;
  for (uint32_t i = part->given; i < part->count && part->calls[i].invoke < now; i++) {
    const struct call *call = &part->calls[i];
    const bool known = call->complete != NO_EVENT && call->complete <= now;
    if (known || call->effect != EFFECT_NONE)
      reduction->calls[reduction->count++] = known ? *call : call_without_result(*call);
  }
}

/* ---- A short example in place of a long proof ---- */

enum culprit_use { CULPRIT_AS_IT_WAS, CULPRIT_LEFT_OUT, CULPRIT_AT_ANY_TIME };

/* The state of the reduction to an example. Calls are also dropped in pairs, each with the next call of the
 * same client: an acquire and its release can only be dropped together. */
struct example {
  struct reduction *reduction;
  uint32_t culprit;
  /* True if the calls are linearizable when the culprit may take effect at any time */
  bool valid_at_other_time;
  bool *left_out;
};

/* Returns true if `call` belongs to the culprit's operation. The calls of one operation are adjacent and are
 * dropped together. */
static bool is_culprit(const struct example *example, uint32_t call) {
  const struct call *calls = example->reduction->calls;
  return calls[call].operation == calls[example->culprit].operation;
}

/* Searches for a linearization of the remaining calls, with the culprit treated as `use` specifies. */
static enum order_end try_example(const struct example *example, enum culprit_use use) {
  struct reduction *reduction = example->reduction;
  uint32_t count = 0;
  for (uint32_t i = 0; i < reduction->count && use == CULPRIT_AT_ANY_TIME; i++)
    if (is_culprit(example, i)) {
      reduction->trial[count] = reduction->calls[i];
      reduction->trial[count].invoke = 0;
      reduction->trial[count++].complete = NO_EVENT - 1;
    }
  for (uint32_t i = 0; i < reduction->count; i++)
    if (is_culprit(example, i) ? use == CULPRIT_AS_IT_WAS : !example->left_out[i])
      reduction->trial[count++] = reduction->calls[i];
  return try_order(reduction, count);
}

static bool is_example(const struct example *example) {
  return try_example(example, CULPRIT_AS_IT_WAS) == ORDER_NONE &&
         try_example(example, CULPRIT_LEFT_OUT) == ORDER_FOUND &&
         (!example->valid_at_other_time || try_example(example, CULPRIT_AT_ANY_TIME) == ORDER_FOUND);
}

static void leave_out_whole(struct example *example) {
  const struct call *calls = example->reduction->calls;
  const uint32_t count = example->reduction->count;
  for (uint32_t i = 1; i < count; i++)
    example->left_out[i] |= calls[i - 1].operation == calls[i].operation && example->left_out[i - 1];
  for (uint32_t i = count; i > 1; i--)
    example->left_out[i - 2] |= calls[i - 1].operation == calls[i - 2].operation && example->left_out[i - 1];
}

/* Drops the given calls if the remaining calls still form an example. Returns true if it did. */
static bool try_dropping(struct example *example, const uint32_t *calls, uint32_t count) {
  const size_t size = example->reduction->count * sizeof *example->left_out;
  if (is_over(example->reduction))
    return false;
  bool *before = xmalloc(size);
  memcpy(before, example->left_out, size);
  for (uint32_t i = 0; i < count; i++)
    example->left_out[calls[i]] = true;
  leave_out_whole(example);
  const bool found = is_example(example);
  if (!found)
    memcpy(example->left_out, before, size);
  free(before);
  return found;
}

static uint32_t list_kept(void *context) {
  const struct example *example = context;
  uint32_t count = 0;
  for (uint32_t i = 0; i < example->reduction->count; i++)
    if (!example->left_out[i])
      example->reduction->list[count++] = i;
  return count;
}

static bool leave_out(void *context, uint32_t first, uint32_t end) {
  struct example *example = context;
  return try_dropping(example, example->reduction->list + first, end - first);
}

static uint32_t next_of_client(const struct example *example, uint32_t call) {
  const struct reduction *reduction = example->reduction;
  uint32_t next = call + 1;
  while (next < reduction->count &&
         (example->left_out[next] || reduction->calls[next].client != reduction->calls[call].client))
    next++;
  return next < reduction->count ? next : call;
}

static void leave_out_most(struct example *example) {
  ddmin(&(struct ddmin_ops){list_kept, leave_out}, example);
  for (uint32_t i = 0; i < example->reduction->count && !is_over(example->reduction); i++)
    if (!example->left_out[i])
      try_dropping(example, (const uint32_t[]){i, next_of_client(example, i)}, 2);
}

/* Reduces the calls to an example. Returns false if the unreduced calls do not form an example. */
static bool choose_example(struct reduction *reduction, uint32_t culprit) {
  struct example example = {
      .reduction = reduction, .culprit = culprit, .left_out = xcalloc(reduction->count, sizeof(bool))};
  example.valid_at_other_time = try_example(&example, CULPRIT_AT_ANY_TIME) == ORDER_FOUND;
  const bool found = is_example(&example);
  if (found)
    leave_out_most(&example);
  uint32_t kept = 0;
  for (uint32_t i = 0; i < reduction->count; i++)
    if (is_culprit(&example, i) || !example.left_out[i])
      reduction->calls[kept++] = reduction->calls[i];
  reduction->count = kept;
  free(example.left_out);
  return found;
}

/* ---- Entry points ---- */

static struct reduction begin(const struct object_model *model, const struct object_calls *part,
                              uint32_t stuck, int64_t deadline_ns) {
  struct reduction reduction = {
      .model = model,
      .atoms = part->atoms,
      .calls = xmalloc((part->count + (size_t)1) * sizeof *reduction.calls),
      .list = xmalloc((part->count + (size_t)1) * sizeof *reduction.list),
      .trial = xmalloc((part->count + (size_t)2) * sizeof *reduction.trial),
      .given = part->given,
      .deadline_ns = deadline_ns,
  };
  if (part->given > 0)
    memcpy(reduction.trial, part->calls, part->given * sizeof *reduction.trial);
  reduction.trial += part->given;
  copy_prefix(&reduction, part, part->calls[stuck].complete);
  memcpy(reduction.trial, reduction.calls, reduction.count * sizeof *reduction.trial);
  /* If the prefix is linearizable, the model found the violation by looking ahead, so the later calls are
   * needed too. */
  if (try_order(&reduction, reduction.count) == ORDER_FOUND)
    copy_prefix(&reduction, part, NO_EVENT);
  return reduction;
}

static void end(struct reduction *reduction) {
  free(reduction->calls);
  free(reduction->list);
  free(reduction->trial - reduction->given);
}

/* Sets `keep` for the calls that remain, by their index in `part`. Calls of unknown outcome are included only
 * if `with_unknown` is set. */
static void mark(const struct reduction *reduction, const struct object_calls *part, bool with_unknown,
                 bool *keep) {
  uint32_t place = 0;
  for (uint32_t i = 0; i < reduction->count; i++) {
    while (part->calls[place].operation != reduction->calls[i].operation)
      place++;
    keep[place] |= with_unknown || !has_no_result(&reduction->calls[i]);
  }
}

bool reduce_to_example(const struct object_model *model, const struct object_calls *part, uint32_t stuck,
                       int64_t deadline_ns, bool *keep) {
  struct reduction reduction = begin(model, part, stuck, deadline_ns);
  uint32_t culprit = 0;
  while (reduction.calls[culprit].operation != part->calls[stuck].operation)
    culprit++;
  const bool found = choose_example(&reduction, culprit);
  if (found)
    mark(&reduction, part, true, keep);
  end(&reduction);
  return found;
}

void reduce_to_proof(const struct object_model *model, const struct object_calls *part, uint32_t stuck,
                     int64_t deadline_ns, bool *keep) {
  struct reduction reduction = begin(model, part, stuck, deadline_ns);
  ddmin(&(struct ddmin_ops){list_answers, drop_answers}, &reduction);
  mark(&reduction, part, false, keep);
  end(&reduction);
}
