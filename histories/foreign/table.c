/* table.c: reads a table with one operation per row, separated by commas, semicolons or tabs (RFC 4180).
 * Spreadsheets and Python data frames write such files. */
#include <ctype.h>
#include <string.h>

#include "histories/dialect/fields.h"
#include "histories/foreign/resemblance.h"
#include "histories/foreign/rows.h"
#include "histories/foreign/translation.h"
#include "histories/lines/lines.h"

#define MOST_CELLS 64
/* A table's header must be within this distance of the start of the file. */
#define LOOK_LINES 20
#define LOOK_SIZE ((size_t)64 << 10)

struct cells {
  struct bytes bytes; /* The contents of all cells, concatenated */
  size_t ends[MOST_CELLS];
  bool quoted[MOST_CELLS];
  size_t count;
  bool open; /* True if the last cell has an opening quote but no closing one */
};

struct table_layout {
  char separator;
  int columns[COLUMNS];      /* The cell index of each column, or -1 */
  struct cells head;         /* The names of the columns; empty if there is no header */
  bool is_other[MOST_CELLS]; /* True for a named cell that is not in `columns` */
};

static struct text cell_at(const struct cells *cells, int number) {
  if (number < 0 || (size_t)number >= cells->count)
    return text_make("", 0);
  const size_t begin = number > 0 ? cells->ends[number - 1] : 0;
  return trim(text_make((const char *)cells->bytes.data + begin, cells->ends[number] - begin));
}

/* Reads a quoted cell, in which a quote is doubled. One that exceeds the limit of a line counts as open. */
static const char *take_quoted(const char *at, const char *end, struct cells *cells) {
  for (at++; at < end && cells->bytes.size <= LINE_MAX_SIZE; at++) {
    if (*at == '"' && (at + 1 == end || at[1] != '"'))
      return at + 1;
    at += *at == '"';
    bytes_append(&cells->bytes, at, 1);
  }
  cells->open = true;
  return at;
}

/* Reads an unquoted cell. A separator inside a list or a map does not end it. */
static const char *take_plain(const char *at, const char *end, char separator, struct bytes *cell) {
  static const int8_t nesting[256] = {['['] = 1, ['{'] = 1, [']'] = -1, ['}'] = -1};
  /* A bracket in other text, such as a terminal colour, need not be closed. */
  const int nests = at < end && (nesting[(unsigned char)*at] > 0 || *at == '#');
  int depth = 0;
  const char *start = at;
  for (; at < end && *at != '\n' && (*at != separator || depth > 0); at++)
    depth += nests * nesting[(unsigned char)*at];
  bytes_append(cell, start, (size_t)(at - start));
  return at;
}

/* Reads the cells of the row at `at`. Returns the start of the next row. */
static const char *take_row(const char *at, const char *end, char separator, struct cells *cells) {
  bytes_clear(&cells->bytes);
  cells->count = 0;
  cells->open = false;
  for (bool more = true; more;) {
    while (at < end && *at == ' ')
      at++;
    const bool quoted = at < end && *at == '"';
    if (quoted)
      at = take_quoted(at, end, cells);
    while (quoted && at < end && *at != separator && strchr(" \t\r", *at))
      at++;
    at = take_plain(at, end, separator, &cells->bytes);
    if (cells->count < MOST_CELLS) {
      cells->quoted[cells->count] = quoted;
      cells->ends[cells->count++] = cells->bytes.size;
    }
    more = at < end && *at == separator;
    at += at < end;
  }
  return at;
}

/* Returns a cell, or an empty text if it is an unquoted marker for a missing value. Blanks between its quotes
 * belong to its value. */
static struct text known_cell_at(const struct cells *cells, int number) {
  if (number >= 0 && (size_t)number < cells->count && cells->quoted[number]) {
    const size_t begin = number > 0 ? cells->ends[number - 1] : 0;
    return text_make((const char *)cells->bytes.data + begin, cells->ends[number] - begin);
  }
  const struct text cell = cell_at(cells, number);
  return cell.size > 0 && is_missing(cell) ? text_make("", 0) : cell;
}

/* Returns true if the row is a header, or an operation in the fixed column order of history.txt. Sets the
 * layout. */
static bool is_head(const struct cells *cells, const struct name_map *renames, struct table_layout *table,
                    bool *is_operation) {
  static const char *const names[COLUMNS] = {" process client ", " type ", " f ",   " value ",
                                             " error ",          " key ",  " time "};
  bool has[FIELD_ROLES] = {false};
  *is_operation = has_word(" :invoke :ok :fail :info ", cell_at(cells, 1)) && cell_at(cells, 0).size > 0;
  for (int column = 0; column < COLUMNS; column++)
    table->columns[column] = *is_operation && column < COLUMN_KEY ? column : -1;
  for (int i = 0; i < (int)cells->count && !*is_operation; i++) {
    const struct text name = cell_at(cells, i), renamed = name_map_find(renames, name);
    if (name.size > 0 && strchr("{[", *name.data))
      return false;
    has[renamed.data ? field_role_named(renamed) : field_role_guessed(name)] = true;
    table->is_other[i] = name.size > 0 && (renamed.data || !has_word(" index ", name));
    for (int column = 0; column < COLUMNS && !renamed.data; column++) {
      if (!has_word(names[column], name))
        continue;
      table->is_other[i] = false;
      if (table->columns[column] < 0 || !has_word(" client ", name))
        table->columns[column] = i;
    }
  }
  return *is_operation || (has[FIELD_PROCESS] && has[FIELD_TYPE] && has[FIELD_F]) ||
         (has[FIELD_CALL] + has[FIELD_RETURN] + has[FIELD_DURATION] +
                  (has[FIELD_DURATION] && has[FIELD_TIME]) >=
              2 &&
          (has[FIELD_F] || has[FIELD_TYPE]));
}

