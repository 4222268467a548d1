/* Runs every workload against stores in memory that are correct, but refuse some requests or lag. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "harness/campaign/search/rotation.h"
#include "harness/judge/features/features.h"
#include "harness/judge/situations/situations.h"
#include "harness/judge/situations/test/objects.h"
#include "harness/judge/verdict/test/printed.h"
#include "workloads/test/file_system.h"

#define CLIENTS 8
#define ROUNDS 400
#define ROUND_NS (10 * NS_PER_MS)

struct scenario {
  const char *model, *workload, *consistency, *leave_out;
  uint32_t refused_shapes;
  bool refuses_second_writes, has_one_writer;
  bool is_serial, has_idle_node;
  int64_t lag_ns; /* Of n2, which serves the clients that only read */
  bool lacks_long_lived_keys, has_faults;
  const char *faulty[2]; /* Some requests with these shapes succeed without any effect or result. */
  uint64_t seed;
};

struct bench {
  struct scenario scenario;
  struct system_description system;
  struct settings settings;
  struct traffic traffic;
  struct generator *generator;
  struct history *history;
  struct file_system *files;
  json_t *stores[2], *written;
  size_t replicated; /* Number of operations that n2 has applied */
  int64_t now_ns;
};

static void configure(struct bench *bench, struct scenario scenario) {
  *bench = (struct bench){scenario, *system_own()};
  bench->system.ours = false;
  bench->system.traits = (struct system_traits){0};
  bench->system.has_uploads = true;
  bench->system.model = (char *)(scenario.model ?: "fs");
  bench->system.file_system = !scenario.model;
  bench->settings =
      (struct settings){.cluster = {.system = &bench->system, .nodes = 2 + scenario.has_idle_node},
                        .workload = scenario.workload,
                        .leave_out = {{scenario.leave_out}, scenario.leave_out != NULL},
                        .nemesis = scenario.has_faults ? "kill" : "none",
                        .floor = 100,
                        .clients = CLIENTS,
                        .client_processes = 1};
  if (scenario.consistency)
    cr_assert_eq(consistency_parse("", text_of(scenario.consistency), &bench->settings.consistency, NULL), 0);
  settings_shapes(&bench->settings, &bench->traffic.shapes);
}

static bool is_refused(struct bench *bench, size_t client, const struct arguments *request) {
  const uint32_t shapes = shapes_of(&bench->traffic.shapes, request);
  const int options = request->parents + request->exist_ok + request->overwrite + request->recursive +
                      request->has_if_version;
  if (__builtin_popcount(shapes) < 1 + options)
    cr_assert_fail("%s does not list a shape of %s", bench->scenario.workload, operation_name(request->kind));
  if (shapes & bench->scenario.refused_shapes)
    return true;
  if (!workload_is_write(request))
    return false;
  if (!bench->scenario.refuses_second_writes)
    return bench->scenario.has_one_writer && client != 0;
  if (!request->value.data)
    return json_object_del(bench->written, request->key.data) != 0;
  const bool exists = json_object_get(bench->written, request->key.data) != NULL;
  json_object_set_new(bench->written, request->key.data, json_true());
  return exists;
}

static bool is_faulty(const struct bench *bench, size_t position, const struct arguments *request) {
  const struct shapes *shapes = &bench->traffic.shapes;
  const char *const *names = bench->scenario.faulty;
  const uint32_t faulty = shape_named(shapes, names[0] ?: "") | shape_named(shapes, names[1] ?: "");
  return (shapes_of(shapes, request) & faulty) && checksum(&position, sizeof position) % 2 == 0;
}

static void replicate(struct bench *bench) {
  for (const struct operation *at = &bench->history->operations[bench->replicated];
       at->invoke_time_ns < bench->now_ns - bench->scenario.lag_ns; at++, bench->replicated++) {
    const struct arguments request = operation_arguments(at);
    json_t *result;
    objects_execute(bench->stores[1], model_named(bench->history->model), &request, &result);
    json_decref(result);
  }
}

static void complete(struct bench *bench, size_t position) {
  struct operation *operation = &bench->history->operations[position];
  const struct arguments request = operation_arguments(operation);
  const size_t client = (size_t)operation->process;
  const bool is_at_n2 = client % 4 == 3, lags = is_at_n2 && bench->scenario.lag_ns > 0;
  struct answer answer = {.code = ANSWER_REFUSED};
  char *text = NULL;
  if (lags)
    replicate(bench);
  if (is_refused(bench, client, &request)) {
    if (request.kind == OPERATION_CALL)
      cr_assert_gt(asprintf(&text, "\"request %zu was refused\"", position), 0);
    answer.value = text_of(text);
  } else if (is_faulty(bench, position, &request)) {
    answer.code = ANSWER_OK;
  } else if (request.kind == OPERATION_CALL) {
    json_t *result;
    const char *error =
        objects_execute(bench->stores[lags], model_named(bench->history->model), &request, &result);
    text = json_dumps(result, JSON_ENCODE_ANY | JSON_COMPACT);
    answer = (struct answer){.code = error ? ANSWER_REFUSED : ANSWER_OK, .value = text_of(error ?: text)};
    json_decref(result);
  } else {
    file_system_execute(bench->files, &request, operation->op_id, &answer);
  }
  const enum outcome outcome = answer.code == ANSWER_OK ? OUTCOME_OK : OUTCOME_FAIL;
  history_complete(bench->history, position, outcome, &answer, ++bench->now_ns);
  operation->node = 1 + is_at_n2;
  generator_learn(bench->generator, client, &request, outcome, &answer);
  free(text);
}

