/* storage_clients.h: turns "builtin s3" and "builtin posix" into the commands `client` and `setup`. Private
 * to systems/. */
#ifndef ASSAY_SYSTEMS_STORAGE_CLIENTS_H
#define ASSAY_SYSTEMS_STORAGE_CLIENTS_H

#include "systems/description.h"
#include "systems/syntax.h"

/* `line` is that of the key `client`. The last argument is the shell word after the client's name, or "". */
int use_builtin_s3(const struct description_source *source, int line, struct system_description *system,
                   const char *url);
int use_builtin_posix(const struct description_source *source, int line, struct system_description *system,
                      const char *directory);

#endif
