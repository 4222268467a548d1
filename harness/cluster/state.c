#include "harness/cluster/state.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "base/error.h"
#include "base/formats/formats.h"
#include "harness/cluster/reference/workers.h"
#include "harness/common/document.h"

/* How long the other processes of a cluster may outlive its supervisor. After that they count as running. */
#define ORPHANS_TIMEOUT_NS (10 * NS_PER_S)
#define ORPHANS_POLL_MS 10

static char *file_of(const char *store, const char *name) {
  struct bytes path = {0};
  bytes_append_format(&path, "%s/cluster/%s", store, name);
  bytes_append_u8(&path, 0);
  return (char *)path.data;
}

/* Returns the pid in the lock file, or 0 if it is empty. */
static pid_t owner(int lock) {
  char text[16] = "";
  return pread(lock, text, sizeof text - 1, 0) > 0 ? (pid_t)strtol(text, NULL, 10) : 0;
}

static bool owner_has_exited(int lock) {
  const pid_t pid = owner(lock);
  if (pid <= 0)
    return false;
  struct pollfd exited = {.fd = pidfd_open(pid, 0), .events = POLLIN};
  if (exited.fd < 0)
    return errno == ESRCH;
  const bool zombie = poll(&exited, 1, 0) == 1;
  close(exited.fd);
  return zombie;
}

/* Takes the lock, or returns false and sets errno. A running cluster gives EWOULDBLOCK at once. A cluster
 * whose supervisor has died is about to end, so this waits for its other processes. */
static bool take(int lock, int kind) {
  assert(kind == LOCK_SH || kind == LOCK_EX);
  const int64_t deadline_ns = time_running_ns() + ORPHANS_TIMEOUT_NS;
  while (flock(lock, kind | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK)
      return false;
    if (!owner_has_exited(lock) || time_running_ns() >= deadline_ns) {
      errno = EWOULDBLOCK;
      return false;
    }
    poll(NULL, 0, ORPHANS_POLL_MS);
  }
  return true;
}

int cluster_state_lock(const char *store, struct error *error) {
  char *directory = path_join(store, "cluster"), *path = file_of(store, "lock");
  int status = directory_make(directory, error);
  if (status == 0) {
    status = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (status < 0)
      status = error_set_errno(error, error_code_of(errno), "cannot open %s", path);
    else if (!take(status, LOCK_EX)) {
      const int kept = errno;
      close(status);
      errno = kept;
      status = kept == EWOULDBLOCK
                   ? error_set(error, ERR_OVERLOADED,
                               "a cluster is already running in %s; stop it with assay cluster "
                               "down --store %s",
                               store, shell_word(store))
                   : error_set_errno(error, ERR_IO, "cannot lock %s", path);
    } else {
      cluster_state_remove(store);
      if (ftruncate(status, 0) != 0)
        log_warn("cannot truncate %s", path);
    }
  }
  free(directory);
  free(path);
  return status;
}

void cluster_state_own(int lock) {
  if (dprintf(lock, "%d\n", (int)getpid()) < 0)
    log_warn("cannot write the supervisor's pid to the lock file");
}

void cluster_state_remove(const char *store) {
  char *path = file_of(store, "state.json");
  unlink(path);
  free(path);
}

json_t *cluster_state_json(const struct cluster_state *state, json_t *nodes) {
  json_t *workers = json_array();
  for (size_t i = 0; i < state->workers; i++) {
    char name[WORKER_NAME_SIZE];
    json_array_append_new(workers, json_pack("{s:s}", "worker", worker_name(i, name)));
  }
  return json_pack("{s:s, s:I, s:I, s:o, s:o}", "provider", provider_name(state->provider), "supervisor",
                   (json_int_t)state->supervisor, "sandbox", (json_int_t)state->sandbox, "nodes", nodes,
                   "workers", workers);
}

