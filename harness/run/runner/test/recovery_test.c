#include <criterion/criterion.h>

#include "harness/common/document.h"
#include "harness/run/runner/recovery.h"

#define MS(n) ((int64_t)(n)*NS_PER_MS)

static const char *const names[] = {"n1", "n2", "n3"};

struct cluster_model {
  struct recovery recovery;
  int64_t now_ms, ok_ms[3], response_ms[3];
  unsigned silent; /* Bit mask of the nodes that do not even refuse. */
  bool fault_active;
};

/* Lets time pass while the nodes in the bit mask serve requests and the others refuse them. */
static void serve(struct cluster_model *model, unsigned serving, int64_t for_ms) {
  for (const int64_t end_ms = model->now_ms + for_ms; model->now_ms < end_ms;) {
    model->now_ms += 250;
    for (size_t i = 0; i < 3; i++) {
      if (serving >> i & 1)
        model->ok_ms[i] = model->now_ms - 1;
      if (!(model->silent >> i & 1))
        model->response_ms[i] = model->now_ms - 1;
      recovery_note_answer(&model->recovery, names[i], MS(model->ok_ms[i]), MS(model->response_ms[i]),
                           serving >> i & 1 ? "" : "refused");
    }
    recovery_end_round(&model->recovery, MS(model->now_ms), model->fault_active);
  }
}

static struct cluster_model begin(void) {
  struct cluster_model model = {.now_ms = 1000000};
  recovery_init(&model.recovery, 1);
  return model;
}

static bool complete(const struct cluster_model *model) {
  return recovery_is_complete(&model->recovery, MS(model->now_ms));
}

static void expect_missing(const struct cluster_model *model, const char *node, const char *state) {
  json_t *missing = recovery_missing(&model->recovery, MS(model->now_ms));
  cr_assert_eq(json_array_size(missing), 1);
  cr_expect_str_eq(document_string(json_array_get(missing, 0), "node", ""), node);
  cr_expect_str_eq(document_string(json_array_get(missing, 0), "state", ""), state);
  cr_expect_str_eq(document_string(json_array_get(missing, 0), "error", ""), "refused");
  json_decref(missing);
}

Test(recovery, a_follower_must_still_respond_after_the_final_read) {
  struct cluster_model model = begin();
  recovery_note_last_heal(&model.recovery, MS(model.now_ms));
  serve(&model, 1, 2000);
  recovery_note_read(&model.recovery, "n2", 0, MS(model.now_ms));
  cr_expect(complete(&model));
  recovery_note_final_read(&model.recovery, MS(model.now_ms + 1));
  expect_missing(&model, "n2", "not responding");
  recovery_note_read(&model.recovery, "n2", 0, MS(model.now_ms + 2));
  cr_expect(complete(&model));
}

Test(recovery, if_all_nodes_served_before_each_must_serve_again) {
  struct cluster_model model = begin();
  serve(&model, 7, 2000);
  serve(&model, 5, 2000);
  recovery_note_last_heal(&model.recovery, MS(model.now_ms));
  serve(&model, 5, 20000);
  cr_expect_not(complete(&model));
  expect_missing(&model, "n2", "not serving");
  serve(&model, 7, 250);
  cr_expect(complete(&model));
}

/* The nodes of `first` serve before a fault, all during it and for `overlap_ms` after it, and those of `last`
 * after a second fault. */
static bool recovers(unsigned first, int64_t overlap_ms, unsigned last) {
  struct cluster_model model = begin();
  serve(&model, first, 1000);
  model.fault_active = true;
  serve(&model, first, 250);
  serve(&model, 7, 20000);
  model.fault_active = false;
  serve(&model, 7, overlap_ms);
  model.fault_active = true;
  serve(&model, last, 1000);
  model.fault_active = false;
  recovery_note_last_heal(&model.recovery, MS(model.now_ms));
  serve(&model, last, 20000);
  return complete(&model);
}

Test(recovery, deposed_leaders_that_served_beside_the_leader_may_refuse_later) {
  cr_expect(recovers(1, 0, 4));
  cr_expect(recovers(1, 4000, 2));
}

