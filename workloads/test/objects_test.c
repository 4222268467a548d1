/* Tests the workloads for other systems: calls that the checker's models support, on shared keys that
 * rotate. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "workloads/workloads.h"

#define CLIENTS 16
#define DRAWN 4000

static const char *const models[] = {"register", "cas-register",    "key-value", "set",
                                     "queue",    "unordered-queue", "stack",     "lock"};

static struct generator *open_generator(const char *model, uint64_t shard) {
  struct generator *generator;
  struct error error = {0};
  const struct generator_options options = {
      .model = model, .seed = 7, .shard = shard, .shard_count = 2, .operations_per_set = 500};
  cr_assert_eq(generator_new(&options, &generator, &error), 0, "%s", error.message);
  return generator;
}

static bool has(struct text text, const char *word) {
  return text_equal(text, text_of(word));
}

static bool changes(const struct arguments *call) {
  return !has(call->function, "read") && !has(call->function, "get") && !has(call->function, "exists") &&
         !has(call->function, "contains");
}

Test(objects, no_value_is_written_twice_and_keys_rotate) {
  for (size_t i = 0; i < ARRAY_SIZE(models); i++) {
    bool seen[40 * DRAWN] = {false};
    char first_key[100] = "", last_key[100] = "";
    for (uint64_t shard = 0; shard < 2; shard++) {
      struct generator *generator = open_generator(models[i], shard);
      for (size_t n = 0; n < DRAWN; n++) {
        struct arguments call;
        generator_next(generator, n % CLIENTS, &call);
        cr_assert_eq(call.kind, OPERATION_CALL);
        snprintf(n == 0 ? first_key : last_key, sizeof first_key, "%.*s", (int)call.key.size, call.key.data);
        const bool writes = has(call.function, "write") || has(call.function, "put") ||
                            has(call.function, "add") || has(call.function, "enqueue") ||
                            has(call.function, "push");
        if (writes) {
          const unsigned long value = strtoul(call.value.data, NULL, 10);
          cr_assert(value > 0 && value < ARRAY_SIZE(seen) && !seen[value], "%s %lu", models[i], value);
          seen[value] = true;
        }
        const struct answer answer = {.code = ANSWER_OK, .value = writes ? call.value : (struct text){0}};
        generator_learn(generator, n % CLIENTS, &call, OUTCOME_OK, &answer);
      }
      cr_expect_str_neq(first_key, last_key);
      generator_free(generator);
    }
  }
}

Test(objects, some_clients_only_read_where_there_are_reads) {
  struct generator *generator = open_generator("cas-register", 0);
  size_t swaps = 0;
  for (size_t n = 0; n < DRAWN; n++) {
    struct arguments call;
    generator_next(generator, n % CLIENTS, &call);
    cr_assert(n % 4 != 3 || !changes(&call));
    swaps += has(call.function, "cas");
    generator_learn(generator, n % CLIENTS, &call, OUTCOME_OK, &(struct answer){.value = text_of("170")});
  }
  cr_expect_gt(swaps, DRAWN / 10);
  generator_free(generator);
}

Test(objects, a_cas_follows_a_cas_but_no_chain_has_three) {
  static uint8_t chain[40 * DRAWN]; /* For each value, the number of cas operations that led to it. */
  size_t of_length[3] = {0};
  struct generator *generator = open_generator("cas-register", 0);
  for (size_t n = 0; n < DRAWN; n++) {
    struct arguments call;
    generator_next(generator, n % CLIENTS, &call);
    if (has(call.function, "cas")) {
      char *comma;
      const unsigned long expected = strtoul(call.value.data + 1, &comma, 10),
                          new = strtoul(comma + 1, NULL, 10);
      cr_assert(new < ARRAY_SIZE(chain) && chain[new] == 0);
      chain[new] = chain[expected] + 1;
      cr_assert_lt(chain[new], ARRAY_SIZE(of_length));
      of_length[chain[new]]++;
    }
    generator_learn(generator, n % CLIENTS, &call, OUTCOME_OK, &(struct answer){0});
  }
  cr_expect(of_length[1] > DRAWN / 20 && of_length[2] > DRAWN / 100, "%zu, %zu", of_length[1], of_length[2]);
  generator_free(generator);
}

static bool leave_out(struct generator *generator, const char *function) {
  const struct arguments call = {.kind = OPERATION_CALL, .function = text_of(function)};
  return generator_leave_out(generator, &call, NULL) == 0;
}

Test(objects, an_unsupported_function_is_not_called_again) {
  struct generator *generator = open_generator("key-value", 0);
  cr_assert(leave_out(generator, "delete"));
  cr_assert(leave_out(generator, "exists"));
  for (size_t n = 0; n < DRAWN; n++) {
    struct arguments call;
    generator_next(generator, n % CLIENTS, &call);
    cr_assert(has(call.function, "put") || has(call.function, "get"));
  }
  cr_assert(leave_out(generator, "get"));
  cr_assert_not(leave_out(generator, "put"));
  generator_free(generator);
}

