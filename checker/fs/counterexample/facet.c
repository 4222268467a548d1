#include "checker/fs/counterexample/facet.h"

#include <stdlib.h>
#include <string.h>

#include "checker/anomaly/reads.h"
#include "checker/common/intern.h"
#include "checker/common/names.h"

enum path_presence { PATH_NOT_KNOWN, PATH_ABSENT, PATH_PRESENT };

struct path_state {
  enum path_presence presence;
  uint64_t version, creator; /* 0 if unknown */
  struct text value;         /* absent if unknown */
};

/* Returns the last name of `path` if `parent` is its directory, else an absent text. */
static struct text name_in(struct text path, struct text parent) {
  if (!path.data || !parent.data || !path_is_below(path, parent))
    return (struct text){0};
  const size_t skipped = parent.size == 1 ? 1 : parent.size + (size_t)1;
  const struct text name = text_make(path.data + skipped, path.size - skipped);
  return memchr(name.data, '/', name.size) ? (struct text){0} : name;
}

static bool has_same_parent(struct text path, struct text other) {
  const char *slash = memrchr(path.data, '/', path.size);
  return slash &&
         name_in(other, text_make(path.data, slash == path.data ? 1 : (size_t)(slash - path.data))).data;
}

static struct path_state present_if(bool is_present) {
  return (struct path_state){.presence = is_present ? PATH_PRESENT : PATH_ABSENT};
}

/* ---- What an operation found ---- */

static struct path_state found_at_own_path(const struct operation *operation) {
  const struct arguments *arguments = operation->arguments;
  const struct answer *answer = operation->answer;
  const bool is_ok = answer->code == ANSWER_OK, is_rename = arguments->kind == OPERATION_RENAME;
  if (!is_rename && (answer->code == ANSWER_NOT_FOUND || answer->code == ANSWER_EXISTS))
    return present_if(answer->code == ANSWER_EXISTS);
  if (is_rename && answer->code == ANSWER_NOT_FOUND &&
      has_same_parent(arguments->path, arguments->destination))
    return present_if(false);
  if ((!is_ok && answer->code != ANSWER_VERSION_MISMATCH) || arguments->overwrite || arguments->exist_ok)
    return (struct path_state){0};
  if (arguments->kind == OPERATION_EXISTS)
    return answer->seen & SEEN_EXISTS ? present_if(answer->exists) : (struct path_state){0};
  if (arguments_create(arguments))
    return present_if(false);
  struct path_state state = present_if(true);
  if (is_ok && arguments->has_if_version)
    state.version = arguments->if_version;
  if (answer->seen & SEEN_VERSION && answer->version > 0)
    state.version = answer->version - (is_ok && operation_is_mutation(arguments->kind));
  if (answer->seen & SEEN_CREATOR)
    state.creator = answer->creator;
  if (answer->seen & SEEN_VALUE)
    state.value = answer->value;
  return state;
}

/* Returns the state that the operation found at `path`, as far as its result names that path. */
static struct path_state found_directly(const struct operation *operation, struct text path) {
  const struct arguments *arguments = operation->arguments;
  const struct answer *answer = operation->answer;
  if (operation->outcome == OUTCOME_INFO || !arguments->path.data)
    return (struct path_state){0};
  if (text_equal(arguments->path, path))
    return found_at_own_path(operation);
  if (text_equal(arguments->destination, path) &&
      (answer->code == ANSWER_OK || answer->code == ANSWER_EXISTS))
    return present_if(answer->code == ANSWER_EXISTS);
  if (arguments_create(arguments) && !arguments->parents && name_in(arguments->path, path).data &&
      (answer->code == ANSWER_OK || answer->code == ANSWER_NOT_FOUND))
    return present_if(answer->code == ANSWER_OK);
  const struct text name = name_in(path, arguments->path);
  if (answer->code != ANSWER_OK || !(answer->seen & SEEN_ENTRIES) || !name.data)
    return (struct path_state){0};
  for (size_t i = 0; i < answer->entry_count; i++)
    if (text_equal(answer->entries[i].name, name))
      return (struct path_state){.presence = PATH_PRESENT,
                                 .creator = answer->entries[i].has_creator ? answer->entries[i].creator : 0};
  return present_if(false);
}

/* Returns the state that the operation found at `path`. The path was also absent if an ancestor was, and
 * present if a descendant was. */
