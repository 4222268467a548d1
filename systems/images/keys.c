#include "systems/images/keys.h"

#include <ctype.h>
#include <stdlib.h>

#define NAME "[[:alnum:]_][[:alnum:]_.-]{0,62}"

/* ---- One line ---- */

bool container_has_key(const char *key) {
  return description_matches(key, "^(image|user|volume|hostnames|port|after)$");
}

bool container_uses_engine(const struct description_source *source, const char *command) {
  return description_scripts_match(
      source, command,
      "(^|\n)([^#\n]*([^#\n[:alnum:]_-]|:-))?(docker|podman|nerdctl)[}\"']*(-compose)?( +[^ \n;&|]+){0,4} +(run|start|up)( |\n|$)");
}

static void add_volume(struct system_container *container, struct system_volume volume) {
  container->volumes = xrealloc(container->volumes, (container->volume_count + 1) * sizeof volume);
  char **const texts[] = {&volume.source, &volume.target, &volume.host};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    *texts[i] = *texts[i] ? xstrdup(*texts[i]) : NULL;
  container->volumes[container->volume_count++] = volume;
}

/* Splits "[SOURCE:]TARGET[:MODE] [on HOST]" in place. No mode matters, because a node changes only its own
 * copy. */
static struct system_volume split_volume(char *text) {
  struct system_volume volume = {.target = text};
  if (description_matches(text, " on " NAME "$")) {
    volume.host = strrchr(text, ' ') + 1;
    volume.host[-(int)strlen(" on ")] = '\0';
  }
  if (description_matches(text, ":(ro|rw|z|Z)(,(z|Z))?$"))
    *strrchr(text, ':') = '\0';
  char *colon = strrchr(text, ':');
  if (colon) {
    *colon = '\0';
    volume.source = text;
    volume.target = colon + 1;
    volume.kind = strcmp(text, "tmpfs") == 0     ? VOLUME_MEMORY
                  : strchr("./", *text) && *text ? VOLUME_FILES
                                                 : VOLUME_NAMED;
  }
  for (size_t size = strlen(volume.target); size > 1 && strchr("/ ", volume.target[size - 1]); size--)
    volume.target[size - 1] = '\0';
  return volume;
}

static int take_volume(const struct description_source *source, int line, struct system_container *container,
                       const char *value) {
  char *text = xstrdup(value);
  struct system_volume volume = split_volume(text);
  char *path = volume.kind == VOLUME_FILES && *volume.source != '/'
                   ? path_join(source->directory, volume.source)
                   : NULL;
  volume.source = path ?: volume.source;
  volume.line = line;
  int status = 0;
  if (!description_matches(volume.target, "^/[^/]") || description_matches(value, "[$]|[ \t]/") ||
      (volume.kind == VOLUME_NAMED && !description_matches(volume.source, "^" NAME "$")))
    status = SOURCE_REFUSE(
        source, line,
        "volume takes one of /PATH, NAME:/PATH, ./FILES:/PATH and tmpfs:/PATH, without variables, not '%s'",
        shortened(value, 100));
  else
    add_volume(container, volume);
  free(path);
  free(text);
  return status;
}

int container_take(const struct description_source *source, int line, struct system_container *container,
                   const char *key, const char *value) {
  assert(container_has_key(key));
  if (strcmp(key, "volume") == 0)
    return take_volume(source, line, container, value);
  const struct {
    const char *key;
    int *line;
    char **text;
    struct words *words;
    const char *pattern, *usage; /* of the text, or of each word */
  } forms[] =
      {
          {"image", &container->image_line, &container->image, NULL, "^([^\"`$]|[$][^\"`(])+$",
           "a reference or a path, without commands"},
          {"user", &container->user_line, &container->user, NULL, "^" NAME "(:" NAME ")?$",
           "root or unprivileged, or in an image USER[:GROUP]"},
          {"after", &container->after_line, NULL, &container->after, "^[a-z0-9-]+$",
           "names of roles and tasks with spaces between them"},
          {"hostnames", &container->hostnames_line, NULL, &container->hostnames, "^" NAME "(," NAME ")*$",
           "one word for each node, with commas before its further names"},
          {"port", &container->port_line, NULL, &container->ports,
           "^([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$",
           "a number from 1 to 65535, or one for each node"},
      },
    *form = forms;
  while (strcmp(form->key, key) != 0)
    form++;
  assert(form->text || form->words);
  if (form->text ? *form->text != NULL : form->words->count > 0)
    return SOURCE_REFUSE(source, line, "duplicate key %s, first given in line %d", key, *form->line);
  *form->line = line;
  if (form->text)
    *form->text = xstrdup(value);
  else
    description_split(value, form->words);
  char *const whole[] = {(char *)value, NULL};
  for (char *const *word = form->text ? whole : form->words->items; *word; word++)
    if (!description_matches(*word, form->pattern))
      return SOURCE_REFUSE(source, line, "%s must be %s, not '%s'", key, form->usage, shortened(*word, 60));
  return 0;
}

