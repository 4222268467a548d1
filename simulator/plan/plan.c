/* plan.c: generates a plan from a seed.
 *
 * This is "swarm testing" (Groce, Zhang, Eide, Chen, Regehr; ISSTA 2012). A test with all features enabled
 * does a little of each, and misses bugs that need a lot of one. So each seed first chooses which features to
 * use and how intensely: many plans have no disk faults, some have only disk faults, and some take a snapshot
 * every twenty entries.
 *
 * Each part of a plan has its own random stream, so overriding one part does not change the others. */
#include "simulator/plan/plan.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "simulator/plan/draw.h"
#include "simulator/plan/focus.h"
#include "workloads/workloads.h"

/* Share of plans with the default environment and no faults except leadership transfers. */
#define FAULT_FREE_SHARE 0.04
/* Time that a run continues after its last scripted fault. */
#define SCRIPT_TAIL_NS (5 * NS_PER_S)

const char *plan_workload(const char *name) {
  for (const struct workload_description *known = workload_list(); known->name; known++)
    if (strcmp(known->name, name) == 0)
      return known->name;
  return NULL;
}

void plan_copy(const struct plan *from, struct plan *to) {
  *to = *from;
  to->faults = NULL;
  to->omitted = NULL;
  if (from->fault_count > 0) {
    to->faults = xmalloc(from->fault_count * sizeof *to->faults);
    memcpy(to->faults, from->faults, from->fault_count * sizeof *to->faults);
  }
  if (from->omitted_count > 0) {
    to->omitted = xmalloc(from->omitted_count * sizeof *to->omitted);
    memcpy(to->omitted, from->omitted, from->omitted_count * sizeof *to->omitted);
  }
}

void plan_free(struct plan *plan) {
  free(plan->faults);
  free(plan->omitted);
  *plan = (struct plan){0};
}

/* Insertion sort, because schedules are short and almost sorted. */
void plan_sort_faults(struct plan *plan) {
  for (size_t i = 1; i < plan->fault_count; i++) {
    const struct planned_fault fault = plan->faults[i];
    size_t to = i;
    for (; to > 0 && plan->faults[to - 1].at_ns > fault.at_ns; to--)
      plan->faults[to] = plan->faults[to - 1];
    plan->faults[to] = fault;
  }
}

/* ---- Parts ---- */

/* Small sizes find bugs that large defaults hide: segments that hold a few entries, rows that do not fit into
 * the cache, entries that must be fetched from the disk. */
static void draw_master(struct plan *plan, struct random *random, bool snapshots) {
  plan->election_timeout_ms = (unsigned)draw_count(random, 150, 1500);
  plan->heartbeat_ms = (unsigned)(plan->election_timeout_ms / draw_scale(random, 2, 6));
  const uint64_t threshold = draw_count(random, 4, 120), trailing = draw_count(random, 1, 16),
                 segment = draw_count(random, 1100, 8 << 10),
                 larger_segment = draw_count(random, 4 << 10, PLAN_SEGMENT);
  const bool often = snapshots && random_chance(random, 0.7);
  plan->snapshot_threshold = often ? threshold : PLAN_THRESHOLD;
  plan->snapshot_trailing = often ? trailing : PLAN_TRAILING;
  plan->segment_size = (often || random_chance(random, 0.3) ? segment : larger_segment) & ~UINT64_C(7);
  const size_t cache = (size_t)draw_count(random, 256, 64 << 10),
               rows = (size_t)draw_count(random, 1, 32 << 10),
               write = (size_t)draw_count(random, 256, 32 << 10);
  plan->cache_size = random_chance(random, 0.6) ? cache : PLAN_CACHE;
  plan->row_cache_size = random_chance(random, 0.6) ? rows : PLAN_ROWS;
  /* Sizes in bytes for about zero, one and ten rows: every written row is soon evicted and must be fetched
   * again. */
  static const size_t next_to_nothing[] = {1, 200, 2000};
  if (random_chance(random, 0.4))
    plan->row_cache_size = next_to_nothing[random_below(random, ARRAY_SIZE(next_to_nothing))];
  plan->write_size = random_chance(random, 0.7) ? write : PLAN_WRITE;
}

