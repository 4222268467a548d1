#include "harness/run/runner/commands.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/check/model_process.h"
#include "harness/common/document.h"
#include "harness/common/program.h"
#include "harness/common/secure.h"
#include "harness/common/words.h"
#include "harness/judge/verdict/requested.h"
#include "harness/settings/asked.h"
#include "harness/settings/bugs.h"
#include "nemesis/schedule/schedule.h"

static void add_demands(struct words *words, const struct settings *settings) {
  char *available = asked_to_be_available(settings), *effective = asked_to_take_effect(settings);
  words_add(words, "--require=%s", available);
  words_add(words, "--ask=%s", effective);
  free(available);
  free(effective);
  if (settings_hold_isolated_ns(settings) > 0)
    words_add(words, "--hold-isolated=%" PRId64 "ns", settings_hold_isolated_ns(settings));
  /* Digests show more than traffic can. */
  if (settings_client_nodes(settings) > 1 && !settings->cluster.system->reports_digest &&
      requested_any_fault(settings))
    words_add(words, "--count-traffic");
}

/* Passes on the cluster flags of `assay run`, with names and paths already resolved. */
void command_of_nemesis(struct words *words, const struct runner_plan *plan) {
  const struct settings usual = {.cluster = {CLUSTER_SETTINGS_DEFAULTS}, .speed = 1};
  struct settings resolved = *plan->settings;
  struct cluster_settings *cluster = &resolved.cluster;
  cluster->provider_name = provider_name(cluster->provider);
  cluster->system_name = cluster->system->directory;
  cluster->master = cluster->master_path[0] ? cluster->master_path : NULL;
  cluster->old_master = cluster->old_master ? cluster->old_master_path : NULL;
  const struct flag flags[] = {
      CLUSTER_FLAGS(cluster),
      PLACE_FLAGS(&resolved.places, &resolved.synced_start),
      RUN_TIME_FLAGS(&resolved.speed, &resolved.lead_ns, &resolved.last_stop_ns),
      COMMAND_FLAGS(&resolved.inject, &resolved.heal),
      ROUNDS_FLAG(&resolved.rounds),
      SEQUEL_FLAGS(&resolved.follow_ups, &resolved.until_failover_ns),
      PACE_FLAGS(&resolved.paces, &resolved.fault_interval_ns, &resolved.fault_duration_ns)};
  program_add_own(words, "assay", "nemesis");
  words_add(words, "--wait");
  if (cluster->provider == PROVIDER_NETNS)
    words_add(words, "--inside");
  if (resolved.bug)
    words_add_all(words, (const char *const[]){"--master-flag=--bug", "--master-flag", resolved.bug, NULL});
  if (resolved.cache_size >= 0)
    words_add(words, "--master-flag=--cache-size=%" PRId64, resolved.cache_size);
  words_add_flags(words, flags, ARRAY_SIZE(flags), &resolved, &usual);
  words_add(words, "--cluster-id=%" PRId64, resolved.cluster_id);
  words_add(words, "--directory=%s", plan->run);
  words_add(words, "--history=%s/parts/nemesis.jsonl", plan->run);
  words_add(words, "--nemesis=%s", resolved.nemesis);
  add_demands(words, plan->settings);
  words_add(words, "--seed=%" PRId64, resolved.seed);
  words_add(words, "--upgrade-time=%" PRId64 "ns", resolved.time_ns);
  if (!resolved.fault_duration_given)
    words_add(words, "--await-failover=%" PRId64 "ns", settings_failover_wait_ns(&resolved));
  if (!cluster->system->file_system)
    words_add(words, "--workload=%s", resolved.workload);
  if (resolved.schedule)
    words_add(words, "--schedule=%s", resolved.schedule);
  if (settings_writes_data(&resolved))
    words_add(words, "--node-workers");
  if (resolved.pcap)
    words_add(words, "--pcap=%s/traffic.pcap", plan->run);
  if (resolved.tls)
    words_add(words, "--tls=%s/tls", plan->run);
}

