#include "nemesis/teardown/fuse_guard.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "nemesis/nemesis.h"

#define FUSECTL "/sys/fs/fuse/connections"
#define FUSECTL_MAGIC 0x65735543
#define MOUNT_FUSECTL "mount -t fusectl none " FUSECTL
#define MINOR_BITS 20 /* A connection's number is its device number in the kernel's encoding. */
#define ORPHANED_FOR_NS (500 * NS_PER_MS)

struct fuse_connection {
  unsigned long number;
  ino_t identity; /* The inode of its directory in fusectl, or 0. The kernel reuses `number` at once. */
  bool owned;
  int abort_file;      /* -1 if it is not open. It never refers to a later connection with the same number. */
  long home;           /* The mount view in which it was first seen. */
  bool mounted, used;  /* In the last scan: some process saw it, and a process that is not dying did. */
  int64_t orphaned_ns; /* Since when only dying processes can reach it; 0 if that is not the case. */
};

struct fuse_guard {
  int proc;
  DIR *fusectl;    /* NULL if this machine does not provide it. */
  int host_mounts; /* Signals changes of the host's mounts; -1 if they cannot reach the sandbox. */
  struct fuse_connection *connections;
  size_t count, capacity;
};

/* ---- The kernel's tables ---- */

/* Opens the machine's fusectl. If that is missing, root gets a private one that is mounted nowhere. */
static DIR *open_fusectl(void) {
  struct statfs info;
  if (statfs(FUSECTL, &info) == 0 && info.f_type == FUSECTL_MAGIC && !(info.f_flags & ST_RDONLY))
    return opendir(FUSECTL);
  const int context = fsopen("fusectl", FSOPEN_CLOEXEC);
  if (context < 0)
    return NULL;
  const bool created = fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0;
  const int root = created ? fsmount(context, FSMOUNT_CLOEXEC, 0) : -1;
  close(context);
  if (root < 0)
    return NULL;
  DIR *fusectl = directory_open_at(root, ".");
  close(root);
  return fusectl;
}

int sandbox_can_abort_fuse(struct error *error) {
  DIR *fusectl = open_fusectl();
  if (!fusectl)
    return error_set(
        error, ERR_UNSUPPORTED,
        "fusectl is not mounted, so a stuck FUSE mount would leave processes that SIGKILL cannot "
        "end (sudo " MOUNT_FUSECTL ")");
  closedir(fusectl);
  return 0;
}

static ino_t identity_of(const struct fuse_guard *guard, unsigned long number) {
  char name[24];
  struct stat info;
  snprintf(name, sizeof name, "%lu", number);
  return guard->fusectl && fstatat(dirfd(guard->fusectl), name, &info, 0) == 0 ? info.st_ino : 0;
}

/* Returns the connection of the next FUSE mount in a mountinfo file, or 0 at its end. Spaces in paths are
 * escaped there, so " - " always precedes the type. */
static unsigned long next_mount(FILE *mounts) {
  unsigned long number = 0;
  char *line = NULL, major[12], minor[12], type[12];
  size_t size = 0;
  while (number == 0 && getline(&line, &size, mounts) > 0) {
    const char *separator = strstr(line, " - ");
    if (separator && sscanf(separator, " - %11[^. ]", type) == 1 &&
        (strcmp(type, "fuse") == 0 || strcmp(type, "fuseblk") == 0) &&
        sscanf(line, "%*s %*s %11[0-9]:%11[0-9]", major, minor) == 2)
      number = strtoul(major, NULL, 10) << MINOR_BITS | strtoul(minor, NULL, 10);
  }
  free(line);
  return number;
}

static bool sees_connection(int proc, const struct descendant *process, unsigned long number) {
  FILE *mounts = descendant_open(proc, process, "mountinfo");
  if (!mounts)
    return false;
  unsigned long found;
  while ((found = next_mount(mounts)) != 0 && found != number)
    continue;
  fclose(mounts);
  return found == number;
}

/* Returns true if the host's mounts have changed since the last call. */
static bool host_mounts_changed(const struct fuse_guard *guard) {
  return poll(&(struct pollfd){.fd = guard->host_mounts, .events = POLLPRI}, 1, 0) != 0;
}

/* ---- Registering connections ---- */

/* Returns the entry of a connection. A new entry is not owned. */
static struct fuse_connection *find_or_add(struct fuse_guard *guard, unsigned long number, long view) {
  for (size_t i = 0; i < guard->count; i++)
    if (guard->connections[i].number == number)
      return &guard->connections[i];
  ARRAY_MAKE_ROOM(guard->connections, guard->count, guard->capacity);
  guard->connections[guard->count] = (struct fuse_connection){
      .number = number, .identity = identity_of(guard, number), .abort_file = -1, .home = view};
  return &guard->connections[guard->count++];
}

static void close_abort_file(struct fuse_connection *connection) {
  if (connection->abort_file >= 0)
    close(connection->abort_file);
  connection->abort_file = -1;
}

/* Without fusectl, an unmounted connection is assumed to last only if dying processes already held it. */
static bool has_ended(const struct fuse_guard *guard, const struct fuse_connection *connection) {
  if (guard->fusectl)
    return identity_of(guard, connection->number) != connection->identity;
  return connection->owned && !connection->mounted && connection->orphaned_ns == 0;
}

static void forget_ended(struct fuse_guard *guard) {
  for (size_t i = guard->count; i-- > 0;) {
    struct fuse_connection *connection = &guard->connections[i];
    const bool ended = has_ended(guard, connection);
    connection->mounted = connection->used = false;
    if (!ended)
      continue;
    close_abort_file(connection);
    *connection = guard->connections[--guard->count];
  }
}