static void draw_limits(struct plan *plan, struct random *random) {
  const size_t queue = (size_t)draw_count(random, 1, 32), piece = (size_t)draw_count(random, 16, 1024);
  plan->limits = limits_draw(random);
  plan->queue_limit = random_chance(random, 0.05) ? queue : 0;
  plan->listing_piece = (size_t)draw_count(random, 1, 32);
  plan->snapshot_piece = random_chance(random, 0.3) ? piece : 0;
  /* Checkpoints must sometimes be rare, or no node ever reads an old log. */
  const uint64_t seldom = draw_count(random, 30, 1000);
  plan->checkpoint_every = random_chance(random, 0.5) ? seldom : 0;
}

static double draw_rate(struct random *random, double share, double low, double high) {
  const double chance = draw_scale(random, low, high);
  return random_chance(random, share) ? chance : 0;
}

/* Generates the rates of errors that affect single batches and messages throughout a run. */
static void draw_error_rates(struct plan *plan, struct random *random) {
  plan->refused_batches = draw_rate(random, 0.25, 0.03, 0.5);
  plan->lost_answers = draw_rate(random, 0.2, 0.01, 0.3);
  plan->late_messages = draw_rate(random, 0.15, 0.02, 0.4);
  plan->table_errors = draw_rate(random, 0.12, 0.05, 0.5);
}

static void draw_availability(struct plan *plan, struct random *random) {
  const size_t probes = (size_t)draw_count(random, 4, 24), transfers = (size_t)random_below(random, 3);
  const bool some = random_chance(random, 0.4);
  plan->promises = true;
  plan->volleys = some ? probes : 0;
  plan->hand_overs = some ? transfers : 0;
}

/* Generates the clients' pace: 1 to 5 operations per second, or 5 to 25 if `dense`. There are three modes:
 * short bursts, in which clients contend; seconds of work with similar pauses; and steady load, so that every
 * fault meets a request. `bursts` forces the first mode. */
static void draw_pace(struct plan *plan, struct random *random, bool dense, bool bursts) {
  const double rate = dense ? draw_scale(random, 5, 25) : draw_scale(random, 1, 5), answer_ns = 5e6,
               clients = (double)plan->clients;
  const double mode = bursts ? 0 : random_unit(random);
  double burst_ns = 1e9;
  if (mode < 0.4) {
    plan->think_ns = draw_time(random, 0.1e6, 20e6);
    burst_ns = draw_scale(random, 4, 40) * ((double)plan->think_ns + answer_ns) / clients;
  } else if (mode < 0.75) {
    plan->think_ns = draw_time(random, 20e6, 300e6);
    burst_ns = draw_scale(random, 0.5e9, 8e9);
  } else {
    plan->think_ns = (int64_t)three_digits(clients / rate * 1e9);
  }
  const double rate_in_burst = clients / (((double)plan->think_ns + answer_ns) / 1e9);
  plan->burst_ns = (int64_t)three_digits(burst_ns);
  plan->silence_ns = mode < 0.75 ? (int64_t)three_digits(burst_ns * fmax(rate_in_burst / rate - 1, 0)) : 0;
  plan->operations = (uint64_t)fmax(20, rate * 1.5 * (double)plan->duration_ns / 1e9);
}

static void draw_workload(struct plan *plan, struct random *random, bool dense, const char *given) {
  size_t count = 0;
  for (const struct workload_description *known = workload_list(); known[count].name; count++)
    ;
  plan->workload = workload_list()[random_below(random, count)].name;
  if (given)
    plan->workload = plan_workload(given);
  plan->clients = (size_t)random_between(random, 2, 8);
  draw_pace(plan, random, dense, false);
  const uint64_t per_set = draw_count(random, 20, 400);
  plan->operations_per_set = random_chance(random, 0.6) ? per_set : 0;
  const bool short_timeouts = random_chance(random, 0.3);
  const double timeout_factor = draw_scale(random, 0.2, 1);
  plan->request_timeout_ns = PLAN_REQUEST_TIMEOUT_NS;
  plan->attempt_timeout_ns = PLAN_ATTEMPT_TIMEOUT_NS;
  if (short_timeouts) {
    plan->request_timeout_ns = (int64_t)(timeout_factor * 2e9);
    plan->attempt_timeout_ns = (int64_t)(timeout_factor * draw_scale(random, 0.2, 1) * 1e9);
  }
}

