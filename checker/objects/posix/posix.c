/* posix.c: the semantics of the model posix. */
#include "checker/objects/posix/posix.h"

#include <stdlib.h>

#include "checker/objects/posix/cache.h"
#include "histories/canonical.h"

struct posix_state {
  struct hash sum; /* Of the names that are present, each with its entry */
  uint32_t moved;  /* With a cache: the latest completion of a rename that has changed the state */
  uint32_t now;    /* With a cache: the latest invocation of a call that has changed the state */
  uint32_t entries[];
};

struct posix_names {
  struct key_table slots; /* From the atom of a name to its index in `entries` */
  uint32_t *atoms;
  uint32_t count, capacity;
  struct name_cache *cache; /* NULL unless the level allows one */
};

static void add_name(struct posix_names *names, uint32_t name) {
  uint32_t *slot = key_table_place(&names->slots, name);
  if (*slot != NONE)
    return;
  *slot = names->count;
  ARRAY_MAKE_ROOM(names->atoms, names->count, names->capacity);
  names->atoms[names->count++] = name;
}

static size_t prepare(struct object_calls *part) {
  struct posix_names *names = part->knowledge = xcalloc(1, sizeof *names);
  for (const struct call *call = part->calls; call < part->calls + part->count; call++) {
    add_name(names, call->posix.name);
    add_name(names, call->posix.target);
  }
  names->cache = name_cache_new(part);
  return sizeof(struct posix_state) + names->count * sizeof(uint32_t);
}

static void forget(struct object_calls *part) {
  struct posix_names *names = part->knowledge;
  key_table_free(&names->slots);
  name_cache_free(names->cache);
  free(names->atoms);
  free(names);
}

static uint32_t *place_of(const struct object_state *state, uint32_t name) {
  const struct posix_names *names = state->knowledge;
  const uint32_t slot = key_table_find(&names->slots, name);
  assert(slot < names->count);
  return &((struct posix_state *)state->memory)->entries[slot];
}

uint32_t posix_entry(const struct object_state *state, uint32_t name) {
  return *place_of(state, name);
}

static void set_entry(struct object_state *state, uint32_t name, uint32_t entry) {
  struct hash *sum = &((struct posix_state *)state->memory)->sum;
  uint32_t *place = place_of(state, name);
  if (*place == entry)
    return;
  state_change(state, sum, sizeof *sum);
  state_change(state, place, sizeof *place);
  *sum = hash_sum(hash_difference(*sum, hash_pair(name, *place)), hash_pair(name, entry));
  *place = entry;
}

static unsigned error_if(bool applies, enum posix_error error) {
  return (unsigned)applies << error;
}

static bool is_file(uint32_t entry) {
  return entry != ABSENT && entry != DIRECTORY;
}

static unsigned errors_of(const struct call *call, uint32_t entry, uint32_t target) {

  const unsigned if_absent = error_if(entry == ABSENT, POSIX_ENOENT),
                 if_directory = error_if(entry == DIRECTORY, POSIX_EISDIR);
  switch ((enum posix_function)call->function) {
  case POSIX_CREATE:
  case POSIX_LINK:
  case POSIX_MKDIR:
    return error_if(entry != ABSENT, POSIX_EEXIST) | (call->function == POSIX_CREATE ? if_directory : 0);
  case POSIX_REPLACE:
    return if_directory;
  case POSIX_RENAME:
    return if_absent | error_if(is_file(entry) && target == DIRECTORY, POSIX_EISDIR) |
           error_if(entry == DIRECTORY && is_file(target), POSIX_ENOTDIR);
  case POSIX_UNLINK:
    return if_absent | if_directory | error_if(entry == DIRECTORY, POSIX_EPERM);
  case POSIX_RMDIR:
    return if_absent | error_if(is_file(entry), POSIX_ENOTDIR);
  case POSIX_READFILE:
    return if_absent | if_directory;
  case POSIX_LSTAT:
    return if_absent;
  case POSIX_READDIR:
    break;
  }
  return 0;
}

unsigned posix_errors(const struct object_state *state, const struct call *call) {
  return errors_of(call, posix_entry(state, call->posix.name), posix_entry(state, call->posix.target));
}

bool posix_finds_nothing(const struct call *call) {
  const bool creates =
      call->function == POSIX_CREATE || call->function == POSIX_LINK || call->function == POSIX_MKDIR;
  if (call->outcome == OUTCOME_OK)
    return creates || (call->function == POSIX_READDIR && call->posix.entry == ABSENT);
  return call->complete != NO_EVENT && call->error == POSIX_ENOENT && !creates &&
         call->function != POSIX_REPLACE;
}

static bool shows(const struct atoms *atoms, const struct call *read, uint32_t entry) {
  if (read->posix.entry == SOME_FILE)
    return is_file(entry) && text_equal(atoms_text(atoms, read->output.atom), text_of("file"));
  return read->posix.entry == SOME_ENTRY ? entry != ABSENT : entry == read->posix.entry;
}

