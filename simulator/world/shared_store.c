/* shared_store.c: a simulated file system that all nodes share.
 *
 * Names and contents are separate, so an open file survives a rename. Each node's requests execute in order,
 * each at the end of its latency. After a crash, the first pending request may be done, not done or (for a
 * write) partly done, and the others are lost. A request that fails has the same three possible effects.
 *
 *   changes and name conflicts ─▶ names ◀─ listings and reads
 *                                   │ copied at most every `late_ns`
 *                                   └─▶ a node's cached view ◀─ listings and reads of a lagging node */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "master/shared/shared_store.h"
#include "simulator/world/world_internal.h"

#define NAME_SIZE 80
#define TIMES 4 /* minimum latency, as a multiple of the local disk's */

struct shared_content {
  struct bytes bytes;
  size_t references;
};

struct shared_name {
  char name[NAME_SIZE];
  struct shared_content *content;
};

struct shared_names {
  struct shared_name *items;
  size_t count, capacity;
};

/* A node's stale cache of a directory's names. */
struct shared_view {
  struct shared_names names;
  bool is_kept;
  int64_t since_ns;
};

struct shared_folder {
  char name[NAME_SIZE];
  bool is_retired;
  struct shared_names names;
  struct shared_view views[NODES_MAX];
};

struct shared_file {
  struct sim_world_node *node;
  struct shared_content *content;
};

enum request_kind {
  REQUEST_MAKE_DIRECTORY,
  REQUEST_RETIRE_DIRECTORY,
  REQUEST_LIST,
  REQUEST_READ,
  REQUEST_OPEN,
  REQUEST_PUT,
  REQUEST_RENAME,
  REQUEST_REMOVE,
  REQUEST_WRITE,
};
static const char *const request_names[] = {
    "make directory", "retire directory", "list", "read", "open", "put", "rename", "remove", "write"};

struct sim_shared_request {
  struct sim_shared_request *next;
  enum request_kind kind;
  enum shared_open how;
  struct shared_content *content; /* target of a write, or result of an open */
  char directory[NAME_SIZE], name[NAME_SIZE], to[NAME_SIZE];
  uint64_t offset;
  uint64_t made_at; /* transition */
  size_t most;
  struct bytes data;  /* data to write, or data that was read */
  struct bytes names; /* result of a listing; each name is NUL-terminated */
  bool is_done;       /* executed, but its callback has not run */
  int status;         /* valid once is_done is set */
  union {
    shared_done *done;
    shared_file_opened *opened;
    shared_listed *listed;
    shared_read *read;
  };
  void *owner;
};

struct shared_queue {
  struct sim_event event;
  struct sim_shared_request *first, **end; /* the first request is in progress */
  struct sim_store_faults faults;
  bool hangs; /* the first request is due but hangs */
};

struct sim_shared {
  struct shared_store store[NODES_MAX];
  struct shared_queue queues[NODES_MAX];
  struct shared_folder *folders;
  size_t count, capacity;
  struct random random;
};

/* ---- Names and contents ---- */

static void release_content(struct shared_content *content) {
  if (!content || --content->references > 0)
    return;
  bytes_free(&content->bytes);
  free(content);
}

static struct shared_name *find_name(const struct shared_names *names, const char *name) {
  for (size_t i = 0; i < names->count; i++)
    if (strcmp(names->items[i].name, name) == 0)
      return &names->items[i];
  return NULL;
}

/* Binds a name to `content`, taking over one reference. */
static void set_name(struct shared_names *names, const char *name, struct shared_content *content) {
  struct shared_name *there = find_name(names, name);
  if (there) {
    release_content(there->content);
    there->content = content;
    return;
  }
  ARRAY_MAKE_ROOM(names->items, names->count, names->capacity);
  there = &names->items[names->count++];
  snprintf(there->name, sizeof there->name, "%s", name);
  there->content = content;
}

static void drop_name(struct shared_names *names, struct shared_name *name) {
  release_content(name->content);
  *name = names->items[--names->count];
}

static void drop_names(struct shared_names *names) {
  for (size_t i = 0; i < names->count; i++)
    release_content(names->items[i].content);
  names->count = 0;
}

static struct shared_content *new_content(void) {
  struct shared_content *content = xcalloc(1, sizeof *content);
  content->references = 1;
  return content;
}

static struct shared_folder *find_folder(const struct sim_shared *shared, const char *name) {
  for (size_t i = 0; i < shared->count; i++)
    if (strcmp(shared->folders[i].name, name) == 0)
      return &shared->folders[i];
  return NULL;
}

