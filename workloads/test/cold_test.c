/* Checks that a load at any rate leaves data that is never written again, and that the final read covers it.
 */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "workloads/final/plan.h"
#include "workloads/test/file_system.h"

#define OPERATIONS 1200
#define CLIENTS 6

struct load {
  struct generator *generator;
  struct read_plan *plan;
  struct file_system *files;
  struct executed {
    char name[PATH_CAPACITY];
    char function[16];
    bool wrote, cold, read_finally;
    bool listed_finally; /* The final read has listed its directory. */
  } log[OPERATIONS];
  size_t count;
};

static struct load *load_new(const char *model, const char *workload, uint64_t seed) {
  struct load *load = xcalloc(1, sizeof *load);
  const struct generator_options options = {.model = model, .workload = workload, .seed = seed};
  cr_assert_eq(generator_new(&options, &load->generator, NULL), 0);
  load->plan = read_plan_new(load->generator);
  load->files = file_system_new();
  return load;
}

static void load_free(struct load *load) {
  file_system_free(load->files);
  read_plan_free(load->plan);
  generator_free(load->generator);
  free(load);
}

static struct text name_of(const struct arguments *arguments) {
  if (arguments->kind == OPERATION_CALL)
    return arguments->key;
  return arguments->path.data ? arguments->path : text_of("");
}

static enum outcome execute(struct load *load, const struct arguments *arguments, struct answer *answer) {
  *answer = (struct answer){.code = ANSWER_OK};
  if (arguments->kind != OPERATION_CALL)
    file_system_execute(load->files, arguments, workload_is_write(arguments) ? load->count + 1 : 0, answer);
  return answer->code == ANSWER_OK ? OUTCOME_OK : OUTCOME_FAIL;
}

static void run_until(struct load *load, size_t count, int64_t rate) {
  for (; load->count < count; load->count++) {
    const size_t client = load->count % CLIENTS;
    const int64_t now_ns = NS_PER_S + (int64_t)load->count * NS_PER_S / rate;
    struct executed *executed = &load->log[load->count];
    struct arguments arguments;
    struct answer answer;
    executed->cold = generator_cold_is_due(load->generator, client, now_ns) &&
                     generator_next_cold(load->generator, client, now_ns, &arguments);
    if (!executed->cold)
      generator_next(load->generator, client, &arguments);
    const enum outcome outcome = execute(load, &arguments, &answer);
    const struct text name = name_of(&arguments);
    memcpy(executed->name, name.data, name.size);
    const struct text function =
        arguments.kind == OPERATION_CALL ? arguments.function : text_of(operation_name(arguments.kind));
    snprintf(executed->function, sizeof executed->function, "%.*s", (int)function.size, function.data);
    executed->wrote = workload_is_write(&arguments) && outcome == OUTCOME_OK;
    read_plan_learn(load->plan, &arguments, outcome, &answer);
    generator_learn(load->generator, client, &arguments, outcome, &answer);
  }
}

static struct text directory_of(const char *path) {
  return text_make(path, (size_t)((strrchr(path, '/') ?: path) - path));
}

static void read_finally(struct load *load) {
  struct reading reading = {0};
  for (size_t item = read_plan_finish(load->plan); item-- > 0;) {
    reading_begin(&reading, load->plan, item);
    for (enum reading_state state = READING_CONTINUES; state == READING_CONTINUES;) {
      const struct arguments arguments = reading_next(&reading);
      struct answer answer;
      for (struct executed *at = load->log; at < load->log + load->count; at++) {
        at->read_finally |= text_equal(name_of(&arguments), text_of(at->name));
        at->listed_finally |=
            arguments.kind == OPERATION_LIST && text_equal(arguments.path, directory_of(at->name));
      }
      const enum outcome outcome = execute(load, &arguments, &answer);
      state = reading_learn(&reading, outcome, &answer);
    }
  }
  reading_free(&reading);
}

static bool is_removal(const struct executed *executed) {
  return has_word(" delete unlink rmdir ", text_of(executed->function));
}

