#include "harness/cluster/described/dumps.h"

#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/store/store.h"
#include "histories/histories.h"
#include "workloads/adapter.h"

#define ANSWER_WITHIN_NS (20 * NS_PER_S)
#define DUMP_BYTES_MAX (256u << 20)

struct node_dump {
  struct dumps *dumps;
  size_t index;
};

struct dumps {
  const struct node_options *options;
  struct adapter *adapter;
  struct node_dump nodes[CLUSTER_NODES_MAX];
  size_t outstanding;
  struct error malformed; /* The first answer that broke the protocol */
  json_t *event;          /* NULL once it is emitted */
};

static int store_dump(const struct cluster *cluster, size_t node, struct text value, struct error *error) {
  struct bytes path = {};
  bytes_append_format(&path, "%s/../../" STORE_DUMP, cluster_node_directory(cluster, node),
                      cluster_node_name(cluster, node));
  const int status = file_replace((const char *)path.data, value.data, value.size, error);
  bytes_free(&path);
  return status;
}

static json_t *outcome_of(const struct node_dump *node, const struct reply *reply) {
  struct error error = {};
  if (reply->answer.code == ANSWER_UNSUPPORTED)
    error_set(&error, ERR_UNSUPPORTED, "the client reports it as unsupported");
  else if (reply->outcome != OUTCOME_OK && node->dumps->malformed.code != 0)
    error = node->dumps->malformed;
  else if (reply->outcome != OUTCOME_OK)
    error_set(&error, ERR_UNAVAILABLE, "the query failed with %s", excerpt_of(reply->answer.value).text);
  else if (!reply->answer.value.data)
    error_set(&error, ERR_BAD_INPUT, "the answer has no value");
  else
    store_dump(node->dumps->options->cluster, node->index, reply->answer.value, &error);
  return error.code == 0 ? json_true() : document_text(error.message);
}

static void on_broken(void *context, const char *why) {
  error_set(&((struct dumps *)context)->malformed, ERR_BAD_INPUT, "%s", why);
}

static void on_dump(void *context, const struct reply *reply) {
  const struct node_dump *node = context;
  struct dumps *dumps = node->dumps;
  json_object_set_new(json_array_get(json_object_get(dumps->event, "nodes"), node->index), "dump",
                      outcome_of(node, reply));
  if (--dumps->outstanding > 0)
    return;
  json_t *event = dumps->event;
  dumps->event = NULL;
  dumps->options->emit(dumps->options->context, event);
}

struct dumps *dumps_collect(const struct node_options *options, const char *const *addresses, json_t *event) {
  static const struct request request = {.args = {.kind = OPERATION_CALL, .function = TEXT("dump")}};
  const size_t count = cluster_serving_nodes(options->cluster);
  struct dumps *dumps = xcalloc(1, sizeof *dumps);
  *dumps = (struct dumps){.options = options, .outstanding = count, .event = event};
  const struct adapter_options wanted = {.system = options->system,
                                         .addresses = addresses,
                                         .address_count = count,
                                         .clients = count,
                                         .per_program = 1,
                                         .line_limit = DUMP_BYTES_MAX,
                                         .broken = on_broken,
                                         .context = dumps,
                                         .timeout_ns = system_scale_ns(options->system, ANSWER_WITHIN_NS)};
  struct error error = {};
  if (adapter_open(options->loop, &wanted, &dumps->adapter, &error) != 0)
    log_warn("%s", error.message);
  for (size_t i = 0; i < count; i++) {
    dumps->nodes[i] = (struct node_dump){dumps, i};
    adapter_submit(dumps->adapter, i, &request, on_dump, &dumps->nodes[i]);
  }
  return dumps;
}

void dumps_close(struct dumps *dumps) {
  if (!dumps)
    return;
  adapter_close(dumps->adapter);
  json_decref(dumps->event);
  free(dumps);
}