Test(recovery, nodes_that_only_started_late_must_serve_again) {
  cr_expect_not(recovers(1, 6000, 4));
  cr_expect_not(recovers(1, 0, 5));
  cr_expect_not(recovers(3, 0, 4));
  cr_expect_not(recovers(7, 0, 4));
}

Test(recovery, a_follower_that_refused_before_must_respond_again) {
  struct cluster_model model = begin();
  serve(&model, 1, 2000);
  model.silent = 2;
  recovery_note_last_heal(&model.recovery, MS(model.now_ms));
  serve(&model, 1, 20000);
  expect_missing(&model, "n2", "not responding");
  model.silent = 0;
  serve(&model, 1, 250);
  cr_expect(complete(&model));
}

Test(recovery, short_fault_free_periods_add_up) {
  struct cluster_model model = begin();
  for (int period = 0; period < 4; period++) {
    model.fault_active = period % 2 == 1;
    serve(&model, 1, model.fault_active ? 1000 : 500);
  }
  model.fault_active = false;
  model.silent = 2;
  recovery_note_last_heal(&model.recovery, MS(model.now_ms));
  serve(&model, 1, 20000);
  expect_missing(&model, "n2", "not responding");
}

Test(recovery, a_standby_that_refuses_only_just_after_faults_may_stay_silent) {
  struct cluster_model model = begin();
  for (int fault = 0; fault < 10; fault++) {
    model.silent = 0;
    model.fault_active = true;
    serve(&model, 1, 1000);
    model.fault_active = false;
    serve(&model, 1, 250);
    model.silent = 6;
    serve(&model, 1, 1000);
  }
  recovery_note_last_heal(&model.recovery, MS(model.now_ms));
  serve(&model, 1, 20000);
  cr_expect(complete(&model));
}

Test(recovery, a_standby_that_responds_only_during_faults_may_stay_silent) {
  struct cluster_model model = begin();
  for (int fault = 0; fault < 10; fault++) {
    model.fault_active = fault % 2 == 0;
    model.silent = model.fault_active ? 0 : 6;
    serve(&model, 1, 2000);
  }
  recovery_note_last_heal(&model.recovery, MS(model.now_ms));
  serve(&model, 1, 20000);
  cr_expect(complete(&model));
}

Test(recovery, followers_may_refuse_requests_after_any_leader_change) {
  for (uint64_t seed = 1; seed <= 200; seed++) {
    struct cluster_model model = begin();
    struct random random;
    random_seed(&random, seed);
    for (int term = 0; term < 40; term++)
      serve(&model, 1u << random_below(&random, 3), 250 * (1 + (int64_t)random_below(&random, 4)));
    recovery_note_last_heal(&model.recovery, MS(model.now_ms));
    serve(&model, 1, 250);
    cr_assert(complete(&model), "seed %d", (int)seed);
  }
}

Test(recovery, a_follower_that_keeps_crashing_has_not_recovered_until_it_stays_up) {
  for (int64_t period_ms = 1000; period_ms <= 8000; period_ms += 1000) {
    struct cluster_model model = begin();
    recovery_note_last_heal(&model.recovery, MS(model.now_ms));
    serve(&model, 1, period_ms);
    for (int crash = 0; crash < 4; crash++) {
      recovery_note_crash(&model.recovery, "n3", MS(model.now_ms));
      serve(&model, 1, period_ms);
      cr_assert_not(complete(&model), "period %d ms", (int)period_ms);
    }
    expect_missing(&model, "n3", "crashing");
    serve(&model, 1, period_ms + 2000);
    cr_expect(complete(&model));
  }
}

Test(recovery, a_node_that_serves_after_its_crash_has_recovered) {
  struct cluster_model model = begin();
  recovery_note_last_heal(&model.recovery, MS(model.now_ms));
  recovery_note_crash(&model.recovery, "n1", MS(model.now_ms + 1));
  serve(&model, 1, 250);
  cr_expect(complete(&model));
}
