/* report.c: `assay admin report`, an overview of all nodes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/common/table.h"
#include "harness/master/admin/admin.h"

/* The status and report of one node. `status` is valid only if `reachable` is set, and `report` only if
 * `reported` is set. */
struct reported_node {
  bool reachable, reported;
  struct node_status status;
  struct node_report report; /* do not use its string pointers; `version` and `level` hold copies */
  char version[32], level[8];
};

static void keep_report(void *context, const struct admin_answer *answer) {
  struct reported_node *node = context;
  node->report = answer->report;
  snprintf(node->version, sizeof node->version, "%s", answer->report.version);
  snprintf(node->level, sizeof node->level, "%s", answer->report.log_level);
}

static void query_nodes(struct admin *admin, struct reported_node *nodes) {
  for (size_t i = 0; i < admin->masters.count; i++) {
    nodes[i] = (struct reported_node){.reachable = admin_get_status(admin, i), .status = admin->status};
    const struct admin_request request = {.kind = ADMIN_REPORT};
    admin->take = keep_report;
    admin->take_context = &nodes[i];
    nodes[i].reported = nodes[i].reachable && admin_call(admin, i, &request);
    admin->take = NULL;
    admin->take_context = NULL;
  }
}

/* -- Workers, as listed by the primary ------------------------------------------------------------------- */

struct seen_worker {
  struct listed_worker worker; /* do not use its address pointer; `address` holds a copy */
  char address[64];
};

struct reported_workers {
  struct seen_worker *items;
  size_t count;
};

static void keep_workers(void *context, const struct reply *reply) {
  struct reported_workers *workers = context;
  if (reply->outcome != OUTCOME_OK)
    return;
  workers->items = xcalloc(reply->worker_count + 1, sizeof *workers->items);
  workers->count = reply->worker_count;
  for (size_t i = 0; i < workers->count; i++) {
    workers->items[i].worker = reply->workers[i];
    snprintf(workers->items[i].address, sizeof workers->items[i].address, "%s",
             reply->workers[i].address.data);
  }
}

static void query_workers(struct admin *admin, struct reported_workers *workers) {
  masters_call(&admin->masters, (struct arguments){.kind = OPERATION_WORKERS}, keep_workers, workers);
}

/* Returns the primary with the highest term, or NULL if there is none. */
static const struct reported_node *find_primary(const struct reported_node *nodes, size_t count) {
  const struct reported_node *primary = NULL;
  for (size_t i = 0; i < count; i++)
    if (nodes[i].reachable && nodes[i].status.role == NODE_PRIMARY &&
        (!primary || nodes[i].status.term > primary->status.term))
      primary = &nodes[i];
  return primary;
}

/* Returns the number of entries that the primary has applied and this node has not. */
static uint64_t lag(const struct reported_node *node, const struct reported_node *primary) {
  const uint64_t ahead = primary->status.applied_index;
  return ahead > node->status.applied_index ? ahead - node->status.applied_index : 0;
}

static json_t *node_json(const struct admin *admin, size_t i, const struct reported_node *node,
                         const struct reported_node *primary) {
  json_t *object = json_pack("{s:s, s:s}", "address", admin->masters.names[i], "role",
                             node->reachable ? node_role_name(node->status.role) : "unreachable");
  if (!node->reachable)
    return object;
  const struct node_status *status = &node->status;
  document_set(object, "node", status->id);
  document_set(object, "term", status->term);
  document_set(object, "leader", status->leader);
  document_set(object, "first_index", status->first_index);
  document_set(object, "last_index", status->last_index);
  document_set(object, "commit_index", status->commit_index);
  document_set(object, "applied_index", status->applied_index);
  document_set(object, "snapshot_index", status->snapshot_index);
  document_set(object, "inodes", status->inodes);
  document_set(object, "uptime_ns", (uint64_t)status->uptime_ns);
  if (admin->with_hash) {
    char hash[24];
    snprintf(hash, sizeof hash, "%016" PRIx64, status->state_hash);
    json_object_set_new(object, "state_hash", json_string(hash));
  }
  if (primary)
    document_set(object, "lag", lag(node, primary));
  if (!node->reported)
    return object;
  const struct node_report *report = &node->report;
  json_object_set_new(object, "version", json_string(node->version));
  json_object_set_new(object, "log_level", json_string(node->level));
  document_set(object, "durable_index", report->durable_index);
  document_set(object, "write_behind_bytes", report->write_behind_bytes);
  document_set(object, "cache_bytes", report->cache_bytes);
  document_set(object, "resident_bytes", report->resident_bytes);
  document_set(object, "disk_size_bytes", report->disk_size_bytes);
  document_set(object, "disk_free_bytes", report->disk_free_bytes);
  json_object_set_new(object, "disk_full", json_boolean(report->disk_full));
  document_set(object, "descriptors", report->descriptors);
  document_set(object, "descriptor_limit", report->descriptor_limit);
  document_set(object, "sessions", report->sessions);
  return object;
}

