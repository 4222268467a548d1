/* command.c: builds the command lines of nodes and clients from a description.
 *
 * A description's command is passed to a shell unchanged. Node properties are passed as variables. */
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/operations/models.h"
#include "base/process/assertions.h"
#include "systems/description.h"

#define PREFIX "ASSAY_"

/* ---- Variables ---- */

/* Adds each "NAME=value" of `variables` as "ASSAY_NAME=value" and, if `short_names` is set, also
 * unchanged. */
static void add_environment(struct words *words, const struct words *variables, bool short_names) {
  for (size_t i = 0; i < variables->count; i++) {
    words_add(words, PREFIX "%s", variables->items[i]);
    if (short_names)
      words_add(words, "%s", variables->items[i]);
  }
}

char *system_role_variable(const char *stem, const struct system_role *role) {
  struct bytes name = {0};
  bytes_append_format(&name, "%s_", stem);
  for (const char *at = role->name; *at; at++)
    bytes_append_u8(&name, *at == '-' ? '_' : (uint8_t)toupper((unsigned char)*at));
  bytes_append_u8(&name, 0);
  return (char *)name.data;
}

static void add_list(struct words *words, const char *name, const char *const *items, size_t count) {
  struct bytes list = {0};
  for (size_t i = 0; i < count; i++)
    if (items[i])
      bytes_append_format(&list, "%s%s", i > 0 ? " " : "", items[i]);
  words_add(words, "%s=%.*s", name, (int)list.size, list.size > 0 ? (const char *)list.data : "");
  bytes_free(&list);
}

static void add_role_addresses(struct words *words, const char *stem, const struct system_description *system,
                               const char *const *addresses, size_t nodes) {
  for (size_t i = 0; i < system->role_count && system->roles[i].name; i++) {
    const struct node_range range = system_role_nodes(system, nodes, i);
    char *name = system_role_variable(stem, &system->roles[i]);
    add_list(words, name, addresses + range.first, range.count);
    free(name);
  }
}

void system_export_secret(void) {
  char secret[33];
  snprintf(secret, sizeof secret, "%016" PRIx64 "%016" PRIx64, random_seed_from_system(),
           random_seed_from_system());
  setenv(SYSTEM_SECRET, secret, 1);
}

/* ---- Nodes ---- */

/* Adds the variables that describe node `index`, such as NAME, HOST and PORT. The description's `peer` key
 * may use only these. */
static void add_identity(struct words *variables, const struct system_start *start, size_t index) {
  const struct system_node *node = &start->nodes[index];
  const size_t role = system_role_of(start->system, start->initial_members, index);
  words_add(variables, "NAME=%s", node->name);
  words_add(variables, "ID=%d", node->id);
  words_add(variables, "HOST=%s", node->host);
  words_add(variables, "PORT=%d", node->port);
  words_add(variables, "PEER_PORT=%d", node->peer_port);
  words_add(variables, "EXTRA_PORT=%d", node->extra_port);
  words_add(variables, "DATA=%s", node->data);
  if (!start->system->roles[role].name)
    return;
  words_add(variables, "ROLE=%s", start->system->roles[role].name);
  const struct node_range range = system_role_nodes(start->system, start->initial_members, role);
  words_add(variables, "ROLE_ID=%zu",
            (index < start->initial_members ? index - range.first : range.count) + 1);
}

/* Returns the value of the variable `name`, which may have the prefix ASSAY_, or NULL if there is no such
 * variable. */
static const char *find_value(const struct words *variables, const char *name, size_t size) {
  if (size > strlen(PREFIX) && memcmp(name, PREFIX, strlen(PREFIX)) == 0) {
    name += strlen(PREFIX);
    size -= strlen(PREFIX);
  }
  for (size_t i = 0; i < variables->count; i++)
    if (strncmp(variables->items[i], name, size) == 0 && variables->items[i][size] == '=')
      return variables->items[i] + size + 1;
  return NULL;
}

/* Appends `peer` with $NAME and ${NAME} replaced by the values of a node. Other variables remain, and their
 * names are added to `unknown` unless it is NULL. */
static void append_peer(struct bytes *out, const struct system_start *start, size_t node, const char *peer,
                        struct words *unknown) {
  struct words variables = {0};
  add_identity(&variables, start, node);
  for (const char *at = peer; *at;) {
    const bool braced = at[0] == '$' && at[1] == '{';
    const char *name = at + 1 + braced;
    size_t size = 0;
    while (at[0] == '$' && (isalnum((unsigned char)name[size]) || name[size] == '_'))
      size++;
    const char *value =
        size > 0 && (!braced || name[size] == '}') ? find_value(&variables, name, size) : NULL;
    if (value) {
      bytes_append_format(out, "%s", value);
      at = name + size + braced;
    } else {
      if (unknown && size > 0)
        words_add(unknown, "%.*s", (int)size, name);
      bytes_append_u8(out, (uint8_t)*at++);
    }
  }
  words_free(&variables);
}