static void write_bytes(struct shared_content *content, uint64_t offset, const void *data, size_t size) {
  struct bytes *bytes = &content->bytes;
  if (size == 0)
    return;
  if (offset + size > bytes->size) {
    const size_t more = (size_t)(offset + size - bytes->size);
    memset(bytes_reserve(bytes, more), 0, more);
    bytes->size += more;
  }
  memcpy(bytes->data + offset, data, size);
}

/* -- A node's view --------------------------------------------------------------------------------------- */

static const struct sim_store_faults *faults_of(const struct sim_world_node *node) {
  return &node->sim->shared->queues[node->number].faults;
}

static void copy_name(struct shared_names *to, const struct shared_name *name) {
  name->content->references++;
  set_name(to, name->name, name->content);
}

/* Returns the directory's names as the node sees them, or NULL if it does not exist. */
static const struct shared_names *visible_names(const struct sim_world_node *node,
                                                struct shared_folder *folder) {
  const int64_t now_ns = node->sim->now_ns, late_ns = faults_of(node)->late_ns;
  if (!folder)
    return NULL;
  struct shared_view *view = &folder->views[node->number];
  if (late_ns > 0 && view->is_kept && now_ns - view->since_ns <= late_ns)
    return &view->names;
  if (folder->is_retired)
    return NULL;
  if (late_ns == 0)
    return &folder->names;
  drop_names(&view->names);
  for (size_t i = 0; i < folder->names.count; i++)
    copy_name(&view->names, &folder->names.items[i]);
  view->is_kept = true;
  view->since_ns = now_ns;
  return &view->names;
}

static void forget_view(struct shared_view *view) {
  drop_names(&view->names);
  view->is_kept = false;
}

/* Updates the node's cached view, because a node sees its own changes immediately. */
static void see_own(const struct sim_world_node *node, struct shared_folder *folder, const char *name) {
  struct shared_view *view = &folder->views[node->number];
  if (folder->is_retired)
    forget_view(view);
  const struct shared_name *there = find_name(&folder->names, name);
  struct shared_name *seen = find_name(&view->names, name);
  if (view->is_kept && there)
    copy_name(&view->names, there);
  else if (seen)
    drop_name(&view->names, seen);
}

static void forget_views(struct sim_shared *shared, size_t node) {
  for (size_t i = 0; i < shared->count; i++)
    forget_view(&shared->folders[i].views[node]);
}

/* -- Executing requests ---------------------------------------------------------------------------------- */

static int make_folder(struct sim_shared *shared, const char *name) {
  if (find_folder(shared, name))
    return ERR_EXISTS;
  ARRAY_MAKE_ROOM(shared->folders, shared->count, shared->capacity);
  struct shared_folder *folder = &shared->folders[shared->count++];
  *folder = (struct shared_folder){0};
  snprintf(folder->name, sizeof folder->name, "%s", name);
  return 0;
}

static int retire_folder(struct shared_folder *folder) {
  drop_names(&folder->names);
  folder->is_retired = true;
  return 0;
}

static int open_file(struct shared_folder *folder, struct sim_shared_request *request,
                     const struct shared_name *there) {
  if (there && request->how == SHARED_NEW)
    return ERR_EXISTS;
  struct shared_content *content = there ? there->content : new_content();
  if (!there)
    set_name(&folder->names, request->name, content);
  if (request->how == SHARED_EMPTY)
    bytes_clear(&content->bytes);
  content->references++;
  request->content = content;
  return 0;
}

static int put_file(struct shared_folder *folder, const struct sim_shared_request *request,
                    const struct shared_name *there) {
  if (there)
    return ERR_EXISTS;
  struct shared_content *content = new_content();
  write_bytes(content, 0, request->data.data, request->data.size);
  set_name(&folder->names, request->name, content);
  return 0;
}

static int read_file(struct sim_shared_request *request, const struct shared_name *there) {
  if (!there)
    return ERR_NOT_FOUND;
  const struct bytes *bytes = &there->content->bytes;
  if (request->offset < bytes->size) {
    const size_t left = bytes->size - (size_t)request->offset;
    bytes_append(&request->data, bytes->data + request->offset, left < request->most ? left : request->most);
  }
  return 0;
}

static int rename_file(struct shared_folder *folder, const struct sim_shared_request *request,
                       struct shared_name *there) {
  if (!there)
    return ERR_NOT_FOUND;
  struct shared_content *content = there->content;
  content->references++;
  drop_name(&folder->names, there);
  set_name(&folder->names, request->to, content);
  return 0;
}

