/* run_flags.c: turns the command line of `assay run` into settings, and refuses flags that contradict. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/manual/manual.h"
#include "harness/campaign/search/rotation.h"
#include "harness/cli/run.h"
#include "harness/common/help_texts.h"
#include "harness/common/seed_range.h"
#include "harness/common/words.h"
#include "harness/judge/situations/situations.h"
#include "harness/settings/bugs.h"
#include "harness/settings/jobs.h"
#include "harness/settings/mounts.h"
#include "harness/settings/target.h"
#include "harness/settings/vagrant.h"
#include "harness/store/store.h"
#include "nemesis/schedule/rounds/round.h"
#include "nemesis/schedule/schedule.h"

#define MACHINES_REQUEST_TIMEOUT_NS (10 * NS_PER_S)
#define MACHINES_LIVE_WITHIN_NS (120 * NS_PER_S)

static void warn_about_coverage(const struct settings *s) {
  if (settings_covers_all_nodes(s))
    return;
  char fix[100];
  settings_coverage_fix(s, fix, sizeof fix);
  fprintf(stderr,
          "assay run: warning: a client process has too few clients to use its keys at all %" PRId64
          " nodes, so %s; %s\n",
          settings_client_nodes(s),
          settings_keys_stay_at_one_node(s) ? "this run cannot be valid"
                                            : "this run can miss differences between nodes",
          fix);
}

static int parse_flags(struct settings *s, int argc, char **argv) {
  struct flag flags[SETTINGS_FLAGS_MAX + 8];
  const char *junit_path = NULL;
  size_t count = settings_flags(s, flags);
  flags[count++] = (struct flag){"seeds",
                                 FLAG_STRING,
                                 &s->seeds,
                                 "A..B",
                                 "run once per seed and print one summary; with --stop-at-first, stop after "
                                 "the first violation",
                                 0,
                                 0};
  flags[count++] = (struct flag){
      "for",
      FLAG_DURATION,
      &s->search_ns,
      "TIME",
      "search for this long: vary the faults and all settings that are not given, and group and shrink the violations (docs/reference/search.md)",
      1e9,
      30 * 86400e9};
  flags[count++] =
      (struct flag){"known",
                    FLAG_STRING,
                    &s->known,
                    "DIR",
                    "findings that do not fail the search (default: known in the system's folder)",
                    0,
                    0};
  flags[count++] = JOBS_FLAG(&s->jobs_name);
  flags[count++] = FLAG(
      "shard", FLAG_STRING, &s->shard_name, "K/N",
      "do part K of a search that N machines share; assay merge joins the parts (docs/reference/parallel.md)",
      0, 0);
  flags[count++] = FLAG("continue", FLAG_STRING, &s->earlier, "FILE",
                        "search first where the search with this summary has not", 0, 0);
  flags[count++] = FLAG("verbose", FLAG_BOOL, &s->verbose, NULL,
                        "print the tables and all advice, even after a pass", 0, 0);
  flags[count++] = JUNIT_FLAG(&junit_path);
  const struct flag_set set = {
      .program = "assay run",
      .examples = run_examples,
      .summary =
          "Starts a cluster, or uses a running S3 store or mount. Records the operations of concurrent clients\n"
          "while the nemesis injects faults, and checks whether that history is linearizable or keeps another\n"
          "guarantee. Exit codes: 0 valid, 1 invalid,\n"
          "2 unknown or vacuous, 3 the harness failed, 64 usage error.",
      .flags = flags,
      .count = count,
      .groups = run_flag_groups,
      .main_flags = run_main_flags,
  };
  int positional;
  return junit_parse_flags(&s->junit, &set, argc, argv, &positional);
}

static int check_data_workload(const struct settings *s, struct error *error) {
  if (!s->cluster.system->traits.has_workers || !settings_is_on_this_machine(s))
    return error_set(error, ERR_BAD_INPUT, "--workload data needs the reference master on this machine");
  if (s->cluster.system->corrupt)
    return error_set(
        error, ERR_BAD_INPUT,
        "--workload data keeps one copy of each block, which the key 'corrupt' could destroy: remove the key");
  if (s->cluster.workers > 0)
    return error_set(error, ERR_BAD_INPUT, "--workload data starts one worker on each node: omit --workers");
  return 0;
}

/* Returns the system's name, sanitised for use as a test name. */
static const char *name_of_system(const struct system_description *system) {
  static char name[64];
  snprintf(name, sizeof name, "%s", system->name);
  for (char *at = name; *at; at++)
    if (!isalnum((unsigned char)*at) && !strchr("._-", *at))
      *at = '-';
  return store_name_valid(name) ? name : "system";
}

