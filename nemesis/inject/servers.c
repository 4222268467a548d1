#include "nemesis/inject/servers.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/process/status.h"
#include "nemesis/clock/page.h"
#include "nemesis/clock/program.h"
#include "nemesis/clock/tracing.h"
#include "nemesis/cluster/port.h"
#include "nemesis/provider/local.h"
#include "nemesis/provider/local_disks.h"

/* A self-contained node is its own server, and other hosts cannot be inspected. */
static bool is_inspected(const struct cluster *cluster) {
  return cluster->local && !cluster->system->traits.is_self_contained && !cluster->system->external;
}

static ino_t find_listener(struct server *server, const struct cluster_node *node) {
  const int port = server->port ?: node->client_port;
  const ino_t listener = is_inspected(node->cluster) ? port_listener(node, port) : 0;
  if (listener != 0)
    server->port = port;
  return listener;
}

/* Many servers keep their usual port. A socket without a holder belongs to the kernel, unless the node's
 * signals reach only one process. */
static void find_other_port(struct server *server, const struct cluster_node *node) {
  if (server->port == node->client_port || node->index >= cluster_serving_nodes(node->cluster) ||
      find_listener(server, node) != 0)
    return;
  const int port = port_of_clients(node);
  const ino_t listener = port != 0 ? port_listener(node, port) : 0;
  if (listener != 0 && (node->cluster->system->one_process || port_holder(node, listener) != 0))
    server->port = port;
}

static bool is_up(struct server *server, const struct cluster_node *node) {
  return node->state == NODE_RUNNING && (find_listener(server, node) != 0 || server->port == 0);
}

bool servers_is_up(struct servers *servers, const struct cluster *cluster, size_t node) {
  struct server *server = &servers->of[node];
  const int usual = servers->of[0].port;
  if (node >= cluster->initial_members &&
      server->port == 0) /* The spare node has no clients to show its port. */
    server->port = usual == cluster->nodes[0].client_port ? cluster->nodes[node].client_port : usual;
  return is_up(server, &cluster->nodes[node]);
}

/* ---- Disks ---- */

/* What a process writes while it starts, such as its settings, does not show where it keeps its data. */
static void sample_disk(struct server *server, const struct cluster_node *node) {
  struct disk_counters now;
  if (server->has_synced || !local_disks_total(local_disks(node->cluster), node->index, &now))
    return;
  if (server->started_ns == node->started_ns) {
    const struct disk_counters since = disk_counters_since(&server->disk, &now);
    server->has_synced = since.syncs + since.bytes_synced > 0;
    server->has_written |=
        server->has_synced || since.bytes_written + since.no_space + since.write_errors > 0;
  }
  server->disk = now;
}

void servers_note_load(struct servers *servers, struct cluster *cluster) {
  layers_note_load(&servers->layers, cluster);
  for (size_t i = 0; is_inspected(cluster) && i < cluster->size; i++) {
    struct server *server = &servers->of[i];
    const struct cluster_node *node = &cluster->nodes[i];
    const bool has_come_up =
        !server->has_synced && server->started_ns != node->started_ns && is_up(server, node);
    sample_disk(server, node);
    if (has_come_up)
      server->started_ns = node->started_ns;
  }
}

static bool has_data(const struct cluster_node *node) {
  char *path = path_join(node->directory, "data");
  DIR *directory = opendir(path);
  int status = 0;
  const bool is_empty = directory && !directory_next(directory, path, &status, NULL) && status == 0;
  if (directory)
    closedir(directory);
  free(path);
  return !is_empty;
}

/* ---- Clocks ---- */

/* A helper may have a socket of its own, so the most specific one that the node has identifies its server. */
static bool has_read_clock(struct server *server, const struct cluster_node *node) {
  const unsigned readers = clock_page_end_watch(local_clock_page(node->cluster, node->index));
  if (server->port != 0 || find_listener(server, node) != 0)
    return readers & READER_HAS_PORT;
  return readers & (node->index < cluster_serving_nodes(node->cluster) ? READER_LISTENS : READER_HAS_SOCKET);
}

