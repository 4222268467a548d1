/* load.c: counts the situations of the load and of the final read. */
#include <string.h>

#include "harness/judge/situations/internal.h"
#include "harness/settings/probe.h"

/* With this many chances and successful writes, a correct system practically always reaches a situation. */
#define CHANCES_MIN 20
#define WRITES_MIN 50

#define MORE_LOAD "use a longer --time, a higher --rate or fewer faults"
#define MORE_RACES "try a higher --rate or more --clients"

static bool is_expected(const struct census *census, int64_t chances) {
  return !census->settings->cluster.system->traits.has_known_reach && chances >= CHANCES_MIN &&
         census->evidence->strength->writes_ok >= WRITES_MIN;
}

/* ---- The amount of load ---- */

void count_operations(struct census *census) {
  const struct situation_row row = {census->evidence->statistics->ok, census->settings->floor, true};
  census_add(census, row, "only %s succeeded, and --floor requires %s",
             quantity_of(row.count, "operation").text, COUNT_TEXT(row.minimum));
}

void count_writes(struct census *census) {
  const struct situation_row row = {census->evidence->strength->writes_ok, census->settings->floor / 2, true};
  census_add(census, row, "too few writes succeeded (%s; the minimum is %s, half of --floor); " MORE_LOAD,
             COUNT_TEXT(row.count), COUNT_TEXT(row.minimum));
}

void count_exposed_writes(struct census *census) {
  const struct strength *strength = census->evidence->strength;
  const struct situation_row row = {strength->writes_ok_exposed, census->settings->floor / 10, true};
  if (strength->faults > 0)
    census_add(
        census, row,
        "too few writes succeeded before the last fault healed (%s; the minimum is %s, a tenth of --floor); " MORE_LOAD,
        COUNT_TEXT(row.count), COUNT_TEXT(row.minimum));
}

void count_checked(struct census *census) {
  const struct strength *strength = census->evidence->strength;
  const int64_t minimum =
      outcomes_results_needed(strength->operations, strength->writes_ok, census->settings->floor);
  census_add(
      census, (struct situation_row){strength->checked, minimum, true},
      "only %s of %s operations had a result that can be checked, and only %s writes succeeded; " MORE_LOAD,
      COUNT_TEXT(strength->checked), COUNT_TEXT(strength->operations), COUNT_TEXT(strength->writes_ok));
}

/* ---- Shapes ---- */

/* `function` has the counts of the shape's function. */
static bool is_shape_essential(const struct census *census, const struct shape *shape,
                               const struct shape_counts *counts, const struct shape_counts *function) {
  if (census->settings->cluster.system->traits.has_known_reach || counts->sent == 0 ||
      (function->ok == 0 && function->unsupported > 0))
    return false;
  switch (shape->need) {
  case SHAPE_NEEDS_OK:
    return counts->ok > 0 || counts->final_ok == 0;
  case SHAPE_NEEDS_RESULT:
    return counts->ok > 0 || counts->refused == 0;
  case SHAPE_NEEDS_OK_IF_BUSY:
    return is_expected(census,
                       counts->sent - counts->final_ok - counts->errors_at_start - counts->unsupported);
  default:
    return false;
  }
}

/* Adds the row if the probe knows why it was missed. A store may refuse an optional feature, but not fail at
 * it. */
static void add_probed(struct census *census, int64_t count, bool is_optional) {
  struct probe_finding finding;
  for (size_t i = 0; count == 0 && probe_finding(census->evidence->timeline->probe, i, &finding); i++) {
    const bool is_own = strcmp(finding.shape, census->name) == 0;
    const bool is_essential = is_own && (!is_optional || finding.result == PROBE_FAILED);
    if (finding.result != PROBE_WORKS && (is_own || strstr(census->name, finding.leave_out)))
      census_add(census, (struct situation_row){0, 1, is_essential}, "%s%s%s", finding.message,
                 is_essential ? "; to accept that, use --leave-out " : "",
                 is_essential ? finding.leave_out : "");
  }
}

void count_paged_listings(struct census *census) {
  const int64_t count = census->evidence->timeline->paged_listings;
  add_probed(census, count, true);
  census_add(census, (struct situation_row){count, 1}, "no listing of several pages succeeded");
}

/* A mount is no follower: if a request works only at the others, the run has not compared them. */
static void add_failing_mounts(struct census *census, const struct shape_counts *counts, const char *phrase) {
  for (int node = 1; census->settings->cluster.system->has_mounts && node <= CLUSTER_NODES_MAX; node++) {
    char name[16];
    snprintf(name, sizeof name, "n%d", node);
    if (counts->ok > 0 && counts->at_node[node].ok == 0 && counts->at_node[node].errors >= CHANCES_MIN)
      census_add(census, (struct situation_row){0, 1, true, name}, "no %s succeeded at the mount %s", phrase,
                 name);
  }
}

