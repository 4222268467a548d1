/* set.c: explains violations of a set by treating the membership of each element as a cell (cell.h). */
#include <stdlib.h>

#include "checker/objects/collections/elements.h"
#include "checker/objects/collections/narrow.h"
#include "checker/objects/explain/clash.h"

/* Maximum number of (element, read) pairs to examine. With more pairs, only the read at which the search got
 * stuck is checked for missing elements. */
#define ANSWERS_MAX (UINT64_C(1) << 22)

struct set_context {
  struct reason *reason;
  struct set_calls set;
  uint32_t *reads; /* The reads that are checked for missing elements */
  uint32_t read_count;
  /* Indexed by call: 1 + the number of the last examined element that the read returned, or 0 */
  uint32_t *shown;
  uint32_t *calls; /* Buffer for the calls on one element */
  struct observation *observations;
};

struct set_finding {
  struct clash clash;
  uint32_t element;
  /* True if the finding is that a read contains an element that was never added. A read in a counterexample
   * usually does, because unneeded adds are omitted, so every other finding takes priority. */
  bool comes_last;
  /* Position of the element in the reader's result, or NONE if the result lacks it. This breaks ties between
   * findings: the lowest position wins, then the element that appears first in the history. */
  uint32_t place;
};

static bool is_suspect(const struct element *element) {
  return element->is_contradicted || element->reappears;
}

static void list_reads(struct set_context *context) {
  const struct set_calls *set = &context->set;
  uint64_t suspects = 0;
  for (uint32_t i = 0; i < set->element_count; i++)
    suspects += is_suspect(&set->elements[i]);
  for (uint32_t call = 0; call < set->part->count; call++)
    if (set->acts[call] == ACT_READ &&
        (suspects * set->read_count <= ANSWERS_MAX || call == context->reason->stuck))
      context->reads[context->read_count++] = call;
}

static struct observation observe(const struct set_context *context, uint32_t at, uint32_t element) {
  const enum set_act act = context->set.acts[at];
  struct observation observation = call_observation(context->set.part, at);
  if (act == ACT_ADD || act == ACT_REMOVE)
    observation.written = act == ACT_ADD;
  else
    observation.seen = act == ACT_READ ? context->shown[at] == element + 1 : act == ACT_FIND;
  return observation;
}

/* Builds the cell of an element from the calls that name or contain it and the reads that lack it. */
static struct cell element_cell(struct set_context *context, uint32_t number) {
  const struct element *element = &context->set.elements[number];
  uint32_t count = 0;
  for (uint32_t i = 0; i < element->call_count; i++)
    context->calls[count++] = element->calls[i];
  for (uint32_t i = 0; i < element->read_count; i++)
    context->shown[context->calls[count++] = element->reads[i]] = number + 1;
  for (uint32_t i = 0; i < context->read_count; i++)
    if (context->shown[context->reads[i]] != number + 1)
      context->calls[count++] = context->reads[i];
  qsort(context->calls, count, sizeof *context->calls, compare_uint32);
  for (uint32_t i = 0; i < count; i++)
    context->observations[i] = observe(context, context->calls[i], number);
  return (struct cell){context->observations, count, 2, 0};
}

static int compare_findings(const struct set_finding *a, const struct set_finding *b) {
  if (a->comes_last != b->comes_last)
    return COMPARE(a->comes_last, b->comes_last);
  return COMPARE(a->clash.complete, b->clash.complete) ?: COMPARE(a->clash.kind, b->clash.kind);
}

/* Returns the position of the element in the reader's result, or NONE if the result lacks it. */
static uint32_t place_in_answer(const struct set_calls *set, const struct observation *reader,
                                uint32_t element) {
  for (uint32_t at = set->starts[reader->call]; reader->seen && at < set->starts[reader->call + 1]; at++)
    if (set->named[at] == element)
      return at;
  return NONE;
}

static struct set_finding find(struct set_context *context) {
  const struct set_calls *set = &context->set;
  struct set_finding best = {.clash.kind = CLASH_NONE};
  for (uint32_t element = 0; element < set->element_count; element++) {
    if (!is_suspect(&set->elements[element]))
      continue;
    const struct cell cell = element_cell(context, element);
    struct set_finding found = {.clash = cell_find(&cell), .element = element};
    if (found.clash.kind == CLASH_NONE)
      continue;
    const struct observation *reader = &cell.observations[found.clash.reader];
    found.comes_last = found.clash.kind == CLASH_NEVER && set->acts[reader->call] == ACT_READ;
    const int rank = best.clash.kind == CLASH_NONE ? -1 : compare_findings(&found, &best);
    if (rank > 0 || (rank == 0 && found.comes_last))
      continue;
    found.place = place_in_answer(set, reader, element);
    if (rank < 0 || found.place < best.place)
      best = found;
  }
  return best;
}

static bool describe(struct set_context *context) {
  const struct set_finding found = find(context);
  const uint32_t doubled = context->set.doubled.read;
  struct reason *reason = context->reason;
  if (doubled != NO_CALL && (found.clash.kind == CLASH_NONE || found.comes_last ||
                             reason->part->calls[doubled].complete <= found.clash.complete)) {
    reason->subject.value = context->set.doubled.atom;
    reason_name_contradicted(reason, doubled);
    reason_append(reason, " shows ");
    reason_value(reason, context->set.doubled.atom);
    reason_append(reason, " twice, but a set has each element once");
    return true;
  }
  if (found.clash.kind == CLASH_NONE || (found.comes_last && narrow_is_possible(reason->model, reason->part)))
    return false;
  const struct cell cell = element_cell(context, found.element);
  clash_describe(reason, &cell, &found.clash, context->set.elements[found.element].atom);
  return true;
}

bool explain_set(struct reason *reason) {
  const uint32_t count = reason->part->count;
  struct region memory = {0};
  struct set_context context = {.reason = reason,
                                .set = set_calls_make(&memory, reason->part),
                                .reads = region_take(&memory, count * sizeof *context.reads),
                                .shown = region_take(&memory, count * sizeof *context.shown),
                                .calls = region_take(&memory, count * sizeof *context.calls),
                                .observations = region_take(&memory, count * sizeof *context.observations)};
  list_reads(&context);
  const bool found = describe(&context);
  region_free(&memory);
  return found;
}
