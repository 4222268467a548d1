/* groups.c: loads the roles and tasks of a description. */
#include <ctype.h>

#include "systems/images/keys.h"
#include "systems/reading.h"

#define ROLE_NAME_MAX 24

struct system_role *find_role(struct system_description *system, const char *name) {
  for (size_t i = 0; i < system->role_count; i++)
    if (system->roles[i].name && strcmp(system->roles[i].name, name) == 0)
      return &system->roles[i];
  return NULL;
}

static int check_group_name(const struct reading *reading, const char *key, const char *name, int line) {
  if (!islower((unsigned char)name[0]) ||
      name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0' || strlen(name) > ROLE_NAME_MAX)
    return REFUSE(reading, line,
                  "%s takes one name of up to %d lower-case letters, digits and hyphens, such as name-node, "
                  "not '%s'",
                  key, ROLE_NAME_MAX, shortened(name, 60));
  return system_find_group(reading->system, name)
             ? REFUSE(reading, line, "the %s %s is already defined", key, name)
             : 0;
}

/* Makes the role keys that follow belong to `role`. */
static void begin_group(struct reading *reading, struct system_role *role, const char *name) {
  *role = (struct system_role){.name = xstrdup(name)};
  reading->group = role;
  void *const targets[ROLE_KEYS] = {&role->start, &role->bootstrap, &role->join,
                                    &role->peer,  &role->between,   &role->nodes};
  for (size_t i = 0; i < ROLE_KEYS; i++) {
    assert(reading->keys[i].per_role);
    reading->keys[i].flag.target = targets[i];
    reading->line[i] = 0;
  }
}

int begin_task(struct reading *reading, const char *name, int line) {
  struct system_description *system = reading->system;
  if (check_group_name(reading, "task", name, line) != 0)
    return ERR_BAD_INPUT;
  if (system->role_count == 0)
    return REFUSE(reading, line, "a task must follow a role: write 'role NAME' above the keys of the nodes");
  if (system->task_count == SYSTEM_TASKS_MAX)
    return REFUSE(reading, line, "too many tasks: a description has at most %d", SYSTEM_TASKS_MAX);
  begin_group(reading, &system->tasks[system->task_count++], name);
  reading->group->container.image_line = line;
  return 0;
}

int begin_role(struct reading *reading, const char *name, int line) {
  static const char *const not_inherited[] = {"bootstrap", "join", "nodes", "hostnames", "after"};
  struct system_description *system = reading->system;
  if (check_group_name(reading, "role", name, line) != 0)
    return ERR_BAD_INPUT;
  if (system->role_count == SYSTEM_NODES_MAX)
    return REFUSE(reading, line, "too many roles: a cluster has at most %d nodes", SYSTEM_NODES_MAX);
  for (size_t i = 0; system->role_count == 0 && i < ARRAY_SIZE(not_inherited); i++)
    if (line_of(reading, not_inherited[i]) != 0)
      return REFUSE(reading, line_of(reading, not_inherited[i]),
                    "%s belongs to a role in a description with roles: move it below a line 'role NAME'",
                    not_inherited[i]);
  reading->role_line[system->role_count] = line;
  begin_group(reading, &system->roles[system->role_count++], name);
  return 0;
}

/* Marks the roles that serve clients and moves them to the front, so that their nodes are n1, n2 and so on.
 */
static int order_roles(const struct reading *reading, struct system_description *system) {
  struct words names = {0};
  int status = 0;
  description_split(reading->client_roles, &names);
  system->roles[0].serves = names.count == 0;
  for (size_t i = 0; i < names.count && status == 0; i++) {
    struct system_role *role = find_role(system, names.items[i]);
    if (role)
      role->serves = true;
    else
      status = REFUSE(reading, line_of(reading, "client-roles"),
                      "client-roles names '%s', but there is no line 'role %s'",
                      shortened(names.items[i], 60), shortened(names.items[i], 60));
  }
  words_free(&names);
  for (size_t i = 0, front = 0; i < system->role_count; i++) {
    const struct system_role role = system->roles[i];
    if (!role.serves)
      continue;
    memmove(&system->roles[front + 1], &system->roles[front], (i - front) * sizeof role);
    system->roles[front++] = role;
  }
  return status;
}

/* Returns true if the node itself may expand a variable that remains in PEERS. */
static bool node_may_expand(const struct system_description *system, const struct system_role *role,
                            const char *name) {
  return words_have(&system->variables, name) || !role->start ||
         description_matches(role->start, "eval |envsubst|sh -c \"");
}

static int check_peer(const struct reading *reading, size_t index) {
  const struct system_role *role = &reading->system->roles[index];
  const int line = reading->peer_line[index + 1] ? reading->peer_line[index + 1] : reading->peer_line[0];
  if (!strchr(role->peer, '$') && description_matches(role->peer, "HOST|[{<%]host"))
    return REFUSE(reading, line,
                  "peer has no variable, so it is the same for all nodes: write variables as in $HOST:$PORT");
  struct words unknown = system_unknown_peer_variables(role);
  int status = 0;
  for (size_t i = 0; i < unknown.count && status == 0; i++)
    if (!node_may_expand(reading->system, role, unknown.items[i]))
      status = REFUSE(
          reading, line,
          "peer cannot use $%s: it has NAME, ID, HOST, PORT, PEER_PORT, EXTRA_PORT, DATA and, with roles, ROLE "
          "and ROLE_ID. If the node expands the variable itself, list it in variables",
          shortened(unknown.items[i], 60));
  words_free(&unknown);
  return status;
}

int complete_roles(const struct reading *reading, struct system_description *system) {
  if (system->role_count == 0) {
    const bool has_count = system->external || line_of(reading, "nodes") != 0 ||
                           reading->defaults.container.hostnames.count == 0;
    system->roles[system->role_count++].nodes = has_count ? system->nodes : 0;
  }
  if (container_inherit(&reading->source, system, &reading->defaults.container) != 0)
    return ERR_BAD_INPUT;
  system->nodes = 0;
  for (size_t i = 0; i < system->role_count; i++) {
    struct system_role *role = &system->roles[i];
    set_default(&role->start, system->start ?: role->container.image ? ENTRY_POINT_COMMAND : NULL);
    set_default(&role->bootstrap, system->bootstrap);
    set_default(&role->join, system->join);
    set_default(&role->peer, system->peer);
    set_default(&role->between, system->between);
    system->nodes += role->nodes;
    if (role->name && !role->start)
      return REFUSE(reading, reading->role_line[i], "the role %s has no start command or image", role->name);
    if (check_peer(reading, i) != 0)
      return ERR_BAD_INPUT;
    if (system->nodes > SYSTEM_NODES_MAX)
      return REFUSE(reading, reading->role_line[i], "the role %s makes %d nodes; a cluster has at most %d",
                    role->name, (int)system->nodes, SYSTEM_NODES_MAX);
  }
  return order_roles(reading, system) ?: container_check(&reading->source, system);
}
