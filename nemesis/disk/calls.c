/* calls.c: tracks the call sites of a disk, and fails a single selected call.
 *
 * A call site (a "place") is one kind of call on one kind of file. The sites are not listed in advance; they
 * are discovered as calls arrive. */
#include <ctype.h>
#include <errno.h>
#include <limits.h>

#include "nemesis/disk/volume.h"

/* If a randomly selected site gets no call for this long, another one is selected. */
#define RESELECT_NS (400 * NS_PER_MS)
/* Only sites that were called within this time can be selected. */
#define RECENT_NS (2 * NS_PER_S)

const char *disk_call_name(enum disk_call call) {
  static const char *const names[DISK_CALLS] = {
      [CALL_CREATE] = "create", [CALL_WRITE] = "write",   [CALL_RESIZE] = "resize",
      [CALL_SYNC] = "sync",     [CALL_RENAME] = "rename", [CALL_REMOVE] = "remove"};
  return names[call];
}

void calls_init(struct disk_calls *calls, const struct disk_inode *root) {
  pthread_mutex_init(&calls->mutex, NULL);
  descriptor_path(root->fd, calls->root);
}

void calls_set(struct disk_calls *calls, const struct disk_fault *fault) {
  pthread_mutex_lock(&calls->mutex);
  calls->once = fault->once;
  calls->met = 0;
  calls->drawn_ns = 0;
  calls->full_until_ns = 0;
  random_seed(&calls->random, fault->draw);
  pthread_mutex_unlock(&calls->mutex);
}

void calls_copy(struct disk_calls *calls, struct disk_places *places) {
  pthread_mutex_lock(&calls->mutex);
  *places = calls->seen;
  pthread_mutex_unlock(&calls->mutex);
}

/* -- Call sites ------------------------------------------------------------------------------------------ */

/* Appends `path` with each number replaced by '#': "journal/log-17" becomes "journal/log-#". */
static void append_kind(char *files, size_t size, const char *path) {
  size_t used = strlen(files);
  for (const char *at = path; *at != '\0' && used + 1 < size; at++) {
    const bool digit = isdigit((unsigned char)*at);
    if (!digit || used == 0 || files[used - 1] != '#')
      files[used++] = digit ? '#' : *at;
  }
  files[used] = '\0';
}

static bool place_of(const struct disk_calls *calls, enum disk_call call, const struct disk_inode *inode,
                     const char *name, struct disk_place *place) {
  char buffer[PATH_MAX];
  const char *path = inode_path_below(inode, calls->root, buffer);
  *place = (struct disk_place){.call = call};
  if (!path)
    return false;
  append_kind(place->files, sizeof place->files, path[0] == '/' ? path + 1 : path);
  if (inode->directory && (!name || path[0] != '\0'))
    append_kind(place->files, sizeof place->files, "/");
  if (name)
    append_kind(place->files, sizeof place->files, name);
  return true;
}

static bool same_place(const struct disk_place *a, const struct disk_place *b) {
  return a->call == b->call && strcmp(a->files, b->files) == 0;
}

static void note(struct disk_calls *calls, const struct disk_place *place, int64_t now_ns) {
  struct disk_places *seen = &calls->seen;
  size_t i = 0;
  while (i < seen->count && !same_place(&seen->places[i], place))
    i++;
  if (i == DISK_PLACES_MAX)
    return;
  if (i == seen->count)
    seen->places[seen->count++] = *place;
  seen->calls[i]++;
  calls->last_ns[i] = now_ns;
}

/* -- Failing a single call ------------------------------------------------------------------------------- */

/* Selects a recent site at random. All sites are equally likely, regardless of how often they are called. */
static void draw_place(struct disk_calls *calls, int64_t now_ns) {
  size_t recent[DISK_PLACES_MAX], count = 0;
  for (size_t i = 0; i < calls->seen.count; i++)
    if (calls->last_ns[i] > now_ns - RECENT_NS)
      recent[count++] = i;
  calls->once.place = calls->seen.places[recent[random_below(&calls->random, count)]];
  calls->drawn_ns = now_ns;
}

static bool is_hit(struct disk_calls *calls, const struct disk_place *place, int64_t now_ns) {
  struct disk_once *once = &calls->once;
  if (once->at == 0)
    return false;
  if (once->anywhere && now_ns - calls->drawn_ns > RESELECT_NS)
    draw_place(calls, now_ns);
  if (!same_place(&once->place, place) || ++calls->met != once->at)
    return false;
  once->at = 0;
  return true;
}

static int hit(struct volume_mount *mount, const struct disk_place *place, int64_t now_ns) {
  struct disk_calls *calls = &mount->calls;
  atomic_fetch_add(&mount->tally.once, 1);
  log_info("%s %s, call %llu: %s", disk_call_name(place->call), place->files, (unsigned long long)calls->met,
           calls->once.last ? "the last one" : strerrorname_np(calls->once.number));
  calls->off = calls->once.last;
  if (calls->once.for_ns > 0)
    calls->full_until_ns = now_ns + calls->once.for_ns;
  return calls->off ? 0 : calls->once.number;
}

int calls_record(struct volume_mount *mount, enum disk_call call, const struct disk_inode *inode,
                 const char *name) {
  struct disk_calls *calls = &mount->calls;
  struct disk_place place;
  const bool known = place_of(calls, call, inode, name, &place);
  const int64_t now_ns = time_monotonic_ns();
  pthread_mutex_lock(&calls->mutex);
  int number = calls->off ? EIO : 0;
  if (known && number == 0) {
    note(calls, &place, now_ns);
    number = is_hit(calls, &place, now_ns) ? hit(mount, &place, now_ns) : 0;
  }
  pthread_mutex_unlock(&calls->mutex);
  return number;
}
