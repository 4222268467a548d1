/* asserted.c: counts the situations that the system itself declares. */
#include "harness/common/document.h"
#include "harness/judge/assertions.h"
#include "harness/judge/situations/internal.h"

static void add_rows(struct census *census, bool were_reached) {
  const json_t *row;
  size_t i;
  json_array_foreach(json_object_get(census->evidence->assertions, "list"), i, row) {
    const char *name = document_string(row, "name", "");
    const int64_t count = document_integer(row, "reached", 0) + document_integer(row, "failed", 0);
    const bool must_be_reached = document_boolean(row, "must_be_reached", false);
    /* --require may also name one that need not be reached, such as an AlwaysOrUnreachable. */
    if ((count > 0) != were_reached || (!must_be_reached && document_integer(row, "reached", 0) == 0))
      continue;
    census_add(
        census,
        (struct situation_row){count, 1, .part = assertion_word(name).text, .is_optional = !must_be_reached},
        document_is(row, "type", "log-sometimes") ? "no line of a node's log matched the pattern %s"
                                                  : "the assertion \"%s\" was declared, but not reached",
        shown(name));
  }
}

/* Two names may give one situation, as "a b" and "a, b" do. The first row stays, so both must be reached. */
void count_assertions(struct census *census) {
  add_rows(census, false);
  add_rows(census, true);
}