struct words system_unknown_peer_variables(const struct system_role *role) {
  const struct system_description system = {.roles = {*role}, .role_count = 1, .nodes = role->nodes};
  const struct system_node node = {.name = "", .host = "", .data = ""};
  const struct system_start start = {.system = &system, .nodes = &node, .initial_members = 1};
  struct words unknown = {0};
  struct bytes entry = {0};
  append_peer(&entry, &start, 0, role->peer, &unknown);
  bytes_free(&entry);
  return unknown;
}

static unsigned bits_of(struct node_range range) {
  return ((1u << range.count) - 1) << range.first;
}

/* Adds a variable such as "PEERS=n1:7300 n2:7300" for a bit set of nodes. */
static void add_peers(struct words *variables, const char *name, const struct system_start *start,
                      const struct system_role *role, unsigned nodes) {
  struct bytes peers = {0};
  for (size_t node = 0; nodes >> node != 0; node++) {
    if (!(nodes >> node & 1))
      continue;
    if (peers.size > 0)
      bytes_append_format(&peers, "%s", role->between);
    append_peer(&peers, start, node, role->peer, NULL);
  }
  words_add(variables, "%s=%.*s", name, (int)peers.size, peers.size > 0 ? (const char *)peers.data : "");
  bytes_free(&peers);
}

static void add_roles(struct words *variables, const struct system_start *start) {
  const struct system_description *system = start->system;
  struct words addresses = {0};
  for (size_t i = 0; i < start->initial_members; i++)
    words_add(&addresses, "%s:%d", start->nodes[i].host, start->nodes[i].port);
  add_role_addresses(variables, "NODES", system, (const char *const *)addresses.items,
                     start->initial_members);
  if (start->command || start->joins) {
    const struct system_node *primary = &start->nodes[start->primary];
    words_add(variables, "PRIMARY=%s:%d", primary->host, primary->port);
    add_list(variables, "NODES", (const char *const *)addresses.items,
             system_serving_nodes(system, start->initial_members));
  }
  words_free(&addresses);
  for (size_t i = 0; i < system->role_count && system->roles[i].name; i++) {
    char *name = system_role_variable("PEERS", &system->roles[i]);
    add_peers(variables, name, start, &system->roles[i],
              bits_of(system_role_nodes(system, start->initial_members, i)));
    free(name);
  }
}

/* Adds the shell script that starts a node. With `prefixed_only`, the script first defines the names without
 * the prefix ASSAY_ as unexported shell variables. */
static void add_script(struct words *words, const struct system_description *system,
                       const struct words *variables, const char *command) {
  struct bytes script = {0};
  for (size_t i = 0; system->prefixed_only && i < variables->count; i++) {
    const char *name = variables->items[i];
    const int size = (int)strcspn(name, "=");
    bytes_append_format(&script, "unset %.*s; %.*s=$" PREFIX "%.*s; ", size, name, size, name, size, name);
  }
  bytes_append_format(&script, "[ -z \"$" SYSTEM_PRELOAD "\" ] || export LD_PRELOAD=\"$" SYSTEM_PRELOAD
                               "\"; unset " SYSTEM_PRELOAD);
  words_add(words, "%.*s\n%s", (int)script.size, (const char *)script.data, command);
  bytes_free(&script);
}

/* Adds the words that run `command` in the image of the node's role. */
static void add_entering(struct words *words, const struct system_start *start, size_t role,
                         const char *command) {
  char *programs = program_directory();
  /* env would take a path with = for a variable. */
  words_add_all(words, (const char *const[]){"/bin/sh", "-c", "exec \"$@\"", "sh", NULL});
  words_add(words, "%s/assay", programs ?: ".");
  words_add_all(words, (const char *const[]){"system", "enter", NULL});
  words_add(words, "--role=%zu", role);
  if (start->first_start && !start->joins)
    words_add(words, "--first");
  for (const char *const *old = start->variables[1]; old && *old; old++)
    words_add(words, "--old=%.*s", (int)strcspn(*old, "="), *old);
  words_add_all(words, (const char *const[]){"--", start->system->directory, command, NULL});
  free(programs);
}

struct words system_node_command(const struct system_start *start) {
  /* If the uid is 0, this script runs the command as uid 1, which has a passwd entry. It uses a nested user
   * namespace, because a sandbox maps only one uid. */
  static const char drop_root[] =
      "[ \"$(id -u)\" != 0 ] || exec unshare --user --map-user=1 --map-group=1 \"$@\"; exec \"$@\"";
  const struct system_description *system = start->system;
  const size_t role_index = system_role_of(system, start->initial_members, start->self);
  const struct system_role *role = &system->roles[role_index];
  const struct node_range peers = system_role_nodes(system, start->initial_members, role_index);
  const char *name = start->nodes[start->self].name, *command = role->start;
  if (start->command)
    command = start->command;
  else if (start->joins)
    command = role->join ?: role->start;
  else if (role->bootstrap && start->first_start && start->self == peers.first)
    command = role->bootstrap;

