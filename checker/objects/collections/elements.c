#include "checker/objects/collections/elements.h"

static enum set_act act_of(const struct object_calls *part, const struct call *call) {
  if (call_report(call) == REPORT_UNCHANGED)
    return call->function == SET_ADD ? ACT_FIND : ACT_MISS;
  if (call->function == SET_ADD || call->function == SET_REMOVE)
    return call->function == SET_ADD ? ACT_ADD : ACT_REMOVE;
  if (call->outcome != OUTCOME_OK)
    return ACT_NOTHING;
  if (call->function == SET_READ)
    return ACT_READ;
  return set_result_is(part, call, "true") ? ACT_FIND : ACT_MISS;
}

static void mark_impossible(struct set_calls *set, uint32_t call) {
  const struct window *windows = set->moments.windows;
  if (call != NO_CALL && (set->impossible == NO_CALL || windows[call].last < windows[set->impossible].last))
    set->impossible = call;
}

static void contradict(struct set_calls *set, struct element *element, uint32_t call) {
  element->is_contradicted |= call != NO_CALL;
  mark_impossible(set, call);
}

/* ---- Indexing calls by element ---- */

/* Returns the atom of the element named[at], which belongs to `call`. */
static uint32_t atom_at(const struct set_calls *set, uint32_t call, uint32_t at) {
  const struct call *self = &set->part->calls[call];
  return set->acts[call] == ACT_READ ? atoms_items(set->part->atoms, self->output)[at - set->starts[call]]
                                     : self->input.atom;
}

static void number_elements(struct region *memory, struct set_calls *set) {
  const struct object_calls *part = set->part;
  struct key_table numbers = {0};
  for (uint32_t i = 0; i < part->count; i++) {
    const enum set_act act = set->acts[i] = act_of(part, &part->calls[i]);
    set->starts[i + 1] = set->starts[i] + (act == ACT_READ ? atoms_length(part->atoms, part->calls[i].output)
                                                           : act != ACT_NOTHING);
    if (act == ACT_MISS && part->calls[i].function == SET_CONTAINS &&
        !set_result_is(part, &part->calls[i], "false"))
      mark_impossible(set, i);
  }
  set->named = region_take(memory, set->starts[part->count] * sizeof *set->named);
  key_table_announce(&numbers, 0, part->atoms->count - 1, set->starts[part->count]);
  for (uint32_t i = 0; i < part->count; i++)
    for (uint32_t at = set->starts[i]; at < set->starts[i + 1]; at++) {
      uint32_t *number = key_table_place(&numbers, atom_at(set, i, at));
      *number = set->named[at] = *number == NONE ? set->element_count++ : *number;
    }
  key_table_free(&numbers);
}

static void allocate_lists(struct region *memory, struct set_calls *set) {
  uint32_t *room = region_take(memory, set->starts[set->part->count] * sizeof *room);
  set->elements = region_take(memory, set->element_count * sizeof *set->elements);
  for (uint32_t i = 0; i < set->part->count; i++)
    for (uint32_t at = set->starts[i]; at < set->starts[i + 1]; at++) {
      struct element *element = &set->elements[set->named[at]];
      element->atom = atom_at(set, i, at);
      ++*(set->acts[i] == ACT_READ ? &element->read_count : &element->call_count);
    }
  for (uint32_t i = 0; i < set->element_count; i++) {
    const struct element counted = set->elements[i];
    set->elements[i] = (struct element){
        .calls = room, .reads = room + counted.call_count, .atom = counted.atom, .add = NO_CALL};
    room += counted.call_count + counted.read_count;
  }
}

static void list_calls(struct set_calls *set) {
  for (uint32_t call = 0; call < set->part->count; call++) {
    if (set->acts[call] == ACT_NOTHING || set->acts[call] == ACT_READ)
      continue;
    struct element *element = &set->elements[set->named[set->starts[call]]];
    const uint32_t first = set->moments.windows[call].first;
    element->calls[element->call_count++] = call;
    if (set->acts[call] == ACT_FIND)
      element->needed = first;
    if (set->acts[call] == ACT_ADD && element->add == NO_CALL) {
      element->add = call;
      element->needed = first;
    }
  }
}

