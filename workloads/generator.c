#include "workloads/generator.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "histories/transaction.h"
#include "workloads/final/cold.h"
#include "workloads/objects/long_lived.h"
#include "workloads/objects/objects.h"

#define OPERATIONS_PER_SET_DEFAULT 2000
#define READER_EVERY 4
/* A group leaves its working set when this many mutations in a row have failed, over at least this time. */
#define STUCK_FAILURES 8
#define STUCK_NS (5 * NS_PER_S)
#define STUCK_LOCKS_NS NS_PER_S
#define TRIM_INTERVAL_MIN_MS 200
#define TRIM_INTERVAL_MAX_MS 2000
/* A racing operation is the best of 2^k candidates, where k is random from 0 to this value. */
#define CANDIDATE_DOUBLINGS 4

static const struct workload *const workloads[] = {
    &workload_mixed, &workload_register, &workload_names,
    &workload_moves, &workload_blocks,   &workload_batches,
};

struct generator {
  const struct workload *workload;
  const struct model_entry *model;
  enum mount_workload of_mounts;    /* MOUNT_WORKLOADS for another system */
  struct generator_options options; /* Its strings are cleared. */
  struct random random;
  struct working_set *groups;
  size_t group_count;
  struct note *notes; /* One per client. */
  size_t note_count;
  struct cold_data cold;
  struct long_lived long_lived;
  struct random
      cold_random; /* For the two above and trims, which depend on timing and must not advance `random`. */
  int64_t trim_due_ns;  /* 0 before the first write */
  uint64_t numbers;     /* Number of calls of draw_number() so far. */
  uint64_t largest_set; /* Largest number of operations of any working set. */
  unsigned unsupported; /* See struct draw. */
  struct bytes lacking; /* The unsupported forms of file system operations (forms.c) or transactions. */
  struct hash_table supported; /* The keys of support_key() for all requests that have succeeded. */
  /* Storage for the last generated operation and, for a batch, its items. */
  struct drawn_text text, item_texts[WORKLOAD_BATCH_MAX];
  struct arguments items[WORKLOAD_BATCH_MAX];
};

const struct workload_description *workload_list(void) {
  static struct workload_description list[ARRAY_SIZE(workloads) + 1];
  for (size_t i = 0; i < ARRAY_SIZE(workloads); i++)
    list[i] = workloads[i]->description;
  return list;
}

const char *workload_list_names(void) {
  static char names[256];
  char *at = names;
  for (size_t i = 0; i < ARRAY_SIZE(workloads); i++) {
    const size_t left = (size_t)(names + sizeof names - at);
    const int size = snprintf(at, left, "%s%s", i ? ", " : "", workloads[i]->description.name);
    assert(size > 0 && (size_t)size < left);
    at += size;
  }
  return names;
}

static const struct workload *find_workload(const char *name, struct error *error) {
  for (size_t i = 0; i < ARRAY_SIZE(workloads); i++)
    if (name && strcmp(workloads[i]->description.name, name) == 0)
      return workloads[i];
  if (name && strcmp(name, WORKLOAD_DATA) == 0) {
    error_set(error, ERR_BAD_INPUT, "the workload data needs real workers: use assay run --workload data");
    return NULL;
  }
  error_set(error, ERR_BAD_INPUT, "unknown workload \"%s\"; expected one of %s", name ? name : "",
            workload_list_names());
  return NULL;
}

static int leave_out_names(struct generator *generator, bool calls, const char *list, struct error *error) {
  char *names = xstrdup(list);
  int status = 0;
  for (char *rest = names; rest && status == 0;) {
    const char *name = strsep(&rest, ",");
    name += strspn(name, " ");
    if (generator->of_mounts < MOUNT_WORKLOADS)
      status = mounts_leave_out(generator->of_mounts, name, &generator->unsupported, error);
    else if (family_of(generator->model)->has_steps)
      status = lists_leave_out(generator->workload, name, &generator->lacking, error);
    else if (calls)
      status = workload_leave_out(generator->workload, name, &generator->unsupported, error);
    else
      status = forms_add_named(&generator->lacking, name, error);
  }
  free(names);
  return status;
}