Test(objects, refused_calls_do_not_rotate_the_keys) {
  struct generator *generator = open_generator("register", 0);
  char first[100] = "", last[100] = "";
  for (size_t n = 0; n < 10 * DRAWN; n++) {
    struct arguments call;
    generator_next(generator, 0, &call);
    snprintf(n == 0 ? first : last, sizeof first, "%.*s", (int)call.key.size - 3, call.key.data);
    generator_learn(generator, 0, &call, OUTCOME_FAIL, &(struct answer){.code = ANSWER_REFUSED});
  }
  cr_expect_str_eq(first, last);
  generator_free(generator);
}

Test(objects, every_runnable_model_has_a_workload_that_uses_its_functions_and_final_reads) {
  for (const struct model_entry *model = model_table; model < model_table + MODEL_COUNT; model++) {
    for (const struct function *function = model->functions; function->name; function++)
      cr_assert_eq(function_answers(text_of(function->name)),
                   function->effect == EFFECT_NONE || function->removes,
                   "%s is a read in one model and a write in another", function->name);
    if (!model->runs)
      continue;
    struct generator *generator = open_generator(model->name, 0);
    bool is_used[MODEL_FUNCTIONS_MAX] = {false}, reads = false;
    for (size_t n = 0; n < DRAWN; n++) {
      struct arguments call;
      generator_next(generator, n % CLIENTS, &call);
      const int function = model_function(model, call.function);
      cr_assert_geq(function, 0, "%s has no %s", model->name, call.function.data);
      is_used[function] = true;
      reads |= !workload_is_write(&call);
      generator_learn(generator, n % CLIENTS, &call, OUTCOME_OK, &(struct answer){0});
    }
    cr_assert_eq(reads, model->final_reads[0] != NULL, "%s", model->name);
    for (size_t i = 0; i < FINAL_READS_MAX && model->final_reads[i]; i++) {
      const int function = model_function(model, text_of(model->final_reads[i]));
      cr_assert(function >= 0 && is_used[function], "%s", model->name);
    }
    generator_free(generator);
  }
}

Test(objects, no_listing_or_second_rename_overlaps_a_rename_onto_a_name) {
  struct generator *generator = open_generator("posix", 0);
  char listed[CLIENTS][100] = {0}, replaced[CLIENTS][100] = {0};
  struct arguments calls[CLIENTS];
  size_t listings = 0;
  for (size_t n = 0; n < DRAWN; n++) {
    const size_t client = n % CLIENTS;
    struct arguments *call = &calls[client];
    if (n >= CLIENTS)
      generator_learn(generator, client, call, OUTCOME_OK, &(struct answer){0});
    generator_next(generator, client, call);
    listed[client][0] = replaced[client][0] = '\0';
    const bool lists = has(call->function, "readdir");
    listings += lists;
    if (lists || has(call->function, "rename") || has(call->function, "replace"))
      snprintf(lists ? listed[client] : replaced[client], 100, "%s%.3s", call->key.data,
               strrchr(call->value.data, '/') - 1);
    for (size_t i = 0; i < (size_t)CLIENTS * CLIENTS; i++)
      cr_assert(!listed[i / CLIENTS][0] || strcmp(listed[i / CLIENTS], replaced[i % CLIENTS]) != 0);
    for (size_t i = 0; i < CLIENTS && has(call->function, "rename"); i++)
      cr_assert(i == client || strcmp(replaced[i], replaced[client]) != 0 ||
                !has(calls[i].function, "rename"));
  }
  cr_expect_gt(listings, DRAWN / 20);
  generator_free(generator);
}

Test(objects, a_set_of_names_is_left_after_three_unknown_changes) {
  struct generator *generator = open_generator("posix", 0);
  for (int unknowns = 0; unknowns < 9;) {
    struct arguments call;
    generator_next(generator, 0, &call);
    cr_assert_eq(call.key.data[call.key.size - 2], '0' + unknowns / 3);
    generator_learn(generator, 0, &call, OUTCOME_INFO, &(struct answer){0});
    unknowns += workload_is_write(&call);
  }
  generator_free(generator);
}

Test(objects, a_function_that_has_succeeded_stays_in_use_after_unsupported) {
  for (int has_succeeded = 0; has_succeeded < 2; has_succeeded++) {
    struct generator *generator = open_generator("key-value", 0);
    struct arguments call;
    size_t deletes = 0;
    for (size_t n = 0; n < DRAWN; n++) {
      generator_next(generator, 0, &call);
      if (!has(call.function, "delete"))
        continue;
      if (deletes++ == 0 && has_succeeded)
        generator_learn(generator, 0, &call, OUTCOME_OK, &(struct answer){0});
      else
        cr_assert_eq(generator_leave_out(generator, &call, NULL), 0);
    }
    cr_expect(has_succeeded ? deletes > 2 : deletes == 1);
    generator_free(generator);
  }
}