/* Validates the settings for a system other than the reference master. Its model determines the workload,
 * except that the fs model, transactions and mounts have several workloads. */
static int check_system(struct settings *s, struct error *error) {
  static const char *const of_masters[] = {"reads", "bug", "cache-size", "tls", NULL};
  const struct system_description *system = s->cluster.system;
  struct flag flags[SETTINGS_FLAGS_MAX];
  const size_t count = settings_flags(s, flags);
  const int status = refuse_master_flags(&s->cluster, flags, count, of_masters, s, &settings_initial, error);
  if (status != 0)
    return status;
  if (!s->name)
    s->name = name_of_system(system);
  if (system->file_system)
    return 0;
  if (s->given.workload && mounts_have_workloads(s))
    return mounts_select_workload(s, error);
  if (s->given.workload && system_lists_model(system, s->workload)) {
    system_use_workload(system, s->workload);
    return 0;
  }
  if (s->given.workload && system->models.count > 1)
    return error_set(error, ERR_BAD_INPUT,
                     "--workload: %s does not list the model '%s'; use one such as %s or %s", system->name,
                     shortened(shown(s->workload), 60), system->models.items[0], system->models.items[1]);
  if (s->given.workload && system_has_transactions(system)) {
    system_use_workload(system, s->workload);
    return strcmp(system->model, s->workload) == 0
               ? 0
               : error_set(error, ERR_BAD_INPUT,
                           "--workload: transactions have no workload '%s'; use list-append or rw-register",
                           shortened(shown(s->workload), 60));
  }
  if (s->given.workload)
    return error_set(
        error, ERR_BAD_INPUT,
        "--workload applies only to the model fs, transactions, several models and the built-in client posix, and the model of %s is %s: omit "
        "the flag",
        system->name, system->model);
  s->workload = system->model;
  return 0;
}

static int choose_consistency(struct settings *s, struct error *error) {
  const struct system_description *system = s->cluster.system;
  const char *name = s->consistency_name ?: system->consistency,
             *model = system->file_system ? "fs" : system->model;
  const bool locks_files = system->has_mounts && mounts_workload(s) == MOUNT_LOCK;
  const bool is_for_others = rotation_has_models(s) || (!s->consistency_name && system->models.count > 1);
  if (name &&
      (consistency_parse("--consistency", text_of(name), &s->consistency, error) != 0 ||
       (is_for_others ? consistency_check_models(s->consistency, &system->models, error)
                      : consistency_check_model(s->consistency, locks_files ? "posix" : model, error)) != 0))
    return ERR_BAD_INPUT;
  const bool names_other_level = name && s->consistency.level != CONSISTENCY_RULES && !is_for_others;
  s->consistency = settings_level_of(s, model);
  if (s->consistency.level == CONSISTENCY_RULES && names_other_level)
    return error_set(
        error, ERR_BAD_INPUT,
        "the level %s needs a model, and this system has only a check: omit the level, or add model-command",
        name);
  if (s->consistency.level == CONSISTENCY_RULES && !system_has_only_rules(system))
    return error_set(error, ERR_BAD_INPUT,
                     "the level rules needs a description with check and without model-command");
  for (size_t i = 0; s->consistency.level == CONSISTENCY_WRITES && i < system->models.count; i++)
    if (model_is_chosen(system->models.items[i]) &&
        (rotation_has_models(s) || strcmp(system->models.items[i], model) == 0))
      return error_set(
          error, ERR_BAD_INPUT,
          "at the level writes, nothing would check the final read of the model %s: use stale:TIME",
          system->models.items[i]);
  if (s->settle_ns > 0 && s->settle_ns < s->consistency.bound_ns)
    return error_set(
        error, ERR_BAD_INPUT,
        "--settle is shorter than the bound of %s, so stale data would count as lost: omit --settle", name);
  if (locks_files) { /* No cache may weaken a lock, but the start must still wait for the caches. */
    s->settle_ns = settings_settle_ns(s);
    s->consistency = (struct consistency){0};
  }
  if ((s->online || s->stop_at_first) && s->consistency.level == CONSISTENCY_SEQUENTIAL &&
      model_named(text_of(model)) != MODEL_REGISTER)
    return error_set(
        error, ERR_BAD_INPUT,
        "at the level sequential, a later write can explain a result of the model %s: omit --online and --stop-at-first",
        model);
  return 0;
}

