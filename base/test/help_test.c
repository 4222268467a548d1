#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/manual/help.h"

#define TEN "123456789 "
#define SEVENTY TEN TEN TEN TEN TEN TEN TEN

static void expect_text(const char *text, const char *expected) {
  char *printed;
  size_t size;
  FILE *out = open_memstream(&printed, &size);
  help_print_text(out, text);
  fclose(out);
  cr_expect_str_eq(printed, expected);
  free(printed);
}

Test(help, fills_lines_to_the_last_column) {
  expect_text("one\ntwo", "one two\n");
  expect_text(SEVENTY "123456789… next", SEVENTY "123456789…\nnext\n");
  expect_text(SEVENTY "a 123456789", SEVENTY "a\n123456789\n");
}

Test(help, keeps_paragraphs_and_tables) {
  expect_text("One. Exit codes: 0\nvalid.\n\nTwo:\n  a line\nThree",
              "One.\nExit codes: 0 valid.\n\nTwo:\n  a line\nThree\n");
  expect_text("  term   " SEVENTY "a more\n  other  b", "  term   " SEVENTY "a\n         more\n  other  b\n");
}
