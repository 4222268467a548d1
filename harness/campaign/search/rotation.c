#include "harness/campaign/search/rotation.h"

#include "harness/cluster/nemesis/availability.h"
#include "harness/common/document.h"
#include "harness/judge/features/features.h"
#include "harness/judge/situations/situations.h"

static_assert((int)MOUNT_WORKLOADS <= (int)MODEL_COUNT, "struct rotation must hold the workloads of mounts");

#define FOR_EACH_WORKLOAD(at, rotation)                                                                      \
  for (__typeof__ (&(rotation)->workloads[0])(at) = (rotation)->workloads;                                   \
       (at) < (rotation)->workloads + (rotation)->count; (at)++)

bool rotation_has_models(const struct settings *settings) {
  return settings->cluster.system->models.count > 1 && settings->search_ns > 0 && !settings->given.workload;
}

static struct words left_out_names(const struct settings *settings) {
  struct words names = {0};
  for (size_t i = 0; i < settings->leave_out.count; i++)
    availability_split(settings->leave_out.items[i], &names);
  return names;
}

static int check_name(const struct settings *settings, const char *model, const char *name,
                      struct error *error) {
  return settings_check_workload(settings->cluster.system, model, (const char *const[]){name, NULL}, error);
}

/* A function that the model cannot do without counts too, so that leaving it out is refused. */
static bool has_name(const struct settings *settings, const char *model, const char *name) {
  struct settings whole = *settings;
  struct shapes shapes;
  whole.workload = model;
  whole.leave_out = (struct flag_list){0};
  settings_shapes(&whole, &shapes);
  return shape_named(&shapes, name) != 0 || check_name(settings, model, name, NULL) == 0;
}

struct rotation rotation_begin(const struct settings *settings) {
  const struct words *models = &settings->cluster.system->models;
  struct words names = left_out_names(settings);
  struct rotation rotation = {0};
  for (enum mount_workload workload = 0; workload < MOUNT_WORKLOADS; workload++)
    if (mounts_searched_workloads(settings) >> workload & 1)
      rotation.workloads[rotation.count++].name = mount_workloads[workload].name;
  for (size_t i = 0; rotation_has_models(settings) && i < models->count; i++) {
    assert(rotation.count < ARRAY_SIZE(rotation.workloads));
    struct rotated *workload = &rotation.workloads[rotation.count++];
    workload->name = models->items[i];
    for (size_t k = 0; k < names.count; k++)
      if (has_name(settings, workload->name, names.items[k]))
        words_add(&workload->left_out, "%s", names.items[k]);
  }
  words_free(&names);
  /* The workloads of mounts keep their order, because the later ones depend on the result of `lock`. */
  if (rotation_has_models(settings))
    rotation.first = (settings->seeds ? settings->first_seed : (uint64_t)settings->seed) % rotation.count;
  return rotation;
}

void rotation_free(struct rotation *rotation) {
  FOR_EACH_WORKLOAD (at, rotation)
    words_free(&at->left_out);
}

int rotation_check(const struct settings *settings, struct error *error) {
  const struct system_description *system = settings->cluster.system;
  if (!rotation_has_models(settings))
    return settings_check_workload(system, settings_recorded_workload(settings), settings->leave_out.items,
                                   error);
  struct words names = left_out_names(settings);
  struct rotation rotation = rotation_begin(settings);
  int status = names.count < FLAG_LIST_MAX
                   ? 0
                   : error_set(error, ERR_BAD_INPUT, "--leave-out has too many names: name each once");
  for (size_t k = 0; k < names.count && status == 0; k++) {
    bool suits = false;
    FOR_EACH_WORKLOAD (at, &rotation)
      suits |= has_name(settings, at->name, names.items[k]);
    status = suits ? 0 : check_name(settings, system->model, names.items[k], error);
  }
  FOR_EACH_WORKLOAD (at, &rotation)
    status =
        status ?: settings_check_workload(system, at->name, (const char *const *)at->left_out.items, error);
  rotation_free(&rotation);
  words_free(&names);
  return status;
}

bool rotation_has_tried_all(const struct rotation *rotation) {
  FOR_EACH_WORKLOAD (at, rotation)
    if (!at->is_dropped && at->runs == 0)
      return false;
  return true;
}

