#include "checker/bench/simulator.h"

#include <stdlib.h>

#include "checker/bench/classes.h"
#include "checker/bench/server.h"

enum simulated_client_stage { STAGE_IDLE, STAGE_INVOKED, STAGE_ANSWERED };

struct simulated_client {
  enum simulated_client_stage stage;
  size_t position;
  struct answer answer;
  int64_t process;
  /* Index of the latest journal entry at the moment when the client's operation took effect. For a mutation,
   * that entry contains it. Reported as the commit index. */
  uint64_t entry;
};

struct simulated_world {
  const struct history_simulation *simulation;
  const struct workload_source *source;
  struct random random;
  struct history *history;
  struct simulated_server *server;
  struct simulated_client *clients;
  uint64_t next_op_id;
  /* State of the simulated journal. `entry` is the latest index, and `entry_open` is true if the next
   * mutation may join that entry. A read closes the entry, so that it sees only whole entries. */
  struct random journal_random;
  uint64_t entry;
  bool entry_open;
};

static void journal(struct simulated_world *world, struct simulated_client *client,
                    enum operation_kind kind) {
  const bool mutation = operation_is_mutation(kind);
  if (mutation && (!world->entry_open || random_chance(&world->journal_random, 0.25)))
    world->entry++;
  world->entry_open = mutation;
  client->entry = world->entry;
}

static void take_effect(struct simulated_world *world, struct simulated_client *client) {
  client->stage = STAGE_ANSWERED;
  simulated_server_execute(world->server, client->position, (size_t)(client - world->clients),
                           &client->answer);
  journal(world, client, world->history->operations[client->position].arguments->kind);
}

static void learn(struct simulated_world *world, struct simulated_client *client, enum outcome outcome) {
  const struct workload_source *source = world->source;
  const struct arguments arguments = operation_arguments(&world->history->operations[client->position]);
  if (source->learn)
    source->learn(source->context, (size_t)(client - world->clients), &arguments, outcome, &client->answer);
}

static void complete(struct simulated_world *world, struct simulated_client *client) {
  const enum answer_code code = client->answer.code;
  const enum outcome outcome = code == ANSWER_OK ? OUTCOME_OK : OUTCOME_FAIL;
  history_complete(world->history, client->position, outcome, &client->answer, 0);
  if (world->simulation->hints)
    history_set_hints(world->history, &world->history->operations[client->position],
                      (struct hints){.commit = client->entry});
  learn(world, client, outcome);
  simulated_answer_free(&client->answer);
  client->stage = STAGE_IDLE;
}

static void lose(struct simulated_world *world, struct simulated_client *client) {
  if (client->stage == STAGE_ANSWERED)
    simulated_answer_free(&client->answer);
  client->answer = (struct answer){.code = ANSWER_TIMEOUT};
  history_complete(world->history, client->position, OUTCOME_INFO, &client->answer, 0);
  learn(world, client, OUTCOME_INFO);
  client->stage = STAGE_IDLE;
  client->process += (int64_t)world->simulation->clients;
}

static void invoke(struct simulated_world *world, struct simulated_client *client) {
  struct arguments args;
  if (!simulated_server_draw_look(world->server, &world->random, &args))
    world->source->draw(world->source->context, (size_t)(client - world->clients), &args);
  const uint64_t op_id = world->simulation->anonymous ? 0 : world->next_op_id++;
  client->position = history_invoke(world->history, client->process, op_id, &args, 0);
  client->stage = STAGE_INVOKED;
}

static void turn(struct simulated_world *world, struct simulated_client *client) {
  const double unknown = world->simulation->unknown / 2;
  switch (client->stage) {
  case STAGE_IDLE:
    invoke(world, client);
    return;
  case STAGE_INVOKED:
    if (random_chance(&world->random, unknown))
      lose(world, client);
    else
      take_effect(world, client);
    return;
  case STAGE_ANSWERED:
    if (random_chance(&world->random, unknown) && client->answer.code != ANSWER_NOT_PRIMARY)
      lose(world, client);
    else
      complete(world, client);
    return;
  }
}

static void outage(struct simulated_world *world) {
  for (size_t i = 0; i < world->simulation->clients; i++) {
    struct simulated_client *client = &world->clients[i];
    if (client->stage == STAGE_INVOKED && random_chance(&world->random, 0.5))
      take_effect(world, client);
    if (client->stage != STAGE_IDLE && client->answer.code != ANSWER_NOT_PRIMARY)
      lose(world, client);
  }
}

struct history *simulate_history(const struct history_simulation *simulation) {
  assert(!simulation->objects);
  struct class_source usual;
  class_source_init(&usual,
                    &(struct work_shape){.directories = 4,
                                         .files = simulation->files,
                                         .group = 4,
                                         .removal = 0.1,
                                         .rotation = simulation->rotation},
                    simulation->seed);
  struct simulated_world world = {.simulation = simulation,
                                  .source = simulation->source ? simulation->source : &usual.source,
                                  .history = history_new(),
                                  .next_op_id = 1};
  random_seed(&world.random, simulation->seed);
  random_seed(&world.journal_random, ~simulation->seed);
  world.server = simulated_server_new(simulation, world.history, true);
  world.clients = xcalloc(simulation->clients, sizeof *world.clients);
  for (size_t i = 0; i < simulation->clients; i++)
    world.clients[i].process = (int64_t)i;
  size_t next_outage = simulation->operations / (simulation->outages + 1);
  while (world.history->count < simulation->operations) {
    turn(&world, &world.clients[random_below(&world.random, simulation->clients)]);
    simulated_server_tick(world.server);
    if (simulation->outages > 0 && world.history->count >= next_outage) {
      outage(&world);
      next_outage += simulation->operations / (simulation->outages + 1);
    }
  }
  for (size_t i = 0; i < simulation->clients; i++)
    if (world.clients[i].stage == STAGE_ANSWERED)
      simulated_answer_free(&world.clients[i].answer);
  free(world.clients);
  simulated_server_free(world.server);
  return world.history;
}