static bool lacks_shim(pid_t pid) {
  static const char shim[] = "/libassay-clock.so";
  char path[64];
  struct bytes content = {0};
  snprintf(path, sizeof path, "/proc/%d/maps", (int)pid);
  const bool lacks = file_read(path, &content, NULL) == 0 && content.size > 0 &&
                     !memmem(content.data, content.size, shim, strlen(shim));
  bytes_free(&content);
  return lacks;
}

static bool has_true_clock(pid_t pid) {
  if (process_status_number(pid, "TracerPid") > 0)
    return false;
  const struct program program = program_inspect(pid);
  return (program.is_native && !program.uses_glibc) || lacks_shim(pid);
}

/* A supervisor or a proxy may read the wrong clock while the server behind it does not. A listener on another
 * port may be a mere helper, so it counts only if a choice of the key `clock` would settle that. */
static bool bypasses_clock(const struct server *server, const struct cluster_node *node) {
  const bool counts_any =
      node->cluster->system->clock == SYSTEM_CLOCK_DEFAULT && !cluster_lacks_clock_tracer(node->cluster);
  const pid_t pid = port_find_server(node, counts_any ? 0 : server->port ?: node->client_port, has_true_clock);
  if (pid != 0) /* A program that has inherited the socket may be about to load the shim. */
    usleep(20000);
  return pid != 0 && has_true_clock(pid);
}

bool servers_bypasses_clock(struct servers *servers, const struct cluster *cluster, size_t node) {
  if (!is_inspected(cluster) || cluster->nodes[node].state != NODE_RUNNING)
    return false;
  find_other_port(&servers->of[node], &cluster->nodes[node]);
  return bypasses_clock(&servers->of[node], &cluster->nodes[node]);
}

/* ---- Builds ---- */

#define SCRIPT_BYTES_MAX (1 << 20)

/* Returns a hash of the node's image and of the executable's path and arguments, or 0 if the server is
 * unknown. */
static uint64_t program_of(struct server *server, const struct cluster_node *node) {
  const ino_t listener = find_listener(server, node);
  const int pid = listener != 0 ? port_holder(node, listener) : 0;
  char path[64], executable[PATH_MAX];
  struct bytes command = {0};
  uint64_t hash = 0;
  snprintf(path, sizeof path, "/proc/%d/exe", pid);
  const ssize_t size = readlink(path, executable, sizeof executable);
  snprintf(path, sizeof path, "/proc/%d/cmdline", pid);
  if (size > 0 && file_read(path, &command, NULL) == 0) {
    hash = checksum_fold(node->image, executable, (size_t)size);
    /* The first word only spells the path. A rewritten title has spaces and padding. */
    for (size_t i = 0, gaps = 0; i < command.size; i++)
      if (command.data[i] == ' ' || command.data[i] == '\0')
        gaps++;
      else if (gaps > 0)
        hash = checksum_fold(hash, &command.data[i], 1);
  }
  bytes_free(&command);
  return hash;
}

/* Returns true for $NAME, ${NAME}, getenv("NAME"), env.NAME and the like, outside comment lines. */
static bool script_uses(char *script, struct text name) {
  char *state = NULL;
  for (const char *line = strtok_r(script, "\n", &state); line; line = strtok_r(NULL, "\n", &state)) {
    if (line[strspn(line, " \t")] == '#')
      continue;
    for (const char *at = line; (at = strpbrk(at, "${\"'.")); at++)
      if (strncmp(at + 1, name.data, name.size) == 0 && !isalnum((unsigned char)at[name.size + 1]) &&
          at[name.size + 1] != '_')
        return true;
  }
  return false;
}

static bool folder_uses(const char *folder, struct text name) {
  DIR *files = opendir(folder);
  if (!files)
    return true;
  bool uses = false;
  for (const struct dirent *entry; !uses && (entry = readdir(files));) {
    char *path = path_join(folder, entry->d_name);
    struct bytes text = {0};
    struct stat info;
    if (stat(path, &info) == 0 && S_ISREG(info.st_mode) && info.st_size < SCRIPT_BYTES_MAX &&
        file_read(path, &text, NULL) == 0) {
      bytes_append(&text, "", 1);
      uses = script_uses((char *)text.data, name);
    }
    bytes_free(&text);
    free(path);
  }
  closedir(files);
  return uses;
}

/* Returns true if nothing seems to read --old, as after a misspelt name. A server may read a version or a
 * search path from its environment, and a test may give the same program twice. */