static void invoke(struct bench *bench, size_t client) {
  struct arguments request;
  const int64_t now_ns = ++bench->now_ns;
  const bool is_cold = generator_cold_is_due(bench->generator, client, now_ns) &&
                       generator_next_cold(bench->generator, client, now_ns, &request);
  if (!is_cold && bench->scenario.lacks_long_lived_keys)
    generator_next(bench->generator, client, &request);
  else if (!is_cold)
    generator_next_with_long_lived(bench->generator, client, now_ns, &request);
  const bool has_id = request.kind != OPERATION_CALL && workload_is_write(&request);
  history_invoke(bench->history, (int64_t)client, has_id ? bench->history->count + 1 : 0, &request, now_ns);
}

static json_t *analyse(struct bench *bench) {
  const struct timeline timeline = {0};
  const struct strength strength = strength_measure(bench->history, &timeline);
  struct statistics statistics;
  struct check_result check;
  struct error error = {0};
  statistics_make(bench->history, &timeline, &statistics);
  traffic_count(bench->history, &timeline, &bench->traffic);
  cr_assert_eq(check_history(bench->history, &(struct check_options){0}, &check, &error), 0, "%s",
               error.message);
  /* The first two shapes are the write and the poll. Without puts, a change stream still has its deletes. */
  const uint32_t needed = model_traits(text_of(bench->system.model))->has_subscriptions ? 2 : 3;
  const bool lacks_function =
      check.consistency.level == CONSISTENCY_LOG && (bench->scenario.refused_shapes & needed);
  const enum verdict harmless = lacks_function ? VERDICT_VACUOUS : VERDICT_VALID;
  cr_assert_eq(check.verdict, bench->scenario.faulty[0] ? VERDICT_INVALID : harmless, "%s: %s",
               bench->system.model, check.explanation);
  json_t *result = verdict_result(&(struct run_evidence){
      &bench->settings, "run", "assay run", &(struct runner_outcome){.ending = RUNNER_FINISHED}, &timeline,
      bench->history, &statistics, &strength, &bench->traffic, &check});
  check_result_free(&check);
  statistics_free(&statistics);
  return result;
}

/* Returns result.json. */
static json_t *run(struct scenario scenario) {
  struct bench bench;
  configure(&bench, scenario);
  const struct generator_options options = {scenario.workload,
                                            scenario.model,
                                            bench.settings.leave_out.items,
                                            .has_uploads = true,
                                            .seed = 1 + scenario.seed,
                                            .operations_per_set = scenario.lag_ns > 0 ? 50 : 0};
  cr_assert_eq(generator_new(&options, &bench.generator, NULL), 0);
  json_t *objects = json_pack("[{}, {}, {}]");
  json_unpack(objects, "[ooo]", &bench.stores[0], &bench.stores[1], &bench.written);
  bench.files = file_system_new();
  bench.history = history_new();
  bench.history->model = text_of(bench.system.model);
  bench.history->conventions.is_of_run = true;
  bench.history->conventions.consistency = bench.settings.consistency;
  for (size_t round = 0, completed = 0; round < ROUNDS; round++, bench.now_ns += ROUND_NS)
    for (size_t client = 0; client < CLIENTS; client++) {
      invoke(&bench, client);
      while (completed < bench.history->count && (scenario.is_serial || client % 4 == 3))
        complete(&bench, completed++);
    }
  json_t *result = analyse(&bench);
  json_decref(objects);
  file_system_free(bench.files);
  history_free(bench.history);
  generator_free(bench.generator);
  return result;
}

/* Expects the verdict, and that the situation `missed`, or none if it is NULL, was missed. */
static void expect(struct scenario scenario, const char *verdict, const char *missed) {
  json_t *result = run(scenario);
  const char *sentence = printed(result), *found = document_string(result, "verdict", ""),
             *list = strstr(sentence, "Not exercised:");
  const bool is_said = missed ? strcmp(found, "vacuous") == 0 || (list && strstr(list, missed)) : !list;
  const json_t *row = situations_find(json_object_get(result, "situations"), missed ?: "operations");
  cr_expect(is_said && (!verdict || strcmp(found, verdict) == 0) && row &&
                document_boolean(row, "reached", false) == !missed,
            "%s without %s: %s", scenario.model ?: scenario.workload, missed ?: "defects", sentence);
  json_decref(result);
}

