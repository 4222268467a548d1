#include "systems/actions.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static struct system_action *find(struct system_description *system, struct text name) {
  for (size_t i = 0; i < system->action_count; i++)
    if (text_equal(text_of(system->actions[i].name), name))
      return &system->actions[i];
  return NULL;
}

int actions_take(const struct description_source *source, int line, struct system_description *system,
                 const char *key, const char *value) {
  const int size = (int)strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789-");
  const char *command = value + size + strspn(value + size, BLANKS);
  if (*command == '=')
    command += 1 + strspn(command + 1, BLANKS);
  if (!islower((unsigned char)*value) || size > ACTION_NAME_MAX || !isblank((unsigned char)value[size]) ||
      *command == '\0' || *command == '-')
    return SOURCE_REFUSE(
        source, line,
        "%s takes a name of up to %d lower-case letters, digits and hyphens, and then a command, "
        "as in '%s compact sh compact.sh'",
        key, ACTION_NAME_MAX, key);
  struct system_action *action = find(system, text_make(value, (size_t)size));
  const bool is_undo = strcmp(key, "undo") == 0;
  if (is_undo && !action)
    return SOURCE_REFUSE(
        source, line, "there is no action '%.*s' above this line: write 'undo NAME COMMAND' below its action",
        size, value);
  if (action && (!is_undo || action->undo))
    return SOURCE_REFUSE(source, line, "duplicate %s %s: join its commands with &&", key, action->name);
  if (is_undo) {
    action->undo = xstrdup(command);
    return 0;
  }
  if (system->action_count == SYSTEM_ACTIONS_MAX)
    return SOURCE_REFUSE(source, line, "too many actions: keep at most %d", SYSTEM_ACTIONS_MAX);
  action = &system->actions[system->action_count++];
  memcpy(action->name, value, (size_t)size);
  action->command = xstrdup(command);
  return 0;
}

int actions_check_members(const struct description_source *source, int line,
                          const struct system_description *system) {
  if (line == 0)
    return 0;
  if (system->external)
    return SOURCE_REFUSE(source, line,
                         "Assay cannot change the members of an external system: use an action with an undo");
  if (!system->add_member || !system->remove_member)
    return SOURCE_REFUSE(source, line, "add-member and remove-member belong together: give both");
  if (!system->roles[0].join)
    return SOURCE_REFUSE(
        source, line,
        "add-member needs join%s%s: the command that runs an empty node, which must not form a cluster of its own",
        system->roles[0].name ? " in the role " : "", system->roles[0].name ?: "");
  return 0;
}

void actions_free(struct system_description *system) {
  for (size_t i = 0; i < system->action_count; i++) {
    free((char *)system->actions[i].command);
    free((char *)system->actions[i].undo);
  }
}
