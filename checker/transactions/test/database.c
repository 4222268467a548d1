#include "checker/transactions/test/database.h"

#include <stdlib.h>
#include <string.h>

#define STEPS_MAX 6
#define LENGTH_MAX 64

struct list {
  unsigned elements[LENGTH_MAX], commits[LENGTH_MAX], count;
};

struct client {
  enum { IDLE, INVOKED, EXECUTED, COMMITTED } phase;
  bool has_answered, has_failed;
  int64_t process;
  size_t position;
  unsigned step_count, snapshot;
  struct {
    unsigned key, element; /* The element is 0 for a read */
  } steps[STEPS_MAX];
  struct bytes result;
};

struct simulation {
  const struct database *database;
  struct random random;
  struct history *history;
  struct list *lists;
  struct client *clients;
  unsigned *live, *used, next_key, commits;
};

static bool chance(struct simulation *simulation, double probability) {
  return random_chance(&simulation->random, probability);
}

static unsigned below(struct simulation *simulation, unsigned bound) {
  return (unsigned)random_below(&simulation->random, bound);
}

static void invoke(struct simulation *simulation, struct client *client) {
  const struct database *database = simulation->database;
  struct bytes json = {0};
  client->step_count = 1 + below(simulation, database->most_steps);
  for (unsigned i = 0; i < client->step_count; i++) {
    const unsigned slot = below(simulation, database->keys), key = simulation->live[slot];
    client->steps[i].key = key;
    client->steps[i].element = chance(simulation, database->reads) ? 0 : ++simulation->used[slot];
    if (client->steps[i].element > 0)
      bytes_append_format(&json, "%c[\"%s\",%u,%u]", i ? ',' : '[', database->has_registers ? "w" : "append",
                          key, client->steps[i].element);
    else
      bytes_append_format(&json, "%c[\"r\",%u,null]", i ? ',' : '[', key);
    if (simulation->used[slot] == database->most_appends) {
      simulation->live[slot] = simulation->next_key++;
      simulation->used[slot] = 0;
    }
  }
  bytes_append_format(&json, "]");
  const struct arguments arguments = {.kind = OPERATION_CALL,
                                      .function = history_text(simulation->history, "txn", 3),
                                      .value = text_of_bytes(&json)};
  client->position = history_invoke(simulation->history, client->process, 0, &arguments, 0);
  client->has_answered = false;
  bytes_free(&json);
}

static void damage(struct simulation *simulation, struct list *list) {
  const unsigned at = below(simulation, list->count + 1), how = below(simulation, 3);
  if (how == 0 && at < list->count)
    memmove(list->elements + at, list->elements + at + 1, (--list->count - at) * sizeof at);
  else if (how == 1)
    random_shuffle(&simulation->random, list->elements, list->count, sizeof at);
  else
    list->elements[list->count++] = 1 + below(simulation, 4);
}

static void add_pending(struct list *list, unsigned key, const struct client *client, unsigned step_count) {
  for (unsigned i = 0; i < step_count; i++)
    if (client->steps[i].key == key && client->steps[i].element > 0)
      list->elements[list->count++] = client->steps[i].element;
}

static void append_read(struct simulation *simulation, struct client *client, unsigned step) {
  struct list list = simulation->lists[client->steps[step].key];
  unsigned snapshot = client->snapshot;
  if (chance(simulation, simulation->database->any_version))
    snapshot = below(simulation, simulation->commits + 1);
  while (list.count > 0 && list.commits[list.count - 1] > snapshot)
    list.count--;
  if (simulation->database->dirty > 0 && chance(simulation, simulation->database->dirty)) {
    const struct client *other = &simulation->clients[below(simulation, simulation->database->clients)];
    if (other != client && (other->phase == INVOKED || other->phase == EXECUTED))
      add_pending(&list, client->steps[step].key, other, 1 + below(simulation, other->step_count));
  }
  add_pending(&list, client->steps[step].key, client, step);
  if (chance(simulation, simulation->database->nonsense))
    damage(simulation, &list);
  if (simulation->database->has_registers) {
    bytes_append_format(&client->result, "[\"r\",%u,%.0u%s]", client->steps[step].key,
                        list.count > 0 ? list.elements[list.count - 1] : 0, list.count > 0 ? "" : "null");
    return;
  }
  bytes_append_format(&client->result, "[\"r\",%u,[", client->steps[step].key);
  for (unsigned i = 0; i < list.count; i++)
    bytes_append_format(&client->result, "%s%u", i ? "," : "", list.elements[i]);
  bytes_append_format(&client->result, "]]");
}