static struct path_state found_at(const struct operation *operation, struct text path) {
  const struct path_state state = found_directly(operation, path);
  for (size_t size = 1; state.presence == PATH_NOT_KNOWN && size < path.size; size++)
    if (path.data[size] == '/' &&
        found_directly(operation, text_make(path.data, size)).presence == PATH_ABSENT)
      return present_if(false);
  const struct text own = operation->arguments->path;
  if (state.presence == PATH_NOT_KNOWN && own.data && path_is_below(own, path) &&
      found_directly(operation, own).presence == PATH_PRESENT)
    return present_if(true);
  return state;
}

/* ---- The values of the cell ---- */

/* Except for versions, an absent path is the initial value. */
enum { CELL_ABSENT, CELL_PRESENT };

struct translation {
  const struct path_case *subject;
  enum facet facet;
  struct path_state found; /* What the blamed operation found */
  bool may_move;           /* Some operation made what it found, so a rename can have brought it */
  struct text_table values;
  struct key_table numbers; /* From a creator, or a number in `values`, to the value in the cell */
  uint32_t value_count;
};

/* Returns the cell's value for the state, or NOT_ANY if the state does not tell. */
static uint32_t value_of(struct translation *translation, struct path_state state) {
  if (state.presence == PATH_NOT_KNOWN)
    return NOT_ANY;
  if (state.presence == PATH_ABSENT || translation->facet == FACET_PRESENCE)
    return state.presence == PATH_ABSENT ? CELL_ABSENT : CELL_PRESENT;
  const bool is_value = translation->facet != FACET_CREATOR;
  if (is_value && state.creator != 0 && translation->found.creator != 0 &&
      state.creator != translation->found.creator)
    return CELL_PRESENT; /* Another inode */
  if (is_value ? !state.value.data : state.creator == 0)
    return NOT_ANY;
  uint32_t *value = key_table_place(
      &translation->numbers, is_value ? text_table_add(&translation->values, state.value) : state.creator);
  if (*value == NONE)
    *value = translation->value_count++;
  return *value;
}

static bool sets_value(const struct arguments *arguments, struct text value) {
  bool sets = arguments->kind == OPERATION_SET && text_equal(arguments->value, value);
  for (size_t i = 0; i < arguments->item_count; i++)
    sets |= sets_value(&arguments->items[i], value);
  return sets;
}

/* Returns true if the mutation makes the value or the inode that the blamed operation found, at any path. */
static bool makes_found(const struct translation *translation, const struct operation *operation) {
  const struct arguments *arguments = operation->arguments;
  if (translation->facet == FACET_VALUE)
    return sets_value(arguments, translation->found.value);
  assert(translation->facet == FACET_CREATOR);
  return (arguments_create(arguments) || arguments->kind == OPERATION_BATCH) &&
         (operation->op_id == 0 || operation->op_id == translation->found.creator);
}

/* ---- What an operation writes ---- */

struct path_write {
  uint32_t value; /* NOT_ANY if it writes nothing */
  bool is_vague;  /* As in struct provenance */
};

/* Updates `write` with what the mutation leaves at the path if it takes effect. */
static void apply(struct translation *translation, const struct arguments *arguments, uint64_t op_id,
                  struct path_write *write) {
  const struct text path = translation->subject->path;
  const bool is_own = text_equal(arguments->path, path), is_rename = arguments->kind == OPERATION_RENAME,
             is_presence = translation->facet == FACET_PRESENCE;
  const struct path_write vague = {value_of(translation, translation->found), true};
  for (size_t i = 0; i < arguments->item_count; i++)
    apply(translation, &arguments->items[i], op_id, write);
  if (is_rename && text_equal(arguments->path, arguments->destination))
    return;
  if (is_rename && path_leads_to(arguments->destination, path)) {
    if (is_presence && text_equal(path, arguments->destination))
      *write = (struct path_write){CELL_PRESENT, false};
    else if (translation->may_move)
      *write = vague;
  } else if ((is_rename || arguments->kind == OPERATION_DELETE) && path_leads_to(arguments->path, path)) {
    if (is_rename || is_own || arguments->recursive)
      *write = (struct path_write){CELL_ABSENT, false};
  } else if (arguments_create(arguments) &&
             (is_own || (arguments->parents && path_leads_to(path, arguments->path)))) {
    const uint32_t made = value_of(
        translation, (struct path_state){.presence = PATH_PRESENT, .creator = op_id, .value = text_of("")});
    if (is_presence || (is_own && !arguments->exist_ok && made != NOT_ANY))
      *write = (struct path_write){made, false};
    else if (made == NOT_ANY || made == vague.value) /* It may have found the directory there. */
      *write = vague;
  } else if (arguments->kind == OPERATION_SET && is_own && translation->facet == FACET_VALUE) {
    *write = (struct path_write){
        value_of(translation, (struct path_state){.presence = PATH_PRESENT, .value = arguments->value}),
        false};
  }
}

