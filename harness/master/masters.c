#include "harness/master/masters.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "harness/cluster/state.h"
#include "harness/master/fs/explain.h"

#define FAILED 1

static int find_nodes(struct masters *masters, struct error *error) {
  struct cluster_state state;
  const bool given = masters->addresses.count > 0;
  int status = given ? 0 : cluster_state_load(masters->store, &state, error);
  if (status == 0)
    status = secure_open(&masters->tls_files, given ? NULL : state.certificates, &masters->tls, error);
  if (status == 0 && !given)
    status = cluster_state_join(&state, error);
  if (status != 0)
    return status;
  masters->count = given ? masters->addresses.count : state.count;
  if (masters->count > CLUSTER_NODES_MAX)
    return error_set(error, ERR_BAD_INPUT, "too many nodes: %zu given, but a cluster has at most %d",
                     masters->count, CLUSTER_NODES_MAX);
  for (size_t i = 0; i < masters->count; i++)
    snprintf(masters->names[i], sizeof masters->names[i], "%s",
             given ? masters->addresses.items[i] : state.addresses[i]);
  return 0;
}

int masters_open(struct masters *masters, struct master_client_options options, struct error *error) {
  signal(SIGPIPE, SIG_IGN); /* a closed connection must not kill this process */
  return find_nodes(masters, error) == 0 ? masters_connect(masters, options, error) : ERR_UNAVAILABLE;
}

int masters_connect(struct masters *masters, struct master_client_options options, struct error *error) {
  const char *addresses[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < masters->count; i++)
    addresses[i] = masters->names[i];
  options.addresses = addresses;
  options.address_count = masters->count;
  options.tls = masters->tls;
  uv_loop_init(&masters->loop);
  return master_client_open(&masters->loop, &options, &masters->client, error) == 0 ? 0 : ERR_UNAVAILABLE;
}

void masters_close(struct masters *masters) {
  master_client_close(masters->client, NULL, NULL);
  uv_run(&masters->loop, UV_RUN_DEFAULT);
  uv_loop_close(&masters->loop);
  tls_context_free(masters->tls);
}

/* -- Stop signals ---------------------------------------------------------------------------------------- */

static struct {
  uv_signal_t signals[3];
  void (*clean)(void *context);
  void *context;
} stopping;

static void on_stop(uv_signal_t *handle, int number) {
  (void)handle;
  stopping.clean(stopping.context);
  signal(number, SIG_DFL);
  raise(number);
}

