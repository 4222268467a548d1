/* actions.h: the keys of a description that hold an operator's commands. Private to systems/. */
#ifndef ASSAY_SYSTEMS_ACTIONS_H
#define ASSAY_SYSTEMS_ACTIONS_H

#include "systems/description.h"
#include "systems/syntax.h"

/* `key` is "action" or "undo". */
int actions_take(const struct description_source *source, int line, struct system_description *system,
                 const char *key, const char *value);

/* Checks add-member and remove-member, once the roles are complete. `line` is that of one of them, or 0. */
int actions_check_members(const struct description_source *source, int line,
                          const struct system_description *system);

void actions_free(struct system_description *system);

#endif
