/* situations.c: the table of situations, and --require. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "harness/judge/assertions.h"
#include "harness/judge/situations/internal.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/requested.h"
#include "harness/settings/mounts.h"

/* What the settings must allow for a situation to apply. */
enum {
  FAULTS = 1,
  NODES = 2,
  CLIENTS = 4,
  DATA = 8,
  OBJECTS = 16,
  FILE_DATA = 32,
  LISTINGS = 64,
  LARGE = 128,
  POINTS = 256,
  CALLS = 512,
  CHOSEN = 1024,
  GENERATED = 2048
};

/* What may follow the name and a colon. */
enum part { NO_PART, NODE_PART, FAULT_PART, NAME_PART };

/* The first essential row that is missed gives the headline of a vacuous run, so causes precede effects. */
static const struct situation {
  const char *name, *description;
  situation_counter *count; /* NULL if only recorded histories have it */
  unsigned needs;
  enum part part;
  situation_counter *count_recorded; /* NULL if a history alone does not show it */
} situations[] = {
    {"operations", "successful operations", count_operations},
    {"failover", "changes of the leader during a fault", count_failovers, FAULTS | NODES, FAULT_PART},
    {NULL, NULL, count_shapes}, /* The workload names these. */
    {"call", "successful calls of a function that the client chose", count_chosen_calls, CHOSEN, NAME_PART},
    {"error", "failures with an error that the model or the description declares", count_declared_errors, 0,
     NAME_PART},
    {"list:pages", "successful listings of several pages", count_paged_listings, LISTINGS},
    {"readdir:pages", "successful listings of several pages", count_paged_listings, LARGE},
    {"data-read", "reads that returned data during the load", count_data_reads, DATA, NODE_PART},
    {"fault", "faults that took effect", count_faults, FAULTS, FAULT_PART},
    {"required-faults", "faults that took effect, out of those and the required ones", count_required_faults,
     FAULTS},
    {"rounds", "rounds that reached their end, out of those listed", count_rounds, FAULTS},
    {"upgrade", "nodes that were upgraded, out of all", count_upgrades, FAULTS},
    {"shared-keys", "clients that may share a key", count_shared_keys, NODES},
    {"writes", "successful writes", count_writes, .count_recorded = count_recorded_writes},
    {"reads", "reads with a result that can be checked", .count_recorded = count_recorded_reads},
    {"exposed-writes", "successful writes before the last heal", count_exposed_writes, FAULTS},
    {"checked", "operations with a result that can be checked", count_checked,
     .count_recorded = count_recorded_results},
    {"final-read", "items that the final read covered", count_final_read,
     .count_recorded = count_recorded_final_read},
    {"read-keys", "written keys for which the client chose a final read", count_read_keys, CHOSEN | DATA},
    {"strict-model", "whether the model rejects the reads without the writes", count_strict_model, CHOSEN},
    {"file-data", "files that were read back", count_file_data, FILE_DATA},
    {"old-read", "reads after an upgrade of data from before it", count_old_reads, FAULTS | DATA},
    {"mixed-write", "mixes of builds under which a write succeeded, out of all", count_mixed_writes, FAULTS},
    {"rejoin", "nodes that took part again after the faults, out of all", count_rejoins, FAULTS},
    {"spare-lead", "spare nodes that became the primary", count_spare_leads, FAULTS},
    {"second-write", "writes to a key that held data", count_second_writes, DATA | OBJECTS | GENERATED},
    {"removal", "successful operations that remove data", count_removals, FAULTS | DATA | CALLS | GENERATED},
    {"non-idempotent", "successful writes that would show if they were applied twice", count_non_idempotent,
     FAULTS | DATA | CALLS | GENERATED},
    {"shared-write", "writes to a key that another client wrote last", count_shared_writes, CLIENTS},
    {"shared-read", "reads of another client's write", count_shared_reads, CLIENTS | DATA},
    {"replicated-read", "reads of a write at another node", count_replicated_reads, NODES | DATA, NODE_PART},
    {"fault-write", "successful writes from the first fault to the last heal", count_fault_writes, FAULTS},
    {"fault-read", "successful reads from the first fault to the last heal", count_fault_reads,
     FAULTS | DATA},
    {"restart-read", "reads of data from before the node's restart", count_restart_reads, FAULTS | DATA},
    {"follow-up", "faults that hit a node soon after another fault or an election", count_follow_ups, FAULTS},
    {"far-behind", "rounds in which an absent node was seen to need a snapshot", count_far_behind,
     FAULTS | NODES},
    {"disk-data", "most targets of one disk fault that used $DATA under load", count_disk_data, FAULTS},
    {"places", "places at which a node crashed, out of those seen", count_crash_places, FAULTS | POINTS},
    {"compaction", "renames and removals of data files at which a serving node crashed", count_compactions,
     FAULTS | POINTS},
    {"torn-write", "writes of which a power loss kept only a part", count_torn_writes, FAULTS},
    {"torn-sync", "files with a write that was torn during their sync", count_torn_syncs, FAULTS},
    {"failed-sync-loss", "power losses of a node after a failed sync", count_failed_sync_losses, FAULTS},
    {ASSERTION_SITUATION, "times that the system reported reaching its own assertion", count_assertions, 0,
     NAME_PART},
    {"overlap", "overlaps with a write on one key", count_overlaps, CLIENTS},
};

