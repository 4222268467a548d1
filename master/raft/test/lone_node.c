#include "lone_node.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

struct lone_node lone;

struct timer {
  void (*fired)(void *owner); /* NULL: free */
  void *owner;
  int64_t at_ns; /* INT64_MAX: not set */
};

/* A callback that is to come; one of its functions is set. */
struct call {
  const bool *waits;
  void *owner;
  int status;
  void (*run)(void *owner);
  void (*done)(void *owner, int status);
  void (*created)(void *owner, int status, struct disk_file *file);
  void (*opened)(void *owner, struct snapshot *snapshot, const struct error *error);
  snapshot_read_done *read;
  snapshot_receive_done *received;
  void *made;
  struct snapshot_range missing;
};

struct disk_file {
  struct bytes *content;
};

struct snapshot {
  uint64_t index, term;
};

static struct {
  struct timer timers[8];
  struct call calls[4096];
  size_t call_count, held; /* files, timers and snapshots that are not given back */
  void (*receive)(void *owner, uint64_t peer, const void *frame, size_t size);
  void *receiver;
  uint64_t stored[4], incoming_index, incoming_term;
  bool unacknowledged[4];
  struct bytes transcript;
} own;

static const struct error broken = {ERR_IO, "it is broken"};

/* -- the transcript -- */

__attribute__((format(printf, 1, 2))) static void tell(const char *format, ...) {
  char line[600];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(line, sizeof line, format, arguments);
  va_end(arguments);
  bytes_append(&own.transcript, line, strlen(line));
  bytes_append_u8(&own.transcript, '\n');
}

const char *lone_transcript(void) {
  *(char *)bytes_reserve(&own.transcript, 1) = '\0';
  return (const char *)own.transcript.data;
}

size_t lone_count(const char *text) {
  size_t count = 0;
  for (const char *at = lone_transcript(); (at = strstr(at, text)); at++)
    count++;
  return count;
}

void lone_forget(void) {
  bytes_clear(&own.transcript);
}

static void logged(void *context, enum log_level level, const char *text) {
  (void)context;
  if (level >= LOG_LEVEL_WARN)
    tell("warns: %s", text);
  else if (strstr(text, "installed"))
    tell("says: %s", text);
}

void lone_changed(void *context, int status, const struct error *error) {
  (void)context;
  tell("changed %s: %s",
       status == 0                 ? "ok"
       : status == ERR_TIMEOUT     ? "timeout"
       : status == ERR_UNAVAILABLE ? "unknown"
       : status == ERR_NOT_PRIMARY ? "not-primary"
                                   : "otherwise",
       error->message);
}

void lone_confirmed(void *context, int status, uint64_t read_index) {
  (void)context;
  if (status == 0)
    tell("confirmed %" PRIu64, read_index);
  else
    tell("unconfirmed");
}

/* -- time -- */

static void later(struct call call) {
  assert(own.call_count < ARRAY_SIZE(own.calls));
  own.calls[own.call_count++] = call;
}

static bool make_next_call(void) {
  size_t at = 0;
  while (at < own.call_count && own.calls[at].waits && *own.calls[at].waits)
    at++;
  if (at == own.call_count)
    return false;
  const struct call call = own.calls[at];
  const struct error *error = call.status != 0 ? &broken : NULL;
  memmove(own.calls + at, own.calls + at + 1, (--own.call_count - at) * sizeof call);
  if (call.run)
    call.run(call.owner);
  else if (call.done)
    call.done(call.owner, call.status);
  else if (call.created)
    call.created(call.owner, call.status, call.made);
  else if (call.opened)
    call.opened(call.owner, call.made, error);
  else if (call.read)
    call.read(call.owner, call.status, error);
  else
    call.received(call.owner, call.status, &call.missing, error);
  return true;
}

static bool acknowledge_next(void) {
  for (uint64_t peer = 0; peer < ARRAY_SIZE(own.stored); peer++)
    if (own.unacknowledged[peer] && own.receive) {
      own.unacknowledged[peer] = false;
      lone_hear_result(peer, 0, own.stored[peer]);
      return true;
    }
  return false;
}

