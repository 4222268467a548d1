/* daemon.c: the process of a shared store. It serves one tree, with a few threads per mount. */
#include <sys/socket.h>
#include <unistd.h>

#include "nemesis/share/share_internal.h"

/* A master sends requests from one thread, but a killed master may still have one pending when its successor
 * starts. */
#define THREADS 4

struct store {
  struct volume volume;
  struct share_mount mounts[SHARE_MOUNTS_MAX];
};

static bool open_all(struct store *store, const struct share_places *places,
                     struct fuse_helper_answer *answer) {
  const struct fuse_lowlevel_ops requests = share_requests();
  bool failed = volume_open(&store->volume, places->tree, places->hidden, answer);
  for (size_t i = 0; i < places->count && !failed; i++) {
    pthread_mutex_init(&store->mounts[i].listings.mutex, NULL);
    failed = volume_mount_open(&store->mounts[i].mount, &store->volume, places->places[i], true, &requests,
                               THREADS, answer);
  }
  return failed;
}

static struct share_answer answer_to(struct store *store, const struct share_question *question) {
  struct volume_mount *mount = &store->mounts[question->mount].mount;
  struct share_answer answer = {0};
  if (question->sets)
    switch_set(mount, &question->fault);
  volume_mount_count(mount, &answer.counters);
  answer.stale_until_ns = mount->kept_until_ns;
  return answer;
}

void share_run(int control, const struct share_places *places) {
  struct store *store = xcalloc(1, sizeof *store);
  struct share_answer answer = {0};
  struct share_question question;
  const bool failed = open_all(store, places, &answer.done);
  ssize_t sent = send(control, &answer, sizeof answer, MSG_NOSIGNAL);
  /* The store never loses power, but the writeback frees the memory of its undo records. */
  while (!failed && sent == sizeof answer &&
         volume_await_command(&store->mounts[0].mount, control, &question, sizeof question) ==
             sizeof question) {
    answer = answer_to(store, &question);
    sent = send(control, &answer, sizeof answer, MSG_NOSIGNAL);
  }
  for (size_t i = 0; i < places->count; i++)
    volume_mount_close(&store->mounts[i].mount);
  _exit(0);
}
