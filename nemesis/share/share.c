#include "nemesis/share/share.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>

#include "nemesis/share/share_internal.h"

struct share {
  struct fuse_helper helper;
  struct share_places places;
};

static void run(int control, const void *context) {
  const struct share *share = context;
  share_run(control, &share->places);
}

static int make_places(const struct share_places *places, struct error *error) {
  int status = 0;
  for (size_t i = 0; i < places->count && status == 0; i++)
    status = directory_make_private(places->places[i], error);
  return status;
}

int share_open(const char *tree, const char *hidden, const char *const *places, size_t count,
               struct share **share, struct error *error) {
  struct share_answer answer;
  int status = disk_supported(error);
  if (status != 0)
    return status;
  struct share *made = xcalloc(1, sizeof *made);
  *made = (struct share){.helper = {.what = "shared store", .name = "assay-store", .pid = -1, .control = -1},
                         .places = {.tree = xstrdup(tree), .hidden = xstrdup(hidden), .count = count}};
  for (size_t i = 0; i < count; i++)
    made->places.places[i] = xstrdup(places[i]);
  status = make_places(&made->places, error);
  if (status == 0)
    status = fuse_helper_start(&made->helper, run, made, &answer, sizeof answer, error);
  if (status != 0) {
    share_close(made);
    return status;
  }
  *share = made;
  return 0;
}

void share_close(struct share *share) {
  if (!share)
    return;
  fuse_helper_close(&share->helper);
  for (size_t i = 0; i < share->places.count; i++) {
    umount2(share->places.places[i], MNT_DETACH);
    free(share->places.places[i]);
  }
  directory_remove(share->places.hidden, NULL);
  free(share->places.tree);
  free(share->places.hidden);
  free(share);
}

int share_set(struct share *share, size_t mount, const struct disk_fault *fault, struct error *error) {
  struct share_question question = {.mount = mount, .sets = true};
  struct share_answer answer;
  if (fault)
    question.fault = *fault;
  return fuse_helper_call(&share->helper, &question, sizeof question, &answer, sizeof answer, error);
}

int share_inspect(struct share *share, size_t mount, struct disk_counters *counters, int64_t *stale_until_ns,
                  struct error *error) {
  const struct share_question question = {.mount = mount};
  struct share_answer answer = {0};
  const int status =
      fuse_helper_call(&share->helper, &question, sizeof question, &answer, sizeof answer, error);
  *counters = answer.counters;
  *stale_until_ns = answer.stale_until_ns;
  return status;
}

int share_check(struct share *share, struct error *error) {
  return fuse_helper_check(&share->helper, error);
}
