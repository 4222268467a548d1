/* isolation.c: see isolation.h. Everything is on one tmpfs in the sandbox:
 *
 *   hosts      mounted over /etc/hosts for the whole sandbox
 *   layers/    what nodes have changed in their images (base/process/node_links.h)
 *   n1-boot    the boot id of n1, from its first reboot on
 *   tmp/       in a node's mount namespace, the machine's /tmp
 *   n1-tmp/    the /tmp of n1, with a symbolic link to each entry of tmp/
 *
 * and the same for /dev/shm. Links cost no mounts, and a node can replace one, such as that to a stale
 * socket. The entries that hold the node's directory, the description or Assay's programs are bind-mounted
 * instead, so that realpath() does not change their paths. */
#include "nemesis/provider/isolation.h"

#include <assert.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/node_links.h"

#define HOSTS "/etc/hosts"

static const char *const temporary[] = {"/tmp", "/dev/shm"};

struct isolation {
  char root[32];
  bool mounted, hosts_mounted, host_names;
  bool private[ARRAY_SIZE(temporary)];
  char boot_ids[CLUSTER_NODES_MAX][64];  /* The path of each node's boot id; empty before its first reboot. */
  struct words names[CLUSTER_NODES_MAX]; /* Each node's host name, and then its other names */
};

/* ---- Host names ---- */

static bool is_node_name(const struct isolation *isolation, const char *word) {
  for (const struct words *names = isolation->names; names < isolation->names + CLUSTER_NODES_MAX; names++)
    if (words_have(names, word))
      return true;
  return false;
}

/* The description may give a name such as n1 to another node. */
static void name_nodes(struct isolation *isolation, const struct cluster *cluster) {
  for (size_t i = 0; i < cluster->size; i++)
    isolation->names[i] = system_hostnames(cluster->system, cluster->initial_members, i);
  for (size_t i = 0; i < cluster->size; i++)
    if (isolation->names[i].count == 0 || !is_node_name(isolation, cluster->nodes[i].name))
      words_add(&isolation->names[i], "%s", cluster->nodes[i].name);
}

/* Appends a line of the machine's /etc/hosts, leaving out the node names, which other test setups may have
 * put there. */
static void append_hosts_line(struct bytes *out, const struct isolation *isolation, char *line) {
  char *state = NULL;
  line[strcspn(line, "#")] = '\0';
  const char *address = strtok_r(line, " \t\r", &state);
  bool any = false;
  for (const char *name; address && (name = strtok_r(NULL, " \t\r", &state));) {
    if (is_node_name(isolation, name))
      continue;
    bytes_append_format(out, "%s %s", any ? "" : address, name);
    any = true;
  }
  if (any)
    bytes_append_u8(out, '\n');
}

static int mount_hosts(struct isolation *isolation, const struct cluster *cluster, struct error *error) {
  struct bytes old = {0}, text = {0};
  char *path = path_join(isolation->root, "hosts"), *state = NULL;
  name_nodes(isolation, cluster);
  for (size_t i = 0; i < cluster->size; i++) {
    bytes_append_format(&text, "%s", cluster->nodes[i].host);
    for (size_t name = 0; name < isolation->names[i].count; name++)
      bytes_append_format(&text, " %s", isolation->names[i].items[name]);
    bytes_append_u8(&text, '\n');
  }
  int status = file_read(HOSTS, &old, error);
  bytes_append_u8(&old, 0);
  for (char *line = strtok_r((char *)old.data, "\n", &state); line; line = strtok_r(NULL, "\n", &state))
    append_hosts_line(&text, isolation, line);
  if (status == 0)
    status = file_replace(path, text.data, text.size, error);
  if (status == 0 && (chmod(path, 0644) != 0 || mount(path, HOSTS, NULL, MS_BIND, NULL) != 0))
    status = error_set_errno(error, ERR_IO, "cannot mount a file over " HOSTS);
  isolation->hosts_mounted = status == 0;
  bytes_free(&old);
  bytes_free(&text);
  free(path);
  return status;
}

/* A container's seccomp filter may forbid sethostname() although it allows namespaces. */
static bool can_set_host_name(void) {
  const pid_t pid = fork();
  if (pid == 0)
    _exit(unshare(CLONE_NEWUTS) == 0 && sethostname("n1", 2) == 0 ? 0 : 1);
  int wait_status = -1;
  while (pid > 0 && waitpid(pid, &wait_status, 0) < 0 && errno == EINTR)
    continue;
  return wait_status == 0;
}

/* ---- Temporary directories ---- */

/* Returns the first component of `path` below `directory`, or NULL if `path` is elsewhere. The caller frees
 * it. */
static char *entry_below(const char *directory, const char *path) {
  const size_t size = strlen(directory);
  if (!path || strncmp(path, directory, size) != 0 || path[size] != '/')
    return NULL;
  return strndup(path + size + 1, strcspn(path + size + 1, "/"));
}