int generator_new(const struct generator_options *options, struct generator **generator,
                  struct error *error) {
  const bool is_posix = model_named(text_of(options->model)) == MODEL_POSIX;
  const enum mount_workload of_mounts =
      is_posix && !options->mount_workload ? MOUNT_POSIX : mount_workload_named(options->mount_workload);
  const struct workload *workload;
  if (of_mounts < MOUNT_WORKLOADS)
    workload = workload_of_mounts(of_mounts);
  else
    workload = options->model ? workload_of_model(options->model) : find_workload(options->workload, error);
  if (!workload)
    return ERR_BAD_INPUT;
  assert(options->shard_count == 0 || options->shard < options->shard_count);
  struct generator *made = xcalloc(1, sizeof *made);
  made->workload = workload;
  made->of_mounts = of_mounts;
  made->options = *options;
  made->model = model_traits(text_of(options->model));
  made->options.workload = made->options.model = made->options.mount_workload = NULL;
  made->options.leave_out = NULL;
  /* Mix in the shard, because all shards of a run have the same seed. */
  random_seed(&made->random, options->seed ^ (options->shard + 1) * UINT64_C(0x9E3779B97F4A7C15));
  made->cold_random = made->random;
  if (workload == &workload_s3.workload && !options->has_uploads)
    s3_leave_out("multipart", &made->unsupported);
  if (family_of(made->model)->has_offsets && !options->requests_trims)
    made->unsupported |= 1u << workload_function(workload, text_of("trim"));
  for (const char *const *list = options->leave_out; list && *list; list++) {
    if (leave_out_names(made, options->model != NULL, *list, error) != 0) {
      generator_free(made);
      return ERR_BAD_INPUT;
    }
  }
  *generator = made;
  return 0;
}

void generator_free(struct generator *generator) {
  if (!generator)
    return;
  bytes_free(&generator->lacking);
  hash_table_free(&generator->supported, sizeof(uint64_t));
  free(generator->groups);
  free(generator->notes);
  free(generator);
}

/* ---- Text ---- */

static char *put_text(char *at, const char *text) {
  while (*text)
    *at++ = *text++;
  return at;
}

/* Workloads use names of a letter and a digit. With prefix names, the digit n becomes the first n of these
 * bytes, which sort on both sides of '/', and the directory "b" becomes "ab", which starts with its sibling
 * "a". */
static const char digit_bytes[] = "1.0-1.0-1";

static char *put_name(const struct working_set *set, char *at, const char *end, const char *relative) {
  for (; *relative; relative++) {
    const char *bytes = relative;
    size_t size = 1;
    if (set->prefix_names && *relative >= '0' && *relative <= '9') {
      bytes = digit_bytes;
      size = (size_t)(*relative - '0');
    } else if (set->prefix_names && *relative == 'b') {
      bytes = "ab";
      size = strlen(bytes);
    }
    assert(at + size < end);
    memcpy(at, bytes, size);
    at += size;
  }
  return at;
}

bool is_name_of(const struct working_set *set, struct text name, const char *relative) {
  char buffer[PATH_CAPACITY] = "";
  return text_equal(
      name, text_make(buffer, (size_t)(put_name(set, buffer, buffer + PATH_CAPACITY, relative) - buffer)));
}

static struct text place_path(const struct working_set *set, const char *relative, char *buffer) {
  memcpy(buffer, set->top, set->top_size);
  char *end = buffer + set->top_size;
  if (relative) {
    *end++ = '/';
    end = put_name(set, end, buffer + PATH_CAPACITY, relative);
  }
  *end = '\0';
  return text_make(buffer, (size_t)(end - buffer));
}

void draw_path(struct draw *draw, const char *relative) {
  draw->arguments->path = place_path(draw->set, relative, draw->text->path);
}

void draw_destination(struct draw *draw, const char *relative) {
  draw->arguments->destination = place_path(draw->set, relative, draw->text->destination);
}

void draw_value(struct draw *draw) {
  const struct generator *generator = draw->generator;
  const uint64_t shards = generator->options.shard_count ? generator->options.shard_count : 1;
  char *value = draw->text->value, *at = put_text(value, "v");
  at = decimal_put(at, generator->options.shard + shards * draw->client, 1);
  at = put_text(at, "-");
  at = decimal_put(at, ++draw->note->values, 1);
  *at = '\0';
  draw->arguments->value = text_make(value, (size_t)(at - value));
}