static bool has_commands(const struct settings *s) {
  return s->inject || s->cluster.system->action_count > 0;
}

static int check_commands(const struct settings *s, struct error *error) {
  if (!s->inject && !s->heal)
    return 0;
  if (!s->inject || !s->heal || !*s->inject || !*s->heal)
    return error_set(
        error, ERR_BAD_INPUT,
        "--inject and --heal belong together: give both a command, such as --heal true if the fault ends by itself");
  return 0;
}

static int check_places(const struct settings *s, struct error *error) {
  if (!s->places)
    return 0;
  if (s->search_ns > 0)
    return error_set(error, ERR_BAD_INPUT,
                     "--places does not go with --for: a search keeps its own coverage");
  json_t *rows = nemesis_read_places(s->places, error);
  const int status = rows ? 0 : ERR_BAD_INPUT;
  json_decref(rows);
  return status;
}

/* Without a list of the faults that the system survives, the rounds get all that they use. */
static int choose_faults_of_rounds(struct settings *s, struct error *error) {
  static struct bytes faults;
  struct round_plan plan;
  if (s->cluster.system->external)
    return error_set(error, ERR_BAD_INPUT, "--rounds needs nodes that Assay starts; use --inject and --heal");
  if (s->search_ns > 0)
    return error_set(error, ERR_BAD_INPUT,
                     "a search plans its own rounds: leave out --rounds, or use --seeds instead of --for");
  if (s->schedule || s->paces.count > 0 || s->follow_ups || s->inject || s->fault_interval_ns != 0 ||
      s->until_failover_ns != 0)
    return error_set(error, ERR_BAD_INPUT,
                     "--rounds decides when faults come: leave out --schedule, --inject, --follow-up, "
                     "--fault-every, --fault-interval and --until-failover");
  if (round_plan_parse(s->rounds, &plan, error) != 0)
    return ERR_BAD_INPUT;
  bytes_clear(&faults);
  round_plan_append_faults(&plan, &faults);
  if (strcmp((const char *)faults.data, "none") == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "--rounds has no fault; take a node out or restart one, as in none:+kill");
  if (!s->nemesis && !s->cluster.system->faults)
    s->nemesis = (const char *)faults.data;
  return 0;
}

/* Chooses the random faults if --nemesis was not given: none with --schedule, else --inject, else those in
 * the system's description, else the standard mix. Also multiplies the default interval and duration of
 * faults by the system's time scale. */
static int choose_faults(struct settings *s, struct error *error) {
  const struct system_description *system = s->cluster.system;
  if (check_commands(s, error) != 0)
    return ERR_BAD_INPUT;
  if (s->inject && !s->nemesis && !s->schedule)
    s->nemesis = "command";
  if (s->rounds && choose_faults_of_rounds(s, error) != 0)
    return ERR_BAD_INPUT;
  s->synced_start |= system->syncs_start;
  s->nemesis_given = s->nemesis != NULL;
  s->fault_duration_given = s->fault_duration_ns != 0;
  if (!s->nemesis && !s->schedule && cluster_settings_check_faults(system, error) != 0)
    return ERR_BAD_INPUT;
  if (!s->nemesis && !s->schedule)
    s->nemesis = system->faults ? system->faults : "partition,pause,kill";
  else if (!s->nemesis)
    s->nemesis = "none";
  const int status = fault_list_check(s->nemesis, error);
  if (status != 0 || s->rounds || settings_scaled_ns(NS_PER_S, system) == NS_PER_S ||
      (system->external && !has_commands(s)))
    return status;
  struct tempo tempo = {0};
  mix_tempo(s->nemesis, &tempo);
  if (s->fault_interval_ns == 0)
    s->fault_interval_ns =
        settings_scaled_ns(tempo.interval_ns ? tempo.interval_ns : INTERVAL_DEFAULT_NS, system);
  if (s->fault_duration_ns == 0)
    s->fault_duration_ns =
        settings_scaled_ns(tempo.duration_ns ? tempo.duration_ns : DURATION_DEFAULT_NS, system);
  return 0;
}

