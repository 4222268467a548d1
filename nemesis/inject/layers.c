#include "nemesis/inject/layers.h"

#include <fts.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "base/process/node_links.h"
#include "nemesis/cluster/port.h"

#define FILES_MAX 200

static int64_t nanoseconds_of(struct timespec time) {
  return time.tv_sec * NS_PER_S + time.tv_nsec;
}

void layers_note_load(struct layers *layers, const struct cluster *cluster) {
  for (size_t i = 0; i < cluster->size && system_has_images(cluster->system); i++) {
    const struct cluster_node *node = &cluster->nodes[i];
    if (layers->of[i].started_ns == node->started_ns && layers->of[i].listens)
      continue;
    /* A node that never listens counts from the beginning of the load, until its first restart. */
    layers->of[i].listens = port_listener(node, 0) != 0;
    if (!layers->of[i].listens && (layers->of[i].since_ns != 0 || i >= cluster->initial_members))
      continue;
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    layers->of[i].started_ns = node->started_ns;
    layers->of[i].since_ns = nanoseconds_of(now);
  }
}

/* A JVM keeps its counters in such a file, and Python its compiled modules. */
static bool belongs_to_runtime(const char *path) {
  return strstr(path, "/hsperfdata_") || strstr(path, "/__pycache__/");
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
  char changes[64];
  const int size =
      snprintf(changes, sizeof changes, NODE_LAYERS_LINK "/%s/" NODE_CHANGES, cluster->nodes[node].name);
  FTS *tree = fts_open((char *[]){changes, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
  for (const FTSENT *entry; tree && (entry = fts_read(tree));) {
    if (entry->fts_info != FTS_F || entry->fts_statp->st_size == 0 || belongs_to_runtime(entry->fts_path) ||
        nanoseconds_of(entry->fts_statp->st_mtim) <= layers->of[node].since_ns)
      continue;
    assert(entry->fts_level > 1);
    add_file(layers, strchr(entry->fts_path + size + 1, '/'), entry->fts_statp->st_size);
  }
  if (tree)
    fts_close(tree);
}
