/* Tests failovers and split brains per group, on generated events. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "harness/check/split_brain.h"
#include "harness/cluster/described/claims.h"
#include "harness/judge/verdict/strength.h"
#include "harness/store/timeline/groups.h"
#include "harness/test/scratch.h"

TestSuite(groups, SCRATCH);

struct events {
  struct bytes text;
  int64_t now_ns;
};

static void emit(struct events *events, json_t *event) {
  json_object_set_new(event, "time_ns", json_integer(events->now_ns += NS_PER_MS));
  char *line = json_dumps(event, 0);
  bytes_append_format(&events->text, "%s\n", line);
  free(line);
  json_decref(event);
}

/* A NULL `answer` stands for none. */
static void emit_role(struct events *events, int node, const char *answer) {
  json_t *claims = answer ? claims_parse(text_of(answer)) : NULL;
  const bool leads = json_object_size(claims) > 0;
  const char *role = leads ? "primary" : "standby";
  emit(events,
       json_pack("{s:s, s:o, s:s, s:O*}", "event", "role", "node", json_sprintf("n%d", node), "role",
                 answer ? role : "unknown", "groups", leads && !json_object_get(claims, "") ? claims : NULL));
  json_decref(claims);
}

static void emit_claim(struct events *events, int node, int term, bool has_terms) {
  char answer[40];
  snprintf(answer, sizeof answer, has_terms ? "{\"%d\": %d}" : "[%d]", node % 3, term);
  emit_role(events, node, answer);
}

static void emit_pause(struct events *events, int node, const char *phase) {
  emit(events, json_pack("{s:s, s:s, s:s, s:[o]}", "event", "fault", "phase", phase, "fault", "pause-one",
                         "targets", json_sprintf("n%d", node)));
}

static struct timeline finish(struct events *events) {
  struct timeline timeline;
  char *path = scratch_path("events.jsonl");
  scratch_write(path, (const char *)events->text.data);
  cr_assert_eq(timeline_read(path, &timeline, NULL), 0);
  timeline.node_count = 6;
  free(path);
  bytes_free(&events->text);
  return timeline;
}

Test(groups, only_a_new_leader_of_the_same_group_is_a_failover) {
  for (uint64_t seed = 0; seed < 100; seed++) {
    struct random random;
    struct events events = {0};
    int leaders[] = {1, 2, 3}, terms[] = {0, 0, 0};
    const bool has_terms = seed % 2;
    random_seed(&random, seed);
    for (int node = 1; node <= 3; node++)
      emit_claim(&events, node, 0, has_terms);
    for (int fault = 0; fault < 12; fault++) {
      const size_t group = random_below(&random, 3);
      const int old = leaders[group], term = terms[group];
      emit_pause(&events, old, "installed");
      emit_role(&events, old, NULL);
      if (random_chance(&random, 0.5)) {
        leaders[group] = (old + 2) % 6 + 1;
        emit_claim(&events, leaders[group], ++terms[group], has_terms);
      }
      emit_pause(&events, old, "healed");
      emit_claim(&events, old, term, has_terms);
      if (leaders[group] != old)
        emit_role(&events, old, "[]");
    }
    struct timeline timeline = finish(&events);
    const struct timeline_leadership *pair[2];
    const struct strength strength = strength_measure(&(struct history){0}, &timeline);
    cr_assert_eq(strength.failovers.count, terms[0] + terms[1] + terms[2], "seed %d", (int)seed);
    cr_assert_eq(strength.faults_on_leader, 12);
    cr_assert_not(groups_find_shared_term(&timeline, pair));
    timeline_free(&timeline);
  }
}

Test(groups, the_restart_of_a_whole_group_is_an_outage_and_no_failover) {
  for (int other = 4; other <= 5; other++) {
    struct events events = {0};
    emit_claim(&events, 1, 0, true);
    emit_claim(&events, 3, 0, true);
    emit(&events, json_pack("{s:s, s:s, s:s, s:s, s:[s, o]}", "event", "fault", "phase", "installed", "fault",
                            "kill-minority", "family", "kill", "targets", "n1", json_sprintf("n%d", other)));
    emit_role(&events, 1, NULL);
    events.now_ns += NS_PER_S;
    emit_claim(&events, 4, 1, true);
    struct timeline timeline = finish(&events);
    cr_expect_eq(strength_measure(&(struct history){0}, &timeline).failovers.count, other != 4);
    cr_expect_eq(timeline.longest_without_primary_ns, NS_PER_S + NS_PER_MS);
    timeline_free(&timeline);
  }
}

Test(groups, two_writers_compete_only_within_a_group) {
  static const struct {
    const char *first, *second;
    bool is_split, shares_term;
  } cases[] = {{"true", "true"},
               {"{\"a\":1}", "{\"b\":1}"},
               {"[\"a\",\"b\"]", "[\"b\"]", true},
               {"{\"a\":1,\"b\":2}", "{\"a\":2}", true},
               {"{\"a\":0}", "{\"a\":0}", true, true}};
  const struct arguments write = {.kind = OPERATION_CALL, .function = text_of("write")};
  struct history *history = history_new();
  for (int i = 1; i <= 10; i++) {
    const size_t at = history_invoke(history, i, 0, &write, i * NS_PER_S);
    history_complete(history, at, OUTCOME_OK, &(struct answer){.code = ANSWER_OK}, i * NS_PER_S + 1);
    history->operations[at].node = 1 + i % 2;
  }
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct events events = {0};
    emit_role(&events, 1, cases[i].first);
    emit_role(&events, 2, cases[i].second);
    struct timeline timeline = finish(&events);
    struct split_brain split;
    const struct timeline_leadership *pair[2];
    cr_expect_eq(split_brain_find_writers(history, &timeline, &split), cases[i].is_split, "case %zu", i);
    cr_expect_eq(groups_find_shared_term(&timeline, pair), cases[i].shares_term, "case %zu", i);
    timeline_free(&timeline);
  }
  history_free(history);
}

Test(groups, other_answers_are_malformed) {
  const char *const answers[] = {
      "1", "\"true\"", "[[1]]", "[\"\"]", "{\"a\":-1}", "{\"a\":\"7\"}", "{\"leader\":true}"};
  for (size_t i = 0; i < ARRAY_SIZE(answers); i++)
    cr_expect_null(claims_parse(text_of(answers[i])), "%s", answers[i]);
}
