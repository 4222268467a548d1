/* availability.c: decides which faults a cluster supports (see availability.h). */
#include "harness/cluster/nemesis/availability.h"

#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "histories/histories.h"
#include "nemesis/schedule/rounds/round.h"

json_t *availability_survey(struct cluster *cluster) {
  json_t *unavailable = json_object();
  /* The owner sets the real interface once the nodes run. */
  cluster_set_members_interface(cluster, &(struct members_interface){0});
  for (const struct fault_description *fault = fault_list(); fault->name; fault++) {
    struct error why = {0};
    if (nemesis_cannot_inject(cluster, fault->name, &why))
      json_object_set_new(unavailable, fault->name, document_text(why.message));
  }
  cluster_set_members_interface(cluster, NULL);
  return unavailable;
}

/* ---- Lists and sets of faults ---- */

void availability_split(const char *list, struct words *words) {
  char *copy = xstrdup(list), *state = NULL;
  for (char *word = strtok_r(copy, ", ", &state); word; word = strtok_r(NULL, ", ", &state))
    if (strcmp(word, "none") != 0)
      words_add(words, "%s", word);
  free(copy);
}

/* Appends the fault names in front of the '=' of every --fault-every value. These values do not depend on the
 * seed, so callers treat "swarm" as "all". */
static void split_paces(const struct nemesis_options *options, struct words *words) {
  for (size_t i = 0; options->paces && options->paces[i]; i++) {
    char *list = xstrdup(options->paces[i]);
    *strrchr(list, '=') = '\0';
    availability_split(list, words);
    free(list);
  }
}

static const char *without_swarm(const char *word) {
  return strcmp(word, "swarm") == 0 ? "all" : word;
}

unsigned availability_pace_needs(const struct nemesis_options *options) {
  struct words words = {0};
  unsigned needs = 0;
  split_paces(options, &words);
  availability_split(options->follow_ups ?: "none", &words);
  for (size_t i = 0; i < words.count; i++)
    needs |= fault_list_needs(without_swarm(words.items[i]), 0);
  words_free(&words);
  return needs;
}

/* A simulated disk shows compactions, but slows the load, and a system without disk faults may not suit it.
 */
unsigned availability_round_needs(const struct nemesis_options *options) {
  struct round_plan plan;
  if (!options->rounds || round_plan_parse(options->rounds, &plan, NULL) != 0)
    return 0;
  bool watches = (fault_list_needs(options->families, 0) & CAPABILITY_BIT(CAN_DISK)) &&
                 round_plan_awaits_snapshots(&plan);
  for (size_t i = 0; i < plan.count; i++)
    watches |= plan.rounds[i].of[ROUND_END] == END_SNAPSHOT;
  return watches ? CAPABILITY_BIT(CAN_DISK) | CAPABILITY_BIT(CAN_PLACES) : 0;
}

struct fault_set {
  const struct fault_description *faults[FAULTS_MAX];
  size_t count;
};

static struct fault_set set_of(const char *list, uint64_t seed) {
  struct fault_set set;
  set.count = fault_list_select(list, seed, set.faults);
  return set;
}

static bool set_has(const struct fault_set *set, const struct fault_description *fault) {
  for (size_t i = 0; i < set->count; i++)
    if (strcmp(set->faults[i]->name, fault->name) == 0)
      return true;
  return false;
}

static void set_add(struct fault_set *set, const struct fault_description *fault) {
  if (!set_has(set, fault))
    set->faults[set->count++] = fault;
}

/* ---- Refusals ---- */

struct check {
  json_t *unavailable; /* the result of availability_survey() */
  json_t *refusals;
  struct fault_set requested; /* all faults from --nemesis, --fault-every and the schedule */
};

static const char *reason_of(const struct check *check, const struct fault_description *fault) {
  return document_string(check->unavailable, fault->name, NULL);
}

static bool has_available(const struct check *check, const struct fault_set *set, const char *family) {
  for (size_t i = 0; i < set->count; i++)
    if (strcmp(set->faults[i]->family, family) == 0 && !reason_of(check, set->faults[i]))
      return true;
  return false;
}

/* Appends a refusal and returns it. */
static json_t *refuse(struct check *check, const struct fault_description *fault, const char *reason) {
  json_t *refusal =
      json_pack("{s:I, s:s, s:s, s:[], s:s, s:b}", "number", (json_int_t)json_array_size(check->refusals) + 1,
                "fault", fault->name, "family", fault->family, "targets", "reason", reason, "lacking", true);
  json_array_append_new(check->refusals, refusal);
  return refusal;
}

static void check_entry(void *context, size_t entry, const struct fault_description *fault, bool optional,
                        const char *obstacle) {
  struct check *check = context;
  set_add(&check->requested, fault);
  const char *reason = reason_of(check, fault) ?: obstacle;
  if (!optional && reason)
    document_set(refuse(check, fault, reason), "told", entry);
}

