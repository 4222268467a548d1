/* Tests that a counterexample shows where it has dropped elements. */
#include <criterion/criterion.h>

#include "histories/histories.h"
#include "histories/omissions.h"

static void expect(const char *part, const char *whole, const char *wanted) {
  struct bytes marked = {};
  const bool is_part = omissions_mark(&marked, text_of(part), text_of(whole));
  bytes_append_u8(&marked, 0);
  cr_expect_eq(is_part, wanted != nullptr, "%s of %s", part, whole);
  cr_expect_str_eq((const char *)marked.data, wanted ?: "");
  bytes_free(&marked);
}

static void add(struct bytes *list, const char *element) {
  bytes_append_format(list, "%s%s", list->size > 1 ? "," : "", element);
}

Test(omissions, each_run_of_dropped_elements_has_one_mark) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 500; round++) {
    struct bytes lists[3] = {}, *whole = &lists[0], *part = &lists[1], *wanted = &lists[2];
    bool was_kept = true;
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
      bytes_append_format(&lists[i], "[");
    for (int number = 0, count = (int)random_below(&random, 8); number < count; number++) {
      char element[40];
      snprintf(element, sizeof element, round % 2 ? "%d" : "[%d,\"a,]\"]", number);
      const bool is_kept = random_chance(&random, 0.5);
      add(whole, element);
      if (is_kept)
        add(part, element);
      if (is_kept || was_kept)
        add(wanted, is_kept ? element : "…");
      was_kept = is_kept;
    }
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
      bytes_append_format(&lists[i], "]");
    expect((const char *)part->data, (const char *)whole->data, (const char *)wanted->data);
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
      bytes_free(&lists[i]);
  }
}

Test(omissions, a_poll_loses_entries_and_keys) {
  const char *const poll = "[[\"poll\",{\"a\":[[0,5],[1,6]],\"b\":[[0,7]]}]]";
  expect("[[\"poll\",{\"a\":[[1,6]]}]]", poll, "[[\"poll\",{\"a\":[…,[1,6]],…}]]");
  expect("[[\"poll\",{}]]", poll, "[[\"poll\",{…}]]");
}

Test(omissions, another_value_is_no_part) {
  expect("[2,1]", "[1,2]", nullptr);
  expect("[]", "null", nullptr);
  expect("{\"c\":[]}", "{\"a\":[]}", nullptr);
}

Test(omissions, only_a_read_that_was_cut_is_marked) {
  static const char *const results[] = {"[[\"r\",1,[]],[\"r\",2,[7]],[\"r\",2,[7,8]]]",
                                        "[[\"r\",1,[]],[\"r\",2,[8]]]"};
  struct history *histories[2];
  char text[200];
  for (size_t i = 0; i < 2; i++) {
    const struct arguments call = {.kind = OPERATION_CALL,
                                   .function = TEXT("txn"),
                                   .value = text_of(i == 0 ? "[[\"r\",1,null],[\"r\",2,null],[\"r\",2,null]]"
                                                           : "[[\"r\",1,null],[\"r\",2,null]]")};
    histories[i] = history_new();
    history_complete(histories[i], history_invoke(histories[i], 0, 0, &call, 1), OUTCOME_OK,
                     &(struct answer){.value = text_of(results[i])}, 2);
  }
  operation_print_part(&histories[1]->operations[0], histories[0], text, sizeof text);
  cr_expect_str_eq(text, "read 1 = []; read 2 = […,8] -> ok");
  history_free(histories[0]);
  history_free(histories[1]);
}