void lone_run(int64_t ms) {
  for (const int64_t end_ns = lone.now_ns + ms * NS_PER_MS;;) {
    while (make_next_call() || acknowledge_next())
      continue;
    struct timer *next = NULL;
    for (struct timer *timer = own.timers; timer < own.timers + ARRAY_SIZE(own.timers); timer++)
      if (timer->fired && timer->at_ns <= (next ? next->at_ns : end_ns))
        next = timer;
    if (!next) {
      lone.now_ns = end_ns;
      return;
    }
    lone.now_ns = next->at_ns > lone.now_ns ? next->at_ns : lone.now_ns;
    next->at_ns = INT64_MAX;
    next->fired(next->owner);
  }
}

static int64_t now_ns(void *context) {
  (void)context;
  return lone.now_ns;
}

static uint64_t draw(void *context) {
  (void)context;
  return 400;
}

static struct timer *timer_new(void *context, void (*fired)(void *owner), void *owner) {
  (void)context;
  struct timer *timer = own.timers;
  while (timer->fired)
    timer++;
  *timer = (struct timer){fired, owner, INT64_MAX};
  own.held++;
  return timer;
}

static void timer_set(struct timer *timer, int64_t at_ns) {
  lone.timers_set++;
  timer->at_ns = at_ns;
}

static void timer_clear(struct timer *timer) {
  timer->at_ns = INT64_MAX;
}

static void timer_free(struct timer *timer) {
  timer->fired = NULL;
  own.held--;
}

static void defer(void *context, void (*run)(void *owner), void *owner) {
  (void)context;
  lone.turns++;
  later((struct call){.run = run, .owner = owner});
}

/* -- the disk -- */

struct bytes *lone_file(const char *name) {
  struct lone_file *unused = NULL;
  for (struct lone_file *file = lone.files; file < lone.files + ARRAY_SIZE(lone.files); file++) {
    if (strcmp(file->name, name) == 0)
      return &file->content;
    unused = unused || file->name[0] ? unused : file;
  }
  assert(unused);
  snprintf(unused->name, sizeof unused->name, "%s", name);
  return &unused->content;
}

static int disk_status(struct error *error) {
  if (++lone.disk_calls != lone.failing_disk_call && !lone.disk_fails)
    return 0;
  return error_set(error, (enum error_code)lone.disk_status, "the disk is broken");
}

static void put(struct bytes *content, uint64_t offset, const void *data, uint64_t size) {
  while (content->size < offset + size)
    bytes_append_u8(content, 0);
  for (uint64_t i = 0; i < size; i++)
    content->data[offset + i] = data ? ((const unsigned char *)data)[i] : 0;
}

static struct disk_file *handle_of(const char *name) {
  struct disk_file *file = xmalloc(sizeof *file);
  file->content = lone_file(name);
  own.held++;
  return file;
}

static int disk_list(void *context, char ***names, size_t *count, struct error *error) {
  (void)context;
  if (disk_status(error) != 0)
    return lone.disk_status;
  *names = xcalloc(ARRAY_SIZE(lone.files), sizeof **names);
  *count = 0;
  for (size_t i = ARRAY_SIZE(lone.files); i-- > 0;)
    if (lone.files[i].name[0])
      (*names)[(*count)++] = xstrdup(lone.files[i].name);
  return 0;
}

static int disk_read(void *context, const char *name, struct bytes *content, struct error *error) {
  (void)context;
  const int status = disk_status(error);
  if (status == 0)
    bytes_append(content, lone_file(name)->data, lone_file(name)->size);
  return status;
}

static int disk_open(void *context, const char *name, struct disk_file **file, struct error *error) {
  (void)context;
  const int status = disk_status(error);
  if (status == 0)
    *file = handle_of(name);
  return status;
}

static int disk_settle(struct disk_file *file, uint64_t offset, const void *data, uint64_t size,
                       struct error *error) {
  const int status = disk_status(error);
  if (status == 0)
    put(file->content, offset, data, size);
  return status;
}

