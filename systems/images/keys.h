/* keys.h: parses the keys of struct system_container. Private to systems/. */
#ifndef ASSAY_SYSTEMS_IMAGES_KEYS_H
#define ASSAY_SYSTEMS_IMAGES_KEYS_H

#include "systems/description.h"
#include "systems/syntax.h"

/* The default of `start` in an image */
#define ENTRY_POINT_COMMAND "exec entrypoint cmd"

bool container_has_key(const char *key);
int container_take(const struct description_source *source, int line, struct system_container *container,
                   const char *key, const char *value);

/* Gives the roles and tasks the keys that precede the first role, and each role whose `nodes` is 0 its size.
 */
int container_inherit(const struct description_source *source, struct system_description *system,
                      const struct system_container *defaults);

/* Checks the complete description, and makes `setup` run the tasks that nothing waits for. */
int container_check(const struct description_source *source, struct system_description *system);

void container_free(struct system_container *container);

/* Returns true if a command, or a script that it names, seems to ask an engine for a container. */
bool container_uses_engine(const struct description_source *source, const char *command);

#endif