void container_free(struct system_container *container) {
  for (struct system_volume *volume = container->volumes;
       volume < container->volumes + container->volume_count; volume++) {
    free(volume->source);
    free(volume->target);
    free(volume->host);
  }
  free(container->volumes);
  free(container->image);
  free(container->user);
  words_free(&container->after);
  words_free(&container->hostnames);
  words_free(&container->ports);
}

/* ---- Defaults ---- */

static void inherit_text(char **text, int *line, const char *fallback, int fallback_line) {
  if (*text || !fallback)
    return;
  *text = xstrdup(fallback);
  *line = fallback_line;
}

static void inherit_words(struct words *words, int *line, const struct words *fallback, int fallback_line) {
  if (words->count > 0 || fallback->count == 0)
    return;
  words_add_all(words, (const char *const *)fallback->items);
  *line = fallback_line;
}

static int inherit_for_role(const struct description_source *source, struct system_role *role,
                            const struct system_container *defaults) {
  struct system_container *own = &role->container;
  inherit_words(&own->ports, &own->port_line, &defaults->ports, defaults->port_line);
  inherit_words(&own->hostnames, &own->hostnames_line, &defaults->hostnames, defaults->hostnames_line);
  inherit_words(&own->after, &own->after_line, &defaults->after, defaults->after_line);
  for (size_t i = 0; i < defaults->volume_count; i++)
    add_volume(own, defaults->volumes[i]);
  role->nodes = role->nodes ?: (int64_t)own->hostnames.count ?: 1;
  if (own->hostnames.count > 0 && own->hostnames.count != (size_t)role->nodes)
    return SOURCE_REFUSE(source, own->hostnames_line, "hostnames needs one word for each of the %d nodes",
                         (int)role->nodes);
  if (own->hostnames.count > SYSTEM_NODES_MAX)
    return SOURCE_REFUSE(source, own->hostnames_line, "a cluster has at most %d nodes", SYSTEM_NODES_MAX);
  if (own->ports.count > 1 && own->ports.count != (size_t)role->nodes)
    return SOURCE_REFUSE(source, own->port_line, "port needs one number, or one for each of the %d nodes",
                         (int)role->nodes);
  return 0;
}

/* Outside images, `user` applies to the whole system, wherever it stands. */
static int take_host_user(const struct description_source *source, struct system_description *system,
                          const struct system_container *own, int *first_line) {
  if (own->image || !own->user)
    return 0;
  if (!description_matches(own->user, "^(root|unprivileged)$"))
    return SOURCE_REFUSE(source, own->user_line, "user must be root or unprivileged, not '%s'",
                         shortened(own->user, 60));
  if (*first_line != 0 && *first_line != own->user_line)
    return SOURCE_REFUSE(source, own->user_line, "duplicate key user, first given in line %d", *first_line);
  *first_line = own->user_line;
  system->unprivileged = strcmp(own->user, "unprivileged") == 0;
  return 0;
}

/* A run stores the variables that select an image, so that a replay uses the same one. */
static void declare_variables(struct system_description *system, const char *image) {
  for (const char *at = image; at && (at = strchr(at, '$')); at++) {
    const char *name = at + 1 + (at[1] == '{');
    size_t size = 0, i = 0;
    while (isalnum((unsigned char)name[size]) || name[size] == '_')
      size++;
    while (i < system->variables.count &&
           !text_equal(text_of(system->variables.items[i]), text_make(name, size)))
      i++;
    if (size > 0 && i == system->variables.count)
      words_add(&system->variables, "%.*s", (int)size, name);
  }
}