static void disk_create(void *context, const char *name, uint64_t reserve,
                        void (*done)(void *owner, int status, struct disk_file *file), void *owner) {
  (void)context;
  const int status = disk_status(NULL) ?: lone.no_new_files ? ERR_NO_SPACE : 0;
  struct disk_file *file = status == 0 ? handle_of(name) : NULL;
  if (file) {
    cr_assert_eq(file->content->size, 0, "%s is there already", name);
    put(file->content, 0, NULL, reserve);
  }
  later((struct call){&lone.disk_waits, owner, status, .created = done, .made = file});
}

static void disk_write(struct disk_file *file, uint64_t offset, const struct iovec *vectors, size_t count,
                       void (*done)(void *owner, int status), void *owner) {
  const int status = disk_status(NULL);
  struct bytes written = {0};
  struct raft_write write;
  for (size_t i = 0; i < count; i++)
    bytes_append(&written, vectors[i].iov_base, vectors[i].iov_len);
  cr_assert(raft_write_read(CONTAINER_OF(file->content, struct lone_file, content)->name, &written, &write));
  tell("writes%s%s%s term %" PRIu64 ", vote %" PRIu64 ", entries %" PRIu64 " to %" PRIu64,
       write.opens ? " opening" : "", write.resets ? " reset" : "", write.change ? " change" : "", write.term,
       write.vote, write.first, write.last);
  if (status == 0)
    put(file->content, offset, written.data, written.size);
  bytes_free(&written);
  later((struct call){&lone.disk_waits, owner, status, .done = done});
}

static void disk_fetch(struct disk_file *file, uint64_t offset, void *buffer, size_t size,
                       void (*done)(void *owner, int status), void *owner) {
  assert(offset + size <= file->content->size);
  memcpy(buffer, file->content->data + offset, size);
  lone.fetched = size;
  tell("fetches");
  later((struct call){&lone.disk_waits, owner, disk_status(NULL), .done = done});
}

static void disk_remove(void *context, const char *name) {
  (void)context;
  struct lone_file *file = CONTAINER_OF(lone_file(name), struct lone_file, content);
  tell("removes %s", name);
  bytes_free(&file->content);
  *file = (struct lone_file){0};
}

static void disk_close(struct disk_file *file) {
  free(file);
  own.held--;
}

/* -- peers -- */

static void send_frame(void *context, uint64_t peer, const struct iovec *vectors, size_t count) {
  (void)context;
  struct bytes frame = {0};
  struct wire_scratch scratch = {0};
  struct wire_message message;
  char words[200];
  for (size_t i = 0; i < count; i++)
    bytes_append(&frame, vectors[i].iov_base, vectors[i].iov_len);
  if (wire_decode(frame.data, frame.size, LONE_CLUSTER, &scratch, &message) != 0 || message.sender != 1)
    cr_assert_fail("a frame that no peer takes, after:\n%s", lone_transcript());
  raft_frame_print(frame.data, frame.size, words, sizeof words);
  tell("to %" PRIu64 ": %s", peer, words);
  const struct raft_append_entries *append = &message.raft.append_entries;
  if (message.type == WIRE_APPEND && append->n_entries > 0)
    batch_drop(message.entries[0].batch);
  if (message.type == WIRE_APPEND && peer < ARRAY_SIZE(own.stored) && lone.acknowledging >> peer & 1) {
    own.stored[peer] = append->prev_log_index + append->n_entries;
    own.unacknowledged[peer] = true;
  }
  if (message.type == WIRE_MANIFEST)
    lone.transfer = message.manifest.transfer;
  if (message.type == WIRE_TERM_QUERY || message.type == WIRE_READ_QUERY)
    lone.round = message.type == WIRE_TERM_QUERY ? message.query.round : message.read.round;
  wire_release(&message);
  wire_scratch_free(&scratch);
  bytes_free(&frame);
}

static void meet(void *context, uint64_t peer, const char *address) {
  (void)context;
  tell("knows %" PRIu64 " at %s", peer, address ? address : "no address");
}

