#include "histories/foreign/etcd/calls.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "histories/dialect/fields.h"

static bool is_change(const char *f) {
  return strcmp(f, "put") == 0 || strcmp(f, "delete") == 0;
}

/* Each call gets its own process number. */
void etcd_calls_add(struct etcd_calls *calls, const char *f, struct text key, struct text argument,
                    struct text result) {
  if (!key.data)
    return;
  if (is_change(f)) {
    const struct etcd_change change = {calls->interval, key, *f == 'p'};
    bytes_append(&calls->changes, &change, sizeof change);
  }
  char process[24];
  struct bytes *members = &calls->members;
  snprintf(process, sizeof process, "%" PRId64, ++calls->count);
  bytes_clear(members);
  bytes_append_format(members, ",\"f\":\"%s\"", f);
  member_append(members, text_of("key"), key);
  member_append(members, text_of("value"), argument);
  const size_t size = members->size;
  member_append(members, text_of("value"), result.data ? result : text_of("null"));
  struct timed_operation operation = {.call_time = time_of_integer(calls->interval.call_ns, UNIT_NS),
                                      .return_time = time_of_integer(calls->interval.return_ns, UNIT_NS),
                                      .process = text_of(process),
                                      .invocation = text_make(members->data, size),
                                      .outcome = calls->interval.unknown ? OUTCOME_INFO : OUTCOME_OK,
                                      .place = calls->place};
  if (!calls->interval.unknown)
    operation.completion = text_make(members->data + size, members->size - size);
  interval_add(calls->parser, &operation);
}

void etcd_calls_add_list(struct etcd_calls *calls, struct text start, struct text end, struct text found) {
  const struct etcd_list list = {calls->interval, calls->place, start, end, found};
  bytes_append(&calls->lists, &list, sizeof list);
}

void etcd_calls_free(struct etcd_calls *calls) {
  bytes_free(&calls->members);
  bytes_free(&calls->changes);
  bytes_free(&calls->lists);
}