uint64_t draw_number(struct draw *draw) {
  struct generator *generator = draw->generator;
  const uint64_t shards = generator->options.shard_count ? generator->options.shard_count : 1;
  return ++generator->numbers * shards + generator->options.shard;
}

const char *draw_unused_key(struct draw *draw) {
  return cold_take_key(&draw->generator->cold, draw->generator);
}

/* -- Generating operations ------------------------------------------------------------------------------- */

enum operation_kind draw_kind(struct random *random, const struct weight *weights, size_t count) {
  uint64_t sum = 0;
  for (size_t i = 0; i < count; i++)
    sum += weights[i].weight;
  uint64_t at = random_below(random, sum);
  size_t i = 0;
  while (at >= weights[i].weight)
    at -= weights[i++].weight;
  return weights[i].kind;
}

void draw_batch(struct draw *draw, size_t count, void (*draw_item)(struct draw *item, size_t index)) {
  struct generator *generator = draw->generator;
  assert(count <= WORKLOAD_BATCH_MAX);
  draw->arguments->kind = OPERATION_BATCH;
  draw->arguments->items = generator->items;
  draw->arguments->item_count = count;
  for (size_t i = 0; i < count; i++) {
    struct note note = *draw->note;
    struct draw item = *draw;
    generator->items[i] = (struct arguments){.kind = OPERATION_STAT};
    item.arguments = &generator->items[i];
    item.text = &generator->item_texts[i];
    item.note = &note;
    draw_item(&item, i);
    draw->note->values = note.values;
  }
}

void draw_if_version(struct draw *draw, double probability, int object) {
  const uint64_t version = draw->set->versions[object];
  if (version == 0 || !random_chance(draw->random, probability))
    return;
  draw->arguments->has_if_version = true;
  draw->arguments->if_version = version;
}

uint64_t seen_version(const struct arguments *arguments, enum outcome outcome, const struct answer *answer) {
  if (outcome == OUTCOME_INFO || !(answer->seen & SEEN_VERSION))
    return arguments->kind == OPERATION_CREATE && outcome == OUTCOME_OK ? 1 : 0;
  return answer->version;
}

/* Writes the top directory of a working set, NUL-terminated, and returns its length. */
static size_t put_top(const struct generator *generator, size_t group, uint64_t number, char *top) {
  char *at = put_text(top, "/w");
  if (!generator->options.shared)
    at = decimal_put(at, generator->options.name_offset + generator->options.shard, 1);
  at = put_text(at, "-");
  at = decimal_put(at, group, 1);
  at = put_text(at, "-");
  at = decimal_put(at, number, 1);
  *at = '\0';
  return (size_t)(at - top);
}

void generator_begin_set(const struct generator *generator, size_t group, uint64_t number,
                         struct working_set *set) {
  *set = (struct working_set){.number = number, .prefix_names = generator->options.prefix_names};
  set->top_size = put_top(generator, group, number, set->top);
  if (generator->workload->begin)
    generator->workload->begin(set);
  else if (generator->of_mounts < MOUNT_WORKLOADS)
    files_begin(generator->of_mounts, set);
}

static void begin_set(struct generator *generator, size_t group, uint64_t number) {
  assert(group < LONG_LIVED_GROUP);
  generator_begin_set(generator, group, number, &generator->groups[group]);
}

const struct workload *generator_workload(const struct generator *generator) {
  return generator->workload;
}

void generator_shapes(const struct generator *generator, struct shapes *shapes) {
  *shapes = (struct shapes){.workload = generator->workload};
  if (generator->workload->setup_count == 0)
    shapes_add_calls(shapes, generator->unsupported, &generator->lacking);
  else
    shapes_add_operations(shapes, &generator->lacking);
}

size_t generator_set_count(const struct generator *generator) {
  size_t count = generator->cold.set_count + generator->long_lived.set_count;
  for (size_t group = 0; group < generator->group_count; group++)
    count += generator->groups[group].number + 1;
  return count;
}

void generator_set_top(const struct generator *generator, size_t index, char top[PATH_CAPACITY]) {
  size_t group = 0;
  while (group < generator->group_count && index > generator->groups[group].number)
    index -= generator->groups[group++].number + 1;
  if (group < generator->group_count)
    put_top(generator, group, index, top);
  else if (index < generator->cold.set_count)
    put_top(generator, COLD_GROUP, index, top);
  else
    put_top(generator, LONG_LIVED_GROUP, index - generator->cold.set_count, top);
}

