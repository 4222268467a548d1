/* actions.h: the keys of a description that may be repeated under different names. Private to systems/. */
#ifndef ASSAY_SYSTEMS_ACTIONS_H
#define ASSAY_SYSTEMS_ACTIONS_H

#include "systems/description.h"
#include "systems/syntax.h"

/* `key` is "action" or "undo". */
int actions_take(const struct description_source *source, int line, struct system_description *system,
                 const char *key, const char *value);

#endif