/* A deleted subtree is reclaimed within a few commits. So usually reclaim one row per commit, and make
 * clients fast enough to interleave. Clients do not recreate deleted directories, so they switch to new ones
 * sooner. */
static void draw_subtree_deletes(struct plan *plan, struct random *random, bool dense) {
  plan->subtree_deletes = draw_rate(random, 0.2, 0.05, 0.2);
  if (plan->subtree_deletes == 0)
    return;
  plan->operations_per_set = (uint64_t)(4 / plan->subtree_deletes);
  if (random_chance(random, 0.7))
    plan->limits.reclaim_rows = 1;
  if (random_chance(random, 0.7))
    draw_pace(plan, random, dense, true);
}

/* Independent clients rarely race with each other or with an election, so wake them on purpose. Woken clients
 * exceed their pace, so allow more operations. */
static void draw_races(struct plan *plan, struct random *random) {
  plan->prefix_names = random_chance(random, 0.5);
  plan->races = draw_rate(random, 0.5, 0.1, 0.5);
  plan->election_wakes = draw_rate(random, 0.3, 0.3, 1);
  plan->operations = (uint64_t)((double)plan->operations * (1 + plan->races));
}

/* Generates the rates of operations that no workload has. Odd operations gradually destroy the workload's
 * directories, so it switches to new ones sooner. */
static void draw_foreign_operations(struct plan *plan, struct random *random) {
  plan->odd_operations = draw_rate(random, 0.17, 0.1, 0.5);
  plan->mount_operations = draw_rate(random, 0.07, 0.15, 0.5);
  plan->single_attempts = random_chance(random, 0.1);
  if (plan->odd_operations > 0)
    plan->operations_per_set = (uint64_t)(25 / plan->odd_operations);
}

static void draw_final_scenarios(struct plan *plan, struct random *random, unsigned allowed) {
  const unsigned of_outage = 1u << FAULT_POWER_LOSS | 1u << FAULT_PAUSE | 1u << FAULT_PARTITION;
  plan->outage = random_chance(random, 0.35) && (allowed & of_outage) == of_outage;
  plan->restart = random_chance(random, 0.35) && (allowed & 1u << FAULT_POWER_LOSS) != 0;
  plan->last_hand_over = random_chance(random, 0.5) && (allowed & 1u << FAULT_MEMBERSHIP_TRANSFER) != 0;
}

/* Generates the features that few plans have. The overtaken-read scenario needs reads at followers that miss
 * the cache. It also prefers large listing chunks, because such a listing keeps its partial results while it
 * waits. */
static void draw_rarities(struct plan *plan, struct random *random, unsigned needs) {
  const unsigned cold_reads = NEEDS_READERS | NEEDS_SNAPSHOTS | NEEDS_SMALL_CACHES;
  const size_t backups = (size_t)draw_count(random, 3, 30);
  plan->backups = random_chance(random, 0.05) ? backups : 0;
  plan->hints = random_chance(random, 0.15);
  plan->desertions = random_chance(random, 0.08) ? 2 : 0;
  plan->overtakings =
      (needs & cold_reads) == cold_reads && random_chance(random, (needs & NEEDS_LISTINGS) ? 0.6 : 0.2) ? 3
                                                                                                        : 0;
  if (plan->overtakings > 0 && (needs & NEEDS_LISTINGS) && random_chance(random, 0.7))
    plan->listing_piece = 32;
  plan->last_questions = true;
  if (random_chance(random, 0.05))
    limits_draw_rare(&plan->limits, random);
}

/* Returns a number that is up to `within` below one of the first `widths` of 2^16, 2^31 and 2^32, so that a
 * counter crosses that boundary during the run. */