static bool peer_ready(void *context, uint64_t peer) {
  (void)context;
  return peer != lone.unready_peer;
}

static void receive(void *context,
                    void (*received)(void *owner, uint64_t peer, const void *frame, size_t size),
                    void *owner) {
  (void)context;
  own.receive = received;
  own.receiver = owner;
}

void lone_hear_bytes(uint64_t peer, const struct bytes *frame) {
  own.receive(own.receiver, peer, frame->data, frame->size);
  while (make_next_call())
    continue;
}

static void hear(uint64_t peer, struct wire_message message, struct wal_entry *const *entries) {
  struct bytes frame = {0};
  message.sender = message.sender ? message.sender : peer;
  wire_encode(&frame, LONE_CLUSTER, &message, entries);
  for (unsigned i = 0; entries && i < message.raft.append_entries.n_entries; i++)
    bytes_append(&frame, entries[i]->data, entries[i]->size);
  if (message.type == WIRE_PIECE)
    bytes_append(&frame, message.piece.data, message.piece.size);
  lone_hear_bytes(peer, &frame);
  bytes_free(&frame);
}

void lone_hear(uint64_t peer, struct wire_message message) {
  hear(peer, message, NULL);
}

struct bytes lone_members(int own_role) {
  struct raft_configuration configuration;
  struct raft_buffer buffer;
  struct bytes encoded = {0};
  raft_configuration_init(&configuration);
  for (raft_id id = 1; id <= 3; id++)
    raft_configuration_add(&configuration, id, (char[]){(char)('0' + id), 0},
                           id == 1 ? own_role : RAFT_VOTER);
  raft_configuration_encode(&configuration, &buffer);
  bytes_append(&encoded, buffer.base, buffer.len);
  raft_free(buffer.base);
  raft_configuration_close(&configuration);
  return encoded;
}

void lone_hear_append(uint64_t peer, struct raft_append_entries append, const char *terms) {
  struct wal_entry entries[16], *pointers[16];
  struct bytes members[] = {lone_members(RAFT_VOTER), lone_members(RAFT_STANDBY)};
  for (append.n_entries = 0; *terms; append.n_entries++) {
    const bool change = *terms == 'v' || *terms == 's';
    const struct text data = change ? text_of_bytes(&members[*terms++ == 's']) : text_of("command");
    pointers[append.n_entries] = &entries[append.n_entries];
    entries[append.n_entries] = (struct wal_entry){.term = (uint64_t)(*terms++ - '0'),
                                                   .checksum = checksum(data.data, data.size),
                                                   .size = (uint32_t)data.size,
                                                   .type = change ? RAFT_CHANGE : RAFT_COMMAND,
                                                   .data = (const unsigned char *)data.data};
  }
  hear(peer, (struct wire_message){WIRE_APPEND, .raft.append_entries = append}, pointers);
  bytes_free(&members[0]);
  bytes_free(&members[1]);
}

void lone_hear_result(uint64_t peer, uint64_t rejected, uint64_t last) {
  struct wire_message message = {WIRE_APPEND_RESULT};
  message.raft.append_entries_result = (struct raft_append_entries_result){
      .term = LONE(status).term, .rejected = rejected, .last_log_index = last, .capacity = UINT16_MAX};
  lone_hear(peer, message);
}

/* -- the state machine -- */

static int state_status(const char *call) {
  tell("%s", call);
  lone.state_waits |= lone.waiting_state_call && strcmp(call, lone.waiting_state_call) == 0;
  return lone.failing_state_call && strcmp(call, lone.failing_state_call) == 0 ? ERR_IO : 0;
}

static void durable(void *context, uint64_t *index, uint64_t *term) {
  (void)context;
  lone.state_asked++;
  *index = lone.durable;
  *term = lone.durable_term;
}

static bool is_full(void *context) {
  (void)context;
  lone.state_asked++;
  return lone.state_is_full;
}