/* `word` names a fault, a family or a mix. Adds a refusal for it if none of its faults in `planned` can be
 * injected. An unavailable fault causes no refusal if another planned fault of its family is available,
 * because the planner substitutes that one. */
static void check_word(struct check *check, const char *word, const struct fault_set *planned) {
  const struct fault_set named = strcmp(word, "swarm") == 0 ? *planned : set_of(word, 0);
  const struct fault_description *skipped = NULL;
  for (size_t i = 0; i < named.count; i++) {
    const struct fault_description *fault = named.faults[i];
    if (!set_has(planned, fault))
      continue;
    if (!reason_of(check, fault))
      return;
    if (!skipped && !has_available(check, planned, fault->family))
      skipped = fault;
  }
  if (skipped)
    json_object_set_new(refuse(check, skipped, reason_of(check, skipped)), "requested", json_string(word));
}

/* A swarm draws from the available faults of its list, so it is refused only if there are none. */
static void check_swarm(struct check *check, const struct words *words) {
  struct fault_set listed = {0};
  for (size_t i = 0; i < words->count; i++) {
    if (words->count > 1 && catalogue_is_swarm(words->items[i]))
      continue;
    const struct fault_set named = set_of(without_swarm(words->items[i]), 0);
    for (size_t k = 0; k < named.count; k++)
      set_add(&listed, named.faults[k]);
  }
  check_word(check, "swarm", &listed);
}

static void check_words(struct check *check, const struct nemesis_options *options, const char *required) {
  const struct fault_set planned = set_of(options->families, options->seed);
  struct words words = {0}, paced = {0};
  for (size_t i = 0; i < planned.count; i++)
    set_add(&check->requested, planned.faults[i]);
  availability_split(required, &words);
  if (catalogue_is_swarm(required))
    check_swarm(check, &words);
  else
    for (size_t i = 0; i < words.count; i++)
      check_word(check, words.items[i], &planned);
  split_paces(options, &paced);
  for (size_t i = 0; i < paced.count; i++) {
    const struct fault_set own = set_of(without_swarm(paced.items[i]), 0);
    check_word(check, paced.items[i], &own);
    for (size_t k = 0; k < own.count; k++)
      set_add(&check->requested, own.faults[k]);
  }
  words_free(&words);
  words_free(&paced);
}

/* ---- The notice ---- */

/* Returns a line that names the requested faults that are unavailable, or NULL if there are none. It names a
 * whole family if none of the family's faults is available. To stay short, it gives the reason only
 * if that is the same for all faults. */
static char *make_notice(const struct check *check) {
  json_t *names = json_object(), *value;
  const char *reason = NULL, *name, *separator = "";
  bool one_reason = true;
  for (size_t i = 0; i < check->requested.count; i++) {
    const struct fault_description *fault = check->requested.faults[i];
    const char *own = reason_of(check, fault);
    if (!own)
      continue;
    one_reason = one_reason && (!reason || strcmp(reason, own) == 0);
    reason = own;
    const struct fault_set family = set_of(fault->family, 0);
    name = has_available(check, &family, fault->family) ? fault->name : fault->family;
    json_object_set_new(names, name, json_true());
  }
  struct bytes text = {0};
  if (reason) {
    bytes_append_format(&text, "continuing without ");
    json_object_foreach(names, name, value) {
      bytes_append_format(&text, "%s%s", separator, name);
      separator = ", ";
    }
    bytes_append_format(
        &text, ": %s", one_reason ? reason : "they cannot be injected (assay doctor shows causes and fixes)");
  }
  json_decref(names);
  return (char *)text.data;
}

/* ---- The interface ---- */

int availability_check(struct cluster *cluster, const struct nemesis_options *options, const char *required,
                       struct availability *found, struct error *error) {
  struct check check = {.unavailable = availability_survey(cluster), .refusals = json_array()};
  int status = 0;
  if (options->schedule)
    status = nemesis_schedule_visit(options->schedule, cluster, check_entry, &check, error);
  check_words(&check, options, required);
  *found = (struct availability){.refusals = check.refusals, .notice = make_notice(&check)};
  json_decref(check.unavailable);
  return status;
}

void availability_free(struct availability *found) {
  json_decref(found->refusals);
  free(found->notice);
}

int availability_record(const struct availability *found, const struct system_description *system,
                        const char *path, struct error *error) {
  struct history_writer *writer;
  int status = history_writer_open(path, system->model, NULL, &writer, error);
  if (status != 0)
    return status;
  for (size_t i = 0; status == 0 && i < json_array_size(found->refusals); i++) {
    char *value = json_dumps(json_array_get(found->refusals, i), JSON_COMPACT);
    status = history_write_nemesis(writer, false, "skip", value, time_monotonic_ns(), error);
    free(value);
  }
  const int closed = history_writer_close(writer, status == 0 ? error : NULL);
  return status != 0 ? status : closed;
}