/* `writes_max` is the number of writes that one cold key or path may receive, apart from its removal. */
static void expect_cold_data(const char *model, const char *workload, size_t writes_max) {
  for (int64_t rate = 3; rate <= 3000; rate *= 10) {
    struct load *load = load_new(model, workload, (uint64_t)rate);
    run_until(load, OPERATIONS, rate);
    read_finally(load);
    size_t last = 0, count = 0;
    for (size_t i = 0; i < OPERATIONS; i++) {
      const struct executed *executed = &load->log[i];
      cr_assert_lt(i - last, 100 + (size_t)rate / 40, "%s has no cold write before %zu",
                   model ? model : workload, i);
      if (!executed->cold)
        continue;
      size_t uses = 0;
      bool is_removed = false;
      for (size_t k = 0; k < OPERATIONS; k++) {
        if (strcmp(load->log[k].name, executed->name) != 0)
          continue;
        uses += load->log[k].cold ? !is_removal(&load->log[k]) : OPERATIONS;
        is_removed |= is_removal(&load->log[k]);
      }
      const bool is_covered = executed->read_finally || (is_removed && executed->listed_finally);
      cr_assert(executed->wrote && is_covered && uses <= writes_max, "%s", executed->name);
      last = i;
      count++;
    }
    cr_expect_leq(count, rate < 100 ? OPERATIONS / 4 : OPERATIONS / 12);
    load_free(load);
  }
}

static const char *const registers[] = {"register", "cas-register", "key-value"};

Test(cold, every_load_keeps_leaving_data_for_the_final_read) {
  static const char *const collections[] = {"set", "queue", "unordered-queue", "at-least-once-queue",
                                            "stack"};
  for (size_t i = 0; i < ARRAY_SIZE(registers); i++)
    expect_cold_data(registers[i], NULL, 1);
  for (size_t i = 0; i < ARRAY_SIZE(collections); i++)
    expect_cold_data(collections[i], NULL, 64);
  for (const struct workload_description *workload = workload_list(); workload->name; workload++)
    expect_cold_data(NULL, workload->name, 2);
}

/* Returns the index of the last write of the name before `removal`. It must be the name's last use. */
static size_t find_removed_write(const struct load *load, size_t removal) {
  size_t write = removal;
  for (size_t i = 0; i < load->count; i++) {
    if (i == removal || strcmp(load->log[i].name, load->log[removal].name) != 0)
      continue;
    cr_assert(i < removal && !is_removal(&load->log[i]), "%s is used after its removal", load->log[i].name);
    write = i;
  }
  return write;
}

static void expect_cold_removals(const char *model, const char *workload) {
  struct load *load = load_new(model, workload, 1);
  run_until(load, OPERATIONS, 10);
  read_finally(load);
  size_t recent = 0, old = 0, last = 0;
  for (size_t i = 0; i < OPERATIONS; i++) {
    const struct executed *executed = &load->log[i];
    cr_assert_lt(i - last, 200, "%s has no cold removal before %zu", model ?: workload, i);
    if (!executed->cold || !is_removal(executed))
      continue;
    const size_t write = find_removed_write(load, i);
    cr_assert(write < i && (executed->read_finally || executed->listed_finally), "%s", executed->name);
    recent += i - write < 100;
    old += i - write > OPERATIONS / 4;
    last = i;
  }
  cr_expect(recent > 0 && old > 0, "%s removes %zu recent and %zu old items", model ?: workload, recent, old);
  load_free(load);
}

Test(cold, recent_and_old_items_are_removed_for_good) {
  expect_cold_removals("key-value", NULL);
  expect_cold_removals(NULL, "mixed");
  expect_cold_removals(NULL, "names");
}

