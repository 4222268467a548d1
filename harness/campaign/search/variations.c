#include "harness/campaign/search/variations.h"

#include "workloads/workloads.h"

const char *variation_name(enum variation variation) {
  static const char *const names[VARIATIONS] = {"no variation",  "one node",     "another cluster size",
                                                "few clients",   "many clients", "a short timeout",
                                                "a long timeout"};
  return names[variation];
}

bool variation_is_of_size(enum variation variation) {
  return variation == VARIATION_ONE_NODE || variation == VARIATION_OTHER_SIZE;
}

bool variation_needs_trial(enum variation variation) {
  return variation_is_of_size(variation) || variation == VARIATION_MANY_CLIENTS ||
         variation == VARIATION_SHORT_TIMEOUT;
}

static void spread_clients(struct settings *settings) {
  if (!settings->given.client_processes)
    settings->client_processes = settings_usual_client_processes(settings);
}

/* A description that states its size may have a fixed quorum, or no replication, so it never grows. */
static bool set_nodes(struct settings *settings, int64_t nodes) {
  const struct cluster_settings *cluster = &settings->cluster;
  const struct system_description *system = cluster->system;
  if (settings->given.nodes || settings->schedule || settings->paces.count > 0 || system->external ||
      system->role_count > 1 || system_lists_nodes(system) || !settings_is_on_this_machine(settings) ||
      nodes == cluster->nodes ||
      (nodes > cluster->nodes && (system->nodes_line != 0 || settings->given.clients)))
    return false;
  settings->cluster.nodes = nodes;
  spread_clients(settings);
  return true;
}

static bool set_clients(struct settings *settings, int64_t clients) {
  if (settings->given.clients)
    return false;
  settings->clients = clients;
  spread_clients(settings);
  return true;
}

static bool set_timeout(struct settings *settings, int64_t timeout_ns) {
  if (settings->given.request_timeout)
    return false;
  settings->request_timeout_ns = timeout_ns;
  return true;
}

bool variation_apply(enum variation variation, struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  const int64_t covering = (int64_t)workload_clients_to_cover((size_t)settings->cluster.nodes);
  const int64_t few =
      (covering < 4 ? 4 : covering) * (settings->given.client_processes ? settings->client_processes : 1);
  const bool clients_are_cheap =
      !system->external && (system->traits.has_linked_client || system->clients > 1);
  switch (variation) {
  case VARIATION_ONE_NODE:
    return set_nodes(settings, 1);
  case VARIATION_OTHER_SIZE:
    return set_nodes(settings, settings->cluster.nodes == 3 ? 5 : 3);
  case VARIATION_FEW_CLIENTS:
    return few < settings->clients && set_clients(settings, few);
  case VARIATION_MANY_CLIENTS:
    return set_clients(settings, settings->clients * (clients_are_cheap ? 6 : 2));
  case VARIATION_SHORT_TIMEOUT:
    return set_timeout(settings, settings->request_timeout_ns / 20 * 3);
  case VARIATION_LONG_TIMEOUT: /* A request that hangs must not use up the time for recovery. */
    return 15 * settings->request_timeout_ns <= settings->live_within_ns &&
           set_timeout(settings, 5 * settings->request_timeout_ns);
  default:
    return true;
  }
}
