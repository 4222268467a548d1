#include "histories/foreign/rows.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "histories/foreign/edn.h"
#include "histories/foreign/literal.h"
#include "histories/lines/encode.h"
#include "histories/lines/put.h"

static bool is_blank(char byte) {
  return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

struct text trim(struct text text) {
  while (text.size > 0 && is_blank(text.data[text.size - 1]))
    text.size--;
  while (text.size > 0 && is_blank(*text.data)) {
    text.data++;
    text.size--;
  }
  return text;
}

bool is_missing(struct text cell) {
  static const char *const words[] = {"null", "nil", "none"}, *const exactly[] = {"NA",   "N/A", "#N/A",
                                                                                  "<NA>", "\\N", "NaN",
                                                                                  "nan"};
  bool found = false;
  if (cell.size > strlen("null") || (cell.size > 0 && isdigit((unsigned char)*cell.data)))
    return false;
  for (size_t i = 0; i < ARRAY_SIZE(words); i++)
    found |= cell.size == strlen(words[i]) && strncasecmp(cell.data, words[i], cell.size) == 0;
  for (size_t i = 0; i < ARRAY_SIZE(exactly); i++)
    found |= text_equal(cell, text_of(exactly[i]));
  return found;
}

/* Returns true if the cell opens a list, map or string, which must then be closed. */
static bool opens(struct text cell) {
  return strchr("[{(\"", *cell.data) && *cell.data != '\0';
}

/* Appends a cell of JSON, Python or EDN. If it does not parse, appends it as a string and returns the error.
 */
static const char *append_cell(struct text cell, struct foreign *foreign) {
  struct bytes *lines = &foreign->lines;
  const size_t before = lines->size;
  size_t digits = 0;
  while (digits < cell.size && cell.data[digits] >= '0' && cell.data[digits] <= '9')
    digits++;
  if (digits == cell.size && *cell.data != '0') { /* A fast path for most cells */
    put(lines, cell.data, cell.size);
    return NULL;
  }
  if (has_word(" true false ", cell)) /* Python and spreadsheets use capitals. */
    cell = text_of(has_word(" true ", cell) ? "true" : "false");
  if (literal_append(cell, lines))
    return NULL;
  struct edn edn = edn_make(cell);
  /* Plain text must be one word as a whole. EDN would drop the blanks and commas around it, and anything like
   * a comment, so that "a," and "a;b" would equal "a". A set or a tagged value begins with '#'. */
  const bool is_text = !opens(cell) && *cell.data != '#';
  if (is_text && (edn_peek(&edn) == '\0' || edn.at != cell.data)) {
    encode_value_string(lines, cell);
    return NULL;
  }
  if (foreign_take_edn(foreign, &edn) && (is_text ? edn.at == edn.end : edn_peek(&edn) == '\0') &&
      !edn.problem)
    return NULL;
  lines->size = before;
  encode_value_string(lines, cell);
  return edn.problem ? edn.problem : "unexpected text after the value";
}

static bool is_word(struct text cell, const char *word) {
  if (cell.size > 0 && *cell.data == ':')
    cell = text_make(cell.data + 1, cell.size - (size_t)1);
  return text_equal(cell, text_of(word));
}

/* Appends the value column. Only an argument or a result must parse; for a failed operation, the column may
 * hold the error instead. */
static const char *append_value(const struct text_row *row, struct foreign *foreign) {
  struct bytes *lines = &foreign->lines;
  const struct text value = row->cells[COLUMN_VALUE], type = row->cells[COLUMN_TYPE];
  const bool nemesis = is_word(row->cells[COLUMN_PROCESS], "nemesis"),
             failed = !nemesis && (is_word(type, "fail") || is_word(type, "info"));
  const size_t before = lines->size;
  PUT(lines, ",\"value\":");
  const char *problem = append_cell(value, foreign);
  if (failed && row->cells[COLUMN_ERROR].size == 0 && (problem || *value.data == ':')) {
    lines->size = before;
    PUT(lines, ",\"error\":");
    append_cell(value, foreign);
  }
  return opens(value) && !failed && !nemesis ? problem : NULL;
}

const char *row_append(const struct text_row *row, struct foreign *foreign) {
  struct bytes *lines = &foreign->lines;
  static const struct text names[COLUMNS] = {TEXT(",\"process\":"), TEXT(",\"type\":"),  TEXT(",\"f\":"),
                                             TEXT(",\"value\":"),   TEXT(",\"error\":"), TEXT(",\"key\":"),
                                             TEXT(",\"time\":")};
  const char *problem = NULL;
  const size_t start = lines->size;
  for (size_t column = 0; column < COLUMNS; column++) {
    const struct text cell = row->cells[column];
    if (cell.size > 0 && column == COLUMN_VALUE) {
      problem = append_value(row, foreign);
    } else if (cell.size > 0) {
      put(lines, names[column].data, names[column].size);
      append_cell(cell, foreign);
    }
  }
  for (size_t i = 0; i < row->other_count; i++) {
    PUT(lines, ",");
    encode_string(lines, row->other_names[i]);
    PUT(lines, ":");
    append_cell(row->other_cells[i], foreign);
  }
  if (lines->size == start)
    PUT(lines, ",");
  lines->data[start] = '{';
  PUT(lines, "}");
  return problem;
}