static void execute(struct simulation *simulation, struct client *client) {
  client->snapshot = simulation->commits;
  if (chance(simulation, simulation->database->old_snapshot))
    client->snapshot -= below(simulation, 1 + (simulation->commits < 10 ? simulation->commits : 10));
  bytes_clear(&client->result);
  for (unsigned i = 0; i < client->step_count; i++) {
    bytes_append_u8(&client->result, i ? ',' : '[');
    if (client->steps[i].element > 0)
      bytes_append_format(&client->result, "[\"%s\",%u,%u]",
                          simulation->database->has_registers ? "w" : "append", client->steps[i].key,
                          client->steps[i].element);
    else
      append_read(simulation, client, i);
  }
  bytes_append_u8(&client->result, ']');
}

static void roll_back(struct simulation *simulation) {
  for (struct list *list = simulation->lists; list < simulation->lists + simulation->next_key; list++)
    while (list->count > 0 && list->commits[list->count - 1] + 10 > simulation->commits)
      list->count--;
}

static void commit(struct simulation *simulation, struct client *client) {
  bool checks_reads = false;
  for (unsigned i = 0; i < client->step_count; i++)
    checks_reads |= simulation->database->checks_reads && client->steps[i].element > 0;
  client->has_failed = false;
  for (unsigned i = 0; i < client->step_count; i++) {
    const struct list *list = &simulation->lists[client->steps[i].key];
    client->has_failed |= (client->steps[i].element > 0 || checks_reads) && list->count > 0 &&
                          list->commits[list->count - 1] > client->snapshot;
  }
  client->has_failed &= !chance(simulation, simulation->database->no_abort);
  if (client->has_failed && !chance(simulation, simulation->database->nonsense))
    return;
  if (simulation->database->dropped > 0 && chance(simulation, simulation->database->dropped))
    return;
  if (simulation->database->rollback > 0 && chance(simulation, simulation->database->rollback))
    roll_back(simulation);
  simulation->commits++;
  for (unsigned i = 0; i < client->step_count; i++) {
    struct list *list = &simulation->lists[client->steps[i].key];
    list->elements[list->count] = client->steps[i].element;
    list->commits[list->count] = simulation->commits;
    list->count += client->steps[i].element > 0;
  }
}

static void answer(struct simulation *simulation, struct client *client, enum outcome outcome) {
  struct answer result = {.code = outcome == OUTCOME_FAIL ? ANSWER_REFUSED : ANSWER_OTHER};
  if (outcome == OUTCOME_OK)
    result = (struct answer){.code = ANSWER_OK, .value = text_of_bytes(&client->result)};
  history_complete(simulation->history, client->position, outcome, &result, 0);
  simulation->history->operations[client->position].node = 1;
  client->has_answered = true;
}

/* Takes the client's next step. Returns true if that ends its transaction. */
static bool advance(struct simulation *simulation, struct client *client) {
  if (client->phase == IDLE)
    invoke(simulation, client);
  else if (client->phase == INVOKED)
    execute(simulation, client);
  else if (client->phase == EXECUTED)
    commit(simulation, client);
  else if (!client->has_answered)
    answer(simulation, client, client->has_failed ? OUTCOME_FAIL : OUTCOME_OK);
  client->phase = (client->phase + 1) % (COMMITTED + 1);
  if (client->phase == INVOKED && chance(simulation, simulation->database->unknown)) {
    answer(simulation, client, OUTCOME_INFO);
    client->process += chance(simulation, 0.5) ? simulation->database->clients : 0;
    client->phase = chance(simulation, 0.3) ? IDLE : INVOKED;
  }
  return client->phase == IDLE;
}

struct history *database_run(const struct database *database, uint64_t seed) {
  assert(database->most_steps <= STEPS_MAX && database->most_appends + 2 < LENGTH_MAX);
  struct simulation simulation = {
      .database = database,
      .history = history_new(),
      .lists =
          xcalloc(database->keys + database->transactions * database->most_steps / database->most_appends,
                  sizeof(struct list)),
      .live = xcalloc(database->keys, sizeof(unsigned)),
      .used = xcalloc(database->keys, sizeof(unsigned))};
  struct client *clients = xcalloc(database->clients, sizeof *clients);
  simulation.clients = clients;
  random_seed(&simulation.random, seed);
  simulation.history->model = text_of(database->has_registers ? "rw-register" : "list-append");
  for (; simulation.next_key < database->keys; simulation.next_key++)
    simulation.live[simulation.next_key] = simulation.next_key;
  for (unsigned i = 0; i < database->clients; i++)
    clients[i].process = i;
  for (unsigned ended = 0; ended < database->transactions;) {
    struct client *client = &clients[below(&simulation, database->clients)];
    if (client->phase != IDLE || simulation.history->count < database->transactions)
      ended += advance(&simulation, client);
  }
  for (unsigned i = 0; i < database->clients; i++)
    bytes_free(&clients[i].result);
  free(clients);
  free(simulation.lists);
  free(simulation.live);
  free(simulation.used);
  return simulation.history;
}
