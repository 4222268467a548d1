#include "histories/recorded.h"

#include <inttypes.h>

#include "histories/arena.h"

#define NAME_BYTES_MAX 60u /* Escaping makes a name at most four times as long */

void history_name_process(struct history *history, int64_t process, struct text name) {
  struct named_process *named =
      hash_table_add(&history->arena->process_names, sizeof *named, (uint64_t)process);
  if (!named->name.data)
    named->name = history_copy_text(history, name.data, name.size);
}

struct text history_process_name(const struct history *history, int64_t process) {
  const struct named_process *named =
      process < 0 ? hash_table_find(&history->arena->process_names, sizeof *named, (uint64_t)process) : NULL;
  return named ? named->name : (struct text){0};
}

bool recorded_process_is_named(const struct history *history, int64_t process) {
  return history_process_name(history, process).data != NULL;
}

const char *recorded_process_text(const struct history *history, int64_t process,
                                  char out[PROCESS_TEXT_SIZE]) {
  const struct text name = history_process_name(history, process);
  if (!name.data) {
    snprintf(out, PROCESS_TEXT_SIZE, "%" PRId64, process);
    return out;
  }
  size_t size = name.size < NAME_BYTES_MAX ? name.size : NAME_BYTES_MAX;
  while (size > 0 && size < name.size && (name.data[size] & 0xc0) == 0x80)
    size--;
  struct bytes text = {0};
  bytes_append_shown(&text, name.data, size);
  bytes_append_u8(&text, 0);
  snprintf(out, PROCESS_TEXT_SIZE, "%s%s", (const char *)text.data, size < name.size ? "…" : "");
  bytes_free(&text);
  return out;
}

bool recorded_other_nodes(const struct history *history) {
  return history->arena->has_other_nodes;
}