static int check_seeds(struct settings *s, struct error *error) {
  if ((s->known || s->earlier || s->shard_name) && s->search_ns == 0)
    return error_set(error, ERR_BAD_INPUT, "--%s applies only to a search: add --for, as in --for 10m",
                     s->known     ? "known"
                     : s->earlier ? "continue"
                                  : "shard");
  if (s->search_ns > 0 && s->delegated)
    return error_set(error, ERR_BAD_INPUT,
                     "--for needs its runs on this machine: use --seeds with the provider vagrant");
  if (!s->seeds)
    return 0;
  if (s->seed >= 0)
    return error_set(error, ERR_BAD_INPUT, "--seeds cannot be combined with --seed");
  return seed_range_parse(s->seeds, SEED_LIMIT, &s->first_seed, &s->last_seed, error);
}

static int check_shard(struct settings *s, struct error *error) {
  if (!s->shard_name)
    return 0;
  char *slash, *end = NULL;
  s->shard = strtoll(s->shard_name, &slash, 10);
  s->shards = *slash == '/' ? strtoll(slash + 1, &end, 10) : 0;
  if (!end || *end != '\0' || s->shard < 1 || s->shard > s->shards || s->shards > SHARDS_MAX)
    return error_set(error, ERR_BAD_INPUT,
                     "--shard must be K/N, with K from 1 to N and N up to %d, as in 2/4, not '%s'",
                     SHARDS_MAX, shortened(shown(s->shard_name), 60));
  if (s->seeds && s->last_seed - s->first_seed + 1 < (uint64_t)s->shards)
    return error_set(error, ERR_BAD_INPUT,
                     "--seeds %s leaves some of the %" PRId64 " shards without a run: widen it", s->seeds,
                     s->shards);
  return 0;
}

static int check_jobs(struct settings *s, struct error *error) {
  if (jobs_parse(s->jobs_name, &s->jobs, error) != 0)
    return ERR_BAD_INPUT;
  if (s->jobs != 1 && s->search_ns == 0 && !s->seeds)
    return error_set(error, ERR_BAD_INPUT, "--jobs needs several runs: add --for or --seeds");
  return s->jobs == 1 ? 0 : jobs_check_isolation(s, error);
}

/* Adds the value of a description's key to a flag. A replay has it there already. */
static void add_key(const char *value, struct flag_list *list) {
  for (size_t i = 0; value && i < list->count; i++)
    if (strcmp(list->items[i], value) == 0)
      return;
  if (value && list->count < FLAG_LIST_MAX)
    list->items[list->count++] = value;
}

static void add_described_demands(struct settings *s) {
  struct words required = words_of_lists(s->required.items);
  add_key(s->cluster.system->allow, &s->strict.allowed);
  if (!words_have(&required, REQUIRE_NONE))
    add_key(s->cluster.system->require, &s->required);
  words_free(&required);
}

/* Checks the keys first, so that an error can name their line. */
static int check_demands(const struct settings *s, struct error *error) {
  const struct system_description *system = s->cluster.system;
  if (s->required.count == 0 && s->strict.allowed.count == 0)
    return 0;
  struct words shapes = rotation_shape_names(s);
  struct settings keys = *s;
  keys.strict.allowed = keys.required = (struct flag_list){0};
  add_key(system->allow, &keys.strict.allowed);
  if (s->required.count > 0 && s->required.items[s->required.count - 1] == system->require)
    add_key(system->require, &keys.required);
  struct error why = {0};
  int status;
  if (situations_check_allowed(&keys.strict, &shapes, &why) != 0)
    status = error_set(error, ERR_BAD_INPUT, "%s/system:%d: %s", system->directory, system->allow_line,
                       why.message + strlen("--"));
  else if (situations_check_required(&keys, &shapes, &why) != 0)
    status =
        error_set(error, ERR_BAD_INPUT, "%s/system:%d: %s (--require " REQUIRE_NONE " ignores this line)",
                  system->directory, system->require_line, why.message + strlen("--"));
  else
    status =
        situations_check_allowed(&s->strict, &shapes, error) ?: situations_check_required(s, &shapes, error);
  words_free(&shapes);
  return status;
}

