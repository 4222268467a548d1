/* lists.c: the store's server for transactions, on one node. For a register, the client takes the last
 * element.
 *
 * It executes one transaction at a time. Read-only transactions see the state of LAG_MS ago, as at a replica.
 * The tag of a log record is the number of its append within the transaction, plus IS_LAST. */
#include <assert.h>
#include <pthread.h>

#include "harness/test/calibration/calibration.h"

#define IS_LAST 0x100
#define TEAR_NS (200 * NS_PER_MS)

struct list {
  uint64_t key;
  struct element {
    uint64_t value;
    int64_t replicated_ns;
  } * elements;
  size_t count, capacity;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct hash_table lists;

static struct list *list_of(uint64_t key) {
  return hash_table_add(&lists, sizeof(struct list), key);
}

static void append(uint64_t key, uint64_t value, int64_t replicated_ns) {
  struct list *list = list_of(key);
  ARRAY_MAKE_ROOM(list->elements, list->count, list->capacity);
  list->elements[list->count++] = (struct element){value, replicated_ns};
}

static void recover(const struct record *record) {
  static struct record pending[STEPS_MAX];
  const size_t index = record->tag % IS_LAST;
  assert(index < STEPS_MAX);
  pending[index] = *record;
  for (size_t i = 0; (record->tag & IS_LAST) && i <= index; i++)
    append(pending[i].key, pending[i].value, 0);
}

static void read_list(uint64_t key, int64_t until_ns, struct bytes *values) {
  const struct list *list = list_of(key);
  size_t count = 0;
  while (count < list->count && list->elements[count].replicated_ns <= until_ns)
    count++;
  bytes_append_le64(values, count);
  for (size_t i = 0; i < count; i++)
    bytes_append_le64(values, list->elements[i].value);
}

static bool aborts(const struct call *call, size_t appends) {
  static unsigned writers;
  for (size_t i = 0; has_bug("abort-second-append") && i < call->step_count; i++)
    if (call->steps[i].element != 0 && list_of(call->steps[i].key)->count > 0)
      return true;
  return (has_bug("abort-long-writers") && call->step_count > 1) ||
         (has_bug("abort-mixed") && appends < call->step_count) ||
         (setting_is("OUTCOMES", "mixed") && ++writers % 3 == 0);
}

static enum status execute(const struct call *call, struct bytes *values) {
  static unsigned pairs;
  const int64_t now_ns = time_monotonic_ns();
  size_t appends = 0, done = 0;
  for (size_t i = 0; i < call->step_count; i++)
    appends += call->steps[i].element != 0;
  if (appends > 0 && aborts(call, appends))
    return STATUS_REFUSED;
  const bool is_unknown = setting_is("OUTCOMES", "mixed") && appends == 2 &&
                          call->steps[0].key != call->steps[1].key && call->steps[0].element != 0 &&
                          call->steps[1].element != 0 && ++pairs % 2 == 0;
  for (const struct step *step = call->steps; step < call->steps + call->step_count; step++) {
    if (step->element == 0) {
      read_list(step->key, appends > 0 ? INT64_MAX : now_ns, values);
      continue;
    }
    if (is_unknown && has_bug("half-transaction") && pairs == 2 && done == 1)
      break;
    if (has_bug("first-write-only") && appends == call->step_count && done == 1 &&
        step->key != call->steps[0].key)
      break;
    const int64_t tear_ns = has_bug("torn-replica") ? (int64_t)(step->key % (uint64_t)TEAR_NS) : 0;
    storage_append((struct record){step->key, step->element, done + (done + 1 == appends ? IS_LAST : 0)});
    append(step->key, step->element, now_ns + setting_number("LAG_MS") * NS_PER_MS + tear_ns);
    done++;
  }
  return is_unknown ? STATUS_UNKNOWN : STATUS_OK;
}

static enum status transact(const struct call *call, struct bytes *values) {
  assert(call->function == CALL_TRANSACTION && call->step_count <= STEPS_MAX);
  pthread_mutex_lock(&mutex);
  const enum status status = execute(call, values);
  pthread_mutex_unlock(&mutex);
  return status;
}

void lists_main(void) {
  storage_open(recover);
  serve(transact, NULL);
}
