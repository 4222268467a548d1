#include "nemesis/inject/layers.h"

#include <fcntl.h>
#include <fts.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/process/node_links.h"
#include "nemesis/cluster/port.h"

#define FILES_MAX 200

/* ---- The files of a node ---- */

static int64_t nanoseconds_of(struct timespec time) {
  return time.tv_sec * NS_PER_S + time.tv_nsec;
}

static FTS *open_changes(const struct cluster_node *node) {
  char path[64];
  snprintf(path, sizeof path, NODE_LAYERS_LINK "/%s/" NODE_CHANGES, node->name);
  return fts_open((char *[]){path, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
}

/* Closes the tree at its end. It skips the counters of a JVM and the compiled modules of Python. */
static const FTSENT *next_file(FTS *tree) {
  for (const FTSENT *entry; tree && (entry = fts_read(tree));)
    if (entry->fts_info == FTS_F && entry->fts_statp->st_size > 0 &&
        !strstr(entry->fts_path, "/hsperfdata_") && !strstr(entry->fts_path, "/__pycache__/"))
      return entry;
  if (tree)
    fts_close(tree);
  return NULL;
}

/* Skips holes and pages of zeros, so a large preallocated file costs little, and reading it does not change
 * it. */
static json_int_t hash_of(const FTSENT *file) {
  static const char zeros[4096];
  char page[sizeof zeros];
  uint64_t hash = 0;
  const int fd = open(file->fts_path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  ssize_t size;
  for (off_t at = 0; (at = lseek(fd, at, SEEK_DATA)) >= 0 && (size = pread(fd, page, sizeof page, at)) > 0;
       at += size)
    if (memcmp(page, zeros, (size_t)size) != 0)
      hash = checksum_fold(hash + (uint64_t)at, page, (size_t)size);
  close(fd);
  return (json_int_t)hash;
}

/* ---- Changes ---- */

void layers_note_load(struct layers *layers, const struct cluster *cluster) {
  for (size_t i = 0; i < cluster->size && system_has_images(cluster->system); i++) {
    const struct cluster_node *node = &cluster->nodes[i];
    if (layers->of[i].started_ns == node->started_ns && layers->of[i].listens)
      continue;
    /* A node that never listens counts from the beginning of the load, until its first restart. */
    layers->of[i].listens = port_listener(node, 0) != 0;
    if (!layers->of[i].listens && (layers->of[i].since_ns != 0 || i >= cluster->initial_members))
      continue;
    layers->of[i].started_ns = node->started_ns;
    layers->of[i].since_ns = time_wall_ns();
    json_decref(layers->of[i].hashes);
    layers->of[i].hashes = json_object();
    FTS *tree = open_changes(node);
    for (const FTSENT *file; (file = next_file(tree));)
      json_object_set_new_nocheck(layers->of[i].hashes, file->fts_path, json_integer(hash_of(file)));
  }
}

static void add_file(struct layers *layers, const char *path, int64_t size) {
  layers->files = layers->files ?: json_object();
  const json_t *known = json_object_get(layers->files, as_utf8(path));
  if (known ? size > json_integer_value(known) : json_object_size(layers->files) < FILES_MAX)
    json_object_set_new(layers->files, as_utf8(path), json_integer(size));
}

void layers_inspect(struct layers *layers, const struct cluster *cluster, size_t node) {
  if (layers->of[node].since_ns == 0 || layers->of[node].started_ns != cluster->nodes[node].started_ns)
    return;
  FTS *tree = open_changes(&cluster->nodes[node]);
  for (const FTSENT *file; (file = next_file(tree));) {
    const json_t *before = json_object_get(layers->of[node].hashes, file->fts_path);
    assert(file->fts_level > 1);
    if (!before || nanoseconds_of(file->fts_statp->st_mtim) > layers->of[node].since_ns ||
        json_integer_value(before) != hash_of(file))
      add_file(layers, strchr(strstr(file->fts_path, NODE_CHANGES "/") + sizeof NODE_CHANGES, '/'),
               file->fts_statp->st_size);
  }
}

void layers_free(struct layers *layers) {
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    json_decref(layers->of[i].hashes);
  json_decref(layers->files);
}
