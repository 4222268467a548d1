#include "checker/objects/registers/accesses.h"

#include <assert.h>
#include <stdlib.h>

struct accesses accesses_make(uint32_t call_count, uint32_t initial, uint32_t value_count) {
  return (struct accesses){.all = xmalloc((call_count + (size_t)1) * sizeof(struct access)),
                           .value_count = value_count,
                           .initial = initial};
}

void accesses_add(struct accesses *accesses, const struct object_calls *part, uint32_t call,
                  struct access access) {
  if (call < part->given) {
    accesses->initial = access.to;
    return;
  }
  access.invoke = part->calls[call].invoke;
  access.complete = part->calls[call].complete;
  assert(call <= ACCESS_CALLS_MAX);
  access.call = call & ACCESS_CALLS_MAX;
  if (access_is_definite(&access) || (access.kind != ACCESS_READ && access.kind != ACCESS_REFUSAL))
    accesses->all[accesses->count++] = access;
}

void accesses_free(struct accesses *accesses) {
  free(accesses->all);
  free(accesses->extensions);
  *accesses = (struct accesses){0};
}

uint32_t *accesses_by_completion(const struct accesses *accesses, uint32_t *count) {
  uint32_t *numbers = xmalloc((accesses->count + (size_t)1) * sizeof *numbers);
  *count = 0;
  for (uint32_t i = 0; i < accesses->count; i++)
    if (access_is_definite(&accesses->all[i]))
      numbers[(*count)++] = i;
  numbers_sort(numbers, *count, &accesses->all->complete, sizeof *accesses->all);
  return numbers;
}

uint32_t accesses_find_late(const struct accesses *accesses, const uint32_t *order, uint32_t count) {
  const struct access *latest = NULL;
  for (uint32_t i = 0; i < count; i++) {
    const struct access *access = &accesses->all[order[i]];
    if (latest && access->complete < latest->invoke)
      return latest->complete;
    if (!latest || access->invoke > latest->invoke)
      latest = access;
  }
  return NO_EVENT;
}

/* ---- The possible writers of each value ---- */

/* One way in which a value can be produced. */
struct source {
  uint32_t access; /* The first access that can produce it in this way */
  uint32_t from;   /* The value that the access requires, or NONE */
  uint32_t next;   /* The next source of the same value; 0 ends the list */
};

struct value_facts {
  uint32_t sources; /* Head of the list of sources */
  uint32_t first;   /* The earliest-invoked access that can produce the value */
  uint8_t writers;  /* Number of such accesses, or 2 for more */
  bool is_seen, is_refused;
  bool matters; /* True if a result may depend on the value */
};

struct piece_facts {
  uint32_t count, first; /* Number of accesses that append the piece, and the first of them */
  bool extends;          /* True if appending it can produce a value that matters */
};

struct simplification {
  struct accesses *accesses;
  struct value_facts *values;
  struct piece_facts *pieces;
  struct source *sources;
  uint32_t source_count;
};

static void add_source(struct simplification *self, uint32_t value, struct source source, uint32_t writers) {
  struct value_facts *facts = &self->values[value];
  if (facts->writers == 0 || source.access < facts->first)
    facts->first = source.access;
  facts->writers = (uint8_t)(writers > 1 || facts->writers + writers > 1 ? 2 : facts->writers + writers);
  source.next = facts->sources;
  facts->sources = ++self->source_count;
  self->sources[facts->sources] = source;
}

static void find_sources(struct simplification *self) {
  const struct accesses *accesses = self->accesses;
  for (uint32_t i = 0; i < accesses->count; i++) {
    const struct access *access = &accesses->all[i];
    const uint32_t from = access->kind == ACCESS_CAS ? access->from : NONE;
    if (access_writes(access))
      add_source(self, access->to, (struct source){.access = i, .from = from}, 1);
    else if (access->kind == ACCESS_APPEND && self->pieces[access->from].count++ == 0)
      self->pieces[access->from].first = i;
  }
  for (uint32_t i = 0; i < accesses->extension_count; i++) {
    const struct extension *extension = &accesses->extensions[i];
    const struct piece_facts *piece = &self->pieces[extension->piece];
    add_source(self, extension->to, (struct source){.access = piece->first, .from = extension->from},
               piece->count);
  }
}

/* ---- An observed value must have been written ---- */

/* Records that the value was present by the event. If it has a single writer, that writer had taken effect by
 * then, and the value that it requires had been present too. Returns false if that is impossible. */
static bool bind_writers(struct simplification *self, uint32_t value, uint32_t event) {
  struct access *all = self->accesses->all;
  while (value != NONE && value != self->accesses->initial && !self->values[value].is_seen) {
    struct value_facts *facts = &self->values[value];
    facts->is_seen = true;
    if (facts->writers == 0 || all[facts->first].invoke > event)
      return false;
    if (facts->writers > 1)
      break;
    const uint32_t from = self->sources[facts->sources].from;
    struct access *writer = &all[facts->first];
    if (writer->kind == ACCESS_APPEND) {
      self->pieces[writer->from].count = 0;
      writer->kind = ACCESS_CAS;
      writer->from = from;
      writer->to = value;
    }
    if (writer->to != value) /* One append would have to take effect in two places. */
      return false;
    writer->complete = event < writer->complete ? event : writer->complete;
    value = from;
  }
  return true;
}