static bool is_missing_entry(const char *directory, const char *path) {
  char *name = entry_below(directory, path), *entry = name ? path_join(directory, name) : NULL;
  const bool missing = entry && !file_exists(entry);
  free(entry);
  free(name);
  return missing;
}

/* Returns true if `command` has a path below `directory`, literally or in a variable, whose first component
 * does not exist yet. */
static bool names_missing_entry(const char *directory, const char *command) {
  bool found = false;
  for (const char *at = command; at && *at && !found; at++) {
    const char *name = at + 1 + (at[1] == '{');
    size_t size = 0;
    while (*at == '$' && (isalnum((unsigned char)name[size]) || name[size] == '_'))
      size++;
    char *word = size > 0 ? strndup(name, size) : strndup(at, strcspn(at, " \t\"';&|)}"));
    found = is_missing_entry(directory, size > 0 ? getenv(word) : word);
    free(word);
  }
  return found;
}

/* Returns true if nodes and clients appear to exchange files through an entry that one of them creates. */
static bool is_used_for_exchange(const struct system_description *system, const char *directory) {
  for (size_t i = 0; i < system->variables.count; i++)
    if (is_missing_entry(directory, getenv(system->variables.items[i])))
      return true;
  if (!names_missing_entry(directory, system->client) && !names_missing_entry(directory, system->setup))
    return false;
  for (size_t i = 0; i < system->role_count; i++)
    if (names_missing_entry(directory, system->roles[i].start))
      return true;
  return false;
}

bool cluster_shares_temporary(const struct system_description *system) {
  bool shares = system->tmp == SYSTEM_TMP_SHARED;
  for (size_t i = 0; i < ARRAY_SIZE(temporary) && system->tmp == SYSTEM_TMP_DEFAULT; i++)
    shares |= is_used_for_exchange(system, temporary[i]);
  return shares;
}

static bool is_private(const struct system_description *system, const char *directory) {
  if (system->tmp == SYSTEM_TMP_SHARED || !file_exists(directory))
    return false;
  if (system->tmp == SYSTEM_TMP_PRIVATE || !is_used_for_exchange(system, directory))
    return true;
  log_info("the nodes share %s, because the description names a new path there; the key 'tmp' overrides this",
           directory);
  return false;
}

/* If `path` is below `directory`, adds a bind mount to `binds` that makes the top-level entry containing
 * `path` appear in `own`, the node's private version of `directory`. */
static void keep_path(const char *directory, const char *own, const char *path, struct words *binds) {
  char *real = path ? realpath(path, NULL) : NULL, *name = entry_below(directory, real);
  char *target = name ? path_join(own, name) : NULL;
  bool listed = false;
  for (size_t i = 1; target && i < binds->count; i += 2)
    listed = listed || strcmp(binds->items[i], target) == 0;
  if (target && !listed && (mkdir(target, 0700) == 0 || errno == EEXIST)) {
    words_add(binds, "%s/%s", directory, name);
    words_add(binds, "%s", target);
  }
  free(target);
  free(name);
  free(real);
}

/* Creates a symbolic link in `own` for each entry of `directory`, unless `own` already has that name. The
 * links point into `shared`, where the node sees the machine's `directory`. */
static int link_entries(const char *directory, const char *shared, const char *own, struct error *error) {
  DIR *entries = opendir(directory);
  int status = 0;
  for (const struct dirent *entry; entries && status == 0 && (entry = readdir(entries));) {
    char *from = path_join(shared, entry->d_name), *to = path_join(own, entry->d_name);
    /* Do not share hsperfdata_USER: a JVM names its file there after its pid, and the pids of different nodes
     * may be equal. */
    if (strncmp(entry->d_name, "hsperfdata_", strlen("hsperfdata_")) != 0 && symlink(from, to) != 0 &&
        errno != EEXIST)
      status = error_set_errno(error, ERR_IO, "cannot create %s", to);
    free(from);
    free(to);
  }
  if (entries)
    closedir(entries);
  return status;
}

static int prepare_directory(const struct isolation *isolation, const struct cluster_node *node,
                             const char *directory, struct words *binds, struct error *error) {
  const char *last = strrchr(directory, '/') + 1;
  char shared[64], own[64], *programs = program_directory();
  snprintf(shared, sizeof shared, "%s/%s", isolation->root, last);
  snprintf(own, sizeof own, "%s/%s-%s", isolation->root, node->name, last);
  int status = directory_make(shared, error);
  if (status == 0)
    status = directory_make(own, error);
  if (status == 0 && chmod(own, 01777) != 0)
    status = error_set_errno(error, ERR_IO, "cannot change the mode of %s", own);
  keep_path(directory, own, node->directory, binds);
  keep_path(directory, own, node->cluster->system->directory, binds);
  keep_path(directory, own, programs, binds);
  words_add_all(binds, (const char *const[]){directory, shared, own, directory, NULL});
  free(programs);
  return status != 0 ? status : link_entries(directory, shared, own, error);
}