static int check(struct settings *s, struct error *error) {
  add_described_demands(s);
  int status = s->cluster.system->ours ? 0 : check_system(s, error);
  if (status == 0 && settings_writes_data(s))
    status = check_data_workload(s, error);
  if (status == 0)
    status = rotation_check(s, error);
  if (s->clients == 0)
    s->clients = settings_usual_clients(s);
  if (status == 0)
    status = check_seeds(s, error) ?: check_shard(s, error) ?: check_jobs(s, error) ?: choose_consistency(s, error) ?: choose_faults(s, error);
  if (status == 0 && s->speed > 1)
    status = settings_check_speed(s, error);
  if (status == 0)
    status = settings_resolve_names(s, error);
  const struct nemesis_options faults = {.families = s->nemesis,
                                         .paces = s->paces.items,
                                         .follow_ups = s->follow_ups,
                                         .schedule = s->schedule,
                                         .rounds = s->rounds};
  if (status == 0)
    status = nemesis_check_roles(s->cluster.system, (size_t)s->cluster.nodes, &faults, error)
                 ?: check_places(s, error);
  if (status != 0)
    return status;
  if (s->client_processes == 0)
    s->client_processes = settings_usual_client_processes(s);
  if (s->clients < s->client_processes)
    return error_set(error, ERR_BAD_INPUT,
                     "--clients %" PRId64 " cannot be spread over --client-processes %" PRId64
                     ": use more clients, or leave out --client-processes",
                     s->clients, s->client_processes);
  s->online |= s->stop_at_first;
  if (!s->name)
    s->name = s->workload;
  if (!store_name_valid(s->name))
    return error_set(error, ERR_BAD_INPUT,
                     "--name %s: a test name may contain only letters, digits, '.', '_' and '-', "
                     "must not start with a dot, and must not be 'latest' or 'cluster'",
                     s->name);
  if (s->seed < 0)
    s->seed = (int64_t)(random_seed_from_system() & ((1 << 30) - 1));
  s->cluster_id = (int64_t)(random_seed_from_system() >> 12);
  return check_demands(s, error);
}

/* Sets the durations that the command line left at 0. Emulated machines need longer timeouts. */
static void choose_durations(struct settings *s, bool emulated) {
  const struct system_description *system = s->cluster.system ? s->cluster.system : system_own();
  const struct settings usual = settings_defaults(system);
  if (s->time_ns == 0)
    s->time_ns = usual.time_ns;
  if (s->request_timeout_ns == 0)
    s->request_timeout_ns =
        emulated ? settings_scaled_ns(MACHINES_REQUEST_TIMEOUT_NS, system) : usual.request_timeout_ns;
  s->live_within_given = s->live_within_ns != 0;
  if (s->live_within_ns == 0)
    s->live_within_ns = emulated ? settings_scaled_ns(MACHINES_LIVE_WITHIN_NS, system) : usual.live_within_ns;
}

static int choose_machines(struct settings *s, struct error *error) {
  const struct target *target = target_of(s);
  if (target && target_select(target, s, error) != 0)
    return ERR_BAD_INPUT;
  if (s->rate < 0)
    s->rate = 0;
  const int status = cluster_settings_nodes(&s->cluster, error);
  const bool emulated = strcmp(s->cluster.provider_name, "vagrant") == 0;
  choose_durations(s, emulated);
  if (!emulated)
    return status;
  s->delegated = !vagrant_is_control();
  return s->delegated ? 0 : status; /* only the control host knows its nodes */
}

/* Warns of each flag in `given`, the parsed command line, that has no effect on the run `s`. They are no
 * error, so that one script can pass the same flags to several systems. */
