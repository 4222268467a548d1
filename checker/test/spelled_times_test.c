/* Tests that neither the spelling of times nor the layout of a file changes a verdict or the staleness. The
 * oracle is the same history, built in memory. */
#include <time.h>
#include <unistd.h>

#include "base/test/scratch_directory.h"
#include "checker/test/checked.h"

#define PROCESSES 3
#define EVENTS 24
#define BASE_MS INT64_C(1709251199000) /* One second before the end of a leap day */

/* Returns a register whose reads may be stale. Times are whole milliseconds from 0, and at least 2 ms apart.
 */
static struct history *random_register(struct random *random) {
  struct history *history = history_new();
  size_t open[PROCESSES] = {0};
  int64_t time_ns = 0;
  int written = 0, open_count = 0;
  history->model = text_of("register");
  for (int event = 0; event < EVENTS || open_count > 0; event++) {
    const int process = event < 2 ? 0 : (int)random_below(random, PROCESSES);
    char value[16];
    time_ns += random_between(random, 2, 150) * NS_PER_MS;
    if (open[process]) {
      snprintf(value, sizeof value, "%d",
               random_chance(random, 0.3) ? (int)random_between(random, 1, written) : written);
      const struct text input = operation_input(&history->operations[open[process] - 1]);
      history_complete(history, open[process] - 1, OUTCOME_OK,
                       &(struct answer){.value = input.data ? input : text_of(value)}, time_ns);
      open[process] = 0;
      open_count--;
    } else if (event < EVENTS) {
      const bool writes = event == 0 || random_chance(random, 0.5);
      snprintf(value, sizeof value, "%d", written += writes);
      const struct arguments call = {.kind = OPERATION_CALL,
                                     .function = text_of(writes ? "write" : "read"),
                                     .value = text_of(writes ? value : NULL)};
      open[process] = 1 + history_invoke(history, process, 0, &call, time_ns);
      open_count++;
    }
  }
  return history;
}

static const struct time_spelling {
  const char *suffix;       /* Of the member's name */
  const char *date, *after; /* For strftime(), and the text after the milliseconds or the number */
  int64_t base_ms;
  int exponent; /* A number is the milliseconds times this power of ten. */
  enum time_unit flag;
  bool is_doubtful;
} spellings[] = {
    {"", "%FT%T.", "Z", BASE_MS},
    {"", "%F %T,", "000", BASE_MS},
    {"", "%F %T.", " +0000 UTC", BASE_MS},
    {"_at", "%FT%T.", "+05:30[Asia/Kolkata]", BASE_MS + 19800000},
    {"", "%Y%m%dT%H%M%S.", "-0800", BASE_MS - 28800000},
    {"", "%T.", "", BASE_MS},
    {"", .base_ms = BASE_MS, -3},
    {"", .base_ms = BASE_MS, 0, .is_doubtful = true},
    {"", .base_ms = BASE_MS, 3, .is_doubtful = true},
    {"", .after = "", BASE_MS, 6},
    {"", .exponent = -3, .is_doubtful = true},
    {"", .exponent = 6, .is_doubtful = true},
    {"_s", .base_ms = -1000, -3},
    {" (ms)", .exponent = 0},
    {"TimeMillis", .exponent = 0},
    {"_us", .exponent = 3},
    {"", .after = "ms"},
    {"", .after = " \u00B5s", .exponent = 3},
    {"", .exponent = 0, .flag = UNIT_MS},
    {"", .exponent = 3, .flag = UNIT_US},
    {"", .exponent = 0, .is_doubtful = true},
    {"", .exponent = 3, .is_doubtful = true},
};

enum file_layout { IN_ORDER, JOINED, RECORDS, START_AND_DURATION, END_AND_DURATION, LAYOUTS };
enum file_notation { JSON_LINES, JSON_ARRAY, TABLE, NOTATIONS };

struct spelled_file {
  const struct time_spelling *spelling;
  enum file_layout layout;
  enum file_notation notation;
  struct bytes text, names, row;
};

static struct bytes *member(struct spelled_file *file, const char *name, const char *suffix) {
  const char *comma = file->names.size > 0 ? "," : "";
  bytes_append_format(&file->names, "%s%s%s", comma, name, suffix);
  bytes_append_format(&file->row, "%s", comma);
  if (file->notation != TABLE)
    bytes_append_format(&file->row, "\"%s%s\":", name, suffix);
  return &file->row;
}

static void put_time(struct spelled_file *file, const char *name, int64_t time_ns) {
  const struct time_spelling *spelling = file->spelling;
  const int64_t time_ms = spelling->base_ms + time_ns / NS_PER_MS;
  struct bytes *out = member(file, name, spelling->suffix);
  char date[40];
  bytes_append_format(out, "%s", spelling->after ? "\"" : "");
  if (spelling->date) {
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    strftime(date, sizeof date, spelling->date, gmtime_r(&(time_t){time_ms / 1000}, &(struct tm){0}));
    bytes_append_format(out, "%s%03d", date, (int)(time_ms % 1000));
  } else if (spelling->exponent < 0) {
    bytes_append_format(out, "%.13g", (double)time_ms / 1000);
  } else {
    bytes_append_format(out, "%" PRId64 "%.*s", time_ms, spelling->exponent, "000000");
  }
  if (spelling->after)
    bytes_append_format(out, "%s\"", spelling->after);
}

