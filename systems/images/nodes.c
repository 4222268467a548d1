/* nodes.c: answers what the keys of struct system_container mean for a cluster and its nodes. */
#include <stdlib.h>

#include "systems/description.h"

const struct system_role *system_group(const struct system_description *system, size_t index) {
  if (index < system->role_count)
    return &system->roles[index];
  return index - system->role_count < system->task_count ? &system->tasks[index - system->role_count] : NULL;
}

const struct system_role *system_find_group(const struct system_description *system, const char *name) {
  const struct system_role *group;
  for (size_t i = 0; (group = system_group(system, i)); i++)
    if (group->name && strcmp(group->name, name) == 0)
      break;
  return group;
}

bool system_has_images(const struct system_description *system) {
  const struct system_role *group;
  for (size_t i = 0; (group = system_group(system, i)); i++)
    if (group->container.image)
      return true;
  return false;
}

bool system_setup_runs(const struct system_description *system, const struct system_role *task) {
  const struct system_role *group;
  for (size_t i = 0; (group = system_group(system, i)); i++)
    for (size_t j = 0; j < group->container.after.count; j++)
      if (system_find_group(system, group->container.after.items[j]) == task)
        return false;
  return task->nodes == 0;
}

int system_container_line(const struct system_description *system) {
  const struct system_role *group;
  int line = 0;
  for (size_t i = 0; line == 0 && (group = system_group(system, i)); i++)
    line = group->container.image_line ?: group->container.hostnames_line ?: group->container.port_line;
  return line;
}

bool system_lists_nodes(const struct system_description *system) {
  const struct system_container *first = &system->roles[0].container;
  return first->hostnames.count > 0 || first->ports.count > 1;
}

/* Returns a node's word in a list of its role, or NULL if the list is too short or the node is the spare. */
static const char *word_of(const struct system_description *system, size_t nodes, size_t node,
                           const struct words *list) {
  const size_t index = node - system_role_nodes(system, nodes, system_role_of(system, nodes, node)).first;
  return node < nodes && index < list->count ? list->items[index] : NULL;
}

struct words system_hostnames(const struct system_description *system, size_t nodes, size_t node) {
  const struct words *list = &system->roles[system_role_of(system, nodes, node)].container.hostnames;
  return words_of_lists((const char *const[]){word_of(system, nodes, node, list), NULL});
}

int system_port(const struct system_description *system, size_t nodes, size_t node) {
  const struct words *list = &system->roles[system_role_of(system, nodes, node)].container.ports;
  return list->count > 0 ? atoi(word_of(system, nodes, node, list) ?: list->items[0]) : 0;
}