static uint64_t draw_near_overflow(struct random *random, size_t widths, double within) {
  static const unsigned bits[] = {16, 31, 32};
  assert(widths <= ARRAY_SIZE(bits));
  const uint64_t boundary = UINT64_C(1) << bits[random_below(random, widths)];
  return boundary - draw_count(random, 2 + within / 20, within);
}

static void draw_age(struct plan *plan, struct random *random) {
  if (random_chance(random, 0.2))
    plan->uptime_ms = draw_near_overflow(random, 3, 20000);
  if (!random_chance(random, 0.2))
    return;
  plan->past_entries = draw_near_overflow(random, 3, 100);
  plan->past_terms = draw_near_overflow(random, 3, 6);
  plan->past_inodes = draw_near_overflow(random, 3, 40);
  plan->past_ms = draw_near_overflow(random, 3, 20000);
  /* The master looks for idle clients number by number, so in these plans it never reaches one. */
  if (random_chance(random, 0.2))
    plan->past_clients = draw_near_overflow(random, 2, 12);
}

static void draw_disasters(struct plan *plan, struct random *random) {
  plan->recovery = random_chance(random, 0.05);
  plan->restore = random_chance(random, 0.05);
}

/* Returns true if the workload adds blocks. Otherwise the frequent block reports would be empty. */
static bool adds_blocks(const char *workload) {
  return strcmp(workload, "blocks") == 0 || strcmp(workload, "mixed") == 0;
}

/* Returns how many clients read at any node: none, all, or some, whose results can then be compared with the
 * primary's. */
static size_t draw_any_readers(const struct plan *plan, struct random *random, const char *given) {
  const bool some = random_chance(random, 0.5), all = random_chance(random, 0.4);
  const size_t count = (size_t)random_between(random, 1, (int64_t)plan->clients);
  if (given)
    return strcmp(given, "any") == 0 ? plan->clients : 0;
  if (!some)
    return 0;
  return all ? plan->clients : count;
}

/* Adds random faults to the plan. `allowed` has bit k set if enum fault_kind k may be used. Returns what the
 * faults require of the plan, as a bit mask of enum episode_needs. */
static unsigned draw_faults(struct plan *plan, struct random *random, unsigned allowed, bool shared) {
  unsigned needs = 0;
  const struct episodes_options options = {.nodes = plan->nodes,
                                           .duration_ns = plan->duration_ns,
                                           .election_ns = (int64_t)plan->election_timeout_ms * NS_PER_MS,
                                           .disk_ns = plan->environment.disk_ns +
                                                      plan->environment.disk_jitter_ns / 2,
                                           .kinds = allowed,
                                           .shared = shared,
                                           .needs = &needs};
  struct planned_fault *drawn;
  const size_t count = episodes_draw(&options, random, &drawn);
  plan->faults = xrealloc(plan->faults, (plan->fault_count + count + 1) * sizeof *drawn);
  if (count > 0)
    memcpy(plan->faults + plan->fault_count, drawn, count * sizeof *drawn);
  plan->fault_count += count;
  free(drawn);
  plan_sort_faults(plan);
  return needs;
}

/* Returns the size of the initial configuration. It may be smaller than the cluster if the plan adds
 * nodes. */
static size_t draw_members(const struct plan *plan, struct random *random) {
  bool grows = false;
  for (size_t i = 0; i < plan->fault_count; i++)
    grows |= plan->faults[i].kind == FAULT_MEMBERSHIP_ADD;
  const size_t fewer = (size_t)random_between(random, 1, (int64_t)plan->nodes - 1);
  return grows && random_chance(random, 0.5) ? fewer : plan->nodes;
}

/* ---- Options ---- */

static int parse_faults(const char *list, bool shared, unsigned *allowed, bool *snapshots,
                        struct error *error) {
  char *copy = xstrdup(list), *rest = copy;
  int status = 0;
  *allowed = 0;
  *snapshots = false;
  for (char *word; status == 0 && (word = strsep(&rest, ","));) {
    const bool all = strcmp(word, "all") == 0, snapshot = strcmp(word, "snapshot") == 0;
    const unsigned kinds = all ? FAULT_KINDS_ALL : fault_kinds_named(word);
    *allowed |= kinds;
    *snapshots |= all || snapshot;
    if (!all && !shared && (kinds & FAULT_KINDS_SHARED) != 0) {
      status = error_set(error, ERR_BAD_INPUT,
                         "the fault '%s' needs the shared journal: add --journal shared", word);
      break;
    }
    if (kinds != 0 || snapshot || strcmp(word, "none") == 0)
      continue;
    char *known = fault_kind_names();
    status = error_set(error, ERR_BAD_INPUT,
                       "unknown fault '%s': expected families (network, process, disk, clock, membership, "
                       "snapshot, store, zookeeper), faults (%s), all or none",
                       word, known);
    free(known);
  }
  free(copy);
  return status;
}

