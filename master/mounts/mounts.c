#include "master/mounts/mounts.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "master/mounts/helper.h"
#include "master/mounts/mount_points.h"
#include "master/rpc/list.h"

#define STUCK_CHECK_INTERVAL_MS 100 /* interval of the check for requests that wait too long */

struct helper {
  uv_poll_t poll; /* keeps the loop alive only while calls are in progress */
  int socket;
  struct mount_memory *memory;
  struct mount_handle *calls[MOUNT_SLOTS]; /* call in progress in each slot */
  bool taken[MOUNT_SLOTS];                 /* the slot holds a call, or a response that is being delivered */
  unsigned count;                          /* number of taken slots */
};

struct mounted_file_system {
  struct mounted_file_system *next;
  struct mounts *mounts;
  struct bytes path;
  struct helper *helper;    /* NULL if not started or exited */
  uint64_t helpers;         /* number of helpers started so far */
  struct list waiting;      /* handles waiting for a slot */
  int64_t progress_ns;      /* time at which a call last started or completed */
  struct error not_started; /* error of the last failed attempt to start a helper */
};

enum handle_state { IDLE, WAITING, CALLED };

struct mount_handle {
  struct list link; /* in the waiting list */
  struct mounted_file_system *file_system;
  struct bytes path;
  mount_answered *answered; /* NULL once closed; the handle is freed when the helper has closed its object */
  void *context;
  struct mount_request request;
  enum handle_state state;
  /* `opened` is the helper's id for the open directory or file, or 0. `helper` is the value of
   * file_system->helpers when that id was returned. */
  uint64_t opened, helper;
};

struct mounts {
  struct mounts_options options;
  uv_timer_t stuck_timer; /* runs while handles are waiting */
  struct mount_points points;
  struct mounted_file_system *file_systems;
};

/* -- the helper process ---------------------------------------------------------------------------------- */