static void committed(void *context, uint64_t index, uint64_t term, const void *data, size_t size,
                      void *token) {
  (void)context;
  (void)data;
  assert(index == lone.applied + 1);
  lone.applied = index;
  lone.applied_term = term;
  tell("applies %" PRIu64 "/%" PRIu64 ", %zu bytes%s", index, term, size, token ? ", its own" : "");
}

static void role(void *context, enum journal_role now, uint64_t term, uint64_t leader) {
  (void)context;
  tell("%s of term %" PRIu64 ", leader %" PRIu64, now == JOURNAL_LEADER ? "leader" : "follower", term,
       leader);
}

static void snapshot_open(void *context,
                          void (*done)(void *owner, struct snapshot *snapshot, const struct error *error),
                          void *owner) {
  (void)context;
  const int status = state_status("snapshot_open");
  struct snapshot *snapshot = NULL;
  if (status == 0) {
    snapshot = xmalloc(sizeof *snapshot);
    *snapshot = (struct snapshot){lone.applied, lone.applied_term};
    own.held++;
  }
  later((struct call){&lone.state_waits, owner, status, .opened = done, .made = snapshot});
}

static void snapshot_describe(struct snapshot *snapshot, uint64_t *index, uint64_t *term,
                              const struct snapshot_file **files, size_t *count) {
  *index = snapshot->index;
  *term = snapshot->term;
  *files = lone.snapshot_files;
  *count = LONE_FILES;
}

static void snapshot_read(struct snapshot *snapshot, size_t file, uint64_t offset, void *buffer, size_t size,
                          snapshot_read_done *done, void *owner) {
  assert(snapshot && file < LONE_FILES && size > 0 && offset + size <= lone.snapshot_files[file].size);
  memset(buffer, 's', size);
  later((struct call){&lone.state_waits, owner, state_status("snapshot_read"), .read = done});
}

static void snapshot_close(struct snapshot *snapshot) {
  tell("snapshot_close");
  free(snapshot);
  own.held--;
}

static void make_durable(void *context) {
  (void)context;
  tell("make_durable");
}

/* All before that place is there. */
static void answer_reception(const char *call, uint64_t file, uint64_t offset, snapshot_receive_done *done,
                             void *owner) {
  for (; file < LONE_FILES && offset == lone.snapshot_files[file].size; offset = 0)
    file++;
  later((struct call){&lone.state_waits, owner, state_status(call), .received = done,
                      .missing = {file, offset, LONE_FILES}});
}

static void receive_begin(void *context, uint64_t index, uint64_t term, const struct snapshot_file *files,
                          size_t count, snapshot_receive_done *done, void *owner) {
  (void)context;
  assert(count == LONE_FILES && memcmp(files, lone.snapshot_files, sizeof lone.snapshot_files) == 0);
  own.incoming_index = index;
  own.incoming_term = term;
  answer_reception("receive_begin", 0, 0, done, owner);
}

static void receive_write(void *context, uint64_t file, uint64_t offset, const void *data, size_t size,
                          snapshot_receive_done *done, void *owner) {
  (void)context;
  (void)data;
  answer_reception("receive_write", file, offset + size, done, owner);
}

static void receive_prepare(void *context, snapshot_receive_done *done, void *owner) {
  (void)context;
  answer_reception("receive_prepare", LONE_FILES, 0, done, owner);
}

static int receive_install(void *context, struct error *error) {
  (void)context;
  *error = broken;
  if (state_status("receive_install") != 0)
    return ERR_IO;
  lone.applied = lone.durable = own.incoming_index;
  lone.applied_term = lone.durable_term = own.incoming_term;
  return 0;
}

static void receive_forget(void *context, uint64_t index) {
  (void)context;
  tell("receive_forget %" PRIu64, index);
}

static void fatal(void *context, const struct error *error) {
  (void)context;
  tell("fatal: %s", error->message);
}

/* -- the node -- */