static int change_names(struct shared_folder *folder, struct sim_shared_request *request) {
  struct shared_name *there = find_name(&folder->names, request->name);
  switch (request->kind) {
  case REQUEST_RETIRE_DIRECTORY:
    return retire_folder(folder);
  case REQUEST_OPEN:
    return open_file(folder, request, there);
  case REQUEST_PUT:
    return put_file(folder, request, there);
  case REQUEST_RENAME:
    return rename_file(folder, request, there);
  default:
    if (there)
      drop_name(&folder->names, there);
    return there ? 0 : ERR_NOT_FOUND;
  }
}

static bool is_read(const struct sim_shared_request *request) {
  return request->kind == REQUEST_LIST || request->kind == REQUEST_READ;
}

static int serve_read(const struct shared_names *names, struct sim_shared_request *request) {
  if (!names)
    return ERR_NOT_FOUND;
  if (request->kind == REQUEST_READ)
    return read_file(request, find_name(names, request->name));
  for (size_t i = 0; i < names->count; i++)
    bytes_append(&request->names, names->items[i].name, strlen(names->items[i].name) + 1);
  return 0;
}

static int carry_out(const struct sim_world_node *node, struct sim_shared_request *request) {
  struct sim_shared *shared = node->sim->shared;
  if (request->kind == REQUEST_MAKE_DIRECTORY)
    return make_folder(shared, request->directory);
  if (request->kind == REQUEST_WRITE) {
    write_bytes(request->content, request->offset, request->data.data, request->data.size);
    return 0;
  }
  struct shared_folder *folder = find_folder(shared, request->directory);
  if (is_read(request))
    return serve_read(visible_names(node, folder), request);
  if (!folder || folder->is_retired)
    return ERR_NOT_FOUND;
  const int status = change_names(folder, request);
  if (status == 0) {
    see_own(node, folder, request->name);
    see_own(node, folder, request->to);
  }
  return status;
}

/* -- Failures -------------------------------------------------------------------------------------------- */

static bool needs_space(const struct sim_shared *shared, const struct sim_shared_request *request) {
  const struct shared_folder *folder = find_folder(shared, request->directory);
  if (request->kind == REQUEST_MAKE_DIRECTORY)
    return !folder;
  if (request->kind == REQUEST_OPEN)
    return folder && !find_name(&folder->names, request->name);
  return request->kind == REQUEST_PUT || request->kind == REQUEST_WRITE;
}

/* Executes an unacknowledged or failed request fully, partly or not at all. */
static void carry_out_perhaps(const struct sim_world_node *node, struct sim_shared_request *request) {
  struct random *random = &node->sim->shared->random;
  if (random_chance(random, 0.3))
    return;
  if (request->kind == REQUEST_WRITE)
    request->data.size = (size_t)random_below(random, request->data.size + 1);
  carry_out(node, request);
}

static void finish(struct sim_world_node *node, struct sim_shared_request *request) {
  const struct sim_store_faults *faults = faults_of(node);
  struct sim_shared *shared = node->sim->shared;
  if (request->is_done)
    return;
  request->is_done = true;
  if (faults->full && needs_space(shared, request)) {
    request->status = ERR_NO_SPACE;
  } else if ((faults->errors > 0 && !is_read(request) && random_chance(&shared->random, faults->errors)) ||
             sim_call_fails(node, CALL_COMMON, "a request to the shared store fails")) {
    carry_out_perhaps(node, request);
    request->status = ERR_IO;
  } else {
    request->status = carry_out(node, request);
  }
}

/* -- Completing requests --------------------------------------------------------------------------------- */

static void answer_list(const struct sim_shared_request *request, int status) {
  const char *at = (const char *)request->names.data;
  const char **names = xcalloc(request->names.size + 1, sizeof *names);
  size_t count = 0;
  for (size_t used = 0; used < request->names.size; used += strlen(at + used) + 1)
    names[count++] = at + used;
  request->listed(request->owner, status, names, count);
  free(names);
}

