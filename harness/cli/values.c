/* values.c: the hidden command `assay values`. For the shell completion, it prints the values of the flags
 * that have too many to list in their help. */
#include <assert.h>
#include <string.h>

#include "base/operations/models.h"
#include "base/operations/mounts.h"
#include "harness/common/commands.h"
#include "harness/judge/situations/situations.h"
#include "workloads/shapes.h"
#include "workloads/workloads.h"

struct values {
  struct words levels, situations, omissions;
};

static void add_if_optional(struct values *values, struct generator_options options, const char *name) {
  const char *const names[] = {name, NULL};
  struct generator *generator;
  options.leave_out = names;
  if (generator_new(&options, &generator, NULL) != 0)
    return;
  generator_free(generator);
  words_add(&values->omissions, "%s", name);
}

static void add_workload(struct values *values, struct generator_options options) {
  static const char *const without_shape[] = {"lock", "append", "fstat", "multipart", "readdir:pages"};
  struct generator *generator;
  struct shapes shapes;
  options.shard_count = 1;
  const int status = generator_new(&options, &generator, NULL);
  assert(status == 0);
  generator_shapes(generator, &shapes);
  generator_free(generator);
  situations_add_shape_names(&shapes, &values->situations);
  for (const struct shape *shape = shapes.all; shape < shapes.all + shapes.count; shape++) {
    const char *option = strchr(shape->name, ':');
    add_if_optional(values, options, shape->name);
    if (option)
      add_if_optional(values, options, option + 1);
  }
  for (size_t i = 0; i < ARRAY_SIZE(without_shape); i++)
    add_if_optional(values, options, without_shape[i]);
}

static void print_and_free(const char *flag, struct words *words) {
  for (size_t i = 0; i < words->count; i++)
    printf("%s %s\n", flag, words->items[i]);
  words_free(words);
}

static int print_values(void *context, struct error *error) {
  struct values values = {0};
  (void)context;
  (void)error;
  for (enum consistency_level level = CONSISTENCY_LINEARIZABLE;
       level < CONSISTENCY_OF_TRANSACTIONS + TRANSACTION_LEVELS; level++) {
    const struct consistency consistency = {level, level == CONSISTENCY_STALE ? NS_PER_S : 0};
    words_add(&values.levels, "%s", consistency_name(consistency).text);
  }
  situations_add_names(NULL, &values.situations);
  add_workload(&values, (struct generator_options){.workload = "mixed"});
  for (enum model_id model = 0; model < MODEL_COUNT; model++)
    if (model_table[model].runs)
      add_workload(&values, (struct generator_options){.model = model_table[model].name,
                                                       .has_uploads = model == MODEL_S3,
                                                       .requests_trims = true});
  for (enum mount_workload workload = 0; workload < MOUNT_WORKLOADS; workload++)
    add_workload(&values, (struct generator_options){.model = model_table[MODEL_POSIX].name,
                                                     .mount_workload = mount_workloads[workload].name});
  print_and_free("consistency", &values.levels);
  print_and_free("require", &values.situations);
  struct words codes = {0};
  strict_list_names(&codes);
  situations_add_gap_names(&codes);
  print_and_free("allow", &codes);
  print_and_free("leave-out", &values.omissions);
  return 0;
}

int values_command(int argc, char **argv) {
  return command_run(
      &(struct command_frame){.program = "assay values",
                              .summary = "Prints lines with a flag and one of its values. Lines may repeat.",
                              .run = print_values},
      argc, argv);
}