static bool ignores_old(const struct cluster *cluster) {
  bool ignores = true;
  for (size_t i = 0; i < cluster->old.count && ignores; i++) {
    const char *variable = cluster->old.items[i];
    ignores = strchr(variable, '/') && !strstr(variable, "PATH=") && !strstr(variable, "PRELOAD=") &&
              !folder_uses(cluster->system->directory, text_make(variable, strcspn(variable, "=")));
  }
  return ignores;
}

/* ---- Faults ---- */

static bool changes_build(const struct fault *fault) {
  return fault->kind == FAULT_OLD_BUILD || fault->kind == FAULT_UPGRADE;
}

void servers_watch(struct servers *servers, struct cluster *cluster, const struct aim *aim) {
  for (size_t i = 0; is_inspected(cluster) && i < cluster->size; i++) {
    if (!aim->targets[i])
      continue;
    sample_disk(&servers->of[i], &cluster->nodes[i]);
    layers_inspect(&servers->layers, cluster, i);
    if (aim->fault->touches & (TOUCHES_PROCESSES | TOUCHES_CLOCKS))
      find_other_port(&servers->of[i], &cluster->nodes[i]);
    if (aim->fault->touches & TOUCHES_PROCESSES)
      servers->of[i].listener = find_listener(&servers->of[i], &cluster->nodes[i]);
    if (aim->fault->kind == FAULT_WIPE)
      servers->of[i].had_data = has_data(&cluster->nodes[i]);
    if (changes_build(aim->fault))
      servers->of[i].program = program_of(&servers->of[i], &cluster->nodes[i]);
    if (aim->fault->touches & TOUCHES_CLOCKS)
      clock_page_watch(local_clock_page(cluster, i), servers->of[i].port ?: cluster->nodes[i].client_port);
  }
}

static void count(struct present *present, const char *name, bool applies) {
  size_t i = 0;
  while (i < present->evidence_count && strcmp(present->evidence[i].name, name) != 0)
    i++;
  assert(i < ARRAY_SIZE(present->evidence));
  if (i == present->evidence_count)
    present->evidence[present->evidence_count++] = (struct aim_number){name, 0};
  present->evidence[i].value += applies;
}

static void measure_server(struct server *server, const struct cluster_node *node, struct present *present) {
  const unsigned touches = present->plan.fault->touches;
  if ((touches & TOUCHES_PROCESSES) && server->listener != 0)
    count(present, "servers_missed",
          find_listener(server, node) == server->listener && port_holder(node, server->listener) == 0);
  /* A server that was still starting, or had no client yet, looks like a helper. */
  else if ((touches & TOUCHES_PROCESSES) && node->pid < 0 && node->network >= 0 &&
           node->cluster->system->one_process)
    count(present, "listeners_left", port_listener(node, server->port) != 0);
  if (changes_build(present->plan.fault)) {
    const bool is_same = server->program != 0 && program_of(server, node) == server->program;
    count(present, "programs_unchanged", is_same);
    count(present, "builds_unchanged", is_same && ignores_old(node->cluster));
  }
  if (touches & TOUCHES_CLOCKS) {
    count(present, "clocks_read", has_read_clock(server, node));
    count(present, "clocks_bypassed", bypasses_clock(server, node));
    if (clock_tracer_refusal(local_clock_page(node->cluster, node->index)))
      count(present, "clocks_refused", true);
  }
  if (present->plan.fault->kind == FAULT_WIPE) {
    count(present, "disks_wiped", server->had_data);
  } else if (touches & (TOUCHES_DISKS | TOUCHES_STORED)) {
    sample_disk(server, node);
    count(present, "disks_written", server->has_written);
    count(present, "disks_synced", server->has_synced);
  }
}

void servers_measure(struct servers *servers, struct cluster *cluster, struct present *present) {
  for (size_t i = 0; i < cluster->size; i++) {
    if (present->aim.targets[i] && is_inspected(cluster))
      measure_server(&servers->of[i], &cluster->nodes[i], present);
    if (present->aim.targets[i] && present->plan.fault->kind == FAULT_OLD_BUILD)
      count(present, "old_builds_up", is_up(&servers->of[i], &cluster->nodes[i]));
  }
}