static void put_row(struct spelled_file *file, const struct operation *call, bool completes) {
  const struct text value = completes ? operation_output(call) : operation_input(call);
  file->names.size = file->row.size = 0;
  bytes_append_format(member(file, "process", ""), "%d", (int)call->process);
  bytes_append_format(member(file, "type", ""), "\"%s\"", completes ? "ok" : "invoke");
  bytes_append_format(member(file, "f", ""), "\"%s\"", call->arguments->function.data);
  bytes_append_format(member(file, "value", ""), "%s", value.data ?: "null");
  if (file->layout < RECORDS)
    put_time(file, file->notation == JSON_ARRAY ? "ts" : "time",
             completes ? call->complete_time_ns : call->invoke_time_ns);
  if (file->layout == RECORDS || file->layout == START_AND_DURATION)
    put_time(file, "start", call->invoke_time_ns);
  if (file->layout == RECORDS || file->layout == END_AND_DURATION)
    put_time(file, "end", call->complete_time_ns);
  if (file->layout > RECORDS)
    bytes_append_format(member(file, "latency_us", ""), "%d",
                        (int)((call->complete_time_ns - call->invoke_time_ns) / NS_PER_US));
  if (file->notation == TABLE && file->text.size == 0)
    bytes_append_format(&file->text, "%s\n", (const char *)file->names.data);
  if (file->notation == JSON_ARRAY)
    bytes_append_u8(&file->text, file->text.size == 0 ? '[' : ',');
  bytes_append_format(&file->text, file->notation == TABLE ? "%s\n" : "{%s}\n", (const char *)file->row.data);
}

static void save(struct spelled_file file, const struct history *history) {
  uint32_t *events = history_events(history);
  for (int process = 0; process < PROCESSES; process++)
    for (uint32_t i = 0; i < history->event_count; i++) {
      const struct operation *call = &history->operations[events[i] / 2];
      if (process == (file.layout == IN_ORDER ? 0 : call->process) &&
          (file.layout < RECORDS || events[i] % 2))
        put_row(&file, call, events[i] % 2);
    }
  FILE *out = fopen("h", "w");
  cr_assert(out &&
            fprintf(out, "%s%s", (const char *)file.text.data, file.notation == JSON_ARRAY ? "]" : "") > 0 &&
            fclose(out) == 0);
  bytes_free(&file.text);
  bytes_free(&file.names);
  bytes_free(&file.row);
  free(events);
}

static const struct check_options with_staleness = {.weaker_budget_ns = 600 * NS_PER_S};

/* Returns false if the file is refused, which only a message with the flag `advice` may do. */
static bool agrees(const struct read_options *options, const struct check_result *expected,
                   const char *advice, uint64_t seed) {
  struct history *history = NULL;
  struct check_result result = {0};
  struct error error = {0};
  const int status = history_read_as("h", options, &history, NULL, &error)
                         ?: check_history(history, &with_staleness, &result, &error);
  cr_assert(status == 0 || (advice && strstr(error.message, advice)), "seed %" PRIu64 ": %s", seed,
            error.message);
  cr_assert(status != 0 || result.verdict == expected->verdict, "seed %" PRIu64, seed);
  cr_assert(result.weaker.stale_ns == expected->weaker.stale_ns || (advice && result.weaker.stale_ns == 0),
            "seed %" PRIu64, seed);
  check_result_free(&result);
  history_free(history);
  return status == 0;
}

Test(spelled_times, keep_the_verdict_and_the_staleness) {
  const uint64_t seeds = ARRAY_SIZE(spellings) * LAYOUTS * NOTATIONS * 3;
  uint64_t stale = 0, refused = 0;
  char *directory = scratch_directory_make();
  cr_assert_eq(chdir(directory), 0);
  for (uint64_t seed = 0; seed < seeds; seed++) {
    const struct time_spelling *spelling = &spellings[seed / LAYOUTS / NOTATIONS % ARRAY_SIZE(spellings)];
    const struct spelled_file file = {spelling, (enum file_layout)(seed % LAYOUTS),
                                      (enum file_notation)(seed / LAYOUTS % NOTATIONS)};
    const bool is_bare =
        !*spelling->suffix && !spelling->after && spelling->base_ms == 0 && spelling->flag == UNIT_NONE;
    struct read_options options = {.time_unit = spelling->flag, .merges_by_time = file.layout == JOINED};
    struct random random;
    random_seed(&random, seed);
    struct history *history = random_register(&random);
    if (random_chance(&random, 0.5))
      history->conventions.consistency =
          (struct consistency){CONSISTENCY_STALE, random_between(&random, 1, 400) * NS_PER_MS};
    options.dialect.conventions = history->conventions;
    struct check_result expected = checked(history, with_staleness);
    save(file, history);
    agrees(&options, &expected,
           spelling->is_doubtful || (is_bare && file.layout > RECORDS) ? "--time-unit" : NULL, seed);
    options.merges_by_time = false;
    if (file.layout == JOINED)
      refused += !agrees(&options, &expected, "--merge-by-time", seed);
    stale += expected.weaker.stale_ns > 0;
    check_result_free(&expected);
    history_free(history);
  }
  cr_assert(stale > seeds / 5 && stale < seeds * 4 / 5 && refused > seeds / 10);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}