static void warn_of_unused_flags(const struct settings *s, struct settings *given) {
  const bool is_running = s->cluster.system->external;
  const struct {
    bool is_unused;
    const char *flags, *reason;
  } rules[] = {
      {is_running, " pcap link ", "Assay creates no network for a system that already runs"},
      {s->speed == 1 && s->search_ns == 0, " lead ", "it needs --speed"},
      {!is_running && !s->cluster.system->reports_primary, " until-failover ",
       "the description lacks `questions primary`; use --fault-duration"},
      {is_running,
       " last-stop old vagrant-directory crashes availability-transfer follow-up until-failover hold-isolated ",
       "Assay does not control the nodes of a system that already runs"},
      {is_running &&
           (!has_commands(s) || (strcmp(s->nemesis, "none") == 0 && !s->schedule && s->paces.count == 0)),
       " fault-interval fault-duration ", "this run has no faults; see --inject"},
      {!s->schedule && s->paces.count == 0 && !strstr(s->nemesis, "command"), " inject ",
       "--nemesis does not list command"},
      {!is_running && !s->schedule && s->paces.count == 0 && s->search_ns == 0 &&
           !catalogue_is_swarm(s->nemesis) &&
           !(fault_list_needs(s->nemesis, 0) & (CAPABILITY_BIT(CAN_OLD_BUILD) | CAPABILITY_BIT(CAN_UPGRADE))),
       " old ", "--nemesis lists neither upgrade nor old-build"},
      {!is_running && s->cluster.provider != PROVIDER_NETNS, " pcap link ",
       "only the provider netns creates links"},
  };
  struct flag flags[SETTINGS_FLAGS_MAX];
  for (size_t i = 0, count = settings_flags(given, flags); i < count; i++)
    for (size_t rule = 0; rule < ARRAY_SIZE(rules); rule++)
      if (rules[rule].is_unused && has_word(rules[rule].flags, text_of(flags[i].name)) &&
          !flag_is_default(&flags[i], given, &settings_initial))
        fprintf(stderr, "assay run: warning: --%s does not apply and is ignored: %s\n", flags[i].name,
                rules[rule].reason);
}

int settings_parse(struct settings *settings, int argc, char **argv) {
  *settings = settings_initial;
  settings->time_ns = settings->request_timeout_ns = settings->live_within_ns = 0;
  settings->rate = -1;
  settings->speed = 0;
  const int code = parse_flags(settings, argc, argv);
  if (code >= 0)
    return code;
  struct error error = {0};
  const bool has_speed = settings->speed != 0;
  settings->speed = settings->speed ?: 1;
  struct settings given = *settings;
  settings->given = (struct given_flags){.nodes = given.cluster.nodes != 0,
                                         .speed = has_speed,
                                         .seed = given.seed >= 0,
                                         .time = given.time_ns != 0,
                                         .clients = given.clients != 0,
                                         .client_processes = given.client_processes != 0,
                                         .rate = given.rate >= 0,
                                         .request_timeout = given.request_timeout_ns != 0,
                                         .fault_interval = given.fault_interval_ns != 0,
                                         .workload = strcmp(given.workload, settings_initial.workload) != 0};
  int status = choose_machines(settings, &error);
  if (status != 0 || check(settings, &error) != 0) {
    manual_print_error("assay run", error.message);
    junit_add_error(settings->junit, error.message);
    return status != 0 && !settings->cluster.system_name && !target_of(settings) ? EXIT_HARNESS : EXIT_USAGE;
  }
  if (settings->delegated) {
    settings->cluster.nodes = given.cluster.nodes; /* The control host chooses the default. */
    return -1;
  }
  status = cluster_settings_check(&settings->cluster, &error);
  if (status == 0 && settings->pcap && settings->cluster.link == LINK_VETH &&
      !settings->cluster.system->external)
    status =
        error_set(&error, ERR_BAD_INPUT, "--pcap needs TAP links and cannot be combined with --link veth");
  if (status == 0 && settings->bug && settings->cluster.provider != PROVIDER_SSH)
    status = bugs_check_master(settings->bug, settings->cluster.master ? settings->cluster.master_path : NULL,
                               &error);
  if (status != 0) {
    manual_print_error("assay run", error.message);
    junit_add_error(settings->junit, error.message);
    return status == ERR_BAD_INPUT ||
                   (status == ERR_NOT_FOUND && (settings->cluster.master || settings->cluster.old_master))
               ? EXIT_USAGE
               : EXIT_HARNESS;
  }
  if (settings->search_ns > 0 && !settings->jobs_name && jobs_suit_by_default(settings))
    settings->jobs = JOBS_AUTO;
  warn_of_unused_flags(settings, &given);
  warn_about_coverage(settings);
  return -1;
}