static json_t *nodes_json(const struct cluster_state *state) {
  json_t *nodes = json_array();
  for (size_t i = 0; i < state->count; i++)
    json_array_append_new(nodes,
                          json_pack("{s:s, s:s}", "node", state->names[i], "address", state->addresses[i]));
  return nodes;
}

void cluster_state_print(const struct cluster_state *state, bool json) {
  if (json) {
    document_print(cluster_state_json(state, nodes_json(state)));
    return;
  }
  for (size_t i = 0; i < state->count; i++)
    printf("%-6s %s\n", shown(state->names[i]), shown(state->addresses[i]));
  cluster_state_print_workers(state);
}

void cluster_state_print_workers(const struct cluster_state *state) {
  for (size_t i = 0; i < state->workers; i++) {
    char name[WORKER_NAME_SIZE];
    printf("%s\n", worker_name(i, name));
  }
}

int cluster_state_save(const char *store, const struct cluster_state *state, struct error *error) {
  json_t *document = cluster_state_json(state, nodes_json(state));
  document_set(document, "cluster_id", state->cluster_id);
  json_object_set_new(document, "certificates", json_string(state->certificates));
  stored_stamp(STORED_CLUSTER_STATE, document);
  char *path = file_of(store, "state.json");
  const int status = document_write(path, document, error);
  free(path);
  json_decref(document);
  return status;
}

void cluster_state_take_nodes(struct cluster_state *state, const json_t *nodes) {
  size_t i;
  const json_t *node;
  json_array_foreach(nodes, i, node) {
    if (i == CLUSTER_NODES_MAX)
      return;
    snprintf(state->names[i], sizeof state->names[i], "%s", document_string(node, "node", ""));
    snprintf(state->addresses[i], sizeof state->addresses[i], "%s", document_string(node, "address", ""));
    state->count = i + 1;
  }
}

static enum provider provider_named(const char *name) {
  if (strcmp(name, "netns") == 0)
    return PROVIDER_NETNS;
  return strcmp(name, "ssh") == 0 ? PROVIDER_SSH : PROVIDER_HOST;
}

int cluster_state_load(const char *store, struct cluster_state *state, struct error *error) {
  *state = (struct cluster_state){0};
  char *path = file_of(store, "state.json"), *lock = file_of(store, "lock");
  int status = 0;
  const int fd = open(lock, O_RDWR | O_CLOEXEC);
  const bool dead = fd < 0 || take(fd, LOCK_SH);
  json_t *document = document_read(path, NULL);
  if (dead && document)
    unlink(path);
  if (!dead && !document)
    state->supervisor = owner(fd);
  if (fd >= 0)
    close(fd);
  if (dead) {
    status = error_set(error, ERR_NOT_FOUND,
                       "no cluster is running in %s; start one with assay cluster up, or select "
                       "another with --store or --address",
                       store);
  } else if (!document) {
    status = error_set(error, ERR_UNAVAILABLE,
                       "the cluster in %s is starting or stopping; try again in a moment", store);
  } else {
    state->provider = provider_named(document_string(document, "provider", ""));
    state->supervisor = (pid_t)document_integer(document, "supervisor", 0);
    state->sandbox = (pid_t)document_integer(document, "sandbox", 0);
    state->cluster_id = (uint64_t)document_integer(document, "cluster_id", 0);
    snprintf(state->certificates, sizeof state->certificates, "%s",
             document_string(document, "certificates", ""));
    cluster_state_take_nodes(state, json_object_get(document, "nodes"));
    state->workers = json_array_size(json_object_get(document, "workers"));
    if (state->count == 0 || state->supervisor <= 0)
      status = error_set(error, ERR_CORRUPT, "%s is corrupt; stop process %d and remove the file", path,
                         (int)state->supervisor);
  }
  json_decref(document);
  free(path);
  free(lock);
  return status;
}

int cluster_state_join(const struct cluster_state *state, struct error *error) {
  return state->sandbox == 0 ? 0 : sandbox_join(state->sandbox, error);
}
