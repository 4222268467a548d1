/* merge.c: `assay merge` gives one verdict for the shards of a search. */
#include "base/manual/manual.h"
#include "harness/campaign/search/search.h"
#include "harness/common/commands.h"

int merge_command(int argc, char **argv) {
  struct merge_settings settings = {.output = "merged.json", .paths = argv + 1};
  const char *junit_path = NULL;
  const struct flag flags[] = {
      {"output", FLAG_STRING, &settings.output, "OUT",
       "write the merged summary to OUT (default merged.json)", 0, 0},
      JSON_FLAG(&settings.json),
      {"verbose", FLAG_BOOL, &settings.verbose, NULL, "print the tables even beside a new finding", 0, 0},
      JUNIT_FLAG(&junit_path)};
  const struct flag_set set = {
      .program = "assay merge",
      .examples =
          (const struct flag_example[]){
              {"assay merge shard-* --junit junit.xml", "merge the stores of all shards"}, {0}},
      .summary =
          "Merges the results of a search that --shard has divided. Each FILE is the summary of a shard, or\n"
          "its store. Exit codes: 0 no new finding, 1 a new finding, 2 a shard is missing, unfinished or\n"
          "inconclusive, 3 a shard failed or the summary cannot be written, 64 wrong usage.",
      .positional = "FILE…",
      .flags = flags,
      .count = ARRAY_SIZE(flags)};
  struct error error = {0};
  int count = 0, code = junit_parse_flags(&settings.junit, &set, argc, argv, &count);
  if (code >= 0)
    return junit_finish(settings.junit, code);
  settings.count = (size_t)count;
  code = count > 0
             ? search_merge(&settings, &error)
             : error_set(&error, ERR_BAD_INPUT, "no shard given: name the store or the summary of each");
  if (code < 0) {
    manual_print_error("assay merge", error.message);
    junit_add_error(settings.junit, error.message);
    code = code == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
  }
  return junit_finish(settings.junit, code);
}
