/* Checks the final read of file systems, and the rule for leaving a working set, against the specification.
 */
#include <criterion/criterion.h>
#include <stdio.h>

#include "workloads/final/plan.h"
#include "workloads/test/file_system.h"

enum listing { LISTING_WORKS, LISTING_UNSUPPORTED, LISTING_OMITS_DIRECTORIES, LISTINGS };

static enum outcome execute(struct file_system *files, const struct arguments *arguments,
                            struct answer *answer) {
  static uint64_t op_id;
  file_system_execute(files, arguments, operation_is_mutation(arguments->kind) ? ++op_id : 0, answer);
  return answer->code == ANSWER_OK ? OUTCOME_OK : OUTCOME_FAIL;
}

static void load(struct generator *generator, struct read_plan *plan, struct file_system *files,
                 enum listing listing) {
  for (size_t i = 0; i < 1500; i++) {
    struct arguments arguments;
    struct answer answer = {.code = ANSWER_UNSUPPORTED};
    generator_next(generator, i % 12, &arguments);
    const bool supported = arguments.kind != OPERATION_LIST || listing != LISTING_UNSUPPORTED;
    const enum outcome outcome = supported ? execute(files, &arguments, &answer) : OUTCOME_FAIL;
    read_plan_learn(plan, &arguments, outcome, &answer);
    generator_learn(generator, i % 12, &arguments, outcome, &answer);
  }
}

static void omit_directories(struct answer *answer) {
  size_t kept = 0;
  for (size_t i = 0; i < answer->entry_count; i++)
    if (answer->entries[i].kind != INODE_DIRECTORY)
      answer->entries[kept++] = answer->entries[i];
  answer->entry_count = kept;
}

/* Appends a line such as "stat /w0-0-0/a" to `asked` for each operation. */
static void read_item(const struct read_plan *plan, size_t item, struct file_system *files,
                      enum listing listing, struct bytes *asked) {
  struct reading reading = {0};
  enum reading_state state = READING_CONTINUES;
  reading_begin(&reading, plan, item);
  while (state == READING_CONTINUES) {
    const struct arguments arguments = reading_next(&reading);
    cr_assert(arguments.kind != OPERATION_LIST || listing != LISTING_UNSUPPORTED);
    bytes_append_format(asked, "%s %s\n", operation_name(arguments.kind), arguments.path.data);
    struct answer answer;
    const enum outcome outcome = execute(files, &arguments, &answer);
    cr_assert(reading_is_answer(&arguments, outcome, &answer));
    if (listing == LISTING_OMITS_DIRECTORIES)
      omit_directories(&answer);
    state = reading_learn(&reading, outcome, &answer);
  }
  cr_assert_eq(state, READING_COMPLETE);
  reading_free(&reading);
}

static void expect_asked(const struct bytes *asked, const char *function, const char *path) {
  char line[2 * PATH_CAPACITY];
  snprintf(line, sizeof line, "%s %s\n", function, path);
  cr_assert(asked->data && memmem(asked->data, asked->size, line, strlen(line)), "the final read lacks %s",
            line);
}

/* Returns the number of paths below `directory`. */
static size_t expect_tree_read(struct file_system *files, const char *directory, const struct bytes *asked) {
  size_t count = 0;
  for (size_t i = 0;; i++) {
    struct answer answer;
    execute(files, &(struct arguments){.kind = OPERATION_LIST, .path = text_of(*directory ? directory : "/")},
            &answer);
    if (i == answer.entry_count)
      return count;
    char path[PATH_CAPACITY];
    snprintf(path, sizeof path, "%s/%.*s", directory, (int)answer.entries[i].name.size,
             answer.entries[i].name.data);
    expect_asked(asked, "stat", path);
    execute(files, &(struct arguments){.kind = OPERATION_STAT, .path = text_of(path)}, &answer);
    if (answer.block_count > 0)
      expect_asked(asked, "blocks", path);
    count += 1 + (answer.inode_kind == INODE_DIRECTORY ? expect_tree_read(files, path, asked) : 0);
  }
}

Test(plan, every_path_that_exists_is_read) {
  uint64_t seed = 0;
  for (const struct workload_description *workload = workload_list(); workload->name; workload++) {
    for (enum listing listing = 0; listing < LISTINGS; listing++) {
      const struct generator_options options = {
          .workload = workload->name, .seed = ++seed, .name_offset = 1000, .operations_per_set = 150};
      struct generator *generator;
      cr_assert_eq(generator_new(&options, &generator, NULL), 0);
      struct read_plan *plan = read_plan_new(generator);
      struct file_system *files = file_system_new();
      struct bytes asked = {0};
      load(generator, plan, files, listing);
      for (size_t item = read_plan_finish(plan); item-- > 0;)
        read_item(plan, item, files, listing, &asked);
      cr_assert_gt(expect_tree_read(files, "", &asked), 20, "%s", workload->name);
      bytes_free(&asked);
      file_system_free(files);
      read_plan_free(plan);
      generator_free(generator);
    }
  }
}

/* Returns the number of working sets after 20 s in which the first set is broken from `broken_ns` on. */
static size_t sets_after_load(const char *workload, int64_t broken_ns) {
  struct generator *generator;
  cr_assert_eq(generator_new(&(struct generator_options){.workload = workload, .seed = 1}, &generator, NULL),
               0);
  struct file_system *files = file_system_new();
  for (int64_t now_ns = 0; now_ns < 20 * NS_PER_S; now_ns += 20 * NS_PER_MS) {
    struct arguments arguments;
    struct answer answer = {.code = ANSWER_OTHER};
    generator_next(generator, 0, &arguments);
    const bool broken = now_ns >= broken_ns && generator_set_count(generator) == 1;
    const enum outcome outcome = broken ? OUTCOME_INFO : execute(files, &arguments, &answer);
    generator_learn(generator, 0, &arguments, outcome, &answer);
    generator_leave_stuck_set(generator, 0, &arguments, outcome, &answer, now_ns);
  }
  const size_t count = generator_set_count(generator);
  file_system_free(files);
  generator_free(generator);
  return count;
}

Test(plan, only_a_broken_working_set_is_left_early) {
  for (const struct workload_description *workload = workload_list(); workload->name; workload++) {
    cr_expect_eq(sets_after_load(workload->name, INT64_MAX), 1, "%s", workload->name);
    cr_expect_eq(sets_after_load(workload->name, 0), 2, "%s", workload->name);
    cr_expect_eq(sets_after_load(workload->name, 3 * NS_PER_S), 2, "%s", workload->name);
  }
}