static bool bind_all(struct simplification *self, struct access_order *order) {
  uint32_t count, i = 0;
  uint32_t *places = accesses_by_completion(self->accesses, &count);
  for (; i < count; i++) {
    const struct access *access = &self->accesses->all[places[i]];
    order->stuck = access->complete;
    if (access_saw(access) && !bind_writers(self, access->from, access->complete))
      break;
  }
  free(places);
  return i == count;
}

/* ---- Merging indistinguishable values ---- */

/* Marks the values that appear in results, and the values from which those can be produced. Returns true if
 * there are any refusals. */
static bool find_what_matters(struct simplification *self) {
  const struct accesses *accesses = self->accesses;
  uint32_t *stack = xmalloc(accesses->value_count * sizeof *stack), count = 0;
  bool has_refusals = false;
  for (uint32_t i = 0; i < accesses->count; i++) {
    const struct access *access = &accesses->all[i];
    if (!access_is_definite(access) || access->kind == ACCESS_WRITE || access->kind == ACCESS_APPEND)
      continue;
    self->values[access->from].matters = true;
    if (access->kind == ACCESS_READ)
      self->values[access->to].matters = true;
    if (access->kind == ACCESS_REFUSAL)
      self->values[access->from].is_refused = has_refusals = true;
  }
  for (uint32_t value = 0; value < accesses->value_count; value++)
    if (self->values[value].matters)
      stack[count++] = value;
  while (count > 0)
    for (uint32_t at = self->values[stack[--count]].sources; at != 0; at = self->sources[at].next) {
      const uint32_t from = self->sources[at].from;
      if (from != NONE && !self->values[from].matters) {
        self->values[from].matters = true;
        stack[count++] = from;
      }
    }
  free(stack);
  return has_refusals;
}

static void drop_extensions(struct simplification *self) {
  struct accesses *accesses = self->accesses;
  uint32_t kept = 0;
  for (uint32_t i = 0; i < accesses->extension_count; i++) {
    const struct extension extension = accesses->extensions[i];
    if (self->pieces[extension.piece].count == 0 || !self->values[extension.to].matters)
      continue;
    self->pieces[extension.piece].extends = true;
    accesses->extensions[kept++] = extension;
  }
  accesses->extension_count = kept;
}

/* Returns false for an access that can be dropped. An access of unknown outcome that writes VALUE_OTHER is
 * needed only to explain a refusal. */
static bool is_of_use(const struct simplification *self, const struct access *access, bool has_refusals) {
  if (access_is_definite(access) || access->kind == ACCESS_APPEND || access->to != VALUE_OTHER)
    return true;
  return access->kind == ACCESS_CAS ? self->values[access->from].is_refused : has_refusals;
}

static void merge_values(struct simplification *self) {
  struct accesses *accesses = self->accesses;
  const bool has_refusals = find_what_matters(self);
  uint32_t kept = 0;
  drop_extensions(self);
  for (uint32_t i = 0; i < accesses->count; i++) {
    struct access access = accesses->all[i];
    if (access.kind == ACCESS_APPEND && !self->pieces[access.from].extends)
      access.kind = ACCESS_WRITE;
    if (access.kind == ACCESS_WRITE)
      access.from = VALUE_OTHER;
    if (!self->values[access.to].matters)
      access.to = VALUE_OTHER;
    if (is_of_use(self, &access, has_refusals))
      accesses->all[kept++] = access;
  }
  accesses->count = kept;
}

bool accesses_simplify(struct accesses *accesses, struct access_order *order) {
  struct region memory = {0};
  const size_t sources = (size_t)accesses->count + accesses->extension_count + 1;
  struct simplification self = {
      .accesses = accesses,
      .values = region_take(&memory, accesses->value_count * sizeof *self.values),
      .pieces = region_take(&memory, accesses->piece_count * sizeof *self.pieces),
      .sources = region_take(&memory, sources * sizeof *self.sources),
  };
  find_sources(&self);
  const bool possible = bind_all(&self, order);
  if (possible)
    merge_values(&self);
  region_free(&memory);
  return possible;
}

/* ---- All steps ---- */

static uint32_t call_completed_at(const struct object_calls *part, uint32_t event) {
  uint32_t call = part->given;
  while (call < part->count && part->calls[call].complete != event)
    call++;
  assert(call < part->count);
  return call;
}

struct order accesses_as_calls(const struct accesses *accesses, const struct object_calls *part,
                               struct access_order found) {
  if (!found.accesses)
    return (struct order){.stuck = call_completed_at(part, found.stuck)};
  for (uint32_t i = 0; i < found.count; i++)
    found.accesses[i] = accesses->all[found.accesses[i]].call;
  return (struct order){.calls = found.accesses, .count = found.count, .stuck = NO_CALL};
}

enum order_end accesses_order(struct accesses *accesses, const struct object_calls *part,
                              struct order_budget *budget, struct order *order) {
  struct access_order found = {0};
  const bool is_direct = !accesses_simplify(accesses, &found) || zones_decide(accesses, &found) ||
                         !supply_suffices(accesses, &found);
  enum order_end end;
  if (is_direct)
    end = found.accesses ? ORDER_FOUND : ORDER_NONE;
  else
    end = accesses_search(accesses, budget, &found);
  *order = accesses_as_calls(accesses, part, found);
  order->is_direct = is_direct;
  accesses_free(accesses);
  return end;
}