/* Returns true if the mutation may put another inode at the path, or remove the inode. */
static bool replaces_inode(const struct arguments *arguments, struct text path) {
  bool replaces = false;
  for (size_t i = 0; i < arguments->item_count; i++)
    replaces |= replaces_inode(&arguments->items[i], path);
  if (arguments->kind == OPERATION_DELETE || arguments->kind == OPERATION_RENAME)
    return path_leads_to(arguments->path, path) || path_leads_to(arguments->destination, path);
  return replaces || (arguments_create(arguments) && text_equal(path, arguments->path) &&
                      (arguments->kind == OPERATION_CREATE || !arguments->exist_ok));
}

/* Only reads tell which inode has a value. A set of another value may have changed another inode, so it
 * proves nothing, like one of unknown outcome. */
static void observe_inode(struct translation *translation, const struct operation *operation,
                          struct path_state found, struct observation *observation) {
  const struct arguments *arguments = operation->arguments;
  if (sets_value(arguments, translation->found.value)) {
    observation->written = value_of(translation, translation->found);
  } else if (arguments->kind == OPERATION_SET) {
    observation->written =
        value_of(translation, (struct path_state){.presence = PATH_PRESENT, .value = arguments->value});
    observation->complete = NO_EVENT;
  } else if (found.creator == translation->found.creator) {
    observation->seen = value_of(translation, found);
  }
}

static void observe(struct translation *translation, struct observation *observation,
                    struct provenance *provenance) {
  const struct operation *operation = provenance->operation;
  const struct arguments *arguments = operation->arguments;
  const struct text path = translation->subject->path;
  const struct path_state found = found_at(operation, path);
  const bool mutates = operation->outcome == OUTCOME_OK && operation_is_mutation(arguments->kind);
  struct path_write write = {NOT_ANY, false};
  if (translation->facet == FACET_INODE_VALUE) {
    observe_inode(translation, operation, found, observation);
  } else if (translation->facet != FACET_VERSION) {
    observation->seen = value_of(translation, found);
    apply(translation, arguments, operation->op_id, &write);
    if (!translation->may_move && makes_found(translation, operation))
      write = (struct path_write){value_of(translation, translation->found), false};
    observation->written = write.value == observation->seen ? NOT_ANY : write.value;
  } else if (replaces_inode(arguments, path)) {
    observation->written = 0;
  } else if (found.version > 0) {
    observe_version(observation, found.version, mutates, translation->found.version);
  }
  provenance->is_vague = write.is_vague;
  provenance->extended = mutates ? operation->invoke_event : 0;
  /* A write may be refused because its own first attempt took effect. Other refusals count only as the sole
   * source of a value. */
  if (answer_is_observation(operation->answer->code) && translation->may_move) {
    observation->written = write.value == observation->seen ? write.value : NOT_ANY;
    provenance->is_vague = true;
  }
  if (operation->outcome == OUTCOME_FAIL)
    observation_fail(observation);
  else if (arguments->kind == OPERATION_CREATE && arguments->overwrite && text_equal(arguments->path, path) &&
           translation->facet == FACET_PRESENCE)
    observation->attempted = CELL_ABSENT;
}

