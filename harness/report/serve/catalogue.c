#include "harness/report/serve/catalogue.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/report/search/search.h"

/* Depth of the deepest run directory: STORE/nights/NIGHT/tasks/TASK/ATTEMPT/store/TEST/TIME. */
#define DEPTH_MAX 8
/* File timestamps are coarse, so a file that changed within this time may change again without getting a new
 * timestamp. */
#define SETTLED_AFTER_S 2

struct node {
  char *name;
  uint64_t stamp; /* Result of stamp_of() when this directory was last read. 0 forces a reread. */
  enum row_kind kind;
  json_t *row;
  struct node *children; /* subdirectories and summaries of searches, sorted by name */
  size_t child_count;
};

struct catalogue {
  pthread_mutex_t lock;
  const struct root *roots;
  struct node *nodes; /* one for each root */
  size_t count;
  const atomic_bool *stopping;
};

struct visit {
  const struct catalogue *catalogue;
  enum row_kind wanted;
  json_t *rows;
  time_t now;
};

static void free_children(struct node *children, size_t count) {
  for (size_t i = 0; i < count; i++) {
    free_children(children[i].children, children[i].child_count);
    json_decref(children[i].row);
    free(children[i].name);
  }
  free(children);
}

static bool is_leaf(enum row_kind kind) {
  return kind != ROW_NONE && kind != ROW_NIGHTLY;
}

/* Returns a hash that changes whenever the directory `name` or its outcome file changes, or 0 if either
 * changed too recently for that to be reliable. An empty name stands for `parent` itself. */
static uint64_t stamp_of(const struct visit *visit, int parent, const char *name, enum row_kind kind) {
  char outcome[NAME_MAX + 32];
  snprintf(outcome, sizeof outcome, "%s/%s", *name ? name : ".", row_outcome_file(kind));
  const char *const paths[] = {name, outcome};
  uint64_t stamp = 0;
  struct stat info;
  for (size_t i = 0;
       i < ARRAY_SIZE(paths) && fstatat(parent, paths[i], &info, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) == 0;
       i++) {
    const int64_t facts[] = {(int64_t)info.st_ino, info.st_size, info.st_ctim.tv_sec, info.st_ctim.tv_nsec};
    if (llabs(visit->now - info.st_ctime) < SETTLED_AFTER_S)
      return 0;
    stamp = checksum_fold(stamp, facts, sizeof facts);
  }
  return stamp;
}

/* Refreshes the list of subdirectories. Those that still exist keep their cached data. */
static void read_children(struct node *node, const struct place *place) {
  struct place_entry *entries = NULL;
  const size_t count = is_leaf(node->kind) ? 0 : place_list(place, &entries);
  struct node *children = count > 0 ? xcalloc(count, sizeof *children) : NULL;
  size_t used = 0, old = 0;
  for (size_t i = 0; i < count; i++) {
    if (!row_may_exist(&entries[i]))
      continue;
    while (old < node->child_count && strverscmp(node->children[old].name, entries[i].name) < 0)
      old++;
    if (old < node->child_count && strcmp(node->children[old].name, entries[i].name) == 0) {
      children[used++] = node->children[old];
      node->children[old++] = (struct node){0};
    } else {
      children[used++] = (struct node){.name = xstrdup(entries[i].name), .kind = ROW_NONE};
    }
  }
  place_list_free(entries, count);
  free_children(node->children, node->child_count);
  node->children = children;
  node->child_count = used;
}

/* Rereads one directory. The stamp is taken first, so that a change during the read is detected on the next
 * request. */
static void read_node(const struct visit *visit, struct node *node, const struct place *place) {
  bool changing = false;
  const uint64_t before = stamp_of(visit, place->fd, "", node->kind);
  const enum row_kind kind = row_kind_of(place);
  const bool same_outcome = strcmp(row_outcome_file(kind), row_outcome_file(node->kind)) == 0;
  node->kind = kind;
  json_decref(node->row);
  node->row = kind == ROW_NONE ? NULL : row_read(place, kind, &changing);
  node->stamp = changing || !same_outcome ? 0 : before;
  read_children(node, place);
}

static void collect(const struct visit *visit, const struct node *node) {
  if (node->kind == visit->wanted && node->row)
    json_array_append(visit->rows, node->row);
}

static void visit_node(const struct visit *visit, struct node *node, const struct place *place, int depth);

static void visit_child(const struct visit *visit, struct node *node, const struct place *parent, int depth) {
  struct place place;
  /* A run holds no search, so the page of a running search need not wait for a scan of the runs. */
  if (visit->wanted == ROW_SEARCH && node->kind == ROW_RUN)
    return;
  if (is_leaf(node->kind) && node->stamp != 0 &&
      node->stamp == stamp_of(visit, parent->fd, node->name, node->kind)) {
    collect(visit, node);
    return;
  }
  const int status = place_below(parent, node->name, &place);
  if (status == 0) {
    visit_node(visit, node, &place, depth);
    place_close(&place);
  } else if (status == ERR_IO && visit->wanted == ROW_RUN && depth > 1) {
    json_array_append_new(visit->rows, row_unreadable(parent, node->name, &parent->info));
  }
}

static void visit_node(const struct visit *visit, struct node *node, const struct place *place, int depth) {
  if (node->stamp == 0 || node->stamp != stamp_of(visit, place->fd, "", node->kind))
    read_node(visit, node, place);
  collect(visit, node);
  for (size_t i = 0; depth < DEPTH_MAX && i < node->child_count && !*visit->catalogue->stopping; i++)
    visit_child(visit, &node->children[i], place, depth + 1);
}

static json_t *stored_rows(struct catalogue *catalogue, enum row_kind kind) {
  pthread_mutex_lock(&catalogue->lock);
  const struct visit visit = {
      .catalogue = catalogue, .wanted = kind, .rows = json_array(), .now = time_wall_ns() / NS_PER_S};
  for (size_t i = 0; i < catalogue->count; i++) {
    struct place place;
    if (place_of_root(&catalogue->roots[i], &place) != 0)
      continue;
    visit_node(&visit, &catalogue->nodes[i], &place, 0);
    place_close(&place);
  }
  pthread_mutex_unlock(&catalogue->lock);
  return visit.rows;
}

json_t *catalogue_rows(struct catalogue *catalogue, enum row_kind kind) {
  if (kind != ROW_SEARCH && kind != ROW_FINDING)
    return stored_rows(catalogue, kind);
  json_t *summaries = stored_rows(catalogue, ROW_SEARCH), *searches = searches_without_copies(summaries),
         *rows = kind == ROW_FINDING ? searches_finding_rows(searches) : json_incref(searches);
  json_decref(searches);
  json_decref(summaries);
  return rows;
}

struct catalogue *catalogue_new(const struct root *roots, size_t count, const atomic_bool *stopping) {
  struct catalogue *catalogue = xmalloc(sizeof *catalogue);
  *catalogue = (struct catalogue){
      .roots = roots, .nodes = xcalloc(count, sizeof(struct node)), .count = count, .stopping = stopping};
  pthread_mutex_init(&catalogue->lock, NULL);
  return catalogue;
}

void catalogue_free(struct catalogue *catalogue) {
  free_children(catalogue->nodes, catalogue->count);
  pthread_mutex_destroy(&catalogue->lock);
  free(catalogue);
}
