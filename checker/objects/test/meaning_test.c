/* Tests initial values, the equality of values and the aliases of models, by examples. */
#include <criterion/criterion.h>

#include "checker/test/checked.h"
#include "histories/test/parsed.h"

/* An operation that completes before the next one begins. */
#define DO(process, function, asked, answered)                                                               \
  "{:process " process " :type :invoke :f " function " :value " asked "}\n"                                  \
  "{:process " process " :type :ok :f " function " :value " answered "}\n"
#define WRITE(value) DO("0", ":write", value, value)
#define READ(value) DO("1", ":read", "nil", value)
#define PUT_IN(value) DO("0", ":enqueue", value, value)
#define TAKE_OUT(value) DO("1", ":dequeue", "nil", value)

static const struct {
  const char *model, *initial; /* NULL if not given */
  const char *edn;
  enum verdict verdict;
} examples[] = {
    /* Initial values. */
    {NULL, "0", READ("0") WRITE("1") READ("1"), VERDICT_VALID},
    {NULL, "0", READ("nil"), VERDICT_INVALID},
    {NULL, " [ 0.0 ]", DO("0", ":cas", "[[0] 1]", "[[0] 1]") READ("1"), VERDICT_VALID},
    {NULL, "{\"a\":1}", READ("{:a 1}") WRITE("2"), VERDICT_VALID},
    {NULL, "0", DO("0", ":read", "[:x nil]", "[:x 0]") DO("0", ":read", "[:y nil]", "[:y 0]"), VERDICT_VALID},
    {NULL, "{\"x\":0,\"7\":1}", DO("0", ":read", "[:x nil]", "[:x 0]") DO("0", ":read", "[7 nil]", "[7 1]"),
     VERDICT_VALID},
    {NULL, "{\"x\":0}", DO("0", ":read", "[:x nil]", "[:x 0]") DO("0", ":read", "[:y nil]", "[:y 0]"),
     VERDICT_INVALID},
    {NULL, "[1,2]", TAKE_OUT("1") TAKE_OUT("2") TAKE_OUT("nil"), VERDICT_VALID},
    {NULL, "[1,2]", TAKE_OUT("2"), VERDICT_INVALID},
    {"unordered-queue", "[1,2]", TAKE_OUT("2") TAKE_OUT("1"), VERDICT_VALID},
    {NULL, "[1,2]", DO("0", ":pop", "nil", "2"), VERDICT_VALID},
    {"set", "[1,2]", DO("0", ":remove", "1", "1") READ("#{2}"), VERDICT_VALID},
    {"mutex", "true", DO("0", ":release", "nil", "nil"), VERDICT_VALID},
    {"mutex", "true", DO("0", ":acquire", "nil", "nil"), VERDICT_INVALID},
    {"lock", "3", DO("3", ":release", "nil", "nil"), VERDICT_VALID},
    {"lock", "3", DO("0", ":release", "nil", "nil"), VERDICT_INVALID},
    /* Equal values. */
    {NULL, NULL, WRITE("{:a 1 :b {:c [1.0] :d #{1 2}}}") READ("{:b {:d #{2 1.0} :c [1]} :a 1e0}"),
     VERDICT_VALID},
    {NULL, NULL, WRITE("[1 2]") READ("[2 1]"), VERDICT_INVALID},
    {NULL, NULL, WRITE("#{{:a 1 :b 2} #{3 4}}") READ("#{#{4 3} {:b 2 :a 1}}"), VERDICT_VALID},
    {NULL, NULL, WRITE("0.10M") READ("1E-1"), VERDICT_VALID},
    {NULL, NULL, WRITE("123456789012345678901234567890") READ("123456789012345678901234567890.0"),
     VERDICT_VALID},
    {NULL, NULL, WRITE("123456789012345678901234567890") READ("123456789012345678901234567891"),
     VERDICT_INVALID},
    {NULL, NULL, WRITE("\"caf\\u00e9\"") READ("\"café\""), VERDICT_VALID},
    {NULL, NULL, WRITE("{1 :a 2 :b}") READ("{2.0 :b 1.0 :a}"), VERDICT_VALID},
    {NULL, NULL, DO("0", ":cas", "[nil {:a 1 :b 2}]", "[nil {:a 1 :b 2}]") READ("{:b 2 :a 1}"),
     VERDICT_VALID},
    {NULL, NULL, PUT_IN("{:id 1 :to \"x\"}") TAKE_OUT("{:to \"x\" :id 1}"), VERDICT_VALID},
    {NULL, NULL, DO("0", ":add", "{:id 1 :n 1}", "nil") READ("[{:n 1 :id 1.0}]"), VERDICT_VALID},
    /* The model names of other tools. */
    {"mutex", NULL, DO("0", ":acquire", "nil", "nil") DO("1", ":release", "nil", "nil"), VERDICT_VALID},
    {"lock", NULL, DO("0", ":acquire", "nil", "nil") DO("1", ":release", "nil", "nil"), VERDICT_INVALID},
    {"mutex", NULL, DO("0", ":acquire", "nil", "nil") DO("1", ":acquire", "nil", "nil"), VERDICT_INVALID},
    {"fifo-queue", NULL, PUT_IN("1") PUT_IN("2") TAKE_OUT("2"), VERDICT_INVALID},
    {"unordered-queue", NULL, PUT_IN("1") PUT_IN("2") TAKE_OUT("2") TAKE_OUT("1"), VERDICT_VALID},
    {"unordered-queue", NULL, PUT_IN("1") TAKE_OUT("1") TAKE_OUT("1"), VERDICT_INVALID},
    {NULL, NULL, PUT_IN("1") PUT_IN("2") DO("1", ":drain", "nil", "[2 1]"), VERDICT_VALID},
    {NULL, NULL, PUT_IN("1") DO("1", ":drain", "nil", ":exhausted") PUT_IN("2") TAKE_OUT("2"), VERDICT_VALID},
    {NULL, NULL, PUT_IN("1") DO("1", ":drain", "nil", ":exhausted") TAKE_OUT("1"), VERDICT_INVALID},
    {"set-full", NULL, DO("0", ":add", "[0 7]", "[0 7]") DO("1", ":read", "[0 nil]", "[7]"), VERDICT_VALID},
    {"set-full", NULL, DO("0", ":add", "[0 7]", "[0 7]") DO("1", ":read", "[0 nil]", "[]"), VERDICT_INVALID},
    {NULL, NULL, DO("0", ":push", "1", "1") DO("0", ":push", "2", "2") DO("1", ":pop", "nil", "1"),
     VERDICT_INVALID},
};

Test(meaning, examples_have_their_verdicts) {
  for (size_t i = 0; i < ARRAY_SIZE(examples); i++) {
    const char *edn = examples[i].edn;
    struct history *history = parsed(edn);
    if (examples[i].model)
      history->model = text_of(examples[i].model);
    struct check_result result =
        checked(history, (struct check_options){.minimise = true, .initial = examples[i].initial});
    cr_assert_eq(result.verdict, examples[i].verdict, "%s\n%s\n%s", examples[i].initial, edn,
                 verdict_name(result.verdict));
    check_result_free(&result);
    history_free(history);
  }
}