/* Returns a process in the view, if possible one that is not dying. Returns NULL if there is none. */
static const struct descendant *viewer_of(const struct descendants *list, long view) {
  const struct descendant *viewer = NULL;
  for (size_t i = 0; i < list->count && view >= 0; i++)
    if (list->items[i].mount_view == view && (!viewer || viewer->dying))
      viewer = &list->items[i];
  return viewer;
}

static void note_mounts(struct fuse_guard *guard, FILE *mounts, long view, bool used) {
  if (!mounts)
    return;
  for (unsigned long number; (number = next_mount(mounts)) != 0;) {
    struct fuse_connection *connection = find_or_add(guard, number, view);
    connection->mounted = true;
    connection->used |= used;
  }
  fclose(mounts);
}

/* Looks for the mount again after opening the file, because another connection may have taken the number. */
static void claim(const struct fuse_guard *guard, struct fuse_connection *connection,
                  const struct descendant *viewer) {
  char path[32];
  assert(viewer && !connection->owned);
  snprintf(path, sizeof path, "%lu/abort", connection->number);
  if (guard->fusectl)
    connection->abort_file = openat(dirfd(guard->fusectl), path, O_WRONLY | O_CLOEXEC);
  connection->owned = sees_connection(guard->proc, viewer, connection->number);
  if (!connection->owned)
    close_abort_file(connection);
}

/* Registers all connections that exist now as not owned. */
static void exclude_existing(struct fuse_guard *guard) {
  note_mounts(guard, fopen("/proc/self/mountinfo", "re"), -1, true);
  if (!guard->fusectl)
    return;
  rewinddir(guard->fusectl);
  for (unsigned long number; (number = directory_next_number(guard->fusectl)) != 0;)
    find_or_add(guard, number, -1);
}

/* Updates the connections. Returns the processes, whose `items` the caller frees. */
static struct descendants scan(struct fuse_guard *guard) {
  forget_ended(guard);
  const struct descendants list = descendants_list(guard->proc);
  const size_t known = guard->count;
  for (size_t i = 0; i < list.count; i++) {
    const struct descendant *process = &list.items[i];
    if (viewer_of(&list, process->mount_view) == process)
      note_mounts(guard, descendant_open(list.proc, process, "mountinfo"), process->mount_view,
                  !process->dying);
  }
  /* A node can keep its copy of a mount that the host had only briefly, so no new connection is certain. */
  if (host_mounts_changed(guard))
    exclude_existing(guard);
  else
    for (size_t i = known; i < guard->count; i++)
      claim(guard, &guard->connections[i], viewer_of(&list, guard->connections[i].home));
  return list;
}

struct fuse_guard *fuse_guard_new(int proc, bool on_host) {
  struct fuse_guard *guard = xcalloc(1, sizeof *guard);
  guard->proc = proc;
  guard->host_mounts = on_host ? openat(proc, "self/mountinfo", O_RDONLY | O_CLOEXEC) : -1;
  guard->fusectl = on_host && guard->host_mounts < 0 ? NULL : open_fusectl();
  exclude_existing(guard);
  return guard;
}

/* ---- Aborting ---- */

static void abort_connection(struct fuse_connection *connection) {
  assert(connection->owned || connection->abort_file < 0);
  if (connection->abort_file >= 0 && write(connection->abort_file, "1", 1) == 1)
    close_abort_file(connection);
}

static bool machine_has_connections(DIR *fusectl) {
  rewinddir(fusectl);
  return directory_next_number(fusectl) != 0;
}

void fuse_guard_poll(struct fuse_guard *guard) {
  if (host_mounts_changed(guard)) {
    forget_ended(guard);
    exclude_existing(guard);
  }
  if (guard->fusectl && !machine_has_connections(guard->fusectl))
    return;
  const struct descendants list = scan(guard);
  const int64_t now_ns = time_monotonic_ns();
  for (size_t i = 0; i < guard->count; i++) {
    struct fuse_connection *connection = &guard->connections[i];
    const struct descendant *viewer = viewer_of(&list, connection->home);
    if (connection->used || !viewer || !viewer->dying)
      connection->orphaned_ns = 0;
    else if (connection->orphaned_ns == 0)
      connection->orphaned_ns = now_ns;
    else if (now_ns - connection->orphaned_ns >= ORPHANED_FOR_NS)
      abort_connection(connection);
  }
  free(list.items);
}

void fuse_guard_abort_all(struct fuse_guard *guard) {
  free(scan(guard).items);
  for (size_t i = 0; i < guard->count; i++)
    abort_connection(&guard->connections[i]);
}

void fuse_guard_append_remedy(const struct fuse_guard *guard, struct bytes *text) {
  struct bytes numbers = {0};
  for (size_t i = 0; i < guard->count && !guard->fusectl; i++)
    if (guard->connections[i].owned && !has_ended(guard, &guard->connections[i]))
      bytes_append_format(&numbers, " %lu", guard->connections[i].number);
  if (numbers.size > 0)
    bytes_append_format(text,
                        "Assay cannot abort FUSE connections here. To free the processes, run: sudo sh -c "
                        "'" MOUNT_FUSECTL "; for n in%s; do echo 1 >" FUSECTL "/$n/abort; done'",
                        (const char *)numbers.data);
  else
    bytes_append_format(text,
                        "If they wait for a FUSE mount, find its number N with: sudo sh -c '" MOUNT_FUSECTL
                        "; grep -Hvx 0 " FUSECTL
                        "/*/waiting'. Then free them with: echo 1 | sudo tee " FUSECTL "/N/abort");
  bytes_free(&numbers);
}