void masters_catch_stops(struct masters *masters, void (*clean)(void *context), void *context) {
  static const int numbers[ARRAY_SIZE(stopping.signals)] = {SIGINT, SIGTERM, SIGHUP};
  stopping.clean = clean;
  stopping.context = context;
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
    struct sigaction before;
    uv_signal_init(&masters->loop, &stopping.signals[i]);
    uv_unref((uv_handle_t *)&stopping.signals[i]);
    if (sigaction(numbers[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN)
      uv_signal_start(&stopping.signals[i], on_stop, numbers[i]);
  }
}

void masters_release_stops(void) {
  for (size_t i = 0; i < ARRAY_SIZE(stopping.signals); i++)
    uv_close((uv_handle_t *)&stopping.signals[i], NULL);
}

/* -- Requests -------------------------------------------------------------------------------------------- */

struct waiting_answer {
  struct masters *masters;
  struct reply reply;
  master_answer_callback *keep;
  void *context;
  bool done;
};

static void on_answer(void *context, const struct reply *reply) {
  struct waiting_answer *waiting = context;
  if (reply->message)
    snprintf(waiting->masters->refusal, sizeof waiting->masters->refusal, "%s", reply->message);
  if (waiting->keep)
    waiting->keep(waiting->context, reply);
  waiting->reply = *reply;
  waiting->done = true;
}

static void on_reserved(void *context, const struct reply *reply) {
  struct waiting_answer *waiting = context;
  if (reply->outcome == OUTCOME_OK) {
    waiting->masters->next_op = (uint64_t)reply->first_client << 32 | 1;
    return;
  }
  struct reply nothing = *reply;
  nothing.outcome = OUTCOME_FAIL; /* the operation itself was never sent */
  on_answer(waiting, &nothing);
}

/* Reserves a client number if there is none yet. On failure, returns false and stores the reply in
 * `waiting`. */
static bool reserve(struct masters *masters, struct waiting_answer *waiting) {
  if (masters->next_op == 0)
    master_client_reserve(masters->client, 1, on_reserved, waiting);
  while (masters->next_op == 0 && !waiting->done)
    uv_run(&masters->loop, UV_RUN_ONCE);
  return masters->next_op != 0;
}

bool masters_reserve(struct masters *masters) {
  struct waiting_answer waiting = {.masters = masters};
  return reserve(masters, &waiting);
}

struct reply masters_call(struct masters *masters, struct arguments args, master_answer_callback *keep,
                          void *context) {
  struct waiting_answer waiting = {.masters = masters, .keep = keep, .context = context};
  const bool mutates = operation_is_mutation(args.kind);
  masters->refusal[0] = '\0';
  masters->latest = args;
  if (mutates && !reserve(masters, &waiting))
    return waiting.reply;
  master_client_submit(masters->client,
                       &(struct request){.args = args, .op_id = mutates ? masters->next_op++ : 0}, on_answer,
                       &waiting);
  while (!waiting.done)
    uv_run(&masters->loop, UV_RUN_ONCE);
  return waiting.reply;
}

/* -- Node status ----------------------------------------------------------------------------------------- */

struct status_query {
  struct node_status *to;
  size_t *left;
};

static void on_status(void *context, const struct node_status *status) {
  const struct status_query *query = context;
  *query->to = *status;
  --*query->left;
}

void masters_get_status(struct masters *masters, size_t first, size_t count, bool with_hash,
                        struct node_status *nodes) {
  struct status_query queries[CLUSTER_NODES_MAX];
  size_t left = count;
  for (size_t i = 0; i < count; i++) {
    queries[i] = (struct status_query){&nodes[i], &left};
    master_client_status(masters->client, first + i, with_hash, on_status, &queries[i]);
  }
  while (left > 0)
    uv_run(&masters->loop, UV_RUN_ONCE);
}

/* -- Error messages -------------------------------------------------------------------------------------- */

struct disk_query {
  size_t left, full;
};

static void on_report(void *context, const struct admin_answer *answer) {
  struct disk_query *query = context;
  query->full += answer->status == ADMIN_DONE && answer->report.disk_full;
  query->left--;
}

/* Appends a hint to the error message if any node has a full disk, and returns true if so. A majority with
 * full disks can neither commit nor elect a leader. */
static bool explain_full(struct masters *masters) {
  struct disk_query query = {.left = masters->count};
  for (size_t i = 0; i < masters->count; i++)
    master_client_admin(masters->client, i, &(struct admin_request){.kind = ADMIN_REPORT}, 0, on_report,
                        &query);
  while (query.left > 0)
    uv_run(&masters->loop, UV_RUN_ONCE);
  if (query.full > 0)
    fprintf(stderr, "; the disk is full on %zu of %zu nodes: free some space", query.full, masters->count);
  return query.full > 0;
}

static bool is_mount_operation(const struct arguments *args) {
  return args->kind == OPERATION_MOUNT || args->kind == OPERATION_UNMOUNT;
}

static void explain_failure(const struct masters *masters, const struct reply *reply) {
  const struct arguments *args = &masters->latest;
  if (is_mount_operation(args) && masters->refusal[0] != '\0') {
    fputs(shown(masters->refusal), stderr);
    return;
  }
  const bool batch = args->kind == OPERATION_BATCH && reply->answer.at < args->item_count;
  if (batch)
    fprintf(stderr, "nothing was changed because operation %" PRIu64 " failed: ", reply->answer.at + 1);
  fputs(fs_explain(batch ? &args->items[reply->answer.at] : args, reply->answer.code), stderr);
  if (reply->answer.code == ANSWER_VERSION_MISMATCH)
    fprintf(stderr, ": the current version is %" PRIu64, reply->answer.version);
}

int masters_explain(struct masters *masters, const char *subject, const struct reply *reply) {
  const struct arguments *args = &masters->latest;
  int exit_code = EXIT_HARNESS;
  if (reply->outcome == OUTCOME_OK)
    return 0;
  fprintf(stderr, "%s: %s", masters->program, shown(subject));
  if (args->kind == OPERATION_RENAME && subject == args->path.data)
    fprintf(stderr, " -> %s", shown(args->destination.data));
  fputs(": ", stderr);
  if (answer_is_observation(reply->answer.code)) {
    explain_failure(masters, reply);
    exit_code = FAILED;
  } else if (reply->outcome == OUTCOME_INFO) {
    fprintf(stderr,
            "outcome unknown (%s): the operation may have taken effect or may still do so; check with "
            "assay %s",
            answer_name(reply->answer.code), is_mount_operation(args) ? "admin mounts" : "fs stat");
    explain_full(masters);
  } else if (masters->refusal[0] != '\0') {
    fprintf(stderr, "nothing was changed: %s", shown(masters->refusal));
    if (reply->answer.code == ANSWER_REFUSED) /* a retry on any master would be refused too */
      exit_code = FAILED;
  } else if (reply->answer.code == ANSWER_OVERLOADED) {
    fputs("nothing was changed: the primary has a full disk, is overloaded, or cannot read a "
          "mounted directory; see its log",
          stderr);
  } else {
    fprintf(stderr, "nothing was changed: cannot reach a primary (%s)", answer_name(reply->answer.code));
    if (!explain_full(masters))
      fputs("; check the nodes with assay cluster status", stderr);
  }
  fputc('\n', stderr);
  return exit_code;
}
