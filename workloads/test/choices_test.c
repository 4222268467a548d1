/* Tests the questions to a client that chooses its calls, and which answers are accepted. */
#include "workloads/chosen/choices.h"

#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define KEYS 5
#define SHARDS 3

static struct declaration declared(const char *line) {
  struct declaration declaration = {0};
  cr_assert(declaration_parse(text_of(line), &declaration));
  return declaration;
}

static json_t *question_of(struct choices *choices, const struct choice_request *request) {
  struct bytes line = {0};
  const struct text members = choices_question(choices, request);
  bytes_append_format(&line, "{%.*s}", (int)members.size, members.data);
  json_t *question = json_loads((const char *)line.data, JSON_REJECT_DUPLICATES, NULL);
  cr_assert(question, "%s", line.data);
  bytes_free(&line);
  return question;
}

/* Asks about random keys, and compares `written` with a list of all successful writes. */
static void try_shard(uint64_t shard, const struct declaration *declaration, json_t *uniques) {
  struct choices *choices =
      choices_new(&(struct choices_options){PROGRAM_MODEL_NAME, declaration, 1, shard, SHARDS});
  struct random random;
  json_t *written[KEYS];
  random_seed(&random, shard);
  for (size_t key = 0; key < KEYS; key++)
    written[key] = json_array();
  for (int i = 0; i < 500; i++) {
    const size_t key = random_below(&random, KEYS);
    struct choice_request request = {.is_final = random_chance(&random, 0.1)};
    snprintf(request.key, sizeof request.key, "\"k%zu\"", key);
    json_t *question = question_of(choices, &request), *expected = json_copy(written[key]);
    while (!request.is_final && json_array_size(expected) > 4)
      json_array_remove(expected, 0);
    cr_assert(json_equal(json_object_get(question, "written"), expected));
    char unique[24], line[64];
    snprintf(unique, sizeof unique, "%lld", json_integer_value(json_object_get(question, "unique")));
    cr_assert_null(json_object_get(uniques, unique));
    json_object_set_new(uniques, unique, json_true());
    json_decref(question);
    json_decref(expected);

    const bool writes = !request.is_final && random_chance(&random, 0.7);
    const enum outcome outcome = (enum outcome)random_below(&random, 3);
    struct choice choice;
    snprintf(line, sizeof line, "{\"f\":\"%s\",\"value\":[%d]}", writes ? "get" : "put", i);
    cr_assert_eq(choices_take(choices, &request, 1, text_of(line), &choice, NULL), 0);
    choices_learn(choices, &request, &choice.call, outcome, &(struct answer){0});
    if (writes && outcome == OUTCOME_OK)
      json_array_append_new(written[key], json_pack("{s:s, s:[i], s:n}", "f", "get", "value", i, "result"));
  }
  cr_assert_eq(choices_key_count(choices), KEYS);
  for (size_t key = 0; key < KEYS; key++)
    json_decref(written[key]);
  choices_free(choices);
}

/* The names are swapped, because only the declaration may say what a read is. */
Test(choices, questions_have_the_successful_writes_and_unique_numbers) {
  struct declaration declaration = declared("{\"reveals\":[\"put\"]}");
  json_t *uniques = json_object();
  for (uint64_t shard = 0; shard < SHARDS; shard++)
    try_shard(shard, &declaration, uniques);
  json_decref(uniques);
  declaration_free(&declaration);
}

Test(choices, malformed_answers_are_refused_with_their_line) {
  static const struct {
    const char *model;
    bool is_final;
    const char *line, *problem; /* NULL if the line is right */
  } cases[] = {
      {"custom", false, "{\"f\":null}", NULL},
      {"custom", false, "{\"f\":\"Table\\/Get.v2\",\"key\":\"k\",\"client\":0}", NULL},
      {"custom", false, "{}", "is missing"},
      {"custom", false, "{\"type\":\"unsupported\"}", "chooses its calls"},
      {"custom", false, "{\"f\":7}", "must be a name"},
      {"custom", false, "{\"f\":\"\"}", "must be a name"},
      {"custom", false, "{\"f\":\"a\\\"b\"}", "must be a name"},
      {"custom", false, "{\"f\":\"a\\u0000b\"}", "must be a name"},
      {"custom", false, "{\"f\":\"a123456789b123456789c123456789d123456789e123456789f123456789g123\"}",
       "must be a name"},
      {"custom", false, "{\"f\":\"next\"}", "rename"},
      {"custom", false, "{\"f\":\"a\",\"f\":\"b\"}", "twice"},
      {"custom", false, "{\"f\":\"a\",\"key\":\"other\"}", "belongs to"},
      {"custom", true, "{\"f\":\"list\"}", NULL},
      {"custom", true, "{\"f\":\"pop\",\"more\":true}", NULL},
      {"custom", true, "{\"f\":\"pop\",\"more\":1}", "true or false"},
      {"custom", true, "{\"f\":\"create\"}", "listed under"},
      {"bank", false, "{\"f\":\"deposit\"}", "no such function"},
      {"bank", true, "{\"f\":\"transfer\"}", "reads the key"},
  };
  struct declaration declaration = declared("{\"reads\":[\"list\"]}");
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct choices *choices =
        choices_new(&(struct choices_options){cases[i].model, &declaration, .shard_count = 1});
    const struct choice_request request = {"\"k\"", .is_final = cases[i].is_final};
    struct choice choice;
    struct error error = {0};
    const int status = choices_take(choices, &request, 1, text_of(cases[i].line), &choice, &error);
    cr_assert_eq(status != 0, cases[i].problem != NULL, "%s: %s", cases[i].line, error.message);
    cr_assert(status == 0 ||
                  (strstr(error.message, cases[i].problem) && strstr(error.message, cases[i].line)),
              "%s", error.message);
    choices_free(choices);
  }
  declaration_free(&declaration);
}

Test(choices, only_a_txn_with_steps_may_be_a_read) {
  struct arguments call = {OPERATION_CALL, .function = text_of("txn"), .value = text_of("[[\"r\",1,null]]")};
  cr_assert_not(workload_is_write(&call));
  call.role = CALL_WRITES;
  cr_assert(workload_is_write(&call));
  call = (struct arguments){OPERATION_CALL, .function = text_of("txn"), .value = text_of("{\"then\":[]}")};
  cr_assert(workload_is_write(&call));
}

Test(choices, without_declared_reads_all_final_reads_must_begin_alike) {
  struct choices *choices =
      choices_new(&(struct choices_options){PROGRAM_MODEL_NAME, &(struct declaration){}, .shard_count = 1});
  const struct choice_request request = {"\"k\"", .is_final = true};
  struct choice choice;
  cr_assert_eq(choices_take(choices, &request, 1, text_of("{\"f\":\"list\"}"), &choice, NULL), 0);
  cr_assert_eq(choices_take(choices, &request, 1, text_of("{\"f\":\"list\"}"), &choice, NULL), 0);
  cr_assert_neq(choices_take(choices, &request, 1, text_of("{\"f\":\"drop\"}"), &choice, NULL), 0);
  choices_free(choices);
}