int container_inherit(const struct description_source *source, struct system_description *system,
                      const struct system_container *defaults) {
  int status = 0, user_line = 0;
  for (size_t i = 0; i < system->role_count + system->task_count && status == 0; i++) {
    const bool is_role = i < system->role_count;
    struct system_role *group = is_role ? &system->roles[i] : &system->tasks[i - system->role_count];
    struct system_container *own = &group->container;
    inherit_text(&own->image, &own->image_line, defaults->image, defaults->image_line);
    inherit_text(&own->user, &own->user_line, defaults->user, defaults->user_line);
    declare_variables(system, own->image);
    if (is_role)
      status = inherit_for_role(source, group, defaults) ?: take_host_user(source, system, own, &user_line);
    else if (!own->image)
      status = SOURCE_REFUSE(source, own->image_line,
                             "the task %s has no image; a command of the host belongs in setup", group->name);
    else if (!group->start)
      group->start = xstrdup(ENTRY_POINT_COMMAND);
  }
  return status;
}

/* ---- The whole description ---- */

/* Returns true if `group` waits for `awaited`. `seen` has the groups that the search has been to. */
static bool waits_for(const struct system_description *system, const struct system_role *group,
                      const struct system_role *awaited, const struct system_role **seen) {
  size_t known = 0;
  while (seen[known] && seen[known] != group)
    known++;
  if (seen[known])
    return false;
  seen[known] = group;
  for (size_t i = 0; i < group->container.after.count; i++) {
    const struct system_role *other = system_find_group(system, group->container.after.items[i]);
    const bool starts_in_order = other == group && group->nodes > 0;
    if (other && !starts_in_order && (other == awaited || waits_for(system, other, awaited, seen)))
      return true;
  }
  return false;
}

static bool has_node(const struct system_description *system, const struct system_role *group,
                     const char *host) {
  bool has = false;
  for (size_t node = 0; node < (size_t)system->nodes && !has; node++) {
    if (&system->roles[system_role_of(system, (size_t)system->nodes, node)] != group)
      continue;
    struct words names = system_hostnames(system, (size_t)system->nodes, node);
    words_add(&names, "n%zu", node + 1);
    has = strcmp(names.items[0], host) == 0;
    words_free(&names);
  }
  return has;
}

static int check_group(const struct description_source *source, const struct system_description *system,
                       const struct system_role *group) {
  const struct system_container *own = &group->container;
  if (!own->image && (own->volume_count > 0 || own->after.count > 0))
    return SOURCE_REFUSE(source, own->after_line ?: own->volumes[0].line,
                         "%s applies only to a role with the key image",
                         own->after_line ? "after" : "volume");
  for (size_t i = 0; i < own->after.count; i++)
    if (!system_find_group(system, own->after.items[i]))
      return SOURCE_REFUSE(source, own->after_line, "after names '%s', but there is no such role or task",
                           shortened(own->after.items[i], 60));
  if (waits_for(system, group, group,
                (const struct system_role * [SYSTEM_NODES_MAX + SYSTEM_TASKS_MAX + 1]){0}))
    return SOURCE_REFUSE(source, own->after_line, "after makes %s wait for itself", group->name);
  for (const struct system_volume *volume = own->volumes; volume < own->volumes + own->volume_count; volume++)
    if (volume->host && !has_node(system, group, volume->host))
      return SOURCE_REFUSE(source, volume->line,
                           "volume is on %s, which is not the host name of a node of this role",
                           volume->host);
  return 0;
}

int container_check(const struct description_source *source, struct system_description *system) {
  const struct system_role *group;
  bool has_setup = false;
  for (size_t i = 0; (group = system_group(system, i)); i++) {
    if (check_group(source, system, group) != 0)
      return ERR_BAD_INPUT;
    has_setup |= system_setup_runs(system, group);
  }
  if (!has_setup)
    return 0;
  struct bytes setup = {0};
  bytes_append_format(&setup, "\"$ASSAY\" system enter . || exit\n%s", system->setup ?: "");
  free(system->setup);
  system->setup = (char *)setup.data;
  return 0;
}