void count_shapes(struct census *census) {
  const struct traffic *traffic = census->evidence->traffic;
  const struct shape_counts *function = traffic->of_shape;
  for (size_t i = 0; i < traffic->shapes.count; i++) {
    const struct shape *shape = &traffic->shapes.all[i];
    const struct shape_counts *counts = &traffic->of_shape[i];
    char phrase[80], description[120];
    if (!strchr(shape->name, ':'))
      function = counts;
    snprintf(phrase, sizeof phrase, "%s%s", shape->phrase ?: shape->name, shape->phrase ? "" : " operation");
    snprintf(description, sizeof description, "each successful %s", phrase);
    struct census own = *census;
    own.name = shape->name;
    own.description = description;
    const struct situation_row row = {counts->ok, 1, is_shape_essential(census, shape, counts, function)};
    add_probed(&own, counts->ok, !shape->is_conditional || census->settings->cluster.system->has_mounts);
    if (counts->unsupported > 0 && !row.is_essential)
      census_add(&own, row, "%s is unsupported", shape->name);
    else if (counts->sent == counts->final_ok)
      census_add(&own, row, "the load sent no %s", phrase);
    else
      census_add(&own, row, "no %s succeeded%s", phrase,
                 counts->final_ok > 0 ? " before the final read" : "");
    add_failing_mounts(&own, counts, phrase);
    own.description = "those that failed because their condition was false";
    if (shape->is_conditional)
      census_add(&own, (struct situation_row){counts->refused, 1, .part = "refused"},
                 "no %s failed with an error that the model checks; %s", phrase,
                 10 * counts->ok < counts->sent ? "nearly all got another error" : MORE_RACES);
  }
}

static int64_t count_successes(const struct traffic *traffic, const char *shapes) {
  int64_t count = 0;
  for (size_t i = 0; i < traffic->shapes.count; i++)
    if (has_word(shapes, text_of(traffic->shapes.all[i].name)))
      count += traffic->of_shape[i].ok;
  return count;
}

void count_removals(struct census *census) {
  if (census->settings->consistency.level == CONSISTENCY_LOG)
    return;
  const int64_t count = count_successes(census->evidence->traffic, " delete dequeue pop ");
  census_add(census, (struct situation_row){count, 1, .is_optional = true},
             "no delete succeeded, so data that returns after a restore stays hidden%s",
             strcmp(census->settings->cluster.system->model, "key-value") == 0
                 ? ""
                 : "; also test the model key-value");
}

/* A log of overwrites or conditional writes ends in the same state if a part of it is applied again. */
void count_non_idempotent(struct census *census) {
  static const char *const shapes[MODEL_COUNT + 1] = {[MODEL_QUEUE] = " enqueue ",
                                                      [MODEL_UNORDERED_QUEUE] = " enqueue ",
                                                      [MODEL_STACK] = " push ",
                                                      [MODEL_COUNTER] = " add ",
                                                      [MODEL_LOG] = " append ",
                                                      [MODEL_CHANGE_STREAM] = " put ",
                                                      [MODEL_VERSIONED_KEY_VALUE] = " put ",
                                                      [MODEL_LIST_APPEND] = " txn:append-only txn:mixed "};
  const char *own = shapes[model_named(text_of(census->settings->cluster.system->model))];
  census_add(
      census,
      (struct situation_row){count_successes(census->evidence->traffic, own ?: ""), 1, .is_optional = true},
      "no write would show if it were applied twice; also test the model counter");
}

/* ---- Contention ---- */

void count_shared_keys(struct census *census) {
  const struct settings *settings = census->settings;
  char fix[100];
  if (settings->cluster.system->traits.clients_follow_primary)
    return;
  settings_coverage_fix(settings, fix, sizeof fix);
  const int64_t clients = (settings->clients + settings->client_processes - 1) / settings->client_processes;
  census_add(census, (struct situation_row){clients, 2, true},
             "each key had only one client, at one node, so only the final read compared the nodes; %s", fix);
}

void count_overlaps(struct census *census) {
  census_add(census, (struct situation_row){census->evidence->traffic->overlaps, 1},
             "no operation overlapped a write to its key; " MORE_RACES);
}

void count_second_writes(struct census *census) {
  const struct occurrences writes = census->evidence->traffic->second_writes;
  census_add(census, (struct situation_row){writes.count, 1, is_expected(census, writes.chances)},
             "no write succeeded on a key that already held data");
}