/* Appends a row as a JSON object. A table cannot omit a cell, so an empty result is null. Returns an error
 * message or NULL. */
static const char *append_row(const struct table_layout *table, const struct cells *cells,
                              struct foreign *foreign) {
  struct text names[MOST_CELLS], others[MOST_CELLS];
  struct text_row row = {.other_names = names, .other_cells = others};
  for (int column = 0; column < COLUMNS; column++)
    row.cells[column] = known_cell_at(cells, table->columns[column]);
  const int value = table->columns[COLUMN_VALUE];
  if (value >= 0 && row.cells[COLUMN_VALUE].size == 0 &&
      (cell_at(cells, value).size > 0 || !has_word(" invoke :invoke ", row.cells[COLUMN_TYPE])))
    row.cells[COLUMN_VALUE] = text_of("nil");
  for (int i = 0; i < (int)table->head.count; i++) {
    if (!table->is_other[i])
      continue;
    const struct text cell = known_cell_at(cells, i);
    names[row.other_count] = cell_at(&table->head, i);
    others[row.other_count++] = cell.size > 0 ? cell : text_of("nil");
  }
  return row_append(&row, foreign);
}

/* Returns the first operation row, or NULL if the text is not a table. Tab-separated rows without a header
 * count as a table only if the first cell is quoted; otherwise they are Jepsen's log, which log.c handles. */
static const char *find_table(const struct translation *translation, struct cells *cells,
                              struct table_layout *table) {
  static const char separators[] = ",;\t";
  const size_t size = (size_t)(translation->end - translation->begin);
  const char *end = translation->begin + (size < LOOK_SIZE ? size : LOOK_SIZE);
  for (const char *separator = separators; *separator; separator++) {
    const char *at = translation->begin;
    table->separator = *separator;
    for (size_t line = 0; line < LOOK_LINES && at < end; line++) {
      const char *next = take_row(at, end, *separator, cells);
      bool is_operation;
      if (is_head(cells, &translation->dialect->members, table, &is_operation) &&
          (*separator != '\t' || !is_operation || *at == '"')) {
        if (!is_operation)
          take_row(at, end, *separator, &table->head);
        return is_operation ? at : next;
      }
      at = next;
    }
  }
  return NULL;
}

/* Returns true if a line number, a time or the plus of a diff precedes the name of the first column, as in
 * "12:key". It would be a part of each first cell too. */
static bool has_prefix(const struct cells *head) {
  const struct text first = cell_at(head, 0);
  size_t name = first.size;
  while (name > 0 && isalpha((unsigned char)first.data[name - 1]))
    name--;
  if (name == 0 || !strchr(" \t:|+", first.data[name - 1]))
    return false;
  bool is_prefix = *first.data == '+';
  for (size_t i = 0; i < name; i++)
    is_prefix |= isdigit((unsigned char)first.data[i]) != 0;
  const enum field_role role = field_role_guessed(text_make(first.data + name, first.size - name));
  return is_prefix && role != FIELD_OTHER && role != FIELD_IGNORED;
}

int translate_table(struct translation *translation, bool *is_table, struct error *error) {
  struct cells cells = {0};
  struct table_layout table = {0};
  const char *at = find_table(translation, &cells, &table);
  size_t fewest = cells.count; /* The smallest number of cells in a row so far */
  int result = 0;
  *is_table = at != NULL;
  if (at && has_prefix(&table.head))
    result = translation_defect(translation, at, PREFIXED_LINES, error);
  for (const char *next;
       result == 0 && at && at < translation->end && !read_budget_spent(translation->budget); at = next) {
    next = take_row(at, translation->end, table.separator, &cells);
    if (is_fence(at, translation->end))
      break;
    const bool is_torn = next == translation->end && next[-1] != '\n' && (cells.open || cells.count < fewest);
    if (is_torn && translation->foreign->count > 0)
      result = translation_end_torn(translation, at, NULL, at, "incomplete row", error);
    if (is_torn && translation->foreign->count > 0)
      break;
    if (trim(text_make((const char *)cells.bytes.data, cells.bytes.size)).size == 0)
      continue;
    if (text_equal(text_of_bytes(&cells.bytes),
                   text_of_bytes(&table.head.bytes))) /* Joined files repeat it. */
      continue;
    fewest = cells.count < fewest ? cells.count : fewest;
    const char *problem =
        cells.open ? "unterminated quoted cell" : append_row(&table, &cells, translation->foreign);
    if (problem)
      result = translation_defect(translation, at, problem, error);
    else
      translation_end_line(translation, at);
  }
  bytes_free(&cells.bytes);
  bytes_free(&table.head.bytes);
  return result;
}