uint64_t generator_largest_set(const struct generator *generator) {
  return generator->largest_set > COLD_ELEMENTS_MAX ? generator->largest_set : COLD_ELEMENTS_MAX;
}

/* One client in READER_EVERY only reads. A writing client leaves a primary that has lost its quorum as soon
 * as a write times out. A read-only client stays as long as it gets responses, so it detects a primary that
 * keeps serving reads after it has been replaced. Readers neither set up working sets nor count towards their
 * rotation. */
bool generator_only_reads(const struct workload *workload, size_t client) {
  return !workload->all_clients_write && client % READER_EVERY == READER_EVERY - 1;
}

size_t workload_clients_to_cover(size_t nodes) {
  const bool last_client_is_alone = nodes % GROUP_SIZE == 1;
  return last_client_is_alone ? nodes + 1 : nodes;
}

/* Returns the working set of a client's group and stores the client's note. Creates either on first use. */
static struct working_set *set_of(struct generator *generator, size_t client, struct note **note) {
  const size_t group = client / GROUP_SIZE;
  if (group >= generator->group_count) {
    generator->groups = xrealloc(generator->groups, (group + 1) * sizeof *generator->groups);
    while (generator->group_count <= group)
      begin_set(generator, generator->group_count++, 0);
  }
  ARRAY_REACH(generator->notes, client, generator->note_count);
  *note = &generator->notes[client];
  return &generator->groups[group];
}

/* For a system that cannot create parents, generates the setup step without that option, or a mkdir of one of
 * its ancestors. */
static void draw_without_parents(struct draw *draw) {
  struct arguments *arguments = draw->arguments;
  char *path = draw->text->path, *end = strchr(path + 1, '/');
  while (end && random_chance(draw->random, 0.7))
    end = strchr(end + 1, '/');
  arguments->parents = false;
  if (!end)
    return;
  *end = '\0';
  arguments->kind = OPERATION_MKDIR;
  arguments->path = text_make(path, (size_t)(end - path));
  draw->note->above = true;
}

/* Generates a setup step that has not completed. It prefers the first one, because later steps may depend on
 * it. */
static void draw_setup(struct draw *draw, const struct workload *workload) {
  size_t step = draw->set->made_count;
  if (random_chance(draw->random, 0.5))
    step += random_below(draw->random, workload->setup_count - step);
  while (draw->set->made[step])
    step = step + 1 < workload->setup_count ? step + 1 : draw->set->made_count;
  draw->note->step = (int)step;
  draw->arguments->kind = workload->setup[step].kind;
  draw->arguments->parents = true;
  draw_path(draw, workload->setup[step].path);
  if (forms_cover(&draw->generator->lacking, draw->arguments))
    draw_without_parents(draw);
}

static void draw_anything(struct draw *draw, const struct workload *workload) {
  struct note *note = draw->note;
  *note = (struct note){.set = draw->set->number,
                        .step = -1,
                        .object = -1,
                        .other = -1,
                        .can_write = note->can_write,
                        .values = note->values,
                        .held = note->set == draw->set->number ? note->held : 0};
  *draw->arguments = (struct arguments){.kind = OPERATION_STAT};
  if (!draw->only_reads && draw->set->made_count < workload->setup_count)
    draw_setup(draw, workload);
  else
    workload->draw(draw);
}

/* Generates operations until one is allowed for this client and supported by the system. */
static void draw_allowed(struct draw *draw) {
  const struct arguments *arguments = draw->arguments;
  do
    draw_anything(draw, draw->workload);
  while (arguments->kind != OPERATION_CALL && ((draw->only_reads && operation_is_mutation(arguments->kind)) ||
                                               forms_cover(&draw->generator->lacking, arguments)));
  assert(arguments->kind == OPERATION_COMMIT_BLOCK || arguments->kind == OPERATION_BATCH ||
         arguments->path.data);
}

static bool is_within(struct text path, struct text top) {
  return top.size > 0 && text_begins(path, top) && (path.size == top.size || path.data[top.size] == '/');
}

/* Returns the number of ways, 0 to 3, in which the paths and destinations of two operations overlap. Only the
 * first item of a batch is considered. */