void lone_new(void) {
  static const uint64_t members[] = {3, 1, 2};
  static const struct log_sink sink = {.write = logged};
  lone = (struct lone_node){.options = {.id = 1,
                                        .members = members,
                                        .member_count = 3,
                                        .cluster = LONE_CLUSTER,
                                        .segment_size = LONE_SEGMENT_SIZE,
                                        .piece_size = LONE_PIECE_SIZE,
                                        .limits = &lone.limits},
                            .limits = *master_limits(NULL),
                            .now_ns = 100 * NS_PER_S,
                            .snapshot_files = {{"a"}, {"b", 25}, {"c"}, {"d", 10}},
                            .disk_status = ERR_IO};
  log_divert(&sink);
}

const struct world lone_world = {
    .now_ns = now_ns,
    .wall_ns = now_ns,
    .random = draw,
    .timer_new = timer_new,
    .timer_set = timer_set,
    .timer_clear = timer_clear,
    .timer_free = timer_free,
    .defer = defer,
    .disk_list = disk_list,
    .disk_read = disk_read,
    .disk_open = disk_open,
    .disk_settle = disk_settle,
    .disk_create = disk_create,
    .disk_write = disk_write,
    .disk_fetch = disk_fetch,
    .disk_remove = disk_remove,
    .disk_close = disk_close,
    .send = send_frame,
    .meet = meet,
    .peer_ready = peer_ready,
    .receive = receive,
};

int lone_try_start(void) {
  static const struct state_machine machine = {.durable = durable,
                                               .committed = committed,
                                               .is_full = is_full,
                                               .role = role,
                                               .snapshot_open = snapshot_open,
                                               .snapshot_describe = snapshot_describe,
                                               .snapshot_read = snapshot_read,
                                               .snapshot_close = snapshot_close,
                                               .make_durable = make_durable,
                                               .receive_begin = receive_begin,
                                               .receive_write = receive_write,
                                               .receive_prepare = receive_prepare,
                                               .receive_install = receive_install,
                                               .receive_forget = receive_forget,
                                               .fatal = fatal};
  struct error error;
  lone.applied = lone.durable;
  lone.journal = raft_journal_new(&lone.options, &lone_world, &machine);
  const int status = LONE(start, &error);
  if (status != 0) {
    tell("refuses: %s", error.message);
    lone_stop();
  }
  lone_run(0);
  return status;
}

void lone_start(void) {
  const int status = lone_try_start();
  cr_assert_eq(status, 0, "%s", lone_transcript());
}

static void closed(void *context) {
  (void)context;
  lone.journal = NULL;
}

void lone_stop(void) {
  LONE(close, closed, NULL);
  lone_run(1000);
  lone.disk_waits = lone.state_waits = false;
  lone_run(0);
  cr_assert(!lone.journal && !own.receive, "it has not ended:\n%s", lone_transcript());
}

void lone_free(void) {
  if (lone.journal)
    lone_stop();
  cr_assert_eq(own.held, 0, "not all was given back:\n%s", lone_transcript());
  for (size_t i = 0; i < ARRAY_SIZE(lone.files); i++)
    bytes_free(&lone.files[i].content);
  bytes_free(&own.transcript);
}

void lone_elect(void) {
  const uint64_t term = LONE(status).term + 1;
  lone_forget();
  for (int waited = 0; lone_count("to 2: pre-vote") == 0; waited++) {
    cr_assert_leq(waited, 600);
    lone_run(1);
  }
  for (int pre_vote = 1; pre_vote >= 0; pre_vote--)
    lone_hear(2, (struct wire_message){
                     WIRE_VOTE_RESULT,
                     .raft.request_vote_result = {
                         .term = term, .vote_granted = true, .pre_vote = pre_vote, .capacity = UINT16_MAX}});
  lone_run(0);
  cr_assert_eq(LONE(status).role, JOURNAL_LEADER, "%s", lone_transcript());
}

void lone_append(unsigned count, size_t size) {
  static const unsigned char data[1000];
  for (; count > 0; count--) {
    cr_assert_eq(LONE(append, data, size, &lone), 0);
    lone_run(0);
  }
}

void lone_make_durable(void) {
  lone.durable = lone.applied;
  lone.durable_term = lone.applied_term;
  LONE(durable_moved);
  lone_run(0);
}