static void list_reads(struct set_calls *set) {
  for (uint32_t moment = 1; moment < set->moments.end; moment++) {
    const uint32_t read = set->moments.due[moment];
    if (set->acts[read] != ACT_READ)
      continue;
    set->reads[set->read_count++] = read;
    for (uint32_t at = set->starts[read]; at < set->starts[read + 1]; at++) {
      struct element *element = &set->elements[set->named[at]];
      if (element->read_count == 0 || element->reads[element->read_count - 1] != read) {
        element->reads[element->read_count++] = read;
      } else if (set->doubled.read == NO_CALL) {
        set->doubled.read = read;
        set->doubled.atom = element->atom;
        mark_impossible(set, read);
      }
      element->needed = later_of(element->needed, set->moments.windows[read].first);
    }
  }
}

/* ---- Checking a single element ---- */

uint32_t element_first_removal(const struct set_calls *set, const struct element *element,
                               const bool *is_placed) {
  for (uint32_t i = 0; i < element->call_count; i++) {
    const uint32_t call = element->calls[i];
    const struct window window = set->moments.windows[call];
    if (set->acts[call] == ACT_REMOVE && window.last >= element->needed && !(is_placed && is_placed[call]))
      return later_of(window.first, element->needed);
  }
  return NO_MOMENT;
}

uint32_t element_first_missing(const struct set_calls *set, const struct element *element,
                               struct window between, const bool *is_placed) {
  const struct window *windows = set->moments.windows;
  uint32_t shown = COUNT_WHILE(i, element->read_count, windows[element->reads[i]].last <= between.first);
  for (uint32_t next = COUNT_WHILE(i, set->read_count, windows[set->reads[i]].last <= between.first);
       next < set->read_count && windows[set->reads[next]].last < between.last; next++) {
    const uint32_t read = set->reads[next];
    if (shown < element->read_count && element->reads[shown] == read)
      shown++;
    else if (is_placed ? !is_placed[read] : windows[read].first > between.first)
      return read;
  }
  return NO_CALL;
}

/* Looks for a call that observed the element before any add was invoked, or that found it absent while it was
 * certainly present. */
static void examine(struct set_calls *set, struct element *element) {
  const struct window *windows = set->moments.windows;
  uint32_t witness = element->read_count > 0 ? element->reads[0] : NO_CALL, adds = 0;
  for (uint32_t i = 0; i < element->call_count; i++) {
    const uint32_t call = element->calls[i];
    const enum set_act act = set->acts[call];
    adds += act == ACT_ADD;
    element->removes += act == ACT_REMOVE;
    if ((act == ACT_ADD || act == ACT_FIND) &&
        (witness == NO_CALL || windows[call].last < windows[witness].last))
      witness = call;
  }
  element->reappears = adds > 1 && element->removes > 0;
  set->reappears |= element->reappears;
  if (witness == NO_CALL)
    return;
  if (adds == 0 || windows[witness].last < windows[element->add].first)
    contradict(set, element, witness);
  if (adds == 0 || element->reappears)
    return;
  const struct window present = {windows[witness].last, element_first_removal(set, element, NULL)};
  contradict(set, element, element_first_missing(set, element, present, NULL));
  for (uint32_t i = 0; i < element->call_count; i++) {
    const uint32_t call = element->calls[i];
    if ((set->acts[call] == ACT_MISS || set->acts[call] == ACT_REMOVE) &&
        windows[call].first > present.first && windows[call].last < present.last)
      contradict(set, element, call);
  }
}

struct set_calls set_calls_make(struct region *memory, const struct object_calls *part) {
  struct set_calls set = {.part = part,
                          .moments = moments_make(memory, part),
                          .acts = region_take(memory, part->count * sizeof *set.acts),
                          .starts = region_take(memory, (part->count + (size_t)1) * sizeof *set.starts),
                          .reads = region_take(memory, part->count * sizeof *set.reads),
                          .impossible = NO_CALL,
                          .doubled.read = NO_CALL};
  number_elements(memory, &set);
  allocate_lists(memory, &set);
  list_calls(&set);
  list_reads(&set);
  for (uint32_t i = 0; i < set.element_count; i++)
    examine(&set, &set.elements[i]);
  return set;
}