static int64_t serving_nodes(const struct settings *settings) {
  return (int64_t)system_serving_nodes(settings->cluster.system, (size_t)settings->cluster.nodes);
}

static bool lists_pages(const struct settings *settings) {
  struct shapes shapes = {0};
  if (settings->cluster.system->probe)
    settings_shapes(settings, &shapes);
  return shape_named(&shapes, "list") != 0;
}

static void note_crash_point(void *context, const char *word) {
  *(bool *)context |= text_begins(text_of(word), text_of(CRASH_POINT));
}

static bool may_have_crash_points(const struct settings *settings) {
  bool is_named = false;
  requested_visit(settings, note_crash_point, &is_named);
  return is_named || settings->schedule || settings->search_ns > 0;
}

/* Returns true if a model of the run, or of any run of the search, has calls that are chosen or not, as
 * given. */
static bool may_use_model(const struct settings *settings, bool is_chosen) {
  const struct system_description *system = settings->cluster.system;
  bool may = model_is_chosen(system->model) == is_chosen;
  for (size_t i = 0; settings->search_ns > 0 && !settings->given.workload && i < system->models.count; i++)
    may |= model_is_chosen(system->models.items[i]) == is_chosen;
  return may;
}

/* Returns why the settings rule the situation out, or NULL. */
static const char *obstacle_to(const struct situation *situation, const struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  const struct model_entry *model = model_traits(text_of(system->model));
  const struct {
    unsigned need;
    bool is_lacking;
    const char *reason;
  } obstacles[] = {
      {FAULTS, !requested_any_fault(settings), "the run has no faults"},
      {POINTS, !may_have_crash_points(settings), "--nemesis has no crash-point"},
      {NODES, !settings->delegated && serving_nodes(settings) < 2, "only one node serves clients"},
      {CLIENTS, settings->clients <= settings->client_processes, "each key has only one client"},
      {DATA, !model_stores_data(model), "locks and ids store no data"},
      {CHOSEN, !may_use_model(settings, true), "the client does not choose the calls of this model"},
      {GENERATED, !may_use_model(settings, false), "Assay does not know what the client's own calls do"},
      {OBJECTS, system->file_system, "it is not counted for the model fs"},
      {CALLS, system->file_system || system->has_mounts, "it is not counted for file systems"},
      {FILE_DATA, !settings_writes_data(settings), "only the workload data writes file data"},
      {LISTINGS, (situation->needs & LISTINGS) && !lists_pages(settings),
       "only the function list of the built-in S3 client has pages"},
      {LARGE, !mounts_list_pages(settings),
       "only the function readdir of the built-in client posix has pages"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(obstacles); i++)
    if ((situation->needs & obstacles[i].need) && obstacles[i].is_lacking)
      return obstacles[i].reason;
  return NULL;
}

/* ---- Counting ---- */

void census_add(struct census *census, struct situation_row row, const char *format, ...) {
  assert(census->name && row.count >= 0);
  char name[320], reason[3000];
  snprintf(name, sizeof name, "%s%s%s", census->name, row.part ? ":" : "", row.part ?: "");
  if (situations_find(census->rows, name))
    return;
  bool is_required = false;
  for (size_t i = 0; i < census->required.count; i++)
    is_required |= (strcmp(census->required.items[i], "all") == 0 && !row.is_optional) ||
                   strcmp(census->required.items[i], name) == 0;
  if (is_required && row.minimum == 0)
    row.minimum = 1;
  if (strict_allows(census->strict, name) || (row.code && strict_allows(census->strict, row.code)))
    row.is_essential = false;
  json_t *added = json_pack("{s:s, s:s, s:I, s:I, s:b, s:b, s:b}", "name", name, "description",
                            census->description, "count", (json_int_t)row.count, "minimum",
                            (json_int_t)row.minimum, "reached", row.count >= row.minimum, "essential",
                            row.is_essential || is_required, "required", is_required);
  if (row.is_optional)
    json_object_set_new(added, "outside_all", json_true());
  if (row.code && row.is_essential && !is_required)
    json_object_set_new(added, "code", json_string(row.code));
  va_list arguments;
  va_start(arguments, format);
  text_vformat(reason, sizeof reason, format, arguments);
  va_end(arguments);
  if (row.count < row.minimum)
    json_object_set_new(added, "reason", document_text(reason));
  json_array_append_new(census->rows, added);
}

void census_add_required(struct census *census, const char *situation, const char *reason) {
  for (size_t i = 0; i < census->required.count; i++) {
    census->name = census->required.items[i];
    if (situation_is_within(census->name, situation))
      census_add(census, (struct situation_row){0}, "%s", reason);
  }
}

static const char *reason_of_absence(const struct situation *situation) {
  if (situation->count == count_assertions)
    return "no node or client has declared or reached such an assertion, and the description has no log-sometimes of that name";
  return situation->part == NAME_PART ? "the run has no function or declared error of that name"
                                      : "the run's faults and nodes gave it no chance";
}

json_t *situations_count(const struct run_evidence *evidence) {
  struct census census = {evidence, evidence->settings, .strict = &evidence->settings->strict,
                          .rows = json_array()};
  if (!evidence->statistics)
    return census.rows;
  assert(evidence->history && evidence->strength && evidence->traffic);
  census.required = words_of_lists(evidence->settings->required.items);
  for (const struct situation *at = situations; at < situations + ARRAY_SIZE(situations); at++) {
    census.name = at->name;
    census.description = at->description;
    if (at->count && !obstacle_to(at, evidence->settings))
      at->count(&census);
    if (at->name)
      census_add_required(&census, at->name, reason_of_absence(at));
  }
  words_free(&census.required);
  return census.rows;
}

static void reject_gaps(const struct strictness *strict, struct check_result *result) {
  struct words codes = {0};
  struct bytes list = {0}, reason = {0};
  const char *first_gap = NULL; /* Of those that need no --strict */
  for (size_t i = 0; i < result->warnings.count; i++) {
    const struct warning_kind *kind = warning_kind_of(result->warnings.codes[i]);
    if (strict_kind_of(strict, kind) == LINE_NOTE)
      continue;
    if (!first_gap && kind->line == LINE_GAP)
      first_gap = result->warnings.all[i];
    if (words_have(&codes, kind->code))
      continue;
    words_add(&codes, "%s", kind->code);
    bytes_append_format(&list, "%s%s", list.size > 0 ? "," : "", kind->code);
  }
  if (first_gap)
    bytes_append_format(
        &reason,
        "no violation was found, but the history shows too little\nGap: %s\nassay check --allow %s accepts that",
        first_gap, (const char *)list.data);
  else if (list.size > 0)
    bytes_append_format(&reason,
                        "no violation was found, but --strict rejects a weakened pass; --allow %s accepts it",
                        (const char *)list.data);
  if (reason.size > 0)
    checked_make_vacuous(result, (const char *)reason.data);
  words_free(&codes);
  bytes_free(&list);
  bytes_free(&reason);
}

void situations_judge_recorded(struct checked *checked, const struct strictness *strict) {
  struct census census = {.checked = checked, .strict = strict, .rows = json_array()};
  for (const struct situation *at = situations; at < situations + ARRAY_SIZE(situations); at++) {
    census.name = at->name;
    census.description = at->description;
    if (at->count_recorded)
      at->count_recorded(&census);
  }
  assert(!checked->situations);
  checked->situations = census.rows;
  const json_t *missed = situations_first_essential_miss(census.rows);
  if (missed && checked->result.verdict == VERDICT_VALID)
    checked_make_vacuous(&checked->result, document_string(missed, "reason", ""));
  if (checked->result.verdict == VERDICT_VALID)
    reject_gaps(strict, &checked->result);
}

/* ---- Checking --require and --allow ---- */

static bool is_row_of(const struct situation *situation, const char *name, const struct settings *settings) {
  if (!situation->name || !situation->count || !situation_is_within(name, situation->name))
    return false;
  const char *colon = strchr(name + strlen(situation->name), ':');
  if (!colon)
    return situation->part != NAME_PART;
  /* Only the run shows which functions the client has. */
  if (situation->part == NAME_PART)
    return colon[1] != '\0';
  if (situation->part == NODE_PART)
    return node_number_of(colon + 1) > 0 &&
           (settings->delegated || node_number_of(colon + 1) <= serving_nodes(settings));
  for (const struct fault_description *fault = fault_list(); situation->part == FAULT_PART && fault->name;
       fault++)
    if (strcmp(colon + 1, fault->family) == 0 ||
        (situation->count == count_faults && strcmp(colon + 1, fault->name) == 0))
      return true;
  return false;
}

void situations_add_names(const struct settings *settings, struct words *names) {
  words_add_all(names, (const char *const[]){"all", REQUIRE_NONE, NULL});
  for (const struct situation *at = situations; at < situations + ARRAY_SIZE(situations); at++)
    if (at->name && at->count && at->part != NAME_PART && !(settings && obstacle_to(at, settings)))
      words_add(names, "%s", at->name);
}

void situations_add_gap_names(struct words *names) {
  for (const struct situation *at = situations; at < situations + ARRAY_SIZE(situations); at++)
    if (at->name && at->part != NAME_PART)
      words_add(names, "%s", at->name);
}

void situations_add_shape_names(const struct shapes *shapes, struct words *names) {
  for (const struct shape *shape = shapes->all; shape < shapes->all + shapes->count; shape++) {
    words_add(names, "%s", shape->name);
    if (shape->is_conditional)
      words_add(names, "%s:refused", shape->name);
  }
}

static int check_name(const struct settings *settings, const struct words *shapes, const char *name,
                      struct error *error) {
  if (situation_is_within(name, ASSERTION_SITUATION) && strcmp(assertion_word(name).text, name) != 0)
    return error_set(error, ERR_BAD_INPUT, "--require: write the name with hyphens, as %s",
                     shell_word(assertion_word(name).text));
  for (const struct situation *at = situations; at < situations + ARRAY_SIZE(situations); at++) {
    if (!is_row_of(at, name, settings))
      continue;
    const char *obstacle = obstacle_to(at, settings);
    return obstacle
               ? error_set(error, ERR_BAD_INPUT,
                           "--require %s cannot be met, because %s: change that, or omit it", name, obstacle)
               : 0;
  }
  struct words known = {0};
  situations_add_names(settings, &known);
  words_add_all(&known, (const char *const *)shapes->items);
  struct bytes list = {0};
  bool is_known = false;
  for (size_t i = 0; i < known.count; i++) {
    is_known |= strcmp(known.items[i], name) == 0;
    bytes_append_format(&list, "%s%s", i > 0 ? ", " : "", known.items[i]);
  }
  if (!is_known)
    error_set(
        error, ERR_BAD_INPUT,
        "--require: this run has no situation '%s' (docs/reference/situations.md); use " ASSERTION_SITUATION
        ":NAME, %s%s",
        shortened(shown(name), 60), may_use_model(settings, true) ? "call:FUNCTION, error:NAME, " : "",
        (const char *)list.data);
  bytes_free(&list);
  words_free(&known);
  return is_known ? 0 : ERR_BAD_INPUT;
}

int situations_check_required(const struct settings *settings, const struct words *shapes,
                              struct error *error) {
  struct words names = words_of_lists(settings->required.items);
  int status = 0;
  for (size_t i = 0; i < names.count && status == 0; i++)
    status = check_name(settings, shapes, names.items[i], error);
  words_free(&names);
  return status;
}

/* What follows a colon must be a node, a fault, a shape or a name of the user's. Whether the run can have it
 * does not matter. */
static bool is_gap_name(const char *name, const struct words *known) {
  const char *colon = strrchr(name, ':');
  if (text_begins(text_of(name), text_of("call:")) || text_begins(text_of(name), text_of("error:")) ||
      text_begins(text_of(name), text_of(ASSERTION_SITUATION ":")))
    return true;
  if (words_have(known, name) || !colon)
    return words_have(known, name);
  char *group = xstrdup(name);
  group[colon - name] = '\0';
  const bool is_of_fault = strcmp(group, "fault") == 0 && fault_list_check(colon + 1, NULL) == 0;
  const bool is_known = is_of_fault || (words_have(known, group) && node_number_of(colon + 1) > 0);
  free(group);
  return is_known;
}

int situations_check_allowed(const struct strictness *strict, const struct words *shapes,
                             struct error *error) {
  struct words names = words_of_lists(strict->allowed.items), known = {0};
  situations_add_gap_names(&known);
  for (size_t i = 0; i < shapes->count; i++)
    words_add(&known, "%s", shapes->items[i]);
  int status = 0;
  for (size_t i = 0; i < names.count && status == 0; i++)
    if (!strict_has_name(names.items[i]) && !is_gap_name(names.items[i], &known))
      status = error_set(
          error, ERR_BAD_INPUT,
          "--allow: '%s' is neither a code nor a situation; use the name that the gap has in the output (docs/reference/warnings.md)",
          shortened(shown(names.items[i]), 60));
  words_free(&names);
  words_free(&known);
  return status;
}