static void refuse_each_shape(struct scenario scenario) {
  struct bench bench;
  configure(&bench, scenario);
  expect(scenario, "valid", NULL);
  cr_assert_geq(bench.traffic.shapes.count, 2);
  for (size_t i = 0; i < bench.traffic.shapes.count; i++) {
    const struct shape *shape = &bench.traffic.shapes.all[i];
    scenario.refused_shapes = 1u << i;
    expect(scenario, shape->need == SHAPE_OPTIONAL ? NULL : "vacuous", shape->name);
  }
}

Test(situations, a_store_that_refuses_one_shape_never_passes_in_silence) {
  for (enum model_id model = 0; model < MODEL_COUNT; model++)
    if (model_table[model].runs)
      refuse_each_shape((struct scenario){model_table[model].name});
}

Test(situations, a_file_system_that_refuses_one_shape_never_passes_in_silence) {
  for (const struct workload_description *workload = workload_list(); workload->name; workload++)
    refuse_each_shape((struct scenario){.workload = workload->name});
}

Test(situations, a_shape_that_was_left_out_is_not_missed) {
  expect((struct scenario){"s3", .leave_out = "cas,list"}, "valid", NULL);
  expect((struct scenario){"s3", .leave_out = "cas:swap,multipart"}, "valid", NULL);
  expect((struct scenario){"s3", .leave_out = "cas:swap,cas:create,put:parts"}, "valid", NULL);
  expect((struct scenario){.workload = "mixed", .leave_out = "parents,set"}, "valid", NULL);
}

Test(situations, a_lack_of_contention_is_reported) {
  expect((struct scenario){"register", .refuses_second_writes = true}, "vacuous", "second-write");
  expect((struct scenario){"key-value", .refuses_second_writes = true}, "vacuous", "second-write");
  expect((struct scenario){"list-append", .has_one_writer = true}, "vacuous", "shared-write");
  expect((struct scenario){"rw-register", .has_one_writer = true}, "vacuous", "shared-write");
  expect((struct scenario){"list-append", .is_serial = true}, "valid", "overlap");
  expect((struct scenario){"cas-register", .is_serial = true}, "valid", "cas:refused");
}

Test(situations, a_load_without_deletes_or_visible_repeats_is_reported) {
  static const struct {
    struct scenario scenario;
    bool removes, shows_repeats;
  } cases[] = {{{"register"}},
               {{"cas-register"}},
               {{"set"}},
               {{"key-value"}, true},
               {{"key-value", .leave_out = "delete"}},
               {{"counter"}, false, true},
               {{"versioned-key-value"}, false, true},
               {{"list-append"}, false, true},
               {{"queue"}, true, true},
               {{"at-least-once-queue"}, true}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct scenario scenario = cases[i].scenario;
    scenario.has_faults = true;
    json_t *result = run(scenario), *rows = json_object_get(result, "situations");
    cr_expect_eq(document_boolean(situations_find(rows, "removal"), "reached", !cases[i].removes),
                 cases[i].removes, "case %zu", i);
    cr_expect_eq(
        document_boolean(situations_find(rows, "non-idempotent"), "reached", !cases[i].shows_repeats),
        cases[i].shows_repeats, "case %zu", i);
    json_decref(result);
  }
}

Test(situations, a_node_that_serves_nothing_beside_others_is_reported) {
  expect((struct scenario){"register", .has_idle_node = true}, "valid", "data-read:n3");
}

Test(situations, only_long_lived_keys_reach_a_replica_that_lags) {
  static const struct scenario stores[] = {{"list-append", .consistency = "serializable"},
                                           {"rw-register", .consistency = "serializable"},
                                           {"register", .consistency = "sequential"},
                                           {"counter", .consistency = "stale:9s"},
                                           {"set", .consistency = "stale:9s"}};
  for (size_t i = 0; i < ARRAY_SIZE(stores); i++) {
    struct scenario scenario = stores[i];
    scenario.lag_ns = 2 * NS_PER_S;
    expect(scenario, "valid", NULL);
    scenario.lacks_long_lived_keys = true;
    expect(scenario, "vacuous", "data-read:n2");
  }
}

