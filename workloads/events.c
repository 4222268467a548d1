#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include <jansson.h>

#include "workloads/final/final_read.h"

static void print_event(json_t *event) {
  char *line = json_dumps(event, JSON_COMPACT);
  json_decref(event);
  if (line)
    puts(line);
  fflush(stdout);
  free(line);
}

void event_cold_lock(const char *key, int64_t acquired_ns, const char *state) {
  print_event(json_pack("{s:s, s:s, s:I, s:s}", "event", "cold-lock", "key", key, "acquired_ns",
                        (json_int_t)acquired_ns, "state", state));
}

void event_one_node(const struct client_session *session) {
  print_event(json_pack("{s:s, s:I, s:I}", "event", "one-node", "process",
                        (json_int_t)session->process_number, "node", (json_int_t)session->only_node));
}

/* Returns the times of the last responses to reads, or NULL if final_read_probe() does not cover the node. */
static json_t *reads_json(const struct client_process *process, size_t node) {
  const struct node_reads *reads = &process->node_reads[node];
  if (!process->final_read || !final_read_can_probe(process->final_read, node))
    return NULL;
  return json_pack("{s:I, s:I}", "answer_ns", (json_int_t)reads->answer_ns, "refusal_ns",
                   (json_int_t)reads->refusal_ns);
}

/* Returns the last ok or checked refusal, and the last error, at each node, or NULL if the process has no
 * open adapter. */
static json_t *nodes_json(const struct client_process *process) {
  if (!process->adapter || process->closing)
    return NULL;
  json_t *nodes = json_array();
  for (size_t i = 0; i < process->options->address_count; i++) {
    const struct adapter_node *node = adapter_node(process->adapter, i);
    const int64_t served_ns = MAX(node->ok_ns, process->node_checked_ns[i]);
    json_array_append_new(nodes, json_pack("{s:I, s:I, s:I, s:s, s:o*}", "ok_ns", (json_int_t)served_ns,
                                           "write_ns", (json_int_t)process->node_write_ns[i], "response_ns",
                                           (json_int_t)node->response_ns, "error", as_utf8(node->error),
                                           "reads", reads_json(process, i)));
  }
  return nodes;
}

/* The linked client has no adapter, and reports only when each node last acknowledged a write. */
static json_t *node_writes_json(const struct client_process *process) {
  if (process->adapter || process->closing)
    return NULL;
  json_t *times = json_array();
  for (size_t i = 0; i < process->options->address_count; i++)
    json_array_append_new(times, json_integer(process->node_write_ns[i]));
  return times;
}

/* Returns NULL, like nodes_json(), if the process has no open adapter. */
static json_t *calls_json(struct client_process *process) {
  if (!process->adapter || process->closing)
    return NULL;
  const int64_t slow_ns = time_monotonic_ns() - CLIENT_STATS_MS * NS_PER_MS;
  for (size_t i = 0; i < process->session_count && !process->final_read; i++) {
    const struct client_session *session = &process->sessions[i];
    if (session->busy && session->invoked_ns < slow_ns)
      tally_note_pending(&process->tally, &session->request.args, adapter_node_of(process->adapter, i) + 1);
  }
  return tally_take(&process->tally);
}

void event_counts(struct client_process *process, const char *event) {
  const uint64_t operations = process->ok + process->fail + process->info;
  /* `written_ns` promises that the history is complete up to now. That holds because each event is
   * timestamped and written in the same loop iteration. */
  print_event(json_pack(
      "{s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o*, s:o*, s:o*, s:o*, s:o*}", "event", event,
      "written_ns", (json_int_t)time_monotonic_ns(), "ok", (json_int_t)process->ok, "fail",
      (json_int_t)process->fail, "info", (json_int_t)process->info, "operations", (json_int_t)operations,
      "last_ok_ns", (json_int_t)process->last_ok_ns, "outstanding", (json_int_t)process->busy, "writes_ok",
      (json_int_t)process->writes_ok, "last_write_ns", (json_int_t)process->last_write_ns,
      "last_refused_write_ns", (json_int_t)process->last_refused_write_ns, "nodes", nodes_json(process),
      "node_writes_ns", node_writes_json(process), "calls", calls_json(process), "paged_listings",
      process->paged_listings > 0 ? json_integer((json_int_t)process->paged_listings) : NULL, "named_oks",
      process->named_oks > 0 ? json_integer((json_int_t)process->named_oks) : NULL));
}

void event_final_read(size_t items, size_t unread, size_t node, const char *error) {
  json_t *event = json_pack("{s:s, s:I, s:I}", "event", "final-read", "items", (json_int_t)items, "unread",
                            (json_int_t)unread);
  if (unread > 0) {
    json_object_set_new(event, "node", json_sprintf("n%zu", node));
    json_object_set_new(event, "error", json_string(as_utf8(error)));
  }
  print_event(event);
}

void event_plain(const char *name) {
  print_event(json_pack("{s:s}", "event", name));
}

void event_client_exit(void *context, const struct adapter_exit *exit) {
  (void)context;
  /* The programs share the standard error of this process, so their last words are before this offset. */
  const off_t log_size = lseek(STDERR_FILENO, 0, SEEK_END);
  print_event(json_pack("{s:s, s:o, s:s, s:I, s:I, s:I, s:I}", "event", "client-exit", "node",
                        json_sprintf("n%zu", exit->node + 1), "reason", exit->reason, "time_ns",
                        (json_int_t)time_monotonic_ns(), "sent_ns", (json_int_t)exit->sent_ns, "connected_ns",
                        (json_int_t)exit->connected_ns, "log_to", (json_int_t)(log_size > 0 ? log_size : 0)));
}

void event_duplicate_id(const char *message) {
  print_event(json_pack("{s:s, s:s}", "event", "duplicate-id", "message", message));
}

void event_error(const char *message) {
  print_event(json_pack("{s:s, s:s}", "event", "error", "message", message));
}
