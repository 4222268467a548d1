/* listings.c: directory listings of a shared store. See share_internal.h.
 *
 * A read from the start of a directory takes a snapshot of it, so the listing stays consistent to its end. A
 * mount with a `late_ns` fault reuses its last snapshot for that long. */
#include <dirent.h>
#include <stdlib.h>
#include <unistd.h>

#include "nemesis/disk/tree_errors.h"
#include "nemesis/share/share_internal.h"

struct listed_name {
  char *name;
  struct stat info; /* Only the inode number and the file type are set. */
};

struct listing {
  struct listing *next;
  size_t holders;
  uint64_t directory;
  int64_t taken_ns;
  struct listed_name *names;
  size_t count, capacity;
};

struct listing_reader {
  struct listing *listing; /* NULL before the first read. */
};

/* Drops a reference to a listing. The mutex must be held. */
static void release(struct listing *listing) {
  if (!listing || --listing->holders > 0)
    return;
  for (size_t i = 0; i < listing->count; i++)
    free(listing->names[i].name);
  free(listing->names);
  free(listing);
}

static int take(struct volume *volume, const struct disk_inode *directory, struct listing **taken) {
  struct listing *listing = xcalloc(1, sizeof *listing);
  *listing = (struct listing){.holders = 1, .directory = directory->number, .taken_ns = time_monotonic_ns()};
  pthread_mutex_lock(&volume->names.mutex); /* Exclude concurrent renames. */
  DIR *stream = directory_open_at(directory->fd, ".");
  const int status = stream ? 0 : tree_error("list a directory");
  for (const struct dirent *entry; stream && (entry = readdir(stream));) {
    ARRAY_MAKE_ROOM(listing->names, listing->count, listing->capacity);
    listing->names[listing->count++] =
        (struct listed_name){.name = xstrdup(entry->d_name),
                             .info = {.st_ino = entry->d_ino, .st_mode = (mode_t)DTTOIF(entry->d_type)}};
  }
  pthread_mutex_unlock(&volume->names.mutex);
  if (stream)
    closedir(stream);
  if (status != 0)
    free(listing);
  *taken = listing;
  return status;
}

/* Returns the link to a directory's cached listing. The mutex must be held. */
static struct listing **find(struct listings *listings, uint64_t directory) {
  struct listing **link = &listings->newest;
  while (*link && (*link)->directory != directory)
    link = &(*link)->next;
  return link;
}

/* Removes a directory's listing from the cache. The mutex must be held. */
static void drop(struct listings *listings, uint64_t directory) {
  struct listing **link = find(listings, directory), *dropped = *link;
  if (!dropped)
    return;
  *link = dropped->next;
  release(dropped);
}

void listings_forget(struct share_mount *mount, const struct disk_inode *directory) {
  pthread_mutex_lock(&mount->listings.mutex);
  drop(&mount->listings, directory->number);
  pthread_mutex_unlock(&mount->listings.mutex);
}

struct listing_reader *listing_open(void) {
  return xcalloc(1, sizeof(struct listing_reader));
}

void listing_close(struct share_mount *mount, struct listing_reader *reader) {
  pthread_mutex_lock(&mount->listings.mutex);
  release(reader->listing);
  pthread_mutex_unlock(&mount->listings.mutex);
  free(reader);
}

/* Gives the reader the cached listing if it has not expired, or a new one, which is cached if the mount has a
 * `late_ns` fault. The mutex must be held. */
static int begin(struct share_mount *mount, struct listing_reader *reader,
                 const struct disk_inode *directory) {
  const int64_t late_ns = mount->mount.kept_ns;
  struct listing *listing = *find(&mount->listings, directory->number);
  if (!listing || time_monotonic_ns() - listing->taken_ns >= late_ns) {
    drop(&mount->listings, directory->number);
    const int status = take(mount->mount.volume, directory, &listing);
    if (status != 0)
      return status;
    if (late_ns > 0) {
      listing->next = mount->listings.newest;
      mount->listings.newest = listing;
      listing->holders++;
    }
  } else {
    listing->holders++;
  }
  release(reader->listing);
  reader->listing = listing;
  return 0;
}

ssize_t listing_read(fuse_req_t request, struct share_mount *mount, struct listing_reader *reader,
                     const struct disk_inode *directory, off_t from, char *buffer, size_t size) {
  pthread_mutex_lock(&mount->listings.mutex);
  const int status = from == 0 || !reader->listing ? begin(mount, reader, directory) : 0;
  pthread_mutex_unlock(&mount->listings.mutex);
  if (status != 0)
    return status;
  size_t used = 0;
  for (size_t i = (size_t)from; i < reader->listing->count; i++) {
    const struct listed_name *name = &reader->listing->names[i];
    const size_t more =
        fuse_add_direntry(request, buffer + used, size - used, name->name, &name->info, (off_t)i + 1);
    if (more > size - used)
      break;
    used += more;
  }
  return (ssize_t)used;
}
