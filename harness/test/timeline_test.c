#include <criterion/criterion.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/store/timeline/timeline.h"
#include "harness/test/scratch.h"

TestSuite(timeline, SCRATCH);

static struct timeline read_text(const char *text) {
  struct timeline timeline;
  struct error error = {0};
  char *path = scratch_path("events.jsonl");
  scratch_write(path, text);
  cr_assert_eq(timeline_read(path, &timeline, &error), 0, "%s", error.message);
  free(path);
  return timeline;
}

Test(timeline, a_heal_ends_the_fault_with_the_same_number) {
  struct timeline timeline = read_text(
      "{\"event\":\"fault\",\"phase\":\"installed\",\"fault\":\"pause\",\"number\":1,\"targets\":[\"n1\"],"
      "\"time_ns\":10}\n"
      "{\"event\":\"fault\",\"phase\":\"installed\",\"fault\":\"pause\",\"number\":2,\"targets\":[\"n2\"],"
      "\"time_ns\":20}\n"
      "{\"event\":\"fault\",\"phase\":\"healed\",\"fault\":\"pause\",\"number\":1,\"targets\":[\"n1\"],"
      "\"time_ns\":30}\n"
      "{\"event\":\"fault\",\"phase\":\"skipped\",\"fault\":\"cut\",\"targets\":[],\"reason\":\"no\","
      "\"time_ns\":40}\n");
  cr_assert_eq(timeline.fault_count, 3);
  cr_expect_eq(timeline.faults[0].healed_ns, 30);
  cr_expect_eq(timeline.faults[1].healed_ns, 0);
  cr_expect(timeline.faults[2].skipped);
  cr_expect_str_eq(timeline.faults[2].reason, "no");
  timeline_free(&timeline);
}

Test(timeline, elections_are_new_terms_with_a_primary_after_the_first) {
  struct timeline timeline =
      read_text("{\"event\":\"primary\",\"node\":\"n1\",\"term\":2,\"time_ns\":100}\n"
                "{\"event\":\"primary\",\"node\":null,\"term\":2,\"time_ns\":200}\n"
                "{\"event\":\"primary\",\"node\":\"n1\",\"term\":2,\"time_ns\":500}\n"
                "{\"event\":\"primary\",\"node\":\"n2\",\"term\":5,\"time_ns\":600}\n"
                "{\"event\":\"primary\",\"node\":null,\"term\":5,\"time_ns\":700}\n"
                "{\"event\":\"phase\",\"phase\":\"clients finish\",\"time_ns\":1200}\n");
  cr_expect_eq(timeline.elections, 1);
  cr_expect_eq(timeline.longest_without_primary_ns, 500);
  timeline_free(&timeline);
}

Test(timeline, a_torn_last_line_is_ignored) {
  struct timeline timeline = read_text("{\"event\":\"interrupted\",\"time_ns\":1}\n{\"event\":\"li");
  cr_expect_eq(timeline.interrupted_ns, 1);
  cr_expect_not(timeline.liveness_known);
  timeline_free(&timeline);
}

Test(timeline, nodes_that_disagree_on_the_members) {
  struct timeline timeline =
      read_text("{\"event\":\"members\",\"agree\":false,\"message\":\"n1 and n2\",\"time_ns\":2}\n");
  cr_expect_str_eq(timeline.members, "n1 and n2");
  timeline_free(&timeline);
}

Test(timeline, replicas_and_liveness) {
  struct timeline timeline =
      read_text("{\"event\":\"live\",\"live\":false,\"time_ns\":1}\n"
                "{\"event\":\"replicas\",\"comparable\":true,\"equal\":false,\"nodes\":[],\"time_ns\":2}\n");
  cr_expect(timeline.liveness_known && !timeline.live);
  cr_expect_eq(timeline.replicas, REPLICAS_DIVERGED);
  timeline_free(&timeline);
}

Test(timeline, a_node_without_a_majority_is_cut_off) {
  struct timeline timeline = read_text(
      "{\"event\":\"cluster\",\"nodes\":[{},{},{},{},{}],\"time_ns\":1}\n"
      "{\"event\":\"fault\",\"phase\":\"installed\",\"fault\":\"partition-halves\",\"number\":1,\"targets\":"
      "[\"n1\",\"n2\"],\"grudge\":{\"n1\":[\"n3\",\"n4\",\"n5\"],\"n2\":[\"n3\",\"n4\",\"n5\"],\"n3\":[\"n1\"],"
      "\"n4\":[],\"n5\":[]},\"time_ns\":2}\n"
      "{\"event\":\"fault\",\"phase\":\"installed\",\"fault\":\"partition-one-way\",\"number\":2,\"targets\":"
      "[\"n5\"],\"grudge\":{\"n5\":[\"n4\"]},\"time_ns\":3}\n"
      "{\"event\":\"fault\",\"phase\":\"installed\",\"fault\":\"kill-one\",\"number\":3,\"targets\":[\"n3\"],"
      "\"time_ns\":4}\n");
  cr_assert_eq(timeline.fault_count, 3);
  const struct timeline_fault *halves = &timeline.faults[0], *way = &timeline.faults[1],
                              *kill = &timeline.faults[2];
  cr_expect_str_eq(timeline_fault_effect(&timeline, halves, 1), "cut off");
  cr_expect(timeline_fault_hits(&timeline, halves, 2));
  cr_expect_not(timeline_fault_hits(&timeline, halves, 3), "three of five are a majority");
  cr_expect(timeline_fault_hits(&timeline, way, 5));
  cr_expect_null(timeline_fault_effect(&timeline, way, 5), "it still communicates with three other nodes");
  cr_expect_str_eq(timeline_fault_effect(&timeline, kill, 3), "killed and down");
  timeline_free(&timeline);
}

Test(timeline, two_nodes_may_report_being_primary_at_once) {
  struct timeline timeline = read_text(
      "{\"event\":\"role\",\"node\":\"n1\",\"role\":\"primary\",\"term\":2,\"before_ns\":0,\"time_ns\":10}\n"
      "{\"event\":\"role\",\"node\":\"n2\",\"role\":\"primary\",\"term\":3,\"before_ns\":40,\"time_ns\":50}\n"
      "{\"event\":\"role\",\"node\":\"n1\",\"role\":\"standby\",\"term\":3,\"before_ns\":60,\"time_ns\":70}\n"
      "{\"event\":\"role\",\"node\":\"n2\",\"role\":\"primary\",\"term\":4,\"before_ns\":80,\"time_ns\":90}\n");
  cr_assert_eq(timeline.leadership_count, 3);
  cr_expect_eq(timeline.leaderships[0].last_ns, 60);
  cr_expect_eq(timeline.leaderships[0].gone_ns, 70);
  cr_expect_eq(timeline.leaderships[1].last_ns, 80);
  cr_expect_eq(timeline.leaderships[2].last_ns, 0);
  timeline_free(&timeline);
}