static int check_options(const struct plan_options *options, unsigned *allowed, bool *snapshots,
                         struct error *error) {
  *allowed = FAULT_KINDS_ALL;
  *snapshots = true;
  if (options->nodes != 0 && options->nodes != 3 && options->nodes != 5)
    return error_set(error, ERR_BAD_INPUT, "a plan has 3 or 5 nodes, not %zu", options->nodes);
  if (options->duration_ns < 0)
    return error_set(error, ERR_BAD_INPUT, "a plan's duration cannot be negative");
  if (options->workload && strcmp(options->workload, WORKLOAD_DATA) == 0)
    return error_set(error, ERR_BAD_INPUT, "the workload '%s' needs real workers: use assay run",
                     WORKLOAD_DATA);
  if (options->workload && !plan_workload(options->workload))
    return error_set(error, ERR_BAD_INPUT, "unknown workload '%s': expected one of %s", options->workload,
                     workload_list_names());
  if (options->reads && strcmp(options->reads, "primary") != 0 && strcmp(options->reads, "any") != 0)
    return error_set(error, ERR_BAD_INPUT, "clients read at 'primary' or 'any', not at '%s'", options->reads);
  return options->faults ? parse_faults(options->faults, options->shared, allowed, snapshots, error) : 0;
}

/* -- Scripted faults ------------------------------------------------------------------------------------- */

int plan_read_schedule(const char *path, size_t *nodes, struct script *script,
                       char missing[MISSING_FAULTS_SIZE], struct error *error) {
  struct bytes text = {0};
  size_t kept = 0, used = 0;
  int status = file_read(path, &text, error);
  if (status == 0)
    status = script_read((const char *)text.data, text.size, path, nodes, script, error);
  bytes_free(&text);
  missing[0] = '\0';
  for (size_t i = 0; i < script->count; i++) {
    struct planned_fault fault = script->entries[i];
    const char *name = fault.fault->description.name;
    /* Keep a trigger only if it is a node's step or the election counter. The simulator has no other
     * counters. */
    fault.on.set = fault.on.set && (fault.on.next || fault.on.counter == COUNTER_ELECTION);
    fault.kind = fault_kind_modelled(fault.kind);
    if (fault.kind < FAULT_KINDS_MODELLED && !fault.on.is_log && (fault.on.set || fault.at_ns >= 0))
      script->entries[kept++] = fault;
    else if (!strstr(missing, name) && used + strlen(name) + 3 < MISSING_FAULTS_SIZE)
      used += (size_t)sprintf(missing + used, "%s%s", used > 0 ? ", " : "", name);
  }
  script->count = kept;
  return status;
}

/* Copies scripted faults into the plan, delayed by the time that a new cluster needs to start serving. If
 * `lasts` is set, extends the run until they are over. */
static void take_script(struct plan *plan, const struct script *script, bool lasts) {
  const int64_t begins_ns = (int64_t)plan->election_timeout_ms * 3 * NS_PER_MS;
  plan->faults = xcalloc(script->count + 1, sizeof *plan->faults);
  for (size_t i = 0; i < script->count; i++) {
    struct planned_fault *fault = &plan->faults[plan->fault_count++];
    *fault = script->entries[i];
    fault->at_ns = fault->at_ns < 0 ? 0 : fault->at_ns + begins_ns;
    if (fault->for_ns == DURATION_UNTIL_END)
      fault->for_ns = plan->duration_ns;
    if (lasts && plan->duration_ns < fault->at_ns + fault->for_ns + SCRIPT_TAIL_NS)
      plan->duration_ns = fault->at_ns + fault->for_ns + SCRIPT_TAIL_NS;
  }
  plan_sort_faults(plan);
}

