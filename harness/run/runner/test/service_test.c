/* Simulates the reports of clients on random clusters, and compares the decision with what was planted. */
#include <criterion/criterion.h>

#include "harness/common/document.h"
#include "harness/run/runner/service.h"

#define NODES 5
#define PERIOD_NS (250 * NS_PER_MS)

struct model {
  struct service service;
  struct random random;
  int64_t now_ns;
  uint64_t calls;      /* The most at one node in one period */
  double share[NODES]; /* The chance of a success at each node */
};

static struct model begin(uint64_t seed) {
  struct model model = {{.time_scale = 1, .live_within_ns = 30 * NS_PER_S}, .now_ns = NS_PER_S};
  random_seed(&model.random, seed);
  model.calls = UINT64_C(8) << random_below(&model.random, 6);
  return model;
}

static void load(struct model *model, int periods) {
  for (; periods > 0; periods--, model->now_ns += PERIOD_NS)
    for (size_t node = 0; node < NODES; node++) {
      struct service_report report = {"cas", "broken", node, model->now_ns, model->now_ns + PERIOD_NS};
      for (uint64_t call = random_below(&model->random, model->calls); call > 0; call--)
        *(random_chance(&model->random, model->share[node]) ? &report.ok : &report.failed) += 1;
      service_note(&model->service, &report);
    }
}

/* Gives the nodes in the bit set this share, and the others none. */
static void serve(struct model *model, unsigned nodes, double share) {
  for (size_t node = 0; node < NODES; node++)
    model->share[node] = nodes >> node & 1 ? share : 0;
}

/* All nodes serve during the fault and just after it, as deposed leaders do. */
static void inject_fault(struct model *model, double share) {
  serve(model, ~0u, share);
  for (int period = 0; period < 8; period++) {
    service_note_fault(&model->service, model->now_ns);
    load(model, 1);
  }
  load(model, 8);
}

/* Waits as the runner does, and frees the model. Returns the nodes that are blamed, as a bit set. */
static unsigned judge(struct model *model) {
  service_begin_judging(&model->service);
  load(model, 8);
  for (int period = 0; period < 120 && service_state(&model->service, model->now_ns) != SERVICE_WORKS;
       period++)
    load(model, 1);
  json_t *nodes = json_array();
  service_add_missing(&model->service, model->now_ns, nodes);
  unsigned blamed = 0;
  for (size_t i = 0; i < json_array_size(nodes); i++)
    blamed |= 1u << (document_string(json_array_get(nodes, i), "node", "")[1] - '1');
  cr_expect_eq(blamed != 0, service_state(&model->service, model->now_ns) == SERVICE_STOPPED);
  json_decref(nodes);
  service_free(&model->service);
  return blamed;
}

static unsigned judge_change(uint64_t seed, unsigned before, double old_share, unsigned after, double share) {
  struct model model = begin(seed);
  serve(&model, before, old_share);
  load(&model, 30);
  inject_fault(&model, old_share);
  serve(&model, after, share);
  return judge(&model);
}

Test(service, roles_may_move_between_nodes) {
  for (uint64_t seed = 1; seed <= 200; seed++) {
    cr_assert_eq(judge_change(seed, 0x01, 1, 0x10, 1), 0, "another leader");
    cr_assert_eq(judge_change(seed, 0x03, 1, 0x18, 1), 0, "another leader and reader");
    cr_assert_eq(judge_change(seed, 0x1f, 0.2, 0x01, 1), 0, "one node leads all shards");
    cr_assert_eq(judge_change(seed, 0x01, 1, 0x1f, 0.2), 0, "the shards have spread");
    cr_assert_eq(judge_change(seed, 0x01, 0.7, 0x02, 0.3), 0, "more conflicts");
    cr_assert_eq(judge_change(seed, 0x01, 0.02, 0x01, 0.02), 0, "a function that always was unlucky");
    cr_assert_eq(judge_change(seed, 0x1f, 1, 0x1f, 1), 0, "no change");
  }
}

Test(service, a_function_must_work_again_at_as_many_nodes) {
  for (uint64_t seed = 1; seed <= 200; seed++) {
    cr_assert_neq(judge_change(seed, 0x01, 1, 0, 0), 0, "it works nowhere");
    cr_assert_neq(judge_change(seed, 0x01, 0.6, 0, 0), 0, "likewise, with conflicts before");
    cr_assert_neq(judge_change(seed, 0x1f, 1, 0x1f, 0.05), 0, "it mostly fails");
    cr_assert_eq(judge_change(seed, 0x1f, 1, 0x1d, 1), 0x02, "one of all nodes refuses");
    cr_assert_eq(judge_change(seed, 0x03, 1, 0x01, 1), 0x02, "one of two readers refuses");
  }
}

Test(service, a_deposed_leader_that_serves_for_long_need_not_serve_again) {
  for (uint64_t seed = 1; seed <= 200; seed++) {
    struct model model = begin(seed);
    serve(&model, 0x01, 1);
    load(&model, 8);
    inject_fault(&model, 1);
    serve(&model, 0x03, 1);
    load(&model, 60);
    serve(&model, 0x02, 1);
    cr_assert_eq(judge(&model), 0);
  }
}

Test(service, nodes_may_begin_to_share_a_function_after_an_early_fault) {
  struct model model = begin(1);
  serve(&model, 0, 0);
  load(&model, 4);
  inject_fault(&model, 1);
  load(&model, 60);
  serve(&model, 0x1d, 1);
  cr_expect_eq(judge(&model), 0x02);
}

Test(service, a_function_may_stop_without_a_fault) {
  struct model model = begin(1);
  serve(&model, 0x01, 1);
  load(&model, 4);
  serve(&model, 0, 0);
  load(&model, 400);
  cr_expect_neq(judge(&model), 0);
}

static enum service_state state_after(struct service_report report) {
  struct model model = begin(1);
  serve(&model, 0x01, 1);
  load(&model, 30);
  service_begin_judging(&model.service);
  report.function = "cas";
  report.error = "";
  report.from_ns = report.to_ns = model.now_ns;
  service_note(&model.service, &report);
  const enum service_state state = service_state(&model.service, model.now_ns);
  service_free(&model.service);
  return state;
}

Test(service, only_unexplained_failures_prove_anything) {
  cr_expect_eq(state_after((struct service_report){.checked = 30}), SERVICE_WORKS);
  cr_expect_eq(state_after((struct service_report){.checked = 20, .failed = 10}), SERVICE_STOPPED);
  cr_expect_eq(state_after((struct service_report){.failed = 1}), SERVICE_DOUBTFUL);
  cr_expect_eq(state_after((struct service_report){.is_pending = true}), SERVICE_DOUBTFUL);
}
