#include "harness/master/cluster/status.h"

#include "harness/cluster/state.h"
#include "harness/common/document.h"
#include "harness/common/table.h"
#include "harness/master/masters.h"

struct status_settings {
  const char *store;
  bool json;
};

/* Returns one row per node. Unless `whole` is set (for --json), an unreachable node gets no figures. */
static json_t *nodes_json(const struct cluster_state *state, const struct node_status *nodes, bool whole) {
  json_t *rows = json_array();
  for (size_t i = 0; i < state->count; i++) {
    const struct node_status *node = &nodes[i];
    json_t *row = json_pack("{s:s, s:s, s:s}", "node", state->names[i], "address", state->addresses[i],
                            "role", node_role_name(node->role));
    if (whole || node->role != NODE_UNREACHABLE)
      json_object_update_new(
          row, json_pack("{s:I, s:I, s:I, s:I, s:I}", "term", (json_int_t)node->term, "commit",
                         (json_int_t)node->commit_index, "applied", (json_int_t)node->applied_index, "inodes",
                         (json_int_t)node->inodes, "uptime_ms", (json_int_t)(node->uptime_ns / NS_PER_MS)));
    json_array_append_new(rows, row);
  }
  return rows;
}

static int show_status(void *context, struct error *error) {
  static const struct table_column columns[] = {
      {"node", "node"},     {"address", "address"}, {"role", "role"},     {"term", "term"},
      {"commit", "commit"}, {"applied", "applied"}, {"inodes", "inodes"}, {"up", "uptime_ms"}};
  const struct status_settings *settings = context;
  struct cluster_state state;
  struct masters masters = {.store = settings->store};
  struct node_status nodes[CLUSTER_NODES_MAX];
  int status = cluster_state_load(settings->store, &state, error);
  if (status == 0)
    status = masters_open(&masters, (struct master_client_options){0}, error);
  if (status != 0)
    return status;
  masters_get_status(&masters, 0, state.count, false, nodes);
  masters_close(&masters);
  json_t *rows = nodes_json(&state, nodes, settings->json);
  if (settings->json) {
    document_print(cluster_state_json(&state, rows));
    return 0;
  }
  table_print(stdout, columns, ARRAY_SIZE(columns), rows);
  cluster_state_print_workers(&state);
  json_decref(rows);
  return 0;
}

int cluster_status_command(int argc, char **argv) {
  struct status_settings s = {.store = "store"};
  const struct flag flags[] = {STORE_FLAG(&s.store), JSON_FLAG(&s.json)};
  return command_run(
      &(struct command_frame){.program = "assay cluster status",
                              .summary = "Shows the role and progress of every node of the cluster.",
                              FLAGS(flags),
                              .run = show_status,
                              .context = &s},
      argc, argv);
}
