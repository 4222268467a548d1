/* Tests the warnings about valid histories that observed nothing, or that may have lost an append. */
#include <criterion/criterion.h>

#include "checker/test/checked.h"
#include "histories/test/parsed.h"

#define CALL(process, f, input, type, output)                                                                \
  "{:process " #process " :type :invoke :f :" f " :value " input "}\n"                                       \
  "{:process " #process " :type :" type " :f :" f " :value " output "}\n"
#define WRITE(process, f, value, type) CALL(process, f, value, type, value)
#define APPEND(element, type) WRITE(element, "txn", "[[:append 1 " #element "]]", type)
#define READ(list) CALL(0, "txn", "[[:r 1 nil]]", "ok", "[[:r 1 " list "]]")

Test(unobserved, a_valid_history_that_proves_little_gets_a_warning) {
  static const struct {
    const char *lines, *warning;
  } cases[] = {
      {WRITE(1, "add", "2", "ok") CALL(0, "read", "nil", "info", "nil"), "no read succeeded"},
      {WRITE(1, "incr", "1", "ok") WRITE(2, "incr", "1", "ok"), "no read succeeded"},
      {WRITE(1, "enqueue", "2", "ok") CALL(0, "dequeue", "nil", "info", "nil"), "no read succeeded"},
      {WRITE(1, "write", "2", "fail") CALL(0, "read", "nil", "ok", "nil"), "no write succeeded"},
      {WRITE(1, "write", "2", "info") CALL(0, "read", "nil", "ok", "nil"), "no write succeeded"},
      {CALL(0, "read", "nil", "ok", "[]") WRITE(1, "add", "2", "ok"), "every read returned null"},
      {WRITE(1, "write", "2", "info") CALL(0, "read", "nil", "ok", "2")},
      {WRITE(1, "write", "2", "ok") WRITE(1, "cas", "[2 3]", "ok")},
      {WRITE(1, "acquire", "nil", "ok") WRITE(1, "release", "nil", "ok")},
      {CALL(0, "read", "nil", "ok", "0") WRITE(1, "incr", "2", "ok"), "says little"},
      {CALL(0, "txn", "[[:append 1 2] [:r 1 nil]]", "ok", "[[:append 1 2] [:r 1 [2]]]"), "no read shows"},
      {APPEND(1, "fail") READ("[]"), "no append committed"},
      {APPEND(1, "ok") APPEND(2, "ok") APPEND(3, "ok") READ("[1 3]"), "index 2: the append of 2"},
      {APPEND(1, "ok") APPEND(2, "ok") APPEND(3, "ok") READ("[1]"), "lost (2 in all)"},
      {APPEND(1, "ok") APPEND(2, "info") READ("[1]") APPEND(3, "ok")},
      {APPEND(1, "ok") READ("[]") READ("[1]")},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].lines);
    if (strstr(cases[i].lines, "txn"))
      history->conventions.consistency = consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_FREE);
    struct check_result result = checked(history, (struct check_options){0});
    cr_assert_eq(result.verdict, VERDICT_VALID, "case %zu", i);
    cr_assert_eq(result.warnings.count, cases[i].warning != NULL, "case %zu", i);
    if (cases[i].warning)
      cr_expect(strstr(result.warnings.all[0], cases[i].warning), "case %zu: %s", i, result.warnings.all[0]);
    check_result_free(&result);
    history_free(history);
  }
}
