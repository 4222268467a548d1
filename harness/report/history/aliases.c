#include "harness/report/history/aliases.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/common/document.h"

#define SHORT_LIMIT 10000

json_t *aliases_new(const struct history *history) {
  bool *used = xcalloc(SHORT_LIMIT, sizeof *used);
  int64_t *numbers = NULL;
  size_t count = 0, capacity = 0;
  for (size_t i = 0; history && i < history->count; i++) {
    const int64_t process = history->operations[i].process;
    if (process >= SHORT_LIMIT) {
      ARRAY_MAKE_ROOM(numbers, count, capacity);
      numbers[count++] = process;
    } else if (process >= 0) {
      used[process] = true;
    }
  }
  if (count > 0)
    qsort(numbers, count, sizeof *numbers, compare_int64);
  json_t *aliases = json_object();
  int64_t alias = 0;
  for (size_t i = 0; i < count; i++) {
    if (i > 0 && numbers[i] == numbers[i - 1])
      continue;
    do
      alias++;
    while (alias < SHORT_LIMIT && used[alias]);
    char key[24];
    snprintf(key, sizeof key, "%" PRId64, numbers[i]);
    document_set(aliases, key, alias);
  }
  free(numbers);
  free(used);
  return aliases;
}

int64_t aliases_get(const json_t *aliases, int64_t process) {
  char key[24];
  snprintf(key, sizeof key, "%" PRId64, process);
  return document_integer(aliases, key, process);
}