void command_of_client(struct words *words, const struct runner_plan *plan, const json_t *addresses,
                       size_t index) {
  const struct settings *settings = plan->settings;
  const int64_t processes = settings->client_processes, number = (int64_t)index;
  const struct system_description *system = settings->cluster.system;
  const size_t nodes = json_array_size(addresses);
  const char *all[CLUSTER_NODES_MAX] = {NULL};
  assert(nodes <= CLUSTER_NODES_MAX);
  for (size_t i = 0; i < nodes; i++)
    all[i] = document_string(json_array_get(addresses, i), "address", "");
  if (!system->traits.has_linked_client) {
    char run[24];
    snprintf(run, sizeof run, "%" PRId64, settings->cluster_id);
    words_add(words, "/usr/bin/env");
    system_add_cluster_variables(words, system, run, all, nodes);
    if (consistency_is_of_transactions(settings->consistency))
      words_add(words, SYSTEM_LEVEL "=%s", consistency_name(settings->consistency).text);
    /* Start the client through sh, because env would mistake a program path that contains '=' for a variable
     * assignment. */
    words_add_all(words, (const char *const[]){"/bin/sh", "-c", "exec \"$0\" \"$@\"", NULL});
  }
  program_add_own(words, "assay", "client");
  for (size_t i = 0; i < system_serving_nodes(system, nodes); i++)
    words_add(words, "--address=%s", all[i]);
  if (settings->tls)
    words_add(words, "--tls=%s/tls", plan->run);
  words_add(words, "--workload=%s", settings_recorded_workload(settings));
  if (!settings->cluster.system->traits.has_linked_client)
    words_add(words, "--system=%s", settings->cluster.system->directory);
  for (size_t i = 0; i < settings->leave_out.count; i++)
    words_add(words, "--leave-out=%s", settings->leave_out.items[i]);
  words_add(words, "--history=%s/parts/client-%zu.jsonl", plan->run, index);
  words_add(words, "--seed=%" PRId64, settings->seed);
  words_add(words, "--clients=%" PRId64,
            settings->clients / processes + (number < settings->clients % processes));
  words_add(words, "--shard=%" PRId64, number);
  words_add(words, "--shard-count=%" PRId64, processes);
  words_add(words, "--rate=%.17g", settings->rate / (double)processes);
  words_add(words, "--operations-per-set=%" PRId64, settings->operations_per_set);
  words_add(words, "--request-timeout=%" PRId64 "ns", settings->request_timeout_ns);
  words_add(words, "--live-within=%" PRId64 "ns", settings->live_within_ns);
  if (settings->consistency.level == CONSISTENCY_STALE)
    words_add(words, "--reread-after=%" PRId64 "ns", settings->consistency.bound_ns);
  if (consistency_is_weak(settings->consistency))
    words_add(words, "--long-lived-keys");
  if (settings->speed > 1)
    words_add(words, "--clock-of=%s", plan->run);
  words_add(words, "--reads=%s", settings->reads_name);
  if (settings->bug && bugs_find(settings->bug, NULL) == 0)
    words_add(words, "--bug=%s", settings->bug);
}

void command_of_data_client(struct words *words, const struct runner_plan *plan, const json_t *addresses,
                            size_t index) {
  const struct settings *settings = plan->settings;
  program_add_own(words, "assay", "data-client");
  for (size_t i = 0; i < json_array_size(addresses); i++) {
    words_add(words, "--address=%s", document_string(json_array_get(addresses, i), "address", ""));
    words_add(words, "--worker=%s", document_string(json_array_get(addresses, i), "worker", ""));
  }
  words_add(words, "--seed=%" PRId64, settings->seed);
  words_add(words, "--shard=%zu", index);
  words_add(words, "--time=%" PRId64 "ns", settings->time_ns);
  words_add(words, "--request-timeout=%" PRId64 "ns", settings->request_timeout_ns);
  words_add(words, "--read-timeout=%" PRId64 "ns", settings->live_within_ns);
  if (!settings->tls)
    return;
  struct secure_files files;
  char *certificates = path_join(plan->run, "tls");
  for (const struct cluster_file *file = secure_files(certificates, TLS_CLIENT, &files); file->flag; file++)
    words_add(words, "%s=%s", file->flag, file->path);
  free(certificates);
}

void command_of_follower(struct words *words, const struct runner_plan *plan) {
  program_add_own(words, "assay", "follow");
  if (consistency_is_weak(plan->settings->consistency))
    words_add(words, "--consistency=%s", consistency_name(plan->settings->consistency).text);
  const struct system_description *system = plan->settings->cluster.system;
  const struct model_command model = model_command_of(system);
  if (model.command) {
    words_add(words, "--model-command=%s", model.command);
    words_add(words, "--model-directory=%s", model.directory);
    words_add(words, "--model-timeout=%" PRId64 "ns", model.timeout_ns);
  }
  if (model_traits(text_of(system->model))->kind == OBJECT_BANK)
    words_add(words, "--initial=%" PRId64, system->bank_total);
  const struct retention_name retention = retention_name(system->retention);
  if (retention.text[0] != '\0')
    words_add(words, "--retention=%s", retention.text);
  for (int64_t i = 0; i < plan->settings->client_processes; i++)
    words_add(words, "%s/parts/client-%" PRId64 ".jsonl", plan->run, i);
}