Test(situations, a_series_misses_only_what_no_run_reached) {
  json_t *total = json_array();
  for (int i = 0; i < 3; i++) {
    json_t *result = run((struct scenario){"register", .is_serial = i != 1});
    struct bytes text = {0};
    situations_add_up(total, json_object_get(result, "situations"));
    situations_append_missed(&text, "Missed", total, true);
    cr_expect_str_eq(text.size > 0 ? (const char *)text.data : "", i == 0 ? " Missed: overlap." : "");
    bytes_free(&text);
    json_decref(result);
  }
  cr_expect_eq(document_integer(situations_find(total, "operations"), "count", 0),
               INT64_C(3) * ROUNDS * CLIENTS);
  cr_expect_eq(document_integer(situations_find(total, "overlap"), "runs_reached", 0), 1);
  json_decref(total);
}

Test(situations, errors_that_differ_in_an_id_count_as_one_and_precede_normal_results) {
  json_t *result = run((struct scenario){"queue", .has_one_writer = true});
  const json_t *errors = json_object_get(result, "errors"), *refusals = json_array_get(errors, 0),
               *empty = json_array_get(errors, 1);
  cr_assert_eq(json_array_size(errors), 2);
  cr_expect(strstr(document_string(refusals, "text", ""), "was refused"));
  cr_expect_str_eq(document_string(empty, "text", ""), "empty");
  cr_expect_eq(document_integer(refusals, "count", 0) + document_integer(empty, "count", 0),
               document_integer(result, "fail", 0));
  json_decref(result);
}

Test(situations, require_refuses_names_that_the_run_cannot_reach) {
  static const char *const cases[][2] = {{"all"},
                                         {"overlap, cas:create:refused,data-read:n2"},
                                         {"failover", "has no faults"},
                                         {"overlap,", "no situation ''"},
                                         {"data-read:n3", "no situation"},
                                         {"list", "no situation 'list'"},
                                         {"fault:flood", "cas:swap"}};
  struct bench bench;
  configure(&bench, (struct scenario){"s3", .leave_out = "list"});
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct error error = {0};
    bench.settings.required = (struct flag_list){{cases[i][0]}, 1};
    struct words shapes = rotation_shape_names(&bench.settings);
    cr_expect_eq(situations_check_required(&bench.settings, &shapes, &error), cases[i][1] ? ERR_BAD_INPUT : 0,
                 "%s", cases[i][0]);
    words_free(&shapes);
    cr_expect(strstr(error.message, cases[i][1] ?: ""), "%s", error.message);
  }
}

/* Expects the first letter of each row's result. */
static void expect_rows(const json_t *rows, const char *expected) {
  char found[8] = "";
  for (size_t i = 0; i < json_array_size(rows); i++)
    found[i] = *document_string(json_array_get(rows, i), "result", "?");
  cr_expect_str_eq(found, expected, "%s instead of %s", found, expected);
}

static void expect_features(struct scenario scenario, const char *expected) {
  json_t *result = run(scenario);
  expect_rows(json_object_get(result, "features"), expected);
  json_decref(result);
}

Test(features, any_one_or_two_defects_violate_only_their_own_rows) {
  static const char *const shapes[] = {NULL, "delete", "list", "cas:swap", "cas:create", "put:multipart"};
  for (size_t first = 1; first < ARRAY_SIZE(shapes); first++)
    for (size_t second = first; second < ARRAY_SIZE(shapes); second++) {
      char expected[] = "hhhhhh";
      expected[first] = expected[second] = 'v';
      expect_features(
          (struct scenario){"s3", .faulty = {shapes[first], shapes[second]}, .seed = 6 * first + second},
          expected);
    }
}

Test(features, wrong_reads_do_not_blame_conditions_or_listings) {
  expect_features((struct scenario){"s3", .leave_out = "delete,multipart", .faulty = {"get"}}, "vnhhhn");
  expect_features((struct scenario){"s3", .leave_out = "delete,multipart", .faulty = {"get", "cas:swap"}},
                  "vnhvhn");
}

Test(features, the_rows_are_decided_at_the_level_of_the_run) {
  expect_features((struct scenario){"s3", .consistency = "stale:1ms", .faulty = {"list"}}, "hhvhhh");
  expect_features((struct scenario){"s3", .consistency = "sequential", .faulty = {"cas:swap"}}, "hhhvhh");
  expect_features((struct scenario){"s3", .consistency = "writes", .faulty = {"cas:create"}}, "hhnhvh");
  expect_features((struct scenario){"s3", .consistency = "stale:9s", .lag_ns = NS_PER_S}, "hhhhhh");
}

Test(features, a_series_keeps_every_violation_and_what_any_run_exercised) {
  static const struct scenario runs[] = {{"s3", .leave_out = "cas,list", .faulty = {"delete"}},
                                         {"s3", .leave_out = "cas:swap,multipart"}};
  json_t *total = json_array();
  for (size_t i = 0; i < ARRAY_SIZE(runs); i++) {
    json_t *result = run(runs[i]);
    features_add_up(total, json_object_get(result, "features"));
    json_decref(result);
  }
  expect_rows(total, "hvhnhh");
  json_decref(total);
}