static bool explains(const struct atoms *atoms, const struct call *observer, uint32_t entry,
                     uint32_t target) {
  const unsigned errors = errors_of(observer, entry, target);
  if (observer->outcome == OUTCOME_FAIL)
    return errors >> observer->error & 1;
  return observer->outcome == OUTCOME_INFO || (errors == 0 && shows(atoms, observer, entry));
}

/* Returns true if an entry of this state explains the observer once renames have moved it. A rename that
 * fails for the types of its names needs the directory in this state, and the file at any time. */
static bool is_cached(const struct object_state *state, struct name_cache *cache,
                      const struct call *observer) {
  const bool renames = observer->function == POSIX_RENAME;
  const bool by_target = renames && observer->error == POSIX_EISDIR;
  const uint32_t name = by_target ? observer->posix.target : observer->posix.name,
                 other = by_target ? observer->posix.name : observer->posix.target;
  if (observer->function == POSIX_READDIR || (renames && name == other))
    return false;
  const struct entry_sources *sources = name_cache_sources(cache, observer, name);
  for (const struct entry_source *source = sources->all; source < sources->all + sources->count; source++) {
    const uint32_t entry = posix_entry(state, source->name);
    if (entry != ABSENT && ((const struct posix_state *)state->memory)->now < source->until &&
        explains(state->atoms, observer, by_target ? SOME_FILE : entry, by_target ? entry : SOME_FILE))
      return !renames || is_file(posix_entry(state, other)) || name_cache_had_file(cache, observer, other);
  }
  return false;
}

static void advance_to(struct object_state *state, uint32_t *latest, uint32_t event) {
  if (*latest >= event)
    return;
  state_change(state, latest, sizeof *latest);
  *latest = event;
}

static bool apply(struct object_state *state, const struct call *call) {
  const struct posix_names *names = state->knowledge;
  if (call->operation == NO_OPERATION) {
    for (uint32_t i = 0; i < names->count; i++)
      set_entry(state, names->atoms[i], posix_initial_entry(state->atoms, call, names->atoms[i]));
    return true;
  }
  const uint32_t entry = posix_entry(state, call->posix.name),
                 target = posix_entry(state, call->posix.target);
  if (call->effect == EFFECT_NONE)
    return explains(state->atoms, call, entry, target) ||
           (names->cache && is_cached(state, names->cache, call));
  if (errors_of(call, entry, target) != 0)
    return call->outcome == OUTCOME_INFO;
  if (call->posix.name != call->posix.target)
    set_entry(state, call->posix.name, ABSENT);
  set_entry(state, call->posix.target, call->function == POSIX_RENAME ? entry : call->posix.entry);
  if (!names->cache || posix_entry(state, call->posix.name) == entry)
    return true;
  struct posix_state *memory = state->memory;
  advance_to(state, &memory->now, call->invoke);
  if (call->function == POSIX_RENAME)
    advance_to(state, &memory->moved, call->complete);
  return true;
}

/* Renames without an effect must not explain each other. */
static bool may_omit(const struct object_state *state, const struct call *call) {
  assert(call->is_optional && call->slot > 0);
  return ((const struct posix_state *)state->memory)->moved >= call->slot;
}

static bool overlap(const struct call *one, const struct call *other) {
  const struct posix_call *a = &one->posix, *b = &other->posix;
  return a->name == b->name || a->name == b->target || a->target == b->name || a->target == b->target;
}

static void write_state(const struct object_state *state, struct bytes *json) {
  const struct posix_names *names = state->knowledge;
  const char *separator = "";
  bytes_append_u8(json, '[');
  for (uint32_t i = 0; i < names->count; i++) {
    const uint32_t entry = posix_entry(state, names->atoms[i]);
    if (entry == ABSENT)
      continue;
    bytes_append_format(json, "%s[", separator);
    canonical_write(atoms_json(state->atoms, names->atoms[i]), json);
    bytes_append_u8(json, ',');
    canonical_write(entry == DIRECTORY ? text_of("{}") : atoms_json(state->atoms, entry), json);
    bytes_append_u8(json, ']');
    separator = ",";
  }
  bytes_append_u8(json, ']');
}

const struct object_model posix_model = {
    .entry = &model_table[MODEL_POSIX],
    .contents = CONTENTS_STATE,
    .filling = POSIX_REPLACE,
    .accumulates = true,
    .decode = posix_decode,
    .find_misfit = posix_find_misfit,
    .relax = posix_relax,
    .may_omit = may_omit,
    .prepare = prepare,
    .forget = forget,
    .compared = offsetof(struct posix_state, now),
    .apply = apply,
    .write_state = write_state,
    .overlap = overlap,
    .find_origin = posix_find_origin,
    .trace = posix_trace,
};
