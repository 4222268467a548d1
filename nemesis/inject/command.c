/* Injects --inject and the actions of a description. Their commands run beside the cluster. Those for an
 * external system go to FAULT_COMMANDS_SOCKET (nemesis.h), whose process outlives a run that is killed. */
#include <stdlib.h>
#include <sys/socket.h>

#include "nemesis/inject/fault_ops.h"

#define UNDO_RETRY_NS (500 * NS_PER_MS)

_Static_assert(ACTIONS_MAX == SYSTEM_ACTIONS_MAX, "the catalogue has room for every action");

static int command_socket(void) {
  const char *number = getenv(FAULT_COMMANDS_SOCKET);
  return number ? (int)strtol(number, NULL, 10) : -1;
}

static const struct system_action *action_of(const struct cluster *cluster, const struct aim *aim) {
  const size_t number = aim->fault->action;
  assert(number <= cluster->system->action_count);
  return number == 0 ? &cluster->inject : &cluster->system->actions[number - 1];
}

/* await() reports a failure. */
static int start(struct cluster *cluster, const struct aim *aim, bool heals) {
  struct command_state *command = &cluster->commands[aim->fault->action];
  const struct system_action *action = action_of(cluster, aim);
  command->phase = heals ? COMMAND_HEALING : COMMAND_INJECTING;
  command->job = job_of_action(cluster->system, action, heals);
  if (cluster->system->external) {
    const struct fault_command_request request = {heals, command->node, aim->fault->action};
    send(command_socket(), &request, sizeof request, MSG_NOSIGNAL);
  } else {
    described_start_job(cluster, command->node, heals ? action->undo : action->command, &command->job,
                        &command->error);
  }
  return GOES_ON;
}

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  struct command_state *command = &cluster->commands[aim->fault->action];
  size_t count = 0;
  assert(command->phase == COMMAND_IDLE);
  for (size_t i = 0; i < cluster_size(cluster); i++)
    if (aim->targets[i] && count++ == 0)
      command->node = i;
  if (count != 1)
    return error_set(error, ERR_BAD_INPUT, "the fault %s takes one target", aim->fault->description.name);
  return start(cluster, aim, false);
}

/* Returns false while the command runs, and otherwise stores its result. */
static bool has_ended(const struct cluster *cluster, struct command_state *command) {
  struct error result = {0};
  if (cluster->system->external) {
    const ssize_t size = recv(command_socket(), &result, sizeof result, MSG_DONTWAIT);
    if (size < 0 && errno == EAGAIN)
      return false;
    if (size != sizeof result)
      error_set(&result, ERR_IO, "the process that runs --inject and --heal has ended");
  } else if (command->job.pid == 0) {
    return true; /* It did not start. */
  } else if (job_poll(&command->job, false, &result) == JOB_RUNS) {
    return false;
  }
  command->error = result;
  command->ended_ns = time_monotonic_ns();
  return true;
}

static int await(struct cluster *cluster, const struct aim *aim, struct error *error) {
  struct command_state *command = &cluster->commands[aim->fault->action];
  if (!has_ended(cluster, command))
    return GOES_ON;
  if (command->phase == COMMAND_INJECTING)
    command->phase = action_of(cluster, aim)->undo ? COMMAND_ACTIVE : COMMAND_IDLE;
  else
    command->phase = command->error.code == 0 ? COMMAND_IDLE : COMMAND_UNHEALED;
  return command->error.code == 0 ? 0 : error_set(error, ERR_IO, "%s", command->error.message);
}

int command_check_healed(const struct cluster *cluster, struct error *error) {
  for (size_t i = 0; i < ARRAY_SIZE(cluster->commands); i++) {
    const struct command_state *command = &cluster->commands[i];
    if (command->phase != COMMAND_IDLE && command->error.code != 0)
      return error_set(error, ERR_IO, "%s", command->error.message);
    if (command->phase != COMMAND_IDLE)
      return error_set(error, ERR_TIMEOUT, "the %s command has not finished", command->job.title);
  }
  return 0;
}

/* An undo is repeated until it succeeds, because another fault may be in its way. An external system has no
 * other faults, and is not Assay's to damage with a command that has done a part of its work. */
static int heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const struct command_state *command = &cluster->commands[aim->fault->action];
  const bool is_running = command->phase == COMMAND_INJECTING || command->phase == COMMAND_HEALING;
  if (is_running && await(cluster, aim, NULL) == GOES_ON)
    return GOES_ON;
  if (command->phase == COMMAND_IDLE)
    return 0;
  if (command->phase == COMMAND_UNHEALED && cluster->system->external)
    return command_check_healed(cluster, error);
  if (command->phase == COMMAND_UNHEALED && time_monotonic_ns() < command->ended_ns + UNDO_RETRY_NS)
    return GOES_ON;
  return start(cluster, aim, true);
}

const struct fault_ops command_ops = {.install = install, .await = await, .heal = heal};