static unsigned count_overlaps(const struct arguments *one, const struct arguments *other) {
  if (one->item_count > 0)
    return count_overlaps(&one->items[0], other);
  if (other->item_count > 0)
    return count_overlaps(one, &other->items[0]);
  return (unsigned)(is_within(one->path, other->path) || is_within(other->path, one->path)) +
         is_within(one->destination, other->path) + is_within(other->destination, one->path);
}

/* Generates an operation that races with `other`. It picks the candidate with the most overlaps (doubled for
 * a mutation) from a random number of candidates, so that all degrees of overlap occur. The winner is then
 * generated again from its saved random state. */
static void draw_against(struct draw *draw, const struct arguments *other) {
  draw->against = other;
  uint64_t left = UINT64_C(1) << random_below(draw->random, CANDIDATE_DOUBLINGS + 1);
  struct random best = *draw->random;
  for (unsigned most = 0; left > 0; left--) {
    const struct random before = *draw->random;
    draw_allowed(draw);
    const unsigned overlaps =
        count_overlaps(draw->arguments, other) * (1 + operation_is_mutation(draw->arguments->kind));
    if (overlaps > most) {
      most = overlaps;
      best = before;
    }
  }
  struct draw again = *draw;
  again.random = &best;
  draw_allowed(&again);
}

static struct draw draw_for(struct generator *generator, size_t client, struct working_set *set,
                            struct arguments *arguments) {
  return (struct draw){.generator = generator,
                       .workload = generator->workload,
                       .unsupported = generator->unsupported,
                       .random = &generator->random,
                       .set = set,
                       .note = &generator->notes[client],
                       .arguments = arguments,
                       .text = &generator->text,
                       .client = client,
                       .only_reads = generator_only_reads(generator->workload, client)};
}

void generator_next(struct generator *generator, size_t client, struct arguments *arguments) {
  generator_next_against(generator, client, NULL, arguments);
}

void generator_next_against(struct generator *generator, size_t client, const struct arguments *other,
                            struct arguments *arguments) {
  struct note *note;
  struct working_set *set = set_of(generator, client, &note);
  const bool reader = generator_only_reads(generator->workload, client);
  const unsigned unknowns_max = generator->workload->unknowns_per_set;
  const uint64_t length = generator->options.operations_per_set ?: set->usual_length ?: generator->workload->operations_per_set ?: OPERATIONS_PER_SET_DEFAULT;
  if (!reader && (set->drawn++ == length || (unknowns_max > 0 && set->unknowns >= unknowns_max))) {
    const uint64_t turns = set->turn.number;
    begin_set(generator, client / GROUP_SIZE, set->number + 1);
    set->drawn = 1;
    set->turn.number = turns;
  }
  if (++set->operations > generator->largest_set)
    generator->largest_set = set->operations;
  struct draw draw = draw_for(generator, client, set, arguments);
  if (other)
    draw_against(&draw, other);
  else
    draw_allowed(&draw);
}

/* Only a client whose writes succeed makes cold writes, so none are wasted on followers that refuse them. */
bool generator_cold_is_due(const struct generator *generator, size_t client, int64_t now_ns) {
  return client < generator->note_count && generator->notes[client].can_write &&
         cold_is_due(&generator->cold, now_ns);
}

bool generator_next_cold(struct generator *generator, size_t client, int64_t now_ns,
                         struct arguments *arguments) {
  if (!model_stores_data(generator->model))
    return false;
  ARRAY_REACH(generator->notes, client, generator->note_count);
  struct draw draw = draw_for(generator, client, &generator->cold.set, arguments);
  draw.random = &generator->cold_random;
  cold_draw(&generator->cold, &draw, now_ns);
  return true;
}

const char *generator_take_cold_key(struct generator *generator) {
  return cold_take_key(&generator->cold, generator);
}

void generator_next_with_long_lived(struct generator *generator, size_t client, int64_t now_ns,
                                    struct arguments *arguments) {
  generator_next(generator, client, arguments);
  const enum object_kind kind = generator->model->kind;
  if (arguments->kind != OPERATION_CALL || kind == OBJECT_DIRECTORY || kind == OBJECT_ITEMS ||
      !model_stores_data(generator->model) || generator->model->has_subscriptions)
    return;
  struct draw draw = draw_for(generator, client, &generator->long_lived.set, arguments);
  draw.random = &generator->cold_random;
  draw.is_long_lived = true;
  draw.note->is_long_lived = long_lived_redraw(&generator->long_lived, &draw, now_ns);
  if (draw.note->is_long_lived && !generator_only_reads(generator->workload, client))
    generator->groups[client / GROUP_SIZE].drawn--;
}