static void complete(struct sim_world_node *node, struct sim_shared_request *request, int status) {
  void *owner = request->owner;
  if (request->kind == REQUEST_LIST) {
    answer_list(request, status);
  } else if (request->kind == REQUEST_READ) {
    request->read(owner, status, request->data.data, request->data.size);
  } else if (request->kind == REQUEST_OPEN) {
    struct shared_file *file = status == 0 ? xmalloc(sizeof *file) : NULL;
    if (file) {
      *file = (struct shared_file){node, request->content};
      request->content = NULL; /* the handle takes over the reference */
    }
    request->opened(owner, status, file);
  } else {
    request->done(owner, status);
  }
  release_content(request->content);
  bytes_free(&request->data);
  bytes_free(&request->names);
  free(request);
}

/* ---- Time ---- */

static struct shared_queue *queue_of(const struct sim_world_node *node) {
  return &node->sim->shared->queues[node->number];
}

static struct sim_shared_request *pop_request(struct shared_queue *queue) {
  struct sim_shared_request *request = queue->first;
  queue->first = request->next;
  if (!queue->first)
    queue->end = &queue->first;
  return request;
}

static void start_first(struct sim_world_node *node) {
  struct shared_queue *queue = queue_of(node);
  const struct environment *environment = &node->sim->options.environment;
  uint64_t draw = random_next(&node->sim->shared->random);
  queue->event.incarnation = node->incarnation;
  sim_schedule(node->sim, &queue->event,
               node->sim->now_ns + TIMES * environment->disk_ns +
                   draw_up_to(&draw, TIMES * environment->disk_ns) + 2 * environment->delay_ns +
                   queue->faults.slower_ns);
}

/* Traces a request. Reads get the kind "disk", which sequence diagrams omit. */
static void trace_request(struct sim_world_node *node, const struct sim_shared_request *request,
                          const char *what) {
  if (sim_traced(node->sim))
    sim_trace(node->sim, is_read(request) ? "disk" : "store", (int)node->number, -1, 0,
              "%s %s%s%s%s%s, %zu bytes: %s", request_names[request->kind], request->directory,
              *request->name ? "/" : "", request->name, *request->to ? " to " : "", request->to,
              request->data.size, what);
}

static void first_ends(struct sim_event *event, bool happens) {
  if (!happens)
    return;
  struct sim_world_node *node = event->node;
  struct shared_queue *queue = queue_of(node);
  queue->hangs = queue->faults.hangs;
  if (queue->hangs) {
    if (random_chance(&node->sim->shared->random, 0.5))
      finish(node, queue->first);
    trace_request(node, queue->first, queue->first->is_done ? "done, but the response hangs" : "hangs");
    return;
  }
  struct sim_shared_request *request = pop_request(queue);
  finish(node, request);
  const int status = request->status;
  sim_fold(node->sim, checksum_fold((uint64_t)request->kind, request->data.data, request->data.size));
  trace_request(node, request, status == 0 ? "done" : error_name((enum error_code)status));
  if (queue->first)
    start_first(node);
  node->heard.store = request->made_at;
  complete(node, request, status);
}

void sim_set_store_faults(struct sim_world *world, size_t number, const struct sim_store_faults *faults) {
  struct sim_world_node *node = &world->nodes[number];
  if (!world->shared)
    return;
  struct shared_queue *queue = queue_of(node);
  queue->faults = *faults;
  if (faults->late_ns == 0)
    forget_views(world->shared, number);
  if (!queue->hangs || faults->hangs)
    return;
  queue->hangs = false;
  start_first(node);
}

void sim_shared_crash(struct sim_world_node *node) {
  struct sim_shared *shared = node->sim->shared;
  if (!shared)
    return;
  struct shared_queue *queue = queue_of(node);
  sim_cancel(node->sim, &queue->event);
  queue->hangs = false;
  if (!queue->first || queue->first->is_done || queue->first->kind == REQUEST_OPEN)
    return;
  carry_out_perhaps(node, queue->first);
  trace_request(node, queue->first, "a crash");
}

bool sim_shared_refuse_first(struct sim_world_node *node) {
  if (!node->sim->shared || !queue_of(node)->first)
    return false;
  complete(node, pop_request(queue_of(node)), ERR_IO);
  return true;
}

static void submit(struct sim_world_node *node, const struct sim_shared_request *original) {
  struct shared_queue *queue = queue_of(node);
  struct sim_shared_request *request = xmalloc(sizeof *request);
  *request = *original;
  request->made_at = node->sim->transitions;
  if (request->content)
    request->content->references++;
  const bool idle = !queue->first;
  *queue->end = request;
  queue->end = &request->next;
  if (idle && node->alive)
    start_first(node);
}

/* ---- The interface ---- */

