/* volume.h: the internals of a disk's process. A volume is a tree of files. Nodes use it through mounts, each
 * with its own faults. A disk has one mount; a shared store has one per node (nemesis/share/). */
#ifndef ASSAY_NEMESIS_DISK_VOLUME_H
#define ASSAY_NEMESIS_DISK_VOLUME_H

#define FUSE_USE_VERSION 312

#include <fuse3/fuse_lowlevel.h>
#include <limits.h>

#include "nemesis/disk/descriptor.h"
#include "nemesis/disk/disk.h"
#include "nemesis/disk/fuse_helper.h"
#include "nemesis/disk/names.h"

/* A mount's current fault setting, and the condition variable on which delayed calls wait. */
struct fault_switch {
  pthread_mutex_t mutex;
  pthread_cond_t changed;
  struct disk_fault fault;
  uint64_t setting; /* Incremented each time the fault is set. */
  struct random random;
};

/* The call sites seen so far, and the progress towards the single call that is to fail. */
struct disk_calls {
  pthread_mutex_t mutex;
  struct disk_places seen;
  int64_t last_ns[DISK_PLACES_MAX]; /* Time of the last call at each site. */
  struct disk_once once;
  struct random random;
  int64_t drawn_ns; /* When the site of `once` was selected at random; 0 if not yet. */
  uint64_t met;     /* Number of calls at the site of `once` so far. */
  _Atomic int64_t full_until_ns;
};

struct disk_tally {
  _Atomic uint64_t bytes_written, bytes_synced, syncs, syncs_delayed, reads_delayed;
  _Atomic uint64_t read_errors, write_errors, sync_errors, no_space, once, held, kept;
};

struct volume {
  struct orders orders;
  struct inodes inodes;
  struct names names;
  enum disk_names durable_names;
  struct node_places *places; /* NULL without crash points */
  uint64_t bytes_lost, names_lost, writes_torn, syncs_torn;
  _Atomic int failed_syncs;     /* Number of failed syncs of a file or of the whole volume, for syncfs(2). */
  _Atomic int unfinished_syncs; /* Number of syncs of the whole volume that are running or lost power. */
};

#define KEPT_FOR_EVER INT64_MAX
#define DISK_THREADS 8

struct volume_mount {
  struct volume *volume;
  const char *place; /* The mount point; NULL if not mounted. */
  struct fuse_session *session;
  _Atomic uint64_t init_request; /* Id of the INIT request until its reply is sent, otherwise 0. */
  pthread_mutex_t next;          /* Held by the thread that waits for the next request. */
  bool is_shared;                /* Other mounts use the same volume. */
  /* `kept_ns` is how long the kernel may cache names and attributes, or KEPT_FOR_EVER. `kept_until_ns` is the
   * time at which the last cached response expires. */
  _Atomic int64_t kept_ns, kept_until_ns;
  _Atomic int cache_fillers; /* Number of threads that are putting pages into the kernel's cache. */
  int64_t write_back_ns;     /* When the next periodic writeback is due. */
  struct disk_calls calls;
  struct fault_switch faults;
  struct disk_tally tally;
};

/* -- mount.c: functions that take `answer` return true on failure and describe it there ------------------ */

/* Opens the tree `data`. This must happen before it is mounted over, so that the real files stay
 * reachable. */
bool volume_open(struct volume *volume, const char *data, const char *hidden,
                 struct fuse_helper_answer *answer);
/* Mounts the volume on `place` and serves it with `threads` threads. A shared mount disables kernel caching,
 * and leaves requests in the kernel's queue while it hangs. */
bool volume_mount_open(struct volume_mount *mount, struct volume *volume, const char *place, bool is_shared,
                       const struct fuse_lowlevel_ops *requests, size_t threads,
                       struct fuse_helper_answer *answer);
/* Detaches the mount, even if it is in use. */
void volume_mount_close(struct volume_mount *mount);
/* Returns the counters of the calls made through this mount. The volume's own counters are not included. */
void volume_mount_count(const struct volume_mount *mount, struct disk_counters *counters);

/* -- switch.c: fault injection. The int functions return 0, or the errno that the call must fail with ---- */

void switch_init(struct fault_switch *faults);
void switch_set(struct volume_mount *mount, const struct disk_fault *fault);
int switch_read(struct volume_mount *mount);
void switch_list(struct volume_mount *mount);
enum write_origin { WRITE_BUFFERED, WRITE_DIRECT, WRITE_FROM_MAPPING };
/* A full disk may reduce `*size` instead of failing. */
int switch_write(struct volume_mount *mount, struct disk_inode *inode, uint64_t offset, size_t *size,
                 enum write_origin origin);
int switch_allocate(struct volume_mount *mount, struct disk_inode *inode, int mode, uint64_t offset,
                    uint64_t size);
int switch_resize(struct volume_mount *mount, struct disk_inode *inode);
/* Injects faults into a call that creates a name or an attribute. */
int switch_grow(struct volume_mount *mount, enum disk_call call, struct disk_inode *inode, const char *name);
int switch_sync(struct volume_mount *mount, struct disk_inode *inode);
/* Returns true if the power is off. */
bool switch_is_off(struct volume_mount *mount);
/* Returns true if the power is off or about to fail. */
bool switch_loses_power(struct volume_mount *mount);
/* Blocks while the mount hangs. */
void switch_wait_while_hung(struct volume_mount *mount);
/* Returns true if statfs() must report no free space. */
bool switch_reports_full(struct volume_mount *mount);