/* Trims come by time, so that a log holds a few seconds of entries at any rate. Only a client whose writes
 * succeed sends one. */
void generator_sometimes_trim(struct generator *generator, size_t client, int64_t now_ns,
                              struct arguments *arguments) {
  if (!family_of(generator->model)->has_offsets || now_ns < generator->trim_due_ns ||
      generator->unsupported >> workload_function(generator->workload, text_of("trim")) & 1)
    return;
  struct note *note;
  struct working_set *set = set_of(generator, client, &note);
  struct draw draw =
      draw_for(generator, client, note->is_long_lived ? &generator->long_lived.set : set, arguments);
  draw.random = &generator->cold_random;
  if (generator->trim_due_ns == 0)
    generator->trim_due_ns = now_ns + TRIM_INTERVAL_MIN_MS * NS_PER_MS;
  else if (note->can_write && workload_is_write(arguments) && logs_replace_by_trim(&draw))
    generator->trim_due_ns =
        now_ns + random_between(draw.random, TRIM_INTERVAL_MIN_MS, TRIM_INTERVAL_MAX_MS) * NS_PER_MS;
}

/* A group that has made no call has no set, and the key "" no entries. */
struct subscription generator_subscription(const struct generator *generator, size_t client, int object) {
  const size_t group = client / GROUP_SIZE;
  return group < generator->group_count ? logs_subscription(&generator->groups[group], client, object)
                                        : (struct subscription){""};
}

void generator_freeze_last_writes(struct generator *generator) {
  if (!workload_overwrites(generator->workload))
    return;
  for (size_t group = 0; group < generator->group_count; group++) {
    struct working_set *set = &generator->groups[group];
    if (set->last_written < 0)
      continue;
    memcpy(set->frozen_key, set->keys[set->last_written], KEY_CAPACITY);
    memcpy(set->keys[set->last_written], cold_take_key(&generator->cold, generator), KEY_CAPACITY);
    set->versions[set->last_written] = 0;
    set->last_written = -1;
  }
}

void generator_leave_frozen_keys(struct generator *generator) {
  for (size_t group = 0; group < generator->group_count; group++)
    generator->groups[group].frozen_key[0] = '\0';
}

/* A user's model may have a function of that name too, and that of the model etcd takes an object. */
bool workload_is_transaction(const struct arguments *operation) {
  return operation->kind == OPERATION_CALL && operation->role == CALL_BY_NAME &&
         text_equal(operation->function, text_of(TRANSACTION_FUNCTION)) &&
         !(operation->value.data && *operation->value.data == '{');
}

bool workload_is_write(const struct arguments *operation) {
  static const char append[] = "\"append\"", write[] = "[\"w\"";
  if (workload_is_transaction(operation))
    return operation->value.data &&
           (memmem(operation->value.data, operation->value.size, append, strlen(append)) ||
            memmem(operation->value.data, operation->value.size, write, strlen(write)));
  return operation->kind == OPERATION_CALL ? !call_answers(operation)
                                           : operation_is_mutation(operation->kind);
}

bool workload_is_recorded_write(const struct operation *operation) {
  const struct arguments arguments = operation_arguments(operation);
  return workload_is_write(&arguments);
}

/* Identifies the requests that generator_leave_out() treats as one. */
static uint64_t support_key(const struct generator *generator, const struct arguments *request) {
  return request->kind == OPERATION_CALL && !family_of(generator->model)->has_steps
             ? checksum(request->function.data, request->function.size)
             : workload_form(generator->workload, request);
}

bool generator_lacks_forms(const struct generator *generator) {
  return generator->lacking.size > 0;
}

bool generator_lacks(const struct generator *generator, const struct arguments *request) {
  return generator_lacks_forms(generator) &&
         forms_cover_form(&generator->lacking, workload_form(generator->workload, request));
}

