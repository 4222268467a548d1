/* table.h: prints the listing of a command as a table. Each row is a JSON object, the same as for --json, and
 * each column shows one of its members. */
#ifndef ASSAY_HARNESS_COMMON_TABLE_H
#define ASSAY_HARNESS_COMMON_TABLE_H

#include <jansson.h>
#include <stdio.h>

#include "harness/common/document.h"

/* A column of a table. Numbers are formatted by figure_text(). A true boolean is shown as the column's
 * title. */
struct table_column {
  const char *title, *member;
};

/* Returns the text of one cell, which may point to `out`. Returns NULL, meaning an empty cell, unless the
 * member is a string, a non-negative number or true. */
const char *table_cell(const struct table_column *column, const json_t *row, char out[COUNT_TEXT_SIZE]);

/* Prints the JSON array `rows` in at most 32 columns. Columns that are empty in every row are omitted. */
void table_print(FILE *out, const struct table_column *columns, size_t count, const json_t *rows);

#endif
