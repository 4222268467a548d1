/* links.c: finds the runs that a summary names, wherever its store has been moved, and links to them. */
#include <limits.h>
#include <stdlib.h>

#include "harness/report/search/internal.h"
#include "harness/store/searches.h"
#include "harness/store/store.h"

static bool lies_in(const char *path, const char *directory) {
  const size_t size = strcmp(directory, "/") == 0 ? 0 : strlen(directory);
  return strncmp(path, directory, size) == 0 && path[size] == '/';
}

char *links_url(const char *directory, const char *path) {
  assert(directory[0] == '/' && path[0] == '/');
  struct bytes url = {};
  char *common = xstrdup(directory);
  html_raw(&url, "./"); /* A name with a colon must not pass for a scheme. */
  while (!lies_in(path, common)) {
    *strrchr(common, '/') = '\0';
    html_raw(&url, "../");
  }
  const char *rest = path + strlen(common);
  url_append(&url, rest + (*rest == '/'));
  bytes_append_u8(&url, 0);
  free(common);
  return (char *)url.data;
}

/* Returns the real path of the candidate if it is the item's run. Shards begin in the same second, so their
 * runs often have the same name, and only the seed tells them apart. */
static char *check_run(const struct search_view *view, const json_t *item, const char *candidate) {
  char *run = realpath(candidate, nullptr);
  const bool may_be_read = run && (!view->served || lies_in(run, view->served));
  json_t *test = may_be_read ? document_read_in(run, "test.json", nullptr) : nullptr;
  const json_t *seed = json_object_get(item, "seed");
  if (!test || (seed && !json_equal(seed, json_object_get(test, "seed")))) {
    free(run);
    run = nullptr;
  }
  json_decref(test);
  return run;
}

static char *find_in_store(const struct search_view *view, const json_t *item, const char *summary_path) {
  char *store = searches_store_of(summary_path),
       *candidate = path_join(store, store_run_name(document_string(item, "run", ""))),
       *run = check_run(view, item, candidate);
  free(candidate);
  free(store);
  return run;
}

char *links_find_run(const struct search_view *view, const json_t *item) {
  const char *stored = document_string(item, "run", "");
  const json_t *shard;
  size_t i;
  if (!*stored)
    return nullptr;
  char *run = find_in_store(view, item, view->path);
  json_array_foreach(json_object_get(view->summary, "joined"), i, shard) {
    if (!run && json_equal(json_object_get(shard, "shard"), json_object_get(item, "shard")))
      run = find_in_store(view, item, document_string(shard, "path", ""));
  }
  return run ?: check_run(view, item, stored);
}

void links_append(struct bytes *page, const struct search_view *view, const char *run) {
  if (!run || !view->directory)
    return;
  char *url = links_url(view->directory, run);
  if (directory_holds(run, "report.html"))
    element_link(page, url, "/report.html", "Report");
  if (view->served)
    element_link(page, url, "/", "Run");
  free(url);
}