void generator_learn(struct generator *generator, size_t client, const struct arguments *arguments,
                     enum outcome outcome, const struct answer *answer) {
  const struct workload *workload = generator->workload;
  struct note *note;
  struct working_set *set = set_of(generator, client, &note);
  cold_learn(&generator->cold, note, arguments, outcome);
  if (outcome == OUTCOME_OK)
    hash_table_add(&generator->supported, sizeof(uint64_t), support_key(generator, arguments));
  if (workload_is_write(arguments))
    note->can_write = outcome == OUTCOME_OK;
  if (note->is_long_lived && !note->cold && workload->learn && outcome != OUTCOME_INFO)
    workload->learn(&generator->long_lived.set, note, arguments, outcome, answer);
  if (note->cold || note->is_long_lived || note->set != set->number || note->above)
    return;
  /* Do not count a failed call towards the rotation. During an outage thousands are refused, and the same
   * keys must still be in use afterwards. A lock held by another client, a declared error and an error of the
   * model posix are normal responses. */
  if (arguments->kind == OPERATION_CALL && outcome == OUTCOME_FAIL &&
      !generator_only_reads(generator->workload, client) && set->drawn > 0 &&
      !text_equal(answer->value, text_of(LOCK_REFUSED)) && answer->code != ANSWER_DECLARED &&
      !(generator->model->kind == OBJECT_DIRECTORY &&
        model_checks_error(generator->model, arguments->function, answer->value)))
    set->drawn--;
  if (outcome == OUTCOME_INFO && workload_is_write(arguments))
    set->unknowns++;
  if (arguments->kind == OPERATION_CALL)
    learn_locks(note, arguments, outcome, answer);
  if (note->step < 0) {
    if (workload->learn && (outcome == OUTCOME_OK || outcome == OUTCOME_FAIL))
      workload->learn(set, note, arguments, outcome, answer);
    return;
  }
  if (outcome == OUTCOME_OK || (outcome == OUTCOME_FAIL && answer->code == ANSWER_EXISTS))
    set->made[note->step] = true;
  while (set->made_count < workload->setup_count && set->made[set->made_count])
    set->made_count++;
}

void generator_leave_stuck_set(struct generator *generator, size_t client, const struct arguments *arguments,
                               enum outcome outcome, const struct answer *answer, int64_t now_ns) {
  struct note *note;
  struct working_set *set = set_of(generator, client, &note);
  const bool is_lock = arguments->kind == OPERATION_CALL && generator->model->kind == OBJECT_LOCK;
  const bool counts = is_lock ? outcome == OUTCOME_OK || text_equal(answer->value, text_of(LOCK_REFUSED))
                              : arguments->kind != OPERATION_CALL && operation_is_mutation(arguments->kind);
  if (!counts || note->cold || note->set != set->number)
    return;
  if (outcome == OUTCOME_OK)
    set->failures = 0;
  else if (set->failures++ == 0)
    set->failing_since_ns = now_ns;
  else if (set->failures >= STUCK_FAILURES &&
           now_ns - set->failing_since_ns >= (is_lock ? STUCK_LOCKS_NS : STUCK_NS))
    begin_set(generator, client / GROUP_SIZE, set->number + 1);
}

static int leave_out_call(struct generator *generator, struct text function, struct error *error) {
  const int place = workload_function(generator->workload, function);
  if (place >= 0)
    generator->unsupported |= 1u << place;
  return workload_is_exhausted(generator->workload, generator->unsupported)
             ? error_set(error, ERR_UNSUPPORTED, "the client supports no function of the model %s",
                         generator->workload->description.name)
             : 0;
}

int generator_leave_out(struct generator *generator, const struct arguments *args, struct error *error) {
  const bool is_needed = args->kind != OPERATION_CALL && workload_needs(args);
  if (!is_needed && hash_table_find(&generator->supported, sizeof(uint64_t), support_key(generator, args)))
    return 0;
  const uint32_t form = workload_form(generator->workload, args);
  const bool is_transaction = family_of(generator->model)->has_steps;
  if (is_transaction && lists_is_single_step(form))
    return error_set(
        error, ERR_UNSUPPORTED,
        "the client does not support the transaction %.*s, but the model %s needs those of one step",
        (int)args->value.size, args->value.data, generator->workload->description.name);
  if (args->kind == OPERATION_CALL && !is_transaction)
    return leave_out_call(generator, args->function, error);
  if (is_needed)
    return error_set(error, ERR_UNSUPPORTED,
                     "the client does not support %s, but the model fs needs mkdir, create and stat",
                     operation_name(args->kind));
  forms_add(&generator->lacking, form);
  return 0;
}
