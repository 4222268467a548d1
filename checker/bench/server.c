#include "checker/bench/server.h"

#include <stdio.h>
#include <stdlib.h>

#include "checker/bench/objects.h"
#include "checker/verify/specification.h"

#define LOOKS 4 /* number of times that clients stat the path that a defect affected */

/* Exactly one of the two members is set. */
struct served_state {
  struct specification *tree;
  struct simulated_objects *objects;
};

struct simulated_server {
  const struct history_simulation *simulation;
  struct history *history;
  struct served_state now, old;
  size_t next_copy; /* operation count at which `old` is next updated */
  bool defect_done;
  /* History position of a mutation to execute later: a second time for DEFECT_DUPLICATE, and after its
   * acknowledgement for DEFECT_REORDER. */
  size_t again;
  int64_t again_countdown; /* ticks until `again` is executed; 0 if nothing is scheduled */
  /* If `watched` is set, clients read the affected path (`victim`) `looks` more times, because the defect
   * might otherwise never be observed. */
  bool watched;
  size_t looks;
  struct text victim;
};

const char *defect_name(enum defect defect) {
  static const char *const names[] = {"none",        "stale",      "lost",    "duplicate", "dirty",
                                      "half-delete", "ghost-list", "lagging", "reorder"};
  return names[defect];
}

/* ---- States ---- */

static struct served_state state_copy(struct served_state state) {
  return state.tree ? (struct served_state){.tree = specification_copy(state.tree)}
                    : (struct served_state){.objects = simulated_objects_copy(state.objects)};
}

static void state_free(struct served_state state) {
  if (state.tree)
    specification_free(state.tree);
  else
    simulated_objects_free(state.objects);
}

static void drop_identities(struct answer *answer) {
  answer->seen &= ~(unsigned)(SEEN_CREATOR | SEEN_VERSION);
  answer->creator = answer->version = 0;
  for (size_t i = 0; i < answer->entry_count; i++)
    answer->entries[i].has_creator = false;
  for (size_t i = 0; i < answer->item_count; i++)
    drop_identities(&answer->items[i]);
}

static void execute(const struct simulated_server *server, struct served_state state,
                    const struct operation *operation, struct answer *answer) {
  const struct arguments arguments = operation_arguments(operation);
  if (state.tree)
    specification_execute(state.tree, &arguments, operation->op_id, answer);
  else
    simulated_objects_execute(state.objects, &arguments, server->history, answer);
  if (server->simulation->anonymous)
    drop_identities(answer);
}

static void execute_on_copy(const struct simulated_server *server, struct served_state state,
                            const struct operation *operation, struct answer *answer) {
  const struct served_state copy = state_copy(state);
  execute(server, copy, operation, answer);
  state_free(copy);
}

static bool is_read(const struct arguments *args) {
  return args->kind == OPERATION_CALL ? function_answers(args->function) : !operation_is_mutation(args->kind);
}

/* Returns true for an unconditional write. */
static bool is_plain_write(const struct arguments *args) {
  return args->kind == OPERATION_CALL ? simulated_call_writes(args)
                                      : args->kind == OPERATION_SET && !args->has_if_version;
}

/* -- Defects: each returns false, without any effect, if it does not apply to the operation -------------- */

/* Serves a read from an older state. Applies only if the result differs from the current one. */
static bool stale_read(struct simulated_server *server, const struct operation *operation,
                       struct answer *answer) {
  if (!is_read(operation->arguments) || operation->arguments->kind == OPERATION_EXISTS)
    return false;
  struct answer now;
  execute_on_copy(server, server->now, operation, &now);
  execute_on_copy(server, server->old, operation, answer);
  const bool same =
      server->now.tree ? specification_agrees(&now, answer) : text_equal(now.value, answer->value);
  const bool differ = answer->code == ANSWER_OK && !same;
  if (!differ)
    specification_answer_free(answer);
  specification_answer_free(&now);
  return differ;
}

static bool ghost(struct simulated_server *server, const struct operation *operation, struct answer *answer) {
  if (operation->arguments->kind != OPERATION_LIST)
    return false;
  struct answer now;
  execute_on_copy(server, server->now, operation, &now);
  execute_on_copy(server, server->old, operation, answer);
  const bool differ = now.code == ANSWER_OK && answer->code == ANSWER_OK && answer->entry_count > 0 &&
                      !specification_agrees(&now, answer);
  if (differ) /* return the old entries with the current version */
    answer->version = now.version;
  else
    specification_answer_free(answer);
  specification_answer_free(&now);
  return differ;
}

static bool lost_write(struct simulated_server *server, const struct operation *operation,
                       struct answer *answer) {
  const enum operation_kind kind = operation->arguments->kind;
  if (kind != OPERATION_SET && !is_plain_write(operation->arguments) &&
      !(kind == OPERATION_CREATE && server->watched))
    return false;
  execute_on_copy(server, server->now, operation, answer);
  if (answer->code == ANSWER_OK)
    return true;
  specification_answer_free(answer);
  return false;
}