/* Moves a descriptor above 2, so that it cannot collide with the helper's standard descriptors. */
static int above_standard(int descriptor) {
  const int moved = fcntl(descriptor, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  close(descriptor);
  return moved;
}

/* Starts the helper in its own process group, so that Ctrl-C does not kill it while it is still needed. */
static int spawn(const struct mounted_file_system *file_system, int socket, int memory) {
  const struct mounts_options *options = &file_system->mounts->options;
  char mask[8], name[] = MOUNT_HELPER_NAME;
  char *argv[UNDER_ROOTS_LIMIT + 4] = {name, mask, (char *)file_system->path.data};
  snprintf(mask, sizeof mask, "%o", (unsigned)options->umask & 0777);
  for (size_t i = 0; i < options->roots.count; i++)
    argv[3 + i] = (char *)(uintptr_t)options->roots.items[i];
  const struct spawn_options helper = {argv,
                                       "/proc/self/exe",
                                       .directory = "/",
                                       .streams = {socket, memory, SPAWN_DEV_NULL},
                                       .group = SPAWN_NEW_GROUP,
                                       .closes_others = true};
  pid_t pid;
  return spawn_program(&helper, &pid);
}

static void on_answers(uv_poll_t *poll, int status, int events);

/* Starts a helper. On failure, sets file_system->not_started and returns false. */
static bool start_helper(struct mounted_file_system *file_system) {
  int ends[2] = {-1, -1};
  struct mount_memory *memory = MAP_FAILED;
  int file = above_standard(memfd_create("assay-mounts", MFD_CLOEXEC));
  if (file >= 0 && ftruncate(file, (off_t)sizeof *memory) == 0)
    memory = mmap(NULL, sizeof *memory, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory != MAP_FAILED && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0) {
    ends[1] = above_standard(ends[1]);
    errno = ends[1] < 0 ? errno : spawn(file_system, ends[1], file);
  }
  const int error_number = errno;
  if (file >= 0)
    close(file);
  if (ends[1] >= 0)
    close(ends[1]);
  if (ends[0] >= 0 && error_number == 0) {
    struct helper *helper = file_system->helper = xcalloc(1, sizeof *helper);
    helper->socket = ends[0];
    helper->memory = memory;
    helper->poll.data = file_system;
    uv_poll_init(file_system->mounts->options.loop, &helper->poll, ends[0]);
    uv_poll_start(&helper->poll, UV_READABLE, on_answers);
    uv_unref((uv_handle_t *)&helper->poll);
    file_system->helpers++;
    return true;
  }
  if (ends[0] >= 0)
    close(ends[0]);
  if (memory != MAP_FAILED)
    munmap(memory, sizeof *memory);
  error_set(&file_system->not_started, ERR_IO, "cannot start a helper process for its file system: %s",
            strerror(error_number));
  return false;
}

static void on_helper_closed(uv_handle_t *handle) {
  struct helper *helper = CONTAINER_OF((uv_poll_t *)handle, struct helper, poll);
  close(helper->socket);
  free(helper);
}

/* Closes the connection to the helper, which exits when it sees EOF or when a hung call returns. */
static void detach_helper(struct mounted_file_system *file_system) {
  struct helper *helper = file_system->helper;
  file_system->helper = NULL;
  if (!helper)
    return;
  munmap(helper->memory, sizeof *helper->memory);
  uv_close((uv_handle_t *)&helper->poll, on_helper_closed);
}

/* ---- calls ---- */

static void free_handle(struct mount_handle *handle) {
  list_remove(&handle->link);
  bytes_free(&handle->path);
  free(handle);
}

/* Returns true if the current helper holds the handle's object open. An object dies with its helper. */
static bool has_open(const struct mount_handle *handle) {
  const struct mounted_file_system *file_system = handle->file_system;
  return handle->opened && file_system->helper && handle->helper == file_system->helpers;
}

static void fill_slot(struct mount_slot *slot, const struct mount_handle *handle) {
  const struct mount_request *request = &handle->request;
  const bool gone = handle->opened && !has_open(handle);
  assert(request->data.size <= MOUNT_DATA);
  if (gone)
    slot->action = MOUNT_GONE;
  else
    slot->action = handle->answered ? request->action : MOUNT_CLOSE;
  slot->opened = gone ? 0 : handle->opened;
  slot->offset = request->offset;
  slot->length = request->length;
  slot->sum = request->sum;
  slot->path_size = handle->path.size < sizeof slot->path ? handle->path.size : sizeof slot->path;
  memcpy(slot->path, handle->path.data, slot->path_size);
  slot->size = handle->answered ? request->data.size : 0;
  if (slot->size > 0)
    memcpy(slot->data, request->data.data, slot->size);
}

static void call(struct helper *helper, struct mount_handle *handle) {
  unsigned char number = 0;
  while (helper->taken[number])
    number++;
  fill_slot(&helper->memory->slots[number], handle);
  handle->state = CALLED;
  handle->file_system->progress_ns = time_monotonic_ns();
  helper->calls[number] = handle;
  helper->taken[number] = true;
  if (helper->count++ == 0)
    uv_ref((uv_handle_t *)&helper->poll);
  mount_memory_hand(helper->memory);
  /* The send cannot block, because there is at most one byte per slot. on_answers() detects a dead helper. */
  const ssize_t sent = send(helper->socket, &number, 1, MSG_NOSIGNAL);
  (void)sent;
}

static void on_stuck_timer(uv_timer_t *timer);

/* Moves waiting calls into the helper's free slots. */
static void dispatch_waiting(struct mounted_file_system *file_system) {
  struct list *waiting = &file_system->waiting;
  if (!list_is_empty(waiting) && (file_system->helper || start_helper(file_system))) {
    while (!list_is_empty(waiting) && file_system->helper->count < MOUNT_SLOTS) {
      struct mount_handle *handle = CONTAINER_OF(waiting->next, struct mount_handle, link);
      list_remove(&handle->link);
      call(file_system->helper, handle);
    }
  }
  uv_timer_t *stuck_timer = &file_system->mounts->stuck_timer;
  if (!list_is_empty(waiting) && !uv_is_active((uv_handle_t *)stuck_timer))
    uv_timer_start(stuck_timer, on_stuck_timer, file_system->helper ? STUCK_CHECK_INTERVAL_MS : 0,
                   STUCK_CHECK_INTERVAL_MS);
}

static void await_slot(struct mount_handle *handle) {
  handle->state = WAITING;
  list_append(&handle->file_system->waiting, &handle->link);
  dispatch_waiting(handle->file_system);
}

/* Delivers a response. The callback may submit another request or close the handle. */
static void deliver_answer(struct mount_handle *handle, const struct mount_answer *answer) {
  handle->state = IDLE;
  if (handle->answered)
    handle->answered(handle->context, answer);
  else if (has_open(handle))
    await_slot(handle);
  else
    free_handle(handle);
}

static void fail(struct mount_handle *handle, const struct error *error) {
  deliver_answer(handle, &(struct mount_answer){.status = error->code, .error = error});
}

static void take_answer(struct mounted_file_system *file_system, unsigned char number) {
  struct helper *helper = file_system->helper;
  const struct mount_slot *slot = &helper->memory->slots[number];
  struct mount_handle *handle = helper->calls[number];
  mount_memory_take(helper->memory);
  helper->calls[number] = NULL;
  handle->opened = slot->opened;
  handle->helper = file_system->helpers;
  file_system->progress_ns = time_monotonic_ns();
  deliver_answer(handle, &(struct mount_answer){.status = slot->status,
                                                .error = slot->status != 0 ? &slot->error : NULL,
                                                .length = slot->length,
                                                .data = text_make(slot->data, slot->size),
                                                .left_out = slot->left_out,
                                                .last = slot->last});
  helper->taken[number] = false;
  if (--helper->count == 0)
    uv_unref((uv_handle_t *)&helper->poll);
}

static void helper_ended(struct mounted_file_system *file_system) {
  struct mount_handle *calls[MOUNT_SLOTS];
  struct error error;
  error_set(&error, ERR_IO, "the helper process for its file system has exited");
  log_warn("the helper process for the file system at %s has exited; the next call starts a new one",
           (const char *)file_system->path.data);
  memcpy(calls, file_system->helper->calls, sizeof calls);
  detach_helper(file_system);
  for (size_t i = 0; i < MOUNT_SLOTS; i++) {
    if (!calls[i])
      continue;
    calls[i]->opened = 0;
    fail(calls[i], &error);
  }
}

static void on_answers(uv_poll_t *poll, int status, int events) {
  struct mounted_file_system *file_system = poll->data;
  unsigned char numbers[MOUNT_SLOTS];
  (void)events;
  const ssize_t size =
      status < 0 ? 0 : recv(file_system->helper->socket, numbers, sizeof numbers, MSG_DONTWAIT);
  if (size < 0 && (errno == EAGAIN || errno == EINTR))
    return;
  for (ssize_t i = 0; i < size; i++)
    take_answer(file_system, numbers[i]);
  if (size <= 0)
    helper_ended(file_system);
  dispatch_waiting(file_system);
}

/* -- timeouts -------------------------------------------------------------------------------------------- */

static bool is_stuck(const struct mounted_file_system *file_system) {
  return !file_system->helper ||
         (file_system->helper->count == MOUNT_SLOTS &&
          time_monotonic_ns() - file_system->progress_ns > file_system->mounts->options.timeout_ns);
}

/* If the file system is stuck or has no helper, fails the waiting requests. Requests to close an open object
 * stay queued, because the file system may recover. Returns true if requests other than such closes are still
 * waiting. */
static bool refuse_if_stuck(struct mounted_file_system *file_system) {
  struct error error;
  struct list refused, *next;
  bool waiting = false;
  const bool stuck = is_stuck(file_system);
  list_init(&refused);
  for (struct list *at = file_system->waiting.next; at != &file_system->waiting; at = next) {
    struct mount_handle *handle = CONTAINER_OF(at, struct mount_handle, link);
    next = at->next;
    if (!handle->answered && has_open(handle))
      continue;
    waiting = true;
    if (!stuck)
      continue;
    list_remove(at);
    list_append(&refused, at);
  }
  if (file_system->helper)
    error_set(&error, ERR_IO, "the file system is not responding");
  else
    error = file_system->not_started;
  while (!list_is_empty(&refused)) {
    struct mount_handle *handle = CONTAINER_OF(refused.next, struct mount_handle, link);
    list_remove(&handle->link);
    fail(handle, &error);
  }
  return waiting && !stuck;
}

static void on_stuck_timer(uv_timer_t *timer) {
  struct mounts *mounts = timer->data;
  bool waiting = false;
  uv_timer_stop(timer);
  for (struct mounted_file_system *one = mounts->file_systems; one; one = one->next)
    waiting = refuse_if_stuck(one) || waiting;
  if (waiting && !uv_is_active((uv_handle_t *)timer))
    uv_timer_start(timer, on_stuck_timer, STUCK_CHECK_INTERVAL_MS, STUCK_CHECK_INTERVAL_MS);
}

/* -- public functions ------------------------------------------------------------------------------------ */

/* Returns the file system of a path, creating its entry if needed. A root may be a symbolic link to any file
 * system, so each root counts as a file system, as does each mount point below it. */
static struct mounted_file_system *find_file_system(struct mounts *mounts, struct text path) {
  const char *root = under_roots_find(&mounts->options.roots, path);
  size_t size = mount_points_find(&mounts->points, path);
  if (root && strlen(root) > size)
    size = strlen(root);
  struct mounted_file_system *found = mounts->file_systems;
  while (found && (found->path.size != size + 1 || memcmp(found->path.data, path.data, size) != 0))
    found = found->next;
  if (found)
    return found;
  found = xcalloc(1, sizeof *found);
  found->mounts = mounts;
  found->next = mounts->file_systems;
  list_init(&found->waiting);
  bytes_append(&found->path, path.data, size);
  bytes_append_u8(&found->path, '\0');
  mounts->file_systems = found;
  return found;
}

struct mount_handle *mount_handle_new(struct mounts *mounts, struct text path, mount_answered *answered,
                                      void *context) {
  struct mount_handle *handle = xcalloc(1, sizeof *handle);
  list_init(&handle->link);
  handle->file_system = find_file_system(mounts, path);
  handle->answered = answered;
  handle->context = context;
  bytes_append(&handle->path, path.data, path.size);
  return handle;
}

void mount_handle_submit(struct mount_handle *handle, const struct mount_request *request) {
  assert(handle->state == IDLE && handle->answered);
  handle->request = *request;
  await_slot(handle);
}

void mount_handle_close(struct mount_handle *handle) {
  handle->answered = NULL;
  if (handle->state == CALLED)
    return;
  if (!has_open(handle))
    free_handle(handle);
  else if (handle->state == IDLE)
    await_slot(handle);
}

struct mounts *mounts_new(const struct mounts_options *options) {
  struct mounts *mounts = xcalloc(1, sizeof *mounts);
  mounts->options = *options;
  mount_points_open(&mounts->points);
  uv_timer_init(options->loop, &mounts->stuck_timer);
  mounts->stuck_timer.data = mounts;
  return mounts;
}

static void on_mounts_closed(uv_handle_t *handle) {
  free(handle->data);
}

void mounts_close(struct mounts *mounts) {
  for (struct mounted_file_system *one = mounts->file_systems, *next; one; one = next) {
    next = one->next;
    for (size_t i = 0; one->helper && i < MOUNT_SLOTS; i++)
      if (one->helper->calls[i])
        free_handle(one->helper->calls[i]);
    for (struct list *at = one->waiting.next, *following; at != &one->waiting; at = following) {
      following = at->next;
      free_handle(CONTAINER_OF(at, struct mount_handle, link));
    }
    detach_helper(one);
    bytes_free(&one->path);
    free(one);
  }
  mount_points_close(&mounts->points);
  uv_close((uv_handle_t *)&mounts->stuck_timer, on_mounts_closed);
}
