/* Fuzz target for histories in any format. It checks that an error has a position, that a parsed history
 * reads back the same after writing, and that the fast path and the general parser agree on the written
 * lines. */
#include "base/test/fuzz.h"
#include "histories/test/saved.h"

/* Parses the input and returns it as it is written, or an empty buffer if it is refused. */
static struct bytes read_and_write(const void *data, size_t size, bool *is_converted) {
  struct history *history;
  struct error error;
  const int result = history_parse("fuzz", data, size, &history, NULL, &error);
  assert(result == 0 || (result == ERR_BAD_INPUT && strncmp(error.message, "fuzz:", 5) == 0));
  if (result != 0)
    return (struct bytes){0};
  history->header = (struct text){0}; /* The header would be copied verbatim, including its spacing. */
  *is_converted |= history->clock.unit > UNIT_NS || history->clock.source != UNIT_OF_FORMAT;
  const struct bytes lines = saved(history);
  history_free(history);
  return lines;
}

static void check_same(struct bytes expected, struct bytes lines) {
  assert(expected.size == lines.size);
  assert(expected.size == 0 || memcmp(expected.data, lines.data, lines.size) == 0);
  bytes_free(&lines);
}

/* Returns the lines with a blank before the first member, which disables the fast path. */
static struct bytes take_detour(const char *data, size_t size) {
  static const char usual[] = "{\"index\"";
  const size_t length = sizeof usual - 1;
  struct bytes lines = {0};
  for (size_t i = 0; i < size; i++) {
    const bool begins = i == 0 || data[i - 1] == '\n';
    bytes_append(&lines, data + i, 1);
    if (begins && size - i >= length && memcmp(data + i, usual, length) == 0)
      bytes_append(&lines, " ", 1);
  }
  return lines;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  bool is_converted = false; /* Such times need the header or a flag to be read back. */
  struct bytes lines = read_and_write(data, size, &is_converted);
  if (lines.size > 0 && !is_converted)
    check_same(lines, read_and_write(lines.data, lines.size, &is_converted));
  /* In the columns of a log, a blank changes the name of a process. */
  if (size > 1 && data[0] == '{' && data[1] == '"' && !memmem(data, size, ":invoke", strlen(":invoke"))) {
    struct bytes detour = take_detour((const char *)data, size);
    check_same(lines, read_and_write(detour.data, detour.size, &is_converted));
    bytes_free(&detour);
  }
  bytes_free(&lines);
  return 0;
}