int plan_draw(uint64_t seed, const struct plan_options *options, struct plan *plan, struct error *error) {
  unsigned allowed;
  bool snapshots;
  const struct plan_options none = {0};
  options = options ? options : &none;
  *plan = (struct plan){0};
  const int status = check_options(options, &allowed, &snapshots, error);
  if (status != 0)
    return status;
  struct random root;
  random_seed(&root, seed);
  struct random size = random_split(&root), master = random_split(&root), environment = random_split(&root),
                work = random_split(&root), faults = random_split(&root);
  struct random members = random_split(&root), readers = random_split(&root), reports = random_split(&root),
                shared = random_split(&root);
  struct random limits = random_split(&root), errors = random_split(&root),
                availability = random_split(&root), teams = random_split(&root), races = random_split(&root),
                foreign = random_split(&root), aftermath = random_split(&root),
                rarities = random_split(&root);
  struct random age = random_split(&root), disasters = random_split(&root);
  plan->seed = seed;
  const size_t nodes = random_chance(&size, 0.75) ? 3 : 5;
  plan->nodes = options->nodes ? options->nodes : nodes;
  const bool dense = random_chance(&size, 0.25);
  const int64_t duration_ns = draw_time(&size, 20e9, dense ? 35e9 : 120e9);
  plan->duration_ns = options->duration_ns ? options->duration_ns : duration_ns;
  draw_master(plan, &master, snapshots);
  plan->environment = environment_draw(&environment, plan->nodes);
  draw_workload(plan, &work, dense, options->workload);
  draw_limits(plan, &limits);
  draw_availability(plan, &availability);
  /* If the caller specified the faults, inject no other errors. */
  const bool unbound = !options->faults && !options->script;
  if (unbound && random_chance(&availability, FAULT_FREE_SHARE)) {
    plan->environment = environment_default();
    allowed &= FAULT_KINDS_SHARED | 1u << FAULT_MEMBERSHIP_TRANSFER;
  } else if (unbound) {
    draw_error_rates(plan, &errors);
    draw_subtree_deletes(plan, &errors, dense);
    plan->call_errors = draw_rate(&errors, 0.1, 0.03, 0.5);
    plan->environment.replay = draw_rate(&errors, 0.08, 0.01, 0.3);
    draw_disasters(plan, &disasters);
  }
  unsigned needs = 0;
  if (options->script)
    take_script(plan, options->script, options->duration_ns == 0);
  else
    needs = draw_faults(plan, &faults, allowed, false);
  /* Add store and ZooKeeper faults. If the plan focuses on one scenario (needs != 0), they would disrupt it,
   * so add them only sometimes, or if the caller listed the faults. */
  if (!options->script && options->shared && (needs == 0 || options->faults || random_chance(&shared, 0.3)))
    draw_faults(plan, &shared, allowed, true);
  plan->members = draw_members(plan, &members);
  plan->any_readers = draw_any_readers(plan, &readers, options->reads);
  plan->reports = random_chance(&reports, 0.5) && adds_blocks(plan->workload);
  plan->outstanding = random_chance(&teams, 0.3) ? (size_t)random_between(&teams, 2, 8) : 0;
  needs &= ~((options->reads ? NEEDS_READERS : 0u) | (snapshots ? 0u : NEEDS_SNAPSHOTS));
  if ((needs & NEEDS_LISTINGS) && !options->workload) {
    plan->workload = plan_workload(random_chance(&work, 0.5) ? "names" : "batches");
    plan->reports = false;
  }
  plan->worker = plan->reports && random_chance(&reports, 0.5);
  plan_focus(plan, needs, &work);
  draw_races(plan, &races);
  if (unbound && !(needs & NEEDS_LISTINGS))
    draw_foreign_operations(plan, &foreign);
  if (!options->script)
    draw_final_scenarios(plan, &aftermath, allowed);
  if (unbound)
    draw_rarities(plan, &rarities, needs);
  draw_age(plan, &age);
  return 0;
}
