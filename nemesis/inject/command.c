/* Injects the fault `command` by requests on FAULT_COMMANDS_SOCKET (nemesis.h). */
#include <stdlib.h>
#include <sys/socket.h>

#include "nemesis/inject/fault_ops.h"

static int command_socket(void) {
  const char *number = getenv(FAULT_COMMANDS_SOCKET);
  assert(number);
  return (int)strtol(number, NULL, 10);
}

/* If the other side has gone, await() reports that. */
static int request(struct cluster *cluster, struct fault_command_request request) {
  send(command_socket(), &request, sizeof request, MSG_NOSIGNAL);
  cluster->command.state = request.heals ? COMMAND_HEALING : COMMAND_INJECTING;
  return GOES_ON;
}

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  size_t node = 0, count = 0;
  for (size_t i = 0; i < cluster_size(cluster); i++)
    if (aim->targets[i] && count++ == 0)
      node = i;
  assert(cluster->command.state == COMMAND_IDLE);
  if (count != 1)
    return error_set(error, ERR_BAD_INPUT, "the fault command takes one target");
  return request(cluster, (struct fault_command_request){.node = node});
}

static int await(struct cluster *cluster, const struct aim *aim, struct error *error) {
  (void)aim;
  struct error result = {0};
  const ssize_t size = recv(command_socket(), &result, sizeof result, MSG_DONTWAIT);
  if (size < 0 && errno == EAGAIN)
    return GOES_ON;
  if (size != sizeof result)
    error_set(&result, ERR_IO, "the process that runs --inject and --heal has ended");
  if (cluster->command.state == COMMAND_INJECTING)
    cluster->command.state = COMMAND_ACTIVE;
  else
    cluster->command.state = result.code == 0 ? COMMAND_IDLE : COMMAND_UNHEALED;
  cluster->command.error = result;
  return result.code == 0 ? 0 : error_set(error, result.code, "%s", result.message);
}

int command_check_healed(const struct cluster *cluster, struct error *error) {
  if (cluster->command.state == COMMAND_UNHEALED)
    return error_set(error, ERR_IO, "%s", cluster->command.error.message);
  return cluster->command.state == COMMAND_IDLE
             ? 0
             : error_set(error, ERR_TIMEOUT, "the --heal command has not finished");
}

/* A heal that failed is not repeated during the run, because it may have done part of its work. */
static int heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const bool is_running =
      cluster->command.state == COMMAND_INJECTING || cluster->command.state == COMMAND_HEALING;
  if (is_running && await(cluster, aim, NULL) == GOES_ON)
    return GOES_ON;
  if (cluster->command.state == COMMAND_ACTIVE)
    return request(cluster, (struct fault_command_request){.heals = true});
  return command_check_healed(cluster, error);
}

const struct fault_ops command_ops = {.install = install, .await = await, .heal = heal};
