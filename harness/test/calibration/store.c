/* store.c: a server for every model, in which n1 holds all data.
 *
 * An object is a list of values: a register has at most one, and a lock holds the id of its owner. n1
 * executes one call at a time, and makes the effect durable before it applies it. Further nodes have no data.
 * They forward calls to n1, refuse them (FOLLOWERS=refuse), or also cache reads under a lease
 * (FOLLOWERS=lease). */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/test/calibration/calibration.h"

#define LEASE_MS 3
/* BUG=forget-old-keys keeps the keys of this many last records, which include all keys that are in use. */
#define RECENT_RECORDS 40
#define OLD_KEY_MS 2000
#define ABORT_MS 3500
#define FAULTY_CALL 20 /* Number of the call that triggers BUG=crash and BUG=log-error. */

enum effect { EFFECT_SET = 1, EFFECT_CLEAR, EFFECT_APPEND, EFFECT_REMOVE };

struct object {
  uint64_t key;
  struct bytes values;
  size_t last_record;   /* Number of the last record for this key. */
  int64_t lease_end_ns; /* On a follower, the time until which the cached `values` are valid. */
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct hash_table objects;
static size_t record_count;
static bool restarted;
static struct sockaddr_in leader;
static _Thread_local int leader_connection = -1;

static struct object *object_of(uint64_t key) {
  return hash_table_add(&objects, sizeof(struct object), key);
}

static size_t count_of(const struct object *object) {
  return object->values.size / sizeof(uint64_t);
}

static uint64_t value_at(const struct object *object, size_t index) {
  return le64_load(object->values.data + index * sizeof(uint64_t));
}

/* Returns the index of `value` in the object, or count_of(object) if it is absent. */
static size_t index_of(const struct object *object, uint64_t value) {
  size_t index = 0;
  while (index < count_of(object) && value_at(object, index) != value)
    index++;
  return index;
}

static bool contains(const struct object *object, uint64_t value) {
  return index_of(object, value) < count_of(object);
}

static void apply(const struct record *record) {
  struct object *object = object_of(record->key);
  object->last_record = ++record_count;
  if (record->tag == EFFECT_SET || record->tag == EFFECT_CLEAR)
    bytes_clear(&object->values);
  if (record->tag == EFFECT_SET || record->tag == EFFECT_APPEND)
    bytes_append_le64(&object->values, record->value);
  if (record->tag == EFFECT_REMOVE && contains(object, record->value)) {
    const size_t size = sizeof(uint64_t), at = index_of(object, record->value) * size;
    object->values.size -= size;
    memmove(object->values.data + at, object->values.data + at + size, object->values.size - at);
  }
}

/* Loses the last two records of the log. The very last one may not have been acknowledged. */
static void apply_late(const struct record *record) {
  static struct record pending[2];
  if (pending[0].tag != 0)
    apply(&pending[0]);
  pending[0] = pending[1];
  pending[1] = *record;
}

/* ---- The leader ---- */

static enum status commit(enum effect effect, uint64_t key, uint64_t value) {
  static unsigned commits;
  const struct record record = {.key = key, .value = value, .tag = effect};
  commits++;
  if ((has_bug("refuse-writes") && commits > 3) || (has_bug("read-only") && restarted))
    return STATUS_REFUSED;
  if (has_bug("drop-items") && effect == EFFECT_APPEND && commits % 5 == 0)
    return STATUS_OK;
  /* The caller holds the mutex, so no lease begins while the existing ones expire. */
  if (setting_is("FOLLOWERS", "lease"))
    sleep_ms(LEASE_MS + 1);
  if (effect != EFFECT_REMOVE || !setting_is("DELIVERY", "at-least-once"))
    storage_append(record);
  apply(&record);
  return STATUS_OK;
}

static enum status take(const struct object *object, struct bytes *values) {
  const size_t count = count_of(object);
  if (count == 0)
    return STATUS_EMPTY;
  size_t index = 0;
  if (setting_is("MODEL", "stack"))
    index = count - 1;
  else if (setting_is("MODEL", "unordered-queue"))
    index = count / 2;
  const uint64_t value = value_at(object, index);
  bytes_append_le64(values, value);
  return commit(EFFECT_REMOVE, object->key, value);
}

/* A lock belongs to a connection and ends with it, so locks are not logged. */
static uint64_t lock_owner(void) {
  return (uint64_t)gettid();
}

static enum status execute(const struct call *call, struct bytes *values) {
  struct object *object = object_of(call->key);
  const bool has_versions = setting_is("MODEL", "versioned-key-value"); /* The list then has every version. */
  switch (call->function) {
  case CALL_READ:
    bytes_append(values, object->values.data, object->values.size);
    return STATUS_OK;
  case CALL_CONTAINS:
    if (contains(object, call->value))
      bytes_append_le64(values, call->value);
    return STATUS_OK;
  case CALL_DIGEST:
    bytes_append_le64(values, record_count);
    return STATUS_OK;
  case CALL_WRITE:
    return commit(has_versions ? EFFECT_APPEND : EFFECT_SET, call->key, call->value);
  case CALL_CAS:
    if (has_versions)
      return count_of(object) == call->expected ? commit(EFFECT_APPEND, call->key, call->value)
                                                : STATUS_MISMATCH;
    return contains(object, call->expected) ? commit(EFFECT_SET, call->key, call->value) : STATUS_MISMATCH;
  case CALL_DELETE:
    return commit(EFFECT_CLEAR, call->key, 0);
  case CALL_APPEND:
    return commit(EFFECT_APPEND, call->key, call->value);
  case CALL_TAKE:
    return take(object, values);
  case CALL_ACQUIRE:
    if (count_of(object) > 0)
      return STATUS_HELD;
    bytes_append_le64(&object->values, lock_owner());
    return STATUS_OK;
  case CALL_RELEASE:
    if (!contains(object, lock_owner()))
      return STATUS_HELD;
    bytes_clear(&object->values);
    return STATUS_OK;
  default:
    return STATUS_REFUSED;
  }
}

static enum status lead(const struct call *call, struct bytes *values) {
  static unsigned calls;
  wait_briefly();
  pthread_mutex_lock(&mutex);
  if (++calls == FAULTY_CALL && !restarted) {
    if (has_bug("crash"))
      abort();
    fprintf(stderr, "%s: the index does not match the log\n", has_bug("log-error") ? "PANIC" : "no PANIC");
  }
  const enum status status = execute(call, values);
  pthread_mutex_unlock(&mutex);
  return status;
}

static void release_locks(void) {
  if (!setting_is("MODEL", "lock"))
    return;
  pthread_mutex_lock(&mutex);
  for (size_t i = 0; i < hash_table_places(&objects); i++) {
    struct object *object = hash_table_at(&objects, sizeof *object, i);
    if (object && contains(object, lock_owner()))
      bytes_clear(&object->values);
  }
  pthread_mutex_unlock(&mutex);
}

static void forget_old_keys(void) {
  for (size_t i = 0; i < hash_table_places(&objects); i++) {
    struct object *object = hash_table_at(&objects, sizeof *object, i);
    if (object && object->last_record + RECENT_RECORDS <= record_count)
      bytes_clear(&object->values);
  }
}

/* ---- Followers ---- */

static int64_t lease_clock_ns(void) {
  return has_bug("wall-clock-lease") ? time_wall_ns() : time_monotonic_ns();
}

/* The lease counts from before the request, so it ends before any write that the leader begins later. */
static enum status read_with_lease(const struct call *call, struct bytes *values) {
  const int64_t now_ns = lease_clock_ns();
  pthread_mutex_lock(&mutex);
  struct object *object = object_of(call->key);
  const bool cached = now_ns < object->lease_end_ns;
  if (cached)
    bytes_append(values, object->values.data, object->values.size);
  pthread_mutex_unlock(&mutex);
  if (cached)
    return STATUS_OK;