/* -- calls.c: failing a single call ---------------------------------------------------------------------- */

void calls_init(struct disk_calls *calls);
void calls_set(struct disk_calls *calls, const struct disk_fault *fault);
/* Records a call on `inode` or, if `name` is not NULL, on that entry of it. Returns 0, or the errno that the
 * call must fail with. */
int calls_record(struct volume_mount *mount, enum disk_call call, struct disk_inode *inode, const char *name);
/* Does the same for a rename, and for the writeback of a mapped page. That is no place for a crash, because
 * the kernel makes it on its own, also for a killed process. */
int calls_record_rename(struct volume_mount *mount, const struct disk_inode *from, const char *from_name,
                        struct disk_inode *to, const char *to_name);
int calls_record_writeback(struct volume_mount *mount, const struct disk_inode *inode);
void calls_copy(struct disk_calls *calls, struct disk_places *places);

/* ---- loss.c ---- */

/* Applies a power loss to the tree. Returns 0 or -errno. No request may be in progress. */
int volume_lose(struct volume *volume, const struct disk_loss *loss);

/* ---- reservations.c: an int is 0 or -errno ---- */

/* Saves the unwritten space of all files for the next process. No request may be in progress. */
int reservations_save(struct volume *volume);
/* Reads the saved ranges, if there are any. The caller frees `saved`. */
int reservations_read(const char *hidden, struct bytes *saved);
/* Assigns the saved ranges to the files of the tree. Modifies `saved`. */
void reservations_restore(struct volume *volume, struct bytes *saved);

/* ---- sync_all.c ---- */

/* Makes all data and names durable, as one sync under the mount's faults. Returns `failed_syncs` afterwards,
 * or -ESHUTDOWN if the power is off. */
int volume_sync_all(struct volume_mount *mount);
struct mappable_files;
/* Serves DISK_LIST_MAPPABLE (control.h). */
void volume_list_mappable(struct volume *volume, struct mappable_files *files);

/* ---- write_back.c ---- */

/* Linux writes back what has been dirty for this long (vm.dirty_expire_centisecs). */
#define DIRTY_EXPIRE_NS (30 * NS_PER_S)

/* Makes the changes of names durable that are at least `age_ns` old, and every file whose oldest unsynced
 * change is. No fault applies. */
void volume_write_back(struct volume *volume, int64_t age_ns);
/* Commits the journal if the writeback of a file requires that. The caller must hold no lock. */
void volume_commit_if_due(struct volume *volume);
/* Receives the next message from `control`, like recv(). Meanwhile, writes back the changes that expire. */
ssize_t volume_await_command(struct volume_mount *mount, int control, void *command, size_t size);

/* ---- requests.c ---- */

/* The FUSE handlers. Their user data is a struct volume_mount. */
extern const struct fuse_lowlevel_ops volume_requests;

static inline struct volume_mount *mount_of(fuse_req_t request) {
  return fuse_req_userdata(request);
}
/* Returns the inode with a FUSE node id. Its descriptor may be closed. */
struct disk_inode *inode_with_id(const struct volume *volume, fuse_ino_t number);
/* Returns an inode of the request, whose descriptor then stays open until request_finish(). */
struct disk_inode *inode_of(fuse_req_t request, fuse_ino_t number);
/* Call it in the thread that has handled a request. */
void request_finish(struct volume *volume);
/* Fills in the FUSE entry for an inode that was looked up or created. A `status` of -ENOENT gives a negative
 * entry. */
int volume_entry(struct volume_mount *mount, int status, struct disk_inode *inode,
                 struct fuse_entry_param *entry);
/* Replies with the result of volume_entry(). */
void reply_entry(fuse_req_t request, int status, struct disk_inode *inode);

/* ---- contents.c: the handlers of READ, WRITE and FSYNC ---- */

/* Returns the descriptor of a request, or NULL on a shared store. */
static inline struct disk_descriptor *descriptor_of(const struct fuse_file_info *info) {
  return (struct disk_descriptor *)(uintptr_t)info->fh;
}
void contents_read(fuse_req_t request, fuse_ino_t number, size_t size, off_t offset,
                   struct fuse_file_info *info);
void contents_write(fuse_req_t request, fuse_ino_t number, const char *data, size_t size, off_t offset,
                    struct fuse_file_info *info);
void contents_sync(fuse_req_t request, fuse_ino_t number, int data_only, struct fuse_file_info *info);

/* ---- page_cache.c ---- */

/* Puts the partly written pages of `range` into the kernel's cache, so that reads return them after their
 * writeback has failed. A page that is left out looks evicted. The kernel must hold the inode's lock. */
void page_cache_fill(struct volume_mount *mount, struct disk_inode *inode, struct byte_range range);
/* Removes the data of a buffered write from the kernel's cache. Call it before refusing the write. */
void page_cache_drop_refused(struct volume_mount *mount, fuse_ino_t number, off_t offset, size_t size);

/* ---- local_requests.c ---- */

/* Returns `volume_requests` plus the requests that only the local disk of a node serves. */
struct fuse_lowlevel_ops local_disk_requests(void);

/* ---- device.c ---- */

/* Reads and writes /dev/fuse for the session of a struct volume_mount. */
extern const struct fuse_custom_io device_io;

#endif
