/* Tests --leave-out against the JSON that a client would get: what is named never occurs, and the rest does.
 */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "workloads/workloads.h"

#define CLIENTS 8
#define STEPS 3000

static const struct name {
  const char *given, *function, *option;
} names[] = {
    {"list", "list", NULL},
    {"delete", "delete", NULL},
    {"rename", "rename", NULL},
    {"set", "set", NULL},
    {"exists", "exists", NULL},
    {"batch", "batch", NULL},
    {"add-block", "add-block", NULL},
    {"parents", NULL, "parents"},
    {"overwrite", NULL, "overwrite"},
    {"exist_ok", NULL, "exist_ok"},
    {"recursive", NULL, "recursive"},
    {"if_version", NULL, "if_version"},
    {"mkdir:parents", "mkdir", "parents"},
    {"create:parents", "create", "parents"},
};

/* Returns the bit set of the `names` that an operation or one of its items uses. */
static unsigned names_used(const struct arguments *operation) {
  struct bytes json = {0};
  unsigned used = 0;
  arguments_encode(&json, operation);
  bytes_append_u8(&json, 0);
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if ((!names[i].function || strcmp(names[i].function, operation_name(operation->kind)) == 0) &&
        (!names[i].option || strstr((const char *)json.data, names[i].option)))
      used |= 1u << i;
  for (size_t i = 0; i < operation->item_count; i++)
    used |= names_used(&operation->items[i]);
  bytes_free(&json);
  return used;
}

static struct generator *make(const char *workload, const char *model, const char *const *lists,
                              uint64_t seed) {
  const struct generator_options options = {
      .workload = workload, .model = model, .leave_out = lists, .seed = seed};
  struct generator *generator;
  struct error error;
  cr_assert_eq(generator_new(&options, &generator, &error), 0, "%s", error.message);
  return generator;
}

/* Generates an operation, sometimes a cold write, and lets it succeed. */
static struct arguments next(struct generator *generator, size_t step) {
  struct arguments operation;
  if (step % (2 * CLIENTS) != 0 || !generator_next_cold(generator, 0, 0, &operation))
    generator_next(generator, step % CLIENTS, &operation);
  generator_learn(generator, step % CLIENTS, &operation, OUTCOME_OK, &(struct answer){0});
  return operation;
}

/* Returns the names that occur in operations that use none of `ignored`. */
static unsigned names_generated(const char *workload, const char *list, unsigned ignored, uint64_t seed) {
  struct generator *generator = make(workload, NULL, (const char *const[]){list, NULL}, seed);
  unsigned all = 0;
  for (size_t step = 0; step < STEPS; step++) {
    const struct arguments operation = next(generator, step);
    const unsigned used = names_used(&operation);
    all |= used & ignored ? 0 : used;
  }
  generator_free(generator);
  return all;
}

Test(leave_out, removes_exactly_the_named_forms) {
  for (uint64_t seed = 1; seed <= 30; seed++) {
    struct random random;
    struct bytes list = {0};
    unsigned chosen = 0;
    random_seed(&random, seed);
    for (uint64_t left = 1 + random_below(&random, 6); left > 0; left--) {
      const uint64_t i = random_below(&random, ARRAY_SIZE(names));
      chosen |= 1u << i;
      bytes_append_format(&list, "%s%s", names[i].given, left > 1 ? "," : "");
    }
    const char *text = (const char *)list.data;
    for (const struct workload_description *workload = workload_list(); workload->name; workload++)
      cr_assert_eq(names_generated(workload->name, text, 0, seed) & chosen, 0, "%s: %s", workload->name,
                   text);
    cr_assert_eq(names_generated("mixed", text, 0, seed), names_generated("mixed", NULL, chosen, seed), "%s",
                 text);
    bytes_free(&list);
  }
}

Test(leave_out, removes_the_functions_of_several_lists) {
  struct generator *generator = make(NULL, "key-value", (const char *const[]){"delete", "get", NULL}, 1);
  size_t puts = 0, lookups = 0;
  for (size_t step = 0; step < STEPS; step++) {
    const struct text function = next(generator, step).function;
    puts += text_equal(function, text_of("put"));
    lookups += text_equal(function, text_of("exists"));
  }
  cr_expect(puts > 0 && lookups > 0 && puts + lookups == STEPS, "%zu, %zu", puts, lookups);
  generator_free(generator);
}

static size_t count_steps(struct text steps) {
  size_t count = 0;
  for (size_t i = 1; i < steps.size; i++)
    count += steps.data[i] == '[';
  return count;
}

Test(leave_out, a_store_with_single_steps_soon_gets_no_others) {
  for (int i = 0; i < 2; i++) {
    struct generator *generator = make(NULL, i ? "rw-register" : "list-append", NULL, 1);
    size_t refused = 0, writes = 0;
    for (size_t step = 0; step < STEPS; step++) {
      struct arguments call;
      if (step % CLIENTS != 1 || !generator_next_cold(generator, 0, 0, &call))
        generator_next(generator, step % CLIENTS, &call);
      writes += workload_is_write(&call);
      refused += count_steps(call.value) > 1;
      if (count_steps(call.value) > 1)
        cr_assert_eq(generator_leave_out(generator, &call, NULL), 0);
    }
    cr_expect(refused > 0 && refused < 40 && writes > STEPS / 4 && writes < STEPS * 3 / 4, "%zu, %zu",
              refused, writes);
    const struct arguments single = {OPERATION_CALL, .function = text_of("txn"),
                                     .value = text_of("[[\"r\",1,null]]")};
    cr_expect_eq(generator_leave_out(generator, &single, NULL), ERR_UNSUPPORTED);
    generator_free(generator);
  }
}

Test(leave_out, removes_a_shape_of_transactions) {
  struct generator *generator = make(NULL, "list-append", (const char *const[]){"txn:mixed", NULL}, 1);
  size_t longest = 0;
  for (size_t step = 0; step < STEPS; step++) {
    const struct arguments call = next(generator, step);
    cr_assert(!workload_is_write(&call) || !strstr(call.value.data, "\"r\""), "%s", call.value.data);
    longest = count_steps(call.value) > longest ? count_steps(call.value) : longest;
  }
  cr_expect_eq(longest, 4);
  generator_free(generator);
}

Test(leave_out, refuses_unknown_and_necessary_names) {
  static const struct {
    const char *model, *list, *message;
  } cases[] = {
      {NULL, "list,lsit", "unknown name 'lsit'"},
      {NULL, "list:parents", "unknown name 'list:parents'"},
      {NULL, "mkdir:", "unknown name 'mkdir:'"},
      {NULL, ":parents", "unknown name ':parents'"},
      {NULL, "list,,set", "unknown name ''"},
      {NULL, "stat", "needs mkdir, create and stat"},
      {"register", "cas", "has write and read"},
      {"cas-register", "write", "keep write"},
      {"cas-register", "read", "keep read"},
      {"key-value", "get,exists", "keep exists"},
      {"queue", "dequeue", "keep dequeue"},
      {"lock", "release", "keep release"},
      {"log", "poll", "keep poll"},
      {"list-append", "txn:read-only", "can leave out txn:multi-read"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    const struct generator_options options = {.workload = "mixed",
                                              .model = cases[i].model,
                                              .leave_out = (const char *const[]){cases[i].list, NULL}};
    struct generator *generator;
    struct error error;
    cr_assert_eq(generator_new(&options, &generator, &error), ERR_BAD_INPUT, "%s", cases[i].list);
    cr_expect_not_null(strstr(error.message, cases[i].message), "%s", error.message);
  }
}
