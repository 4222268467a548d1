/* Compares the groups of random violations with their definition. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "harness/campaign/search/findings.h"
#include "nemesis/nemesis.h"

static bool covers(const struct finding *one, const struct finding *other) {
  return strcmp(one->key.class.text, other->key.class.text) == 0 && (one->key.kinds & ~other->key.kinds) == 0;
}

/* A violation is new if no known finding, no smaller violation and no equal earlier one covers it. */
static void check_groups(const struct findings *findings) {
  for (const struct finding *at = findings->first; at; at = at->next) {
    bool is_new = !at->known, is_known = false, is_earlier = true;
    int64_t members = 0;
    for (const struct finding *other = findings->first; other; other = other->next) {
      is_earlier &= other != at;
      is_new &= !covers(other, at) || (!is_earlier && covers(at, other));
      is_known |= other->known && covers(other, at);
      if (other->known && covers(other, at))
        cr_assert_geq(__builtin_popcount(at->leader->key.kinds), __builtin_popcount(other->key.kinds));
      members += !other->known && other->leader == at;
    }
    cr_assert_eq(finding_is_new(at), is_new);
    cr_assert_eq(at->leader->known != NULL, is_known);
    cr_assert(covers(at->leader, at));
    cr_assert_eq(at->runs, members);
  }
}

static bool known_covers(const char *known, const char *class) {
  struct findings findings = {0};
  struct finding entry = {.known = xstrdup("file")};
  struct finding_key key = {0};
  snprintf(entry.key.class.text, sizeof entry.key.class.text, "%s", known);
  snprintf(key.class.text, sizeof key.class.text, "%s", class);
  findings_add(&findings, entry);
  const bool is_covered = findings_cover(&findings, &key) != NULL;
  findings_free(&findings);
  return is_covered;
}

Test(findings, a_known_stale_read_hides_nothing_worse) {
  cr_expect(known_covers("stale read", "stale read"));
  cr_expect(known_covers("inconsistent responses", "stale read"));
  cr_expect_not(known_covers("stale read", "inconsistent responses"));
  cr_expect_not(known_covers("stale read", "lost data"));
}

Test(findings, groups_follow_their_definition) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 300; round++) {
    struct findings findings = {0};
    for (int i = 0; i < 10; i++) {
      struct finding entry = {.key.kinds = (unsigned)random_below(&random, 16) << 3,
                              .known = i < round % 3 ? xstrdup("file") : NULL};
      snprintf(entry.key.class.text, sizeof entry.key.class.text, "%s",
               random_chance(&random, 0.5) ? "lost data" : "crash");
      struct finding *added = findings_add(&findings, entry);
      if (random_chance(&random, 0.2)) {
        added->key.kinds &= (unsigned)random_next(&random);
        findings_regroup(&findings);
      }
    }
    check_groups(&findings);
    findings_free(&findings);
  }
}

Test(findings, kinds_survive_their_file) {
  for (const struct fault_description *fault = fault_list(); fault->name; fault++) {
    json_t *names = kinds_json(kinds_of_fault(fault->name));
    unsigned kinds = 0;
    for (size_t i = 0; i < json_array_size(names); i++)
      kinds |= kinds_named(json_string_value(json_array_get(names, i)));
    cr_expect(kinds != 0 && kinds == kinds_of_fault(fault->name), "%s", fault->name);
    json_decref(names);
  }
  cr_expect(kinds_include(kinds_of_fault("disk-power-loss-one"), kinds_of_fault("kill-all")));
  cr_expect_not(kinds_include(kinds_of_fault("disk-power-loss-one"), kinds_of_fault("stop-one")));
  cr_expect_not(kinds_include(kinds_of_fault("kill-all"), kinds_of_fault("disk-power-loss-one")));
}

static struct finding *add_loss(struct findings *findings, const char *kind, bool is_known) {
  return findings_add(findings, (struct finding){{{CLASS_LOST}, kinds_named(kind)},
                                                 .known = is_known ? xstrdup("file") : NULL});
}

Test(findings, a_loss_under_kills_covers_one_under_a_power_loss_only_if_it_is_known_and_recurs) {
  for (int is_known = 0; is_known < 2; is_known++) {
    struct findings findings = {0};
    const struct finding *under_kills = add_loss(&findings, "kill", is_known),
                         *loss = add_loss(&findings, "power-loss", false);
    cr_expect(finding_is_new(loss));
    cr_expect_eq(findings_await_kills(&findings, &loss->key), is_known ? under_kills : NULL);
    cr_expect_eq(add_loss(&findings, "kill", false)->leader, under_kills);
    cr_expect_eq(loss->leader, is_known ? under_kills : loss);
    findings_free(&findings);
  }
}

static struct finding *add_at(struct findings *findings, const char *call, const char *preceding,
                              const char *failure) {
  struct finding entry = {.key = {{"failed restart"}, kinds_named("kill")}};
  entry.document = entry.key.crash =
      call ? json_pack("{s:{s:s}, s:[s]}", "place", "call", call, "preceding", preceding) : NULL;
  snprintf(entry.key.failure.text, sizeof entry.key.failure.text, "%s", failure);
  return findings_add(findings, entry);
}

Test(findings, only_neighbours_with_one_failure_are_one_finding) {
  struct findings findings = {0};
  const struct finding *first = add_at(&findings, "write state", "resize state", "no state");
  cr_expect_eq(add_at(&findings, "sync state", "write state", "no state")->leader, first);
  cr_expect_eq(add_at(&findings, "resize state", "sync log", "no state")->leader, first);
  cr_expect_eq(add_at(&findings, NULL, NULL, "no state")->leader, first);
  cr_expect(finding_is_new(add_at(&findings, "remove old", "sync log", "no state")));
  cr_expect(finding_is_new(add_at(&findings, "write state", "resize state", "bad checksum")));
  findings_free(&findings);
}

Test(findings, without_a_place_only_a_new_panic_covers_its_failed_restart) {
  for (int is_known = 0; is_known < 2; is_known++) {
    struct findings findings = {0};
    const struct finding_key restart = {
        {"failed restart"}, kinds_named("kill"), .failure = {"panic no state"}};
    findings_add(&findings, (struct finding){{{"panic after restart: panic no state"}, kinds_named("kill")},
                                             .known = is_known ? xstrdup("file") : NULL});
    cr_expect_eq(findings_cover(&findings, &restart) == NULL, is_known);
    findings_free(&findings);
  }
}

Test(findings, a_panic_and_a_failed_restart_with_its_message_are_one_finding) {
  struct findings findings = {0};
  const struct finding *restart = add_at(&findings, "write state", "resize state", "panic no state");
  struct finding_key panic = {
      {"panic after restart: panic no state"}, kinds_named("kill"), .crash = restart->key.crash};
  cr_expect_eq(findings_cover(&findings, &panic), restart);
  panic.class = (struct class_name){"panic after restart: panic no log"};
  cr_expect_null(findings_cover(&findings, &panic));
  findings_free(&findings);
}