static bool half_delete(struct simulated_server *server, const struct operation *operation,
                        struct answer *answer) {
  const struct arguments *args = operation->arguments;
  if (args->kind != OPERATION_DELETE || !args->recursive)
    return false;
  struct answer listed;
  struct arguments list = {.kind = OPERATION_LIST, .path = args->path};
  specification_execute(server->now.tree, &list, 0, &listed);
  const bool fit = listed.code == ANSWER_OK && listed.entry_count > 1;
  if (fit) {
    char path[128];
    const int length = snprintf(path, sizeof path, "%.*s/%.*s", (int)args->path.size, args->path.data,
                                (int)listed.entries[0].name.size, listed.entries[0].name.data);
    struct arguments part = {
        .kind = OPERATION_DELETE, .path = text_make(path, (size_t)length), .recursive = true};
    specification_execute(server->now.tree, &part, operation->op_id, answer);
  }
  specification_answer_free(&listed);
  return fit;
}

/* Serves the reads of a third of the clients from a lagging replica. */
static bool local_read(struct simulated_server *server, const struct operation *operation, size_t client,
                       struct answer *answer) {
  const bool local = client % 3 == 0 && is_read(operation->arguments);
  if (local)
    execute_on_copy(server, server->old, operation, answer);
  return local;
}

static void do_again_later(struct simulated_server *server, size_t position) {
  server->again = position;
  server->again_countdown = 6 * (int64_t)server->simulation->clients;
}

static bool apply_defect(struct simulated_server *server, size_t position, size_t client,
                         struct answer *answer) {
  const struct operation *operation = &server->history->operations[position];
  switch (server->simulation->defect) {
  case DEFECT_STALE_READ:
    return stale_read(server, operation, answer);
  case DEFECT_LAGGING:
    return local_read(server, operation, client, answer);
  case DEFECT_GHOST:
    return ghost(server, operation, answer);
  case DEFECT_LOST_WRITE:
    return lost_write(server, operation, answer);
  case DEFECT_HALF_DELETE:
    return half_delete(server, operation, answer);
  case DEFECT_DUPLICATE:
    if (!is_plain_write(operation->arguments))
      return false;
    execute(server, server->now, operation, answer);
    if (answer->code == ANSWER_OK)
      do_again_later(server, position);
    return true;
  case DEFECT_REORDER:
    if (!is_plain_write(operation->arguments) || !lost_write(server, operation, answer))
      return false;
    do_again_later(server, position);
    return true;
  case DEFECT_DIRTY_READ: /* the write takes effect but is reported as rejected */
    if (!is_plain_write(operation->arguments))
      return false;
    execute(server, server->now, operation, answer);
    if (answer->code == ANSWER_OK)
      *answer = simulated_no_answer(operation->arguments, OUTCOME_FAIL);
    return true;
  default:
    return false;
  }
}

/* -- Public functions ------------------------------------------------------------------------------------ */

struct answer simulated_no_answer(const struct arguments *args, enum outcome outcome) {
  if (args->kind != OPERATION_CALL)
    return (struct answer){.code = outcome == OUTCOME_INFO ? ANSWER_TIMEOUT : ANSWER_NOT_PRIMARY};
  return outcome == OUTCOME_INFO ? (struct answer){.code = ANSWER_OTHER, .value = TEXT("\"timeout\"")}
                                 : (struct answer){.code = ANSWER_REFUSED, .value = TEXT("\"not-primary\"")};
}

struct simulated_server *simulated_server_new(const struct history_simulation *simulation,
                                              struct history *history, bool watched) {
  /* Age of the old state when the defect occurs, in operations. */
  const size_t age = simulation->clients * (watched ? 6 : 2);
  struct simulated_server *server = xmalloc(sizeof *server);
  *server = (struct simulated_server){.simulation = simulation,
                                      .history = history,
                                      .watched = watched,
                                      .next_copy = simulation->operations * 6 / 10 - age};
  if (simulation->objects)
    server->now.objects = simulated_objects_new(simulation->objects, simulation->seed);
  else
    server->now.tree = specification_new();
  server->old = state_copy(server->now);
  return server;
}

void simulated_server_free(struct simulated_server *server) {
  state_free(server->now);
  state_free(server->old);
  free(server);
}

void simulated_server_execute(struct simulated_server *server, size_t position, size_t client,
                              struct answer *answer) {
  const struct history_simulation *simulation = server->simulation;
  const struct operation *operation = &server->history->operations[position];
  const bool due = !server->defect_done && server->history->count > simulation->operations * 6 / 10;
  if (!due || client == NO_CLIENT || !apply_defect(server, position, client, answer)) {
    execute(server, server->now, operation, answer);
    return;
  }
  server->defect_done = simulation->defect != DEFECT_LAGGING && !answer_is_observation(answer->code);
  server->victim = operation->arguments->path;
  server->looks = server->defect_done ? LOOKS : 0;
}

void simulated_answer_free(struct answer *answer) {
  specification_answer_free(answer);
}

void simulated_server_tick(struct simulated_server *server) {
  if (server->again_countdown > 0 && --server->again_countdown == 0) {
    struct answer answer;
    execute(server, server->now, &server->history->operations[server->again], &answer);
    specification_answer_free(&answer);
    server->looks = LOOKS;
  }
  if (server->simulation->defect != DEFECT_NONE && !server->defect_done &&
      server->history->count >= server->next_copy) {
    state_free(server->old);
    server->old = state_copy(server->now);
    server->next_copy += server->simulation->clients * 20;
  }
}

bool simulated_server_draw_look(struct simulated_server *server, struct random *random,
                                struct arguments *args) {
  if (server->looks == 0 || !random_chance(random, 0.25))
    return false;
  server->looks--;
  *args = (struct arguments){.kind = OPERATION_STAT, .path = server->victim};
  return true;
}