/* The kernel lets a user namespace mount /proc only if some /proc has nothing mounted over its files. This
 * keeps such a copy, so that a node with its own boot id can still start a container. */
static int keep_plain_proc(const struct isolation *isolation, struct words *binds, struct error *error) {
  words_add(binds, "/proc");
  words_add(binds, "%s/proc", isolation->root);
  return directory_make(binds->items[binds->count - 1], error);
}

int isolation_prepare(const struct isolation *isolation, const struct cluster_node *node,
                      struct process_options *options, struct words *binds, struct error *error) {
  static char *const no_binds[] = {NULL};
  int status = 0;
  for (size_t i = 0; i < ARRAY_SIZE(temporary) && status == 0; i++)
    if (isolation->private[i])
      status = prepare_directory(isolation, node, temporary[i], binds, error);
  if (status == 0 && isolation->boot_ids[node->index][0] != '\0') {
    options->boot_id = isolation->boot_ids[node->index];
    status = keep_plain_proc(isolation, binds, error);
  }
  options->host_name = isolation->host_names ? isolation->names[node->index].items[0] : NULL;
  options->binds = binds->items;
  if (!options->binds && node->cluster->system->has_node_mounts) /* Its mounts must end with it. */
    options->binds = no_binds;
  return status;
}

void isolation_list_private(const struct isolation *isolation, const struct cluster_node *node,
                            struct words *paths) {
  if (isolation->private[0])
    words_add(paths, "%s/%s-tmp", isolation->root, node->name);
  if (system_has_images(node->cluster->system))
    words_add(paths, NODE_LAYERS_LINK "/%s/" NODE_CHANGES, node->name);
}

/* ---- Reboots ---- */

int isolation_reboot(struct isolation *isolation, const struct cluster_node *node, struct error *error) {
  assert(node->pid < 0);
  if (!isolation->mounted)
    return 0;
  char path[sizeof isolation->boot_ids[0]], memory[64];
  struct bytes id = {0};
  snprintf(path, sizeof path, "%s/%s-boot", isolation->root, node->name);
  snprintf(memory, sizeof memory, "%s/%s-shm", isolation->root, node->name);
  int status = file_read("/proc/sys/kernel/random/uuid", &id, error);
  if (status == 0)
    status = file_replace(path, id.data, id.size, error);
  bytes_free(&id);
  if (status == 0 && chmod(path, 0444) != 0)
    status = error_set_errno(error, ERR_IO, "cannot change the mode of %s", path);
  if (status != 0)
    return status;
  memcpy(isolation->boot_ids[node->index], path, sizeof path);
  /* Outside the node's mount namespace, shared entries are only links and empty directories. */
  return directory_remove(memory, error);
}

/* ---- Opening and closing ---- */

static void make_layers(const struct isolation *isolation) {
  char *layers = path_join(isolation->root, "layers");
  unlink(NODE_LAYERS_LINK);
  if (mkdir(layers, 0755) != 0 || symlink(layers, NODE_LAYERS_LINK) != 0)
    log_warn("no image can run: cannot create " NODE_LAYERS_LINK ": %s", strerror(errno));
  free(layers);
}

struct isolation *isolation_open(const struct cluster *cluster) {
  struct isolation *isolation = xcalloc(1, sizeof *isolation);
  struct error error = {0};
  snprintf(isolation->root, sizeof isolation->root, "/run/assay-XXXXXX");
  isolation->mounted = mkdtemp(isolation->root) &&
                       mount("tmpfs", isolation->root, "tmpfs", MS_NOSUID | MS_NODEV, "mode=0755") == 0;
  if (!isolation->mounted) {
    log_warn("the nodes share the host name and /tmp: cannot mount a tmpfs: %s", strerror(errno));
    return isolation;
  }
  if (system_has_images(cluster->system))
    make_layers(isolation);
  if (mount_hosts(isolation, cluster, &error) != 0)
    log_warn("the node names do not resolve, and the nodes share the host name: %s", error.message);
  else if (can_set_host_name())
    isolation->host_names = true;
  else
    log_warn("the nodes share the host name: this machine does not allow a UTS namespace to set one");
  for (size_t i = 0; i < ARRAY_SIZE(temporary); i++)
    isolation->private[i] = is_private(cluster->system, temporary[i]);
  return isolation;
}

void isolation_close(struct isolation *isolation) {
  if (!isolation)
    return;
  if (isolation->hosts_mounted)
    umount2(HOSTS, MNT_DETACH);
  if (isolation->mounted)
    umount2(isolation->root, MNT_DETACH);
  rmdir(isolation->root);
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    words_free(&isolation->names[i]);
  free(isolation);
}