/* Random calls need a name that happens to be a directory. */
Test(cold, a_short_load_of_posix_removes_a_directory_and_a_file_that_exist) {
  struct load *load = load_new("posix", NULL, 1);
  struct arguments drawn;
  char made[16][2][PATH_CAPACITY], removed[64] = "";
  for (size_t i = 0; i < ARRAY_SIZE(made); i++) {
    cr_assert(generator_next_cold(load->generator, 0, NS_PER_S, &drawn));
    snprintf(made[i][0], PATH_CAPACITY, "%.*s", (int)drawn.function.size, drawn.function.data);
    snprintf(made[i][1], PATH_CAPACITY, "%.*s %s", (int)drawn.key.size, drawn.key.data,
             memmem(drawn.value.data, drawn.value.size, "a/x", 3) ? "a/x" : "other");
    for (size_t k = 0; k < i && has_word(" rmdir unlink ", drawn.function); k++)
      if (strcmp(made[k][1], made[i][1]) == 0)
        snprintf(strchr(removed, 0), 32, "%.9s %.9s, ", made[k][0], made[i][0]);
  }
  cr_expect_str_eq(removed, "mkdir rmdir, replace unlink, ");
  load_free(load);
}

Test(cold, a_removal_that_is_left_out_is_not_sent) {
  static const char *const leave_out[] = {"delete", NULL};
  const struct generator_options cases[] = {{.model = "key-value", .leave_out = leave_out},
                                            {.workload = "mixed", .leave_out = leave_out},
                                            {.workload = "register"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct generator *generator;
    cr_assert_eq(generator_new(&cases[i], &generator, NULL), 0);
    for (int step = 0; step < 100; step++) {
      struct arguments drawn;
      cr_assert(generator_next_cold(generator, 0, NS_PER_S, &drawn));
      cr_assert(drawn.kind != OPERATION_DELETE && !text_equal(drawn.function, text_of("delete")));
    }
    generator_free(generator);
  }
}

Test(cold, writers_that_take_turns_all_write_cold_data) {
  for (int64_t rate = 2; rate <= 200; rate *= 10) {
    struct load *load = load_new("register", NULL, (uint64_t)rate);
    run_until(load, OPERATIONS, rate);
    size_t writes[CLIENTS] = {0};
    for (size_t i = 0; i < OPERATIONS; i++)
      writes[i % CLIENTS] += load->log[i].cold;
    for (size_t client = 0; client < CLIENTS; client++)
      cr_expect(generator_only_reads(&workload_mixed, client) ? writes[client] == 0 : writes[client] >= 5,
                "client %zu at rate %d", client, (int)rate);
    load_free(load);
  }
}

Test(cold, cold_writes_do_not_change_what_the_seed_generates) {
  struct load *plain = load_new("register", NULL, 1), *mixed = load_new("register", NULL, 1);
  for (int64_t i = 1; i <= 100; i++) {
    struct arguments expected, actual;
    cr_assert(generator_next_cold(mixed->generator, 0, i * NS_PER_S, &actual));
    generator_next(plain->generator, 0, &expected);
    generator_next(mixed->generator, 0, &actual);
    cr_assert(text_equal(expected.key, actual.key) && text_equal(expected.function, actual.function));
  }
  load_free(plain);
  load_free(mixed);
}

Test(cold, the_last_write_before_a_fault_is_still_read_but_never_overwritten) {
  enum { BETWEEN_FAULTS = 200 };
  for (uint64_t seed = 0; seed < 12; seed++) {
    struct load *load = load_new(registers[seed % ARRAY_SIZE(registers)], NULL, seed);
    while (load->count < OPERATIONS) {
      run_until(load, load->count + BETWEEN_FAULTS, 300);
      generator_freeze_last_writes(load->generator);
    }
    read_finally(load);
    for (size_t fault = BETWEEN_FAULTS; fault < OPERATIONS; fault += BETWEEN_FAULTS) {
      const struct executed *last = &load->log[fault - 1];
      while (!last->wrote || last->cold)
        last--;
      size_t reads = 0;
      for (size_t i = fault; i < OPERATIONS; i++) {
        const bool same = strcmp(load->log[i].name, last->name) == 0;
        cr_assert(!same || !load->log[i].wrote, "%s is overwritten", last->name);
        reads += same;
      }
      cr_assert(reads > 0 && last->read_finally, "%s", last->name);
    }
    load_free(load);
  }
}