void rotation_apply(const struct rotation *rotation, size_t index, struct settings *settings) {
  if (rotation->count == 0)
    return;
  assert(index < rotation->count);
  const struct rotated *own = &rotation->workloads[index];
  settings->workload = own->name;
  if (rotation_has_models(settings))
    settings->consistency = settings_level_of(settings, own->name);
  const enum consistency_level own_level = model_own_level(model_traits(text_of(own->name)));
  if (own_level && own_level == settings->consistency.level) /* The flag is for the other models. */
    settings->consistency_name = NULL;
  struct flag_list *left_out = &settings->leave_out;
  if (rotation_has_models(settings))
    for (*left_out = (struct flag_list){0}; left_out->count < own->left_out.count; left_out->count++)
      left_out->items[left_out->count] = own->left_out.items[left_out->count];
  else if (rotation->has_broken_locks && mounts_workload(settings) > MOUNT_LOCK &&
           left_out->count + 1 < ARRAY_SIZE(left_out->items))
    left_out->items[left_out->count++] = "fcntl";
}

struct words rotation_shape_names(const struct settings *settings) {
  struct words names = {0};
  struct rotation rotation = rotation_begin(settings);
  for (size_t i = 0; i == 0 || i < rotation.count; i++) {
    struct settings own = *settings;
    struct shapes shapes;
    rotation_apply(&rotation, i, &own);
    settings_shapes(&own, &shapes);
    situations_add_shape_names(&shapes, &names);
  }
  rotation_free(&rotation);
  return names;
}

static bool subscribes(const struct rotated *workload) {
  return model_traits(text_of(workload->name))->has_subscriptions;
}

/* Returns a negative number if `a` should come before `b`. */
static int compare_turns(const struct rotated *a, const struct rotated *b, size_t episode, bool lasts_long) {
  const int in_episode = COMPARE(a->runs_in_episode[episode], b->runs_in_episode[episode]),
            by_kind = lasts_long ? COMPARE(subscribes(b), subscribes(a)) : 0;
  return in_episode ?: by_kind ?: COMPARE(a->runs, b->runs);
}

void rotation_choose(const struct rotation *rotation, size_t episode, bool lasts_long,
                     struct settings *settings) {
  assert(episode < STRATEGY_EPISODES);
  const struct rotated *best = NULL;
  for (size_t i = 0; i < rotation->count; i++) {
    const struct rotated *at = &rotation->workloads[(rotation->first + i) % rotation->count];
    if (!at->is_dropped && (!best || compare_turns(at, best, episode, lasts_long) < 0))
      best = at;
  }
  if (best)
    rotation_apply(rotation, (size_t)(best - rotation->workloads), settings);
}

static bool may_trim(const struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  const char *model = system->models.count > 1 && system_lists_model(system, settings->workload)
                          ? settings->workload
                          : system->model;
  return system->retention.is_requested && family_of(model_traits(text_of(model)))->has_offsets;
}

void rotation_alternate_trims(const struct rotation *rotation, size_t episode, bool begins_without,
                              struct settings *settings) {
  struct flag_list *left_out = &settings->leave_out;
  const bool is_first_kind = rotation->trimmable_runs[episode] % 2 == 0;
  if (may_trim(settings) && is_first_kind == begins_without &&
      left_out->count + 1 < ARRAY_SIZE(left_out->items))
    left_out->items[left_out->count++] = "trim";
}

/* Returns NULL if there is no choice. */
static struct rotated *workload_of(struct rotation *rotation, const struct settings *settings) {
  FOR_EACH_WORKLOAD (at, rotation)
    if (strcmp(at->name, settings->workload) == 0)
      return at;
  assert(rotation->count == 0);
  return NULL;
}

bool rotation_drop_unsupported(struct rotation *rotation, const struct settings *settings,
                               const json_t *result) {
  struct rotated *own = workload_of(rotation, settings);
  if (!own || own->has_ended || !document_boolean(result, "unsupported", false))
    return false;
  FOR_EACH_WORKLOAD (at, rotation)
    own->is_dropped |= at != own && !at->is_dropped;
  return own->is_dropped;
}

void rotation_count(struct rotation *rotation, size_t episode, const struct settings *settings, int change) {
  rotation->trimmable_runs[episode] += may_trim(settings) ? change : 0;
  struct rotated *own = workload_of(rotation, settings);
  if (!own)
    return;
  own->runs += change;
  own->runs_in_episode[episode] += change;
}

void rotation_record(struct rotation *rotation, size_t episode, const struct settings *settings,
                     const json_t *result, bool is_conclusive) {
  struct rotated *own = workload_of(rotation, settings);
  rotation_count(rotation, episode, settings, 1);
  if (!own)
    return;
  own->has_ended = true;
  own->has_concluded |= is_conclusive;
  const json_t *locks = situations_find(json_object_get(result, "features"), FEATURE_OF_FCNTL);
  rotation->has_broken_locks |= strcmp(document_string(locks, "result", ""), "violated") == 0 &&
                                json_object_size(json_object_get(result, "faults")) == 0;
}

const char *rotation_doubtful_workload(const struct rotation *rotation) {
  FOR_EACH_WORKLOAD (at, rotation)
    if (at->has_ended && !at->has_concluded)
      return at->name;
  return NULL;
}
