/* reading.h: the state of a description that is being loaded. Private to systems/. */
#ifndef ASSAY_SYSTEMS_READING_H
#define ASSAY_SYSTEMS_READING_H

#include "systems/syntax.h"

#define KEYS_MAX 64
#define ROLE_KEYS 6

struct reading {
  struct description_source source;
  struct description_key keys[KEYS_MAX];
  int last_line;      /* where a missing key is reported */
  int line[KEYS_MAX]; /* line of each key; 0 if not seen yet */
  char *disk, *questions, *processes, *variables, *tmp, *environment, *needs, *external, *role, *client_roles,
      *shared_directory, *access, *clock, *synced_start, *refusals, *reads, *retention;
  struct system_description *system;
  struct system_role defaults, *group; /* `group` is the role or task whose keys are being read */
  int role_line[SYSTEM_NODES_MAX];     /* the line of each `role` */
  int peer_line[SYSTEM_NODES_MAX + 1]; /* the line of `peer` before the first role, and in each role */
};

/* Returns the line of a key, or 0 if the file does not have it. */
static inline int line_of(const struct reading *reading, const char *key) {
  for (size_t i = 0; i < reading->source.key_count; i++)
    if (strcmp(reading->keys[i].flag.name, key) == 0)
      return reading->line[i];
  return 0;
}

#define REFUSE(reading, ...) SOURCE_REFUSE(&(reading)->source, __VA_ARGS__)

static inline void set_default(char **text, const char *fallback) {
  if (!*text && fallback)
    *text = xstrdup(fallback);
}

/* ---- Roles and tasks (groups.c) ---- */

struct system_role *find_role(struct system_description *system, const char *name);

/* These handle the lines `role NAME` and `task NAME`. */
int begin_role(struct reading *reading, const char *name, int line);
int begin_task(struct reading *reading, const char *name, int line);

/* Gives each role the keys that it inherits. A description without roles gets one that has no name. */
int complete_roles(const struct reading *reading, struct system_description *system);

#endif
