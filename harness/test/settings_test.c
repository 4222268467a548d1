#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/cli/run.h"
#include "harness/test/scratch.h"

#define WORDS_MAX 64

/* Splits a command line as a shell would (words, single quotes, and backslashes outside quotes) and parses
 * it. */
static int parse(struct settings *settings, const char *line) {
  static char room[8192];
  char *words[WORDS_MAX] = {0};
  int count = 0;
  bool quoted = false, inside = false;
  char *to = room;
  for (const char *at = line; *at; at++) {
    if (*at == ' ' && !quoted) {
      if (inside)
        *to++ = '\0';
      inside = false;
      continue;
    }
    if (!inside) {
      cr_assert_lt(count, WORDS_MAX);
      words[count++] = to;
    }
    inside = true;
    if (*at == '\'')
      quoted = !quoted;
    else if (*at == '\\' && !quoted)
      *to++ = *++at;
    else
      *to++ = *at;
  }
  *to = '\0';
  return settings_parse(settings, count, words);
}

static void expect_repeatable(const char *line) {
  struct settings first, second;
  cr_assert_eq(parse(&first, line), -1, "%s", line);
  json_t *before = settings_to_json(&first);
  char *command = settings_command(&first);
  /* Skip "assay ", because a command gets only the words after the program's name. */
  cr_assert_eq(strncmp(command, "assay run ", 10), 0);
  cr_assert_eq(parse(&second, command + strlen("assay ")), -1, "%s", command);
  json_t *after = settings_to_json(&second);
  char *text_before = json_dumps(before, JSON_SORT_KEYS), *text_after = json_dumps(after, JSON_SORT_KEYS);
  cr_expect_str_eq(text_before, text_after);
  free(text_before);
  free(text_after);
  free(command);
  json_decref(before);
  json_decref(after);
}

#define BASE "run --provider host --master /bin/true "

Test(settings, the_reproduce_command_gives_the_same_settings) {
  expect_repeatable(BASE);
  expect_repeatable(BASE "--seed 0");
  expect_repeatable(BASE
                    "--nodes 9 --time 90s --workload moves --nemesis none --clients 5 --client-processes 3");
  expect_repeatable(BASE "--time 1500ms --final 0 --fault-duration 2ms "
                         "--fault-interval 1234567ns --request-timeout 10ms --live-within 5s");
  expect_repeatable(BASE "--rate 0.1 --operations-per-set 17 --bug local-reads --name x --floor 7 "
                         "--time-budget 1s --memory-budget 64M");
  expect_repeatable(BASE "--clients 1");
  expect_repeatable(BASE "--clients 2 --client-processes 2");
  expect_repeatable(BASE "--client-processes 1");
  expect_repeatable(BASE "--link tap --pcap");
  expect_repeatable(BASE "--online");
  expect_repeatable(BASE "--stop-at-first");
  expect_repeatable(BASE "--cache-size 0");
  expect_repeatable(BASE "--cache-size 10M");
  expect_repeatable(BASE "--store 'a b/it'\\''s'");
  expect_repeatable(BASE "--master-flag=--snapshot-threshold=400 --master-flag=--snapshot-trailing=40");
}

#define OTHER "run --provider host --system etcd "

Test(settings, few_clients_share_one_process, .init = cr_redirect_stderr) {
  static const struct {
    const char *line;
    int64_t processes;
    bool one_node;
  } cases[] = {{BASE, 2, false},
               {BASE "--clients 1", 1, false},
               {BASE "--clients 3", 1, false},
               {BASE "--clients 4", 2, false},
               {BASE "--clients 2 --client-processes 2", 2, false},
               {OTHER, 2, false},
               {OTHER "--clients 1", 1, true},
               {OTHER "--clients 5", 1, false},
               {OTHER "--clients 6", 2, false},
               {OTHER "--clients 3 --client-processes 2", 2, false},
               {OTHER "--clients 3 --client-processes 3", 3, true},
               {OTHER "--nodes 1 --clients 1", 1, false},
               {OTHER "--nodes 1 --clients 2", 1, false},
               {OTHER "--nodes 5 --clients 9", 1, false},
               {OTHER "--nodes 9 --clients 18", 1, false},
               {OTHER "--nodes 9 --clients 24", 2, false}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct settings settings;
    cr_assert_eq(parse(&settings, cases[i].line), -1, "%s", cases[i].line);
    cr_expect_eq(settings.client_processes, cases[i].processes, "%s", cases[i].line);
    cr_expect_eq(settings_keys_stay_at_one_node(&settings), cases[i].one_node, "%s", cases[i].line);
  }
}

