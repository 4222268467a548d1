#include "harness/common/table.h"

#include <stdio.h>
#include <string.h>

const char *table_cell(const struct table_column *column, const json_t *row, char out[COUNT_TEXT_SIZE]) {
  const json_t *value = json_object_get(row, column->member);
  if (json_is_string(value))
    return shown(json_string_value(value));
  if (json_is_number(value))
    return json_number_value(value) < 0 ? NULL : figure_text(column->member, value, out);
  return json_is_true(value) ? column->title : NULL;
}

/* Returns the number of characters in UTF-8 text. */
static int width_of(const char *text) {
  int width = 0;
  for (; *text; text++)
    width += (*text & 0xc0) != 0x80;
  return width;
}

static void print_cell(FILE *out, const char *text, int width, bool right, bool last) {
  const int room = width - width_of(text);
  fprintf(out, "%*s%s%*s%s", right ? room : 0, "", text, right || last ? 0 : room, "", last ? "\n" : "  ");
}

void table_print(FILE *out, const struct table_column *columns, size_t count, const json_t *rows) {
  int widths[32] = {0};
  bool right[32] = {false};
  char text[COUNT_TEXT_SIZE];
  size_t last = 0, i;
  const json_t *row;
  for (size_t at = 0; at < count; at++) {
    json_array_foreach(rows, i, row) {
      const char *cell = table_cell(&columns[at], row, text);
      if (cell && width_of(cell) > widths[at])
        widths[at] = width_of(cell);
      right[at] = right[at] || json_is_number(json_object_get(row, columns[at].member));
    }
    if ((widths[at] > 0 || json_array_size(rows) == 0) && widths[at] < width_of(columns[at].title))
      widths[at] = width_of(columns[at].title);
    last = widths[at] > 0 ? at : last;
  }
  for (size_t at = 0; at <= last; at++)
    if (widths[at] > 0)
      print_cell(out, columns[at].title, widths[at], right[at], at == last);
  json_array_foreach(rows, i, row) {
    for (size_t at = 0; at <= last; at++) {
      const char *cell = table_cell(&columns[at], row, text);
      if (widths[at] > 0)
        print_cell(out, cell ? cell : "-", widths[at], right[at], at == last);
    }
  }
}