void count_shared_writes(struct census *census) {
  const struct occurrences writes = census->evidence->traffic->shared_writes;
  const bool is_essential = is_expected(census, writes.chances);
  census_add(census, (struct situation_row){writes.count, 1, is_essential},
             "no key was written by two clients%s", is_essential ? "" : "; try more --clients");
}

void count_shared_reads(struct census *census) {
  census_add(census, (struct situation_row){census->evidence->traffic->shared_reads, 1},
             "no read returned another client's write");
}

/* ---- Nodes ---- */

/* Adds a row for each node that reached the situation, or had many chances. */
static void count_nodes(struct census *census, const struct occurrences *nodes, bool may_be_essential,
                        const char *what) {
  for (int node = 1; census->settings->cluster.nodes > 1 && node <= CLUSTER_NODES_MAX; node++) {
    char name[16];
    snprintf(name, sizeof name, "n%d", node);
    const struct situation_row row = {nodes[node].count, 1,
                                      may_be_essential && is_expected(census, nodes[node].chances), name};
    if (row.count > 0 || nodes[node].chances >= CHANCES_MIN)
      census_add(
          census, row,
          "no read at %s returned %s during the load, although %s could have; if it lags, use a longer --time",
          name, what, COUNT_TEXT(nodes[node].chances));
  }
}

void count_data_reads(struct census *census) {
  const struct traffic *traffic = census->evidence->traffic;
  const struct occurrences *reads = traffic->data_reads;
  const bool are_checked = census->settings->consistency.level != CONSISTENCY_WRITES;
  /* The keys of a user's service may rightly end empty, and its model need not declare its reads. */
  const bool is_chosen = model_is_chosen(census->settings->cluster.system->model);
  if (traffic->final_data_reads == 0 && !is_chosen)
    census_add(
        census,
        (struct situation_row){reads->count, 1, !census->settings->cluster.system->traits.has_known_reach},
        "no read ever returned a written value");
  else
    census_add(census,
               (struct situation_row){reads->count, 1, are_checked && is_expected(census, reads->chances)},
               "no read returned data before the final read; if reads lag, use a longer --time");
  count_nodes(census, reads, are_checked, "data");
  /* Where nodes serve side by side, one without reads is not just a follower. */
  const struct cluster_settings *cluster = &census->settings->cluster;
  if (cluster->system->traits.clients_follow_primary ||
      traffic->node_changes < CHANCES_MIN + reads->count / 20)
    return;
  for (size_t node = 1; node <= system_serving_nodes(cluster->system, (size_t)cluster->nodes); node++) {
    char name[24];
    snprintf(name, sizeof name, "n%zu", node);
    census_add(census, (struct situation_row){reads[node].count, 1, .part = name},
               "%s returned no data during the load, unlike other nodes", name);
  }
}

void count_replicated_reads(struct census *census) {
  const struct occurrences *reads = census->evidence->traffic->replicated_reads;
  if (reads->count > 0 || reads->chances >= CHANCES_MIN)
    census_add(census, (struct situation_row){reads->count, 1},
               "no node returned another node's write during the load");
  count_nodes(census, reads, false, "another node's write");
}

/* ---- The end. Data that was not read back may have been lost. ---- */

void count_final_read(struct census *census) {
  const struct timeline_final_read *read = &census->evidence->timeline->final_read;
  const bool has_stalled = read->began_ns != 0 && read->clients != census->settings->client_processes;
  const struct situation_row row = {read->items - read->unread, read->items + has_stalled, true};
  if (read->unread > 0) {
    census_add(census, row, "the final read got no response for %s of %s items; the last error of %s was %s",
               COUNT_TEXT(read->unread), COUNT_TEXT(read->items), read->node, read->error);
  } else if (row.minimum > 0) {
    census_add(census, row, "the final read stopped making progress; see %s/logs", census->evidence->run);
  }
}

void count_file_data(struct census *census) {
  const struct timeline_data *data = &census->evidence->timeline->data;
  if (data->clients != census->settings->client_processes)
    census_add(census, (struct situation_row){data->intact, data->intact + 1, true},
               "the final read of the file data did not finish; see %s/logs", census->evidence->run);
  else if (data->unread > 0)
    census_add(census, (struct situation_row){data->intact, data->intact + data->unread, true},
               "not all file data was read back: %s", data->error);
  else
    census_add(census, (struct situation_row){data->intact, 1, true},
               "no file data was read back; use a longer --time or fewer faults");
}