  const enum status status = call_node(&leader_connection, &leader, call, values);
  if (status != STATUS_OK)
    return status;
  pthread_mutex_lock(&mutex);
  object = object_of(call->key);
  bytes_clear(&object->values);
  bytes_append(&object->values, values->data, values->size);
  object->lease_end_ns = now_ns + LEASE_MS * NS_PER_MS;
  pthread_mutex_unlock(&mutex);
  return STATUS_OK;
}

static void hang_if_restarted(const char *bug) {
  while (restarted && has_bug(bug))
    pause();
}

/* Returns true if this is n2, it has served for OLD_KEY_MS, and the key is in the first working set. If
 * working sets are short, that happens only in the final read. */
static bool is_old_at_n2(uint64_t key) {
  static int64_t first_call_ns;
  const int64_t now_ns = time_monotonic_ns();
  pthread_mutex_lock(&mutex);
  if (first_call_ns == 0)
    first_call_ns = now_ns;
  const bool old = (key & KEY_IN_FIRST_SET) && now_ns - first_call_ns > OLD_KEY_MS * NS_PER_MS;
  pthread_mutex_unlock(&mutex);
  return old && setting_is("NAME", "n2");
}

/* Returns true if a planted bug makes the call fail. */
static bool fails_on_old_key(uint64_t key) {
  if (!text_begins(text_of(setting("BUG", "")), text_of("old-key-")) || !is_old_at_n2(key))
    return false;
  if (has_bug("old-key-crash"))
    abort();
  if (has_bug("old-key-deadlock"))
    pthread_mutex_lock(&mutex);
  if (has_bug("old-key-timeout"))
    sleep_ms(300);
  return true;
}

static _Atomic int64_t resumed_ns;

static void on_resume(int number) {
  (void)number;
  resumed_ns = time_monotonic_ns();
}

/* With ON_RESUME, the node serves for a moment after a pause, and then takes ABORT_MS to exit or abort. */
static void end_if_resumed(void) {
  if (resumed_ns == 0 || time_monotonic_ns() - resumed_ns < 200 * NS_PER_MS)
    return;
  sleep_ms(ABORT_MS);
  if (setting_is("ON_RESUME", "abort"))
    abort();
  _exit(1);
}

static enum status follow(const struct call *call, struct bytes *values) {
  end_if_resumed();
  hang_if_restarted("follower-hangs");
  if (fails_on_old_key(call->key))
    return STATUS_REFUSED;
  if (call->function == CALL_DIGEST && has_bug("n2-stuck") && setting_is("NAME", "n2")) {
    bytes_append_le64(values, 0);
    return STATUS_OK;
  }
  if (setting_is("FOLLOWERS", "refuse") && call->function != CALL_DIGEST)
    return STATUS_NOT_LEADER;
  if (setting_is("FOLLOWERS", "lease") && call->function == CALL_READ)
    return read_with_lease(call, values);
  return call_node(&leader_connection, &leader, call, values);
}

static void leave_leader(void) {
  if (leader_connection >= 0)
    close(leader_connection);
}

void store_main(void) {
  if (setting_is("MODEL", "list-append") || setting_is("MODEL", "rw-register"))
    lists_main();
  struct sockaddr_in nodes[NODES_MAX];
  addresses_parse("PEERS", nodes);
  leader = nodes[0];
  if (!setting_is("NAME", "n1")) {
    restarted = (has_bug("follower-hangs") || has_bug("follower-never-listens")) && storage_open(apply);
    hang_if_restarted("follower-never-listens");
    if (*setting("ON_RESUME", ""))
      signal(SIGCONT, on_resume);
    serve(follow, leave_leader);
  }
  restarted = storage_open(has_bug("forget-last-write") ? apply_late : apply);
  if (has_bug("forget-old-keys"))
    forget_old_keys();
  serve(lead, release_locks);
}