static json_t *workers_json(const struct reported_workers *workers) {
  json_t *list = json_array();
  for (size_t i = 0; i < workers->count; i++) {
    const struct listed_worker *worker = &workers->items[i].worker;
    json_t *object = json_pack("{s:I, s:s, s:b, s:s, s:I}", "worker", (json_int_t)worker->id, "address",
                               workers->items[i].address, "live", worker->live, "state",
                               worker->live ? "live" : "lost", "heard_ns", (json_int_t)worker->heard_ns);
    document_set(object, "capacity_bytes", worker->capacity);
    document_set(object, "free_bytes", worker->free_bytes);
    document_set(object, "stored_bytes", worker->stored_bytes);
    document_set(object, "blocks", worker->blocks);
    json_array_append_new(list, object);
  }
  return list;
}

static void print_text(const struct reported_node *primary, const json_t *nodes, const json_t *workers) {
  static const struct table_column node_columns[] = {
      {"node", "node"},           {"address", "address"},       {"role", "role"},
      {"term", "term"},           {"applied", "applied_index"}, {"behind", "lag"},
      {"up", "uptime_ns"},        {"memory", "resident_bytes"}, {"disk free", "disk_free_bytes"},
      {"DISK FULL", "disk_full"}, {"version", "version"}};
  static const struct table_column worker_columns[] = {
      {"worker", "worker"}, {"address", "address"},     {"state", "state"},    {"last contact", "heard_ns"},
      {"blocks", "blocks"}, {"stored", "stored_bytes"}, {"free", "free_bytes"}};
  char inodes[COUNT_TEXT_SIZE];
  if (primary)
    printf("primary %" PRIu64 " in term %" PRIu64 ", %s files and directories\n\n", primary->status.id,
           primary->status.term, count_text((int64_t)primary->status.inodes, inodes));
  else
    printf("no primary\n\n");
  table_print(stdout, node_columns, ARRAY_SIZE(node_columns), nodes);
  if (json_array_size(workers) == 0)
    return;
  printf("\n");
  table_print(stdout, worker_columns, ARRAY_SIZE(worker_columns), workers);
}

/* Prints the report. Returns 0 if all nodes respond and one of them is the primary. */
static int report(struct admin *admin) {
  struct reported_node nodes[CLUSTER_NODES_MAX];
  query_nodes(admin, nodes);
  const struct reported_node *primary = find_primary(nodes, admin->masters.count);
  struct reported_workers workers = {0};
  if (primary)
    query_workers(admin, &workers);
  json_t *list = json_array(), *seen = workers_json(&workers);
  for (size_t i = 0; i < admin->masters.count; i++)
    json_array_append_new(list, node_json(admin, i, &nodes[i], primary));
  if (!admin->json)
    print_text(primary, list, seen);
  json_t *all = json_pack("{s:I, s:o, s:o}", "primary", (json_int_t)(primary ? primary->status.id : 0),
                          "nodes", list, "workers", seen);
  if (admin->json)
    document_print(json_incref(all));
  json_decref(all);
  free(workers.items);
  for (size_t i = 0; i < admin->masters.count; i++)
    if (!nodes[i].reachable)
      return EXIT_HARNESS;
  return primary ? 0 : EXIT_HARNESS;
}

int admin_report_command(int argc, char **argv) {
  struct admin admin = ADMIN_INIT("assay admin report");
  const struct flag flags[] = {
      ADMIN_FLAGS(&admin),
      {"hash", FLAG_BOOL, &admin.with_hash, NULL, "with --json: include a hash of each node's tables (slow)",
       0, 0},
      {"json", FLAG_BOOL, &admin.json, NULL, "print one JSON object with more detail", 0, 0},
  };
  return admin_run(
      &admin,
      (struct command_frame){
          .summary =
              "Shows the role, progress and resources of each node. Exits with 3 if a node does not respond or\n"
              "there is no primary.",
          FLAGS(flags)},
      argc, argv, NULL, report);
}