Test(settings, a_description_scales_the_defaults_and_chooses_the_faults, SCRATCH) {
  struct settings settings;
  char line[200];
  scratch_write("system", "start true\nclient true\nnodes 1\ntime-scale 3\nfaults pause\n");
  snprintf(line, sizeof line, "run --system %s", scratch);
  cr_assert_eq(parse(&settings, line), -1);
  cr_expect_eq(settings.time_ns, 90 * NS_PER_S);
  cr_expect_eq(settings.request_timeout_ns, 6 * NS_PER_S);
  cr_expect_eq(settings.fault_duration_ns, 7200 * NS_PER_MS);
  cr_expect_str_eq(settings.nemesis, "pause");
  expect_repeatable(line);
  snprintf(line, sizeof line, "run --system %s --request-timeout 2s --nemesis kill", scratch);
  cr_assert_eq(parse(&settings, line), -1);
  cr_expect_eq(settings.request_timeout_ns, 2 * NS_PER_S);
  cr_expect_str_eq(settings.nemesis, "kill");
  expect_repeatable(line);
}

Test(settings, the_default_seed_is_random) {
  struct settings first, second;
  cr_assert_eq(parse(&first, BASE), -1);
  cr_assert_eq(parse(&second, BASE), -1);
  cr_expect_geq(first.seed, 0);
  cr_expect_neq(first.seed, second.seed);
}

Test(settings, the_test_is_named_after_its_workload) {
  struct settings settings;
  cr_assert_eq(parse(&settings, BASE "--workload names"), -1);
  cr_expect_str_eq(settings.name, "names");
}

Test(settings, invalid_flags_are_a_usage_error) {
  static const char *const lines[] = {
      BASE "--nodes 0",       BASE "--nodes 10",  BASE "--time 0",           BASE "--workload no",
      BASE "--nemesis no",    BASE "--clients 0", BASE "--name latest",      BASE "--seed -1",
      BASE "--provider moon", BASE "--link moon", BASE "--link veth --pcap", BASE "--master /nowhere"};
  cr_redirect_stderr();
  for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
    struct settings settings;
    cr_expect_eq(parse(&settings, lines[i]), EXIT_USAGE, "%s", lines[i]);
  }
}

Test(settings, availability_bounds_are_required_by_default_only_where_they_are_known_to_hold,
     .init = cr_redirect_stderr) {
  static const struct {
    const char *line;
    enum availability_mode mode;
  } cases[] = {
      {"run --provider host --master /bin/true", AVAILABILITY_REQUIRE},
      {"run --provider host --master /bin/true --availability off", AVAILABILITY_OFF},
      {"run --provider host --master /bin/true --tls", AVAILABILITY_REPORT},
      {"run --provider host --master /bin/true --clients 65", AVAILABILITY_REPORT},
      {"run --provider host --master /bin/true --request-timeout 1s", AVAILABILITY_REPORT},
      {"run --provider host --master /bin/true --clients 65 --availability require", AVAILABILITY_REQUIRE}};
  struct settings settings;
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    cr_assert_eq(parse(&settings, cases[i].line), -1, "%s", cases[i].line);
    cr_expect_eq(settings.availability, cases[i].mode, "%s", cases[i].line);
  }
  cr_expect_eq(parse(&settings, "run --availability yes"), EXIT_USAGE);
}

/* Returns what a valid command line prints to standard error. */
static char *warnings_of(const char *target, const char *flags) {
  struct settings settings;
  char line[300], *text = NULL;
  size_t size;
  FILE *usual = stderr;
  snprintf(line, sizeof line, "run %s %s", target, flags);
  stderr = open_memstream(&text, &size);
  const int code = parse(&settings, line);
  fclose(stderr);
  stderr = usual;
  cr_assert_eq(code, -1, "%s: %s", line, text);
  system_free((struct system_description *)(uintptr_t)settings.cluster.system);
  return text;
}

Test(settings, a_flag_that_does_not_apply_to_a_target_is_named) {
  static const char *const targets[] = {"--dir mount", "--s3 http://127.0.0.1:1/bucket"};
  static const char *const unused[] = {"--pcap",
                                       "--link tap",
                                       "--link veth --pcap",
                                       "--fault-interval 1s --inject true --heal true --nemesis none",
                                       "--old A=b",
                                       "--fault-interval 1s",
                                       "--fault-duration 1s",
                                       "--crashes fail",
                                       "--vagrant-directory other",
                                       "--availability-transfer 2s"};
  for (size_t target = 0; target < ARRAY_SIZE(targets); target++) {
    char *text = warnings_of(targets[target], "--inject true --heal true --fault-interval 1s --rate 9");
    cr_expect_str_empty(text);
    free(text);
    for (size_t i = 0; i < ARRAY_SIZE(unused); i++) {
      char expected[80];
      snprintf(expected, sizeof expected, "warning: %.*s does not apply", (int)strcspn(unused[i], " "),
               unused[i]);
      text = warnings_of(targets[target], unused[i]);
      cr_expect(strstr(text, expected), "%s: %s", unused[i], text);
      free(text);
    }
  }
}