  struct words variables = {0}, words = {0};
  add_identity(&variables, start, start->self);
  words_add(&variables, "RUN=%s", start->run);
  if (start->shared)
    words_add(&variables, "SHARED=%s", start->shared);
  const unsigned self = 1u << start->self, spare = role_index == 0 ? 1u << start->initial_members : 0;
  add_peers(&variables, "PEERS", start, role, bits_of(peers));
  add_peers(&variables, "OTHERS", start, role, bits_of(peers) & ~self);
  add_peers(&variables, "SELF", start, role, self);
  if (start->command || start->joins)
    add_peers(&variables, "MEMBERS", start, role, (start->members & (bits_of(peers) | spare)) | self);
  add_roles(&variables, start);

  words_add(&words, "/usr/bin/env");
  add_environment(&words, &variables, !system->prefixed_only);
  for (size_t i = 0; i < ARRAY_SIZE(start->variables); i++)
    words_add_all(&words, start->variables[i]);
  if (role->container.image && !start->command) {
    add_entering(&words, start, role_index, command);
  } else {
    if (system->unprivileged)
      words_add_all(&words, (const char *const[]){"/bin/sh", "-c", drop_root, name, NULL});
    words_add_all(&words, (const char *const[]){"/bin/sh", "-c", NULL});
    add_script(&words, system, &variables, command);
    words_add(&words, "%s", name); /* $0, which the shell puts before its error messages */
  }
  words_free(&variables);
  return words;
}

int system_link_files(const struct system_description *system, const char *directory, struct error *error) {
  DIR *files = system->directory ? opendir(system->directory) : NULL;
  int status = 0;
  if (!files)
    return system->directory
               ? error_set_errno(error, error_code_of(errno), "cannot read %s", system->directory)
               : 0;
  for (const struct dirent *file; status == 0 && (file = readdir(files));) {
    /* `log` is reserved for the node's output */
    if (file->d_name[0] == '.' || strcmp(file->d_name, "log") == 0)
      continue;
    char *to = path_join(directory, file->d_name), *from = path_join(system->directory, file->d_name), old;
    if (readlink(to, &old, 1) > 0) /* replace a link to the folder's old location */
      unlink(to);
    if (symlink(from, to) != 0 && errno != EEXIST) /* keep the node's own file of that name */
      status = error_set_errno(error, error_code_of(errno), "cannot create %s", to);
    free(from);
    free(to);
  }
  closedir(files);
  return status;
}

/* ---- Clients ---- */

void system_add_cluster_variables(struct words *words, const struct system_description *system,
                                  const char *run, const char *const *addresses, size_t nodes) {
  words_add(words, PREFIX "RUN=%s", run);
  add_role_addresses(words, PREFIX "NODES", system, addresses, nodes);
}

/* Adds `name` with the value that its prefixed form has in the environment of this process. */
static void add_inherited(struct words *variables, const char *name) {
  char prefixed[128];
  snprintf(prefixed, sizeof prefixed, PREFIX "%s", name);
  const char *value = getenv(prefixed);
  if (value)
    words_add(variables, "%s=%s", name, value);
}

static const char *system_level(const struct system_description *system) {
  const bool is_default = !system->consistency || strcmp(system->consistency, "linearizable") == 0;
  return is_default ? "strict-serializable" : system->consistency;
}

bool system_has_transactions(const struct system_description *system) {
  return family_of(model_traits(text_of(system->model)))->has_steps;
}

struct words system_client_command(const struct system_description *system, const char *command,
                                   const char *const *addresses, size_t address_count, size_t node) {
  const char *address = addresses[node], *port = strrchr(address, ':');
  char *programs = program_directory();
  struct words variables = {0}, words = {0};
  words_add(&variables, "NAME=n%zu", node + 1);
  words_add(&variables, "HOST=%.*s", (int)(port - address), address);
  words_add(&variables, "PORT=%s", port + 1);
  add_list(&variables, "NODES", addresses, address_count);
  add_inherited(&variables, "RUN");
  if (system_has_transactions(system))
    words_add(&variables, "LEVEL=%s", getenv(SYSTEM_LEVEL) ?: system_level(system));
  if (!system->file_system && !system->has_mounts)
    words_add(&variables, "ASSAY_WORKLOAD=%s", system->model);
  for (size_t i = 0; i < system->role_count && system->roles[i].name; i++) {
    char *name = system_role_variable("NODES", &system->roles[i]);
    add_inherited(&variables, name);
    free(name);
  }
  words_add(&words, "/usr/bin/env");
  words_add(&words, "--chdir=%s", system->directory);
  add_environment(&words, &variables, true);
  if (getenv(CLIENT_SPOOL))
    words_add(&words, SDK_OUTPUT "=%s/n%zu.%016" PRIx64, getenv(CLIENT_SPOOL), node + 1,
              random_seed_from_system());
  words_add(&words, "ASSAY=%s/assay", programs ? programs : ".");
  words_add_all(&words, (const char *const[]){"/bin/sh", "-c", command, NULL});
  words_free(&variables);
  free(programs);
  return words;
}
