/* calls.c: tracks the call sites of a disk, and fails or holds a single selected call.
 *
 * A call site (a "place") is one kind of call on one kind of file. The sites are not listed in advance; they
 * are discovered as calls arrive. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <time.h>

#include "nemesis/disk/volume.h"

/* If a randomly selected site gets no call for this long, another one is selected. */
#define RESELECT_NS (400 * NS_PER_MS)
/* Only sites that were called within this time can be selected. */
#define RECENT_NS (2 * NS_PER_S)
/* A held caller cannot be killed, so it continues after this time even if the nemesis is busy. */
#define HOLD_MAX_NS (60 * NS_PER_S)

const char *disk_call_name(enum disk_call call) {
  static const char *const names[DISK_CALLS] = {
      [CALL_CREATE] = "create", [CALL_WRITE] = "write",   [CALL_RESIZE] = "resize",
      [CALL_SYNC] = "sync",     [CALL_RENAME] = "rename", [CALL_REMOVE] = "remove"};
  return names[call];
}

void calls_init(struct disk_calls *calls) {
  pthread_mutex_init(&calls->mutex, NULL);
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

static bool place_of(struct volume_mount *mount, enum disk_call call, const struct disk_inode *inode,
                     const char *name, struct disk_place *place) {
  char buffer[PATH_MAX];
  const char *path = inode_path(&mount->volume->inodes, inode, buffer);
  *place = (struct disk_place){.call = call};
  if (!path)
    return false;
  char whole[PATH_MAX + NAME_MAX + 2];
  snprintf(whole, sizeof whole, "%s%s%s", path, inode->directory ? "/" : "", name ?: "");
  places_generalize(whole[1] ? whole + 1 : "./", place->files, sizeof place->files);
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
           strerrorname_np(calls->once.number));
  if (calls->once.for_ns > 0)
    calls->full_until_ns = now_ns + calls->once.for_ns;
  return calls->once.number;
}

static int fail_if_selected(struct volume_mount *mount, const struct disk_place *place) {
  struct disk_calls *calls = &mount->calls;
  const int64_t now_ns = time_monotonic_ns();
  pthread_mutex_lock(&calls->mutex);
  note(calls, place, now_ns);
  const int number = is_hit(calls, place, now_ns) ? hit(mount, place, now_ns) : 0;
  pthread_mutex_unlock(&calls->mutex);
  return number;
}

/* ---- Holding a call for a crash ---- */

/* Returns 0 if crash points are not in use. */
static int64_t size_of_entry(const struct volume_mount *mount, const struct disk_inode *directory,
                             const char *name) {
  struct stat status;
  if (!mount->volume->places || fstatat(directory->fd, name, &status, AT_SYMLINK_NOFOLLOW) != 0)
    return 0;
  return status.st_size;
}

/* `size` is that of a file that the call renames or removes. A sync fails only if the power is off, because a
 * failed one loses data, which a kill must not. */
static int hold_if_due(struct volume_mount *mount, const struct disk_place *place, const char *from,
                       struct disk_inode *inode, int64_t size) {
  struct node_places *node = mount->volume->places;
  char call[CALL_TEXT_SIZE];
  if (!node)
    return 0;
  snprintf(call, sizeof call, "%s %s%s%s", disk_call_name(place->call), from, *from ? " -> " : "",
           place->files);
  const bool holds = places_meet(node, call, &inode->context);
  if (size > 0)
    places_note_size(node, call, size);
  if (!holds)
    return 0;
  const int64_t end_ns = time_monotonic_ns() + HOLD_MAX_NS;
  while (node->state == TRAP_HOLDING && !switch_is_off(mount)) {
    nanosleep(&(struct timespec){.tv_nsec = NS_PER_MS}, NULL);
    if (time_monotonic_ns() > end_ns)
      node->state = TRAP_OPEN;
  }
  const bool fails = place->call == CALL_SYNC ? switch_is_off(mount) : node->state == TRAP_REFUSING;
  return fails ? EIO : 0;
}

int calls_record(struct volume_mount *mount, enum disk_call call, struct disk_inode *inode,
                 const char *name) {
  struct disk_place place;
  if (!place_of(mount, call, inode, name, &place))
    return 0;
  const int64_t size = call == CALL_REMOVE ? size_of_entry(mount, inode, name) : 0;
  return fail_if_selected(mount, &place) ?: hold_if_due(mount, &place, "", inode, size);
}

int calls_record_rename(struct volume_mount *mount, const struct disk_inode *from, const char *from_name,
                        struct disk_inode *to, const char *to_name) {
  struct disk_place source, place;
  if (!place_of(mount, CALL_RENAME, from, from_name, &source) ||
      !place_of(mount, CALL_RENAME, to, to_name, &place))
    return 0;
  return fail_if_selected(mount, &place)
             ?: hold_if_due(mount, &place, source.files, to, size_of_entry(mount, from, from_name));
}

int calls_record_writeback(struct volume_mount *mount, const struct disk_inode *inode) {
  struct disk_place place;
  return place_of(mount, CALL_WRITE, inode, NULL, &place) ? fail_if_selected(mount, &place) : 0;
}