static struct diagnosis diagnose(struct translation *translation) {
  const struct path_case *subject = translation->subject;
  const struct history *history = subject->history;
  const struct arguments place = {.kind = OPERATION_STAT, .path = subject->path};
  struct observation *observations = xmalloc(history->count * sizeof *observations);
  struct provenance *provenances = xmalloc(history->count * sizeof *provenances);
  struct read_case read = {.history = history,
                           .cell.observations = observations,
                           .provenances = provenances,
                           .reader = NOT_ANY,
                           .is_initial_known = history->conventions.is_of_run};
  for (uint32_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (translation->facet != FACET_INODE_VALUE && !arguments_related(operation->arguments, &place) &&
        (translation->may_move || !makes_found(translation, operation)))
      continue;
    if (operation->answer->code == ANSWER_UNSUPPORTED)
      continue;
    const uint32_t at = read.cell.count++;
    observations[at] =
        observation_make(i, operation->invoke_event,
                         operation->outcome == OUTCOME_INFO ? NO_EVENT : operation->complete_event);
    provenances[at] = (struct provenance){.operation = operation, .is_shown = subject->shown[i]};
    observe(translation, &observations[at], &provenances[at]);
    read.cell.has_hidden_writes |= translation->facet != FACET_PRESENCE || provenances[at].is_vague;
    read.reader = operation == subject->blamed ? at : read.reader;
  }
  if (translation->facet == FACET_INODE_VALUE && translation->found.value.size == 0)
    read.cell.initial = value_of(translation, translation->found);
  read.cell.value_count = translation->value_count;
  const struct diagnosis diagnosis = read.reader == NOT_ANY ? (struct diagnosis){0} : read_diagnose(&read);
  free(observations);
  free(provenances);
  return diagnosis;
}

bool is_in_earlier_directory(const struct path_case *subject) {
  const char *slash =
      subject->path.size > 1 ? memchr(subject->path.data + 1, '/', subject->path.size - 1) : NULL;
  if (!slash || subject->history->conventions.is_of_run)
    return false;
  const struct path_case top = {.path = text_make(subject->path.data, (size_t)(slash - subject->path.data))};
  struct translation translation = {.subject = &top, .facet = FACET_PRESENCE};
  struct path_write write = {NOT_ANY, false};
  for (size_t i = 0; i < subject->history->count && write.value != CELL_PRESENT; i++)
    apply(&translation, subject->history->operations[i].arguments, 0, &write);
  return write.value != CELL_PRESENT;
}

/* Returns true if the blamed operation only read, and no other operation of the counterexample found the
 * path. */
static bool is_only_sighting(const struct path_case *subject) {
  const struct operation *operations = subject->history->operations;
  for (size_t i = 0; i < subject->history->count; i++)
    if (subject->shown[i] && &operations[i] != subject->blamed &&
        found_at(&operations[i], subject->path).presence == PATH_PRESENT)
      return false;
  return subject->blamed->outcome == OUTCOME_FAIL || !operation_is_mutation(subject->blamed->arguments->kind);
}

static bool shows_facet(struct path_state found, struct text path, enum facet facet) {
  const bool is_root = path.size == 1; /* Nothing creates the root. */
  const bool shows[FACETS] = {[FACET_PRESENCE] = found.presence != PATH_NOT_KNOWN && !is_root,
                              [FACET_VALUE] = found.value.data && (found.value.size > 0 || !is_root),
                              [FACET_INODE_VALUE] = found.value.data && found.creator != 0 && !is_root,
                              [FACET_CREATOR] = found.creator != 0 && !is_root,
                              [FACET_VERSION] = found.version != 0};
  return shows[facet];
}

struct diagnosis facet_diagnose(const struct path_case *subject, enum facet facet) {
  const struct history *history = subject->history;
  struct translation translation = {.subject = subject,
                                    .facet = facet,
                                    .found = found_at(subject->blamed, subject->path),
                                    .value_count = CELL_PRESENT + 1};
  if (!shows_facet(translation.found, subject->path, facet))
    return (struct diagnosis){0};
  const bool is_value = facet == FACET_VALUE && translation.found.value.size > 0;
  translation.may_move = !is_value && facet != FACET_CREATOR;
  for (const struct operation *maker = history->operations;
       maker < history->operations + history->count && !translation.may_move; maker++)
    translation.may_move = maker->outcome != OUTCOME_FAIL &&
                           maker->invoke_event < subject->blamed->complete_event &&
                           makes_found(&translation, maker);
  struct diagnosis diagnosis = diagnose(&translation);
  text_table_free(&translation.values);
  key_table_free(&translation.numbers);
  if ((diagnosis.anomaly == ANOMALY_UNWRITTEN_VALUE || diagnosis.anomaly == ANOMALY_FUTURE_READ) &&
      ((translation.may_move && (facet != FACET_PRESENCE || diagnosis.anomaly == ANOMALY_FUTURE_READ)) ||
       (!is_value && !is_only_sighting(subject))))
    diagnosis.anomaly = ANOMALY_NONE; /* It was written, though not at this path or not in this history. */
  if (facet == FACET_VERSION)
    diagnosis.remark_count = 0; /* The cell does not tell the later versions apart. */
  return diagnosis;
}