static struct sim_shared_request new_request(enum request_kind kind, const char *directory, const char *name,
                                             void *owner) {
  struct sim_shared_request request = {.kind = kind, .owner = owner};
  snprintf(request.directory, sizeof request.directory, "%s", directory);
  snprintf(request.name, sizeof request.name, "%s", name);
  return request;
}

static struct bytes join(const struct iovec *vectors, size_t count) {
  struct bytes all = {0};
  for (size_t i = 0; i < count; i++)
    bytes_append(&all, vectors[i].iov_base, vectors[i].iov_len);
  return all;
}

static void make_directory(void *context, const char *directory, shared_done *done, void *owner) {
  struct sim_shared_request request = new_request(REQUEST_MAKE_DIRECTORY, directory, "", owner);
  request.done = done;
  submit(context, &request);
}

static void retire_directory(void *context, const char *directory, shared_done *done, void *owner) {
  struct sim_shared_request request = new_request(REQUEST_RETIRE_DIRECTORY, directory, "", owner);
  request.done = done;
  submit(context, &request);
}

static void list(void *context, const char *directory, shared_listed *done, void *owner) {
  struct sim_shared_request request = new_request(REQUEST_LIST, directory, "", owner);
  request.listed = done;
  submit(context, &request);
}

static void read_some(void *context, const char *directory, const char *name, uint64_t offset, size_t most,
                      shared_read *done, void *owner) {
  struct sim_shared_request request = new_request(REQUEST_READ, directory, name, owner);
  request.offset = offset;
  request.most = most;
  request.read = done;
  submit(context, &request);
}

static void open_named(void *context, const char *directory, const char *name, enum shared_open how,
                       shared_file_opened *done, void *owner) {
  struct sim_shared_request request = new_request(REQUEST_OPEN, directory, name, owner);
  request.how = how;
  request.opened = done;
  submit(context, &request);
}

static void put(void *context, const char *directory, const char *name, const struct iovec *vectors,
                size_t vector_count, shared_done *done, void *owner) {
  struct sim_shared_request request = new_request(REQUEST_PUT, directory, name, owner);
  request.data = join(vectors, vector_count);
  request.done = done;
  submit(context, &request);
}

static void rename_named(void *context, const char *directory, const char *from, const char *to,
                         shared_done *done, void *owner) {
  struct sim_shared_request request = new_request(REQUEST_RENAME, directory, from, owner);
  snprintf(request.to, sizeof request.to, "%s", to);
  request.done = done;
  submit(context, &request);
}

static void remove_named(void *context, const char *directory, const char *name, shared_done *done,
                         void *owner) {
  struct sim_shared_request request = new_request(REQUEST_REMOVE, directory, name, owner);
  request.done = done;
  submit(context, &request);
}

static void write_some(struct shared_file *file, uint64_t offset, const struct iovec *vectors,
                       size_t vector_count, shared_done *done, void *owner) {
  sim_step(file->node, STEP_APPEND);
  submit(file->node, &(struct sim_shared_request){.kind = REQUEST_WRITE,
                                                  .content = file->content,
                                                  .offset = offset,
                                                  .data = join(vectors, vector_count),
                                                  .done = done,
                                                  .owner = owner});
}

static void close_file(struct shared_file *file) {
  release_content(file->content);
  free(file);
}

void sim_shared_open(struct sim_world *world) {
  struct sim_shared *shared = xcalloc(1, sizeof *shared);
  sim_stream(world, "shared", 0, &shared->random);
  for (size_t i = 0; i < world->node_count; i++) {
    struct sim_world_node *node = &world->nodes[i];
    shared->queues[i] = (struct shared_queue){.event = {.kind = EVENT_STORE, .run = first_ends, .node = node},
                                              .end = &shared->queues[i].first};
    shared->store[i] =
        (struct shared_store){node, make_directory, retire_directory, list,       read_some, open_named,
                              put,  rename_named,   remove_named,     write_some, close_file};
    node->interface.shared_store = &shared->store[i];
  }
  world->shared = shared;
}

void sim_shared_free(struct sim_world *world) {
  struct sim_shared *shared = world->shared;
  if (!shared)
    return;
  for (size_t i = 0; i < shared->count; i++) {
    struct shared_folder *folder = &shared->folders[i];
    retire_folder(folder);
    free(folder->names.items);
    for (size_t node = 0; node < NODES_MAX; node++) {
      forget_view(&folder->views[node]);
      free(folder->views[node].names.items);
    }
  }
  free(shared->folders);
  free(shared);
}
