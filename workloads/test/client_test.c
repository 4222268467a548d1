/* Tests the client process against a fake cluster (fake_master_client.c). */
#include <criterion/criterion.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "workloads/test/fake_master_client.h"
#include "workloads/workloads.h"

static const char *const addresses[] = {"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"};

/* The running client process, as its parent sees it. */
static struct {
  pid_t pid;
  int standard_input; /* The parent's end of the pipe; -1 if closed. */
  FILE *events;
  char history[120];
  json_t *last; /* The last event read. */
} run;

static struct client_options options;
static struct history *history; /* The history that the process wrote. */

static void begin(void) {
  const char *directory = getenv("TMPDIR");
  snprintf(run.history, sizeof run.history, "%s/assay-client-%ld.jsonl", directory ? directory : "/tmp",
           (long)getpid());
  options = (struct client_options){.addresses = addresses,
                                    .address_count = 3,
                                    .workload = "mixed",
                                    .history = run.history,
                                    .clients = 16,
                                    .shard_count = 1,
                                    .seed = 1};
}

static void end(void) {
  if (history)
    history_free(history);
  unlink(run.history);
}

TestSuite(client, .init = begin, .fini = end);

/* Starts the process. `file_size` limits the size of the files it can write; 0 for no limit. */
static void start(rlim_t file_size) {
  int input[2], output[2];
  cr_assert_eq(pipe(input), 0);
  cr_assert_eq(pipe(output), 0);
  run.pid = fork();
  if (run.pid == 0) {
    dup2(input[0], STDIN_FILENO);
    dup2(output[1], STDOUT_FILENO);
    close(input[0]);
    close(input[1]);
    close(output[0]);
    close(output[1]);
    if (file_size > 0) {
      const struct rlimit limit = {file_size, file_size};
      signal(SIGXFSZ, SIG_IGN);
      setrlimit(RLIMIT_FSIZE, &limit);
    }
    _exit(client_run(&options));
  }
  close(input[0]);
  close(output[1]);
  run.standard_input = input[1];
  run.events = fdopen(output[0], "r");
}

/* Reads the next event. Returns false at the end of the output. */
static bool next_event(void) {
  char line[1000];
  if (!fgets(line, sizeof line, run.events))
    return false;
  if (run.last)
    json_decref(run.last);
  run.last = json_loads(line, 0, NULL);
  cr_assert_not_null(run.last, "%s", line);
  return true;
}

static bool last_is(const char *event) {
  return run.last && strcmp(json_string_value(json_object_get(run.last, "event")), event) == 0;
}

static void await_event(const char *event) {
  while (next_event() && !last_is(event))
    ;
  cr_assert(last_is(event), "no event %s", event);
}

static uint64_t last_number(const char *name) {
  return (uint64_t)json_integer_value(json_object_get(run.last, name));
}

/* Waits for the process to exit and keeps its last event. Checks that its history is readable, however it
 * exited. */
static void finish(int exit_code) {
  int status;
  while (next_event())
    ;
  cr_assert_eq(waitpid(run.pid, &status, 0), run.pid);
  cr_assert(WIFEXITED(status), "it was killed by signal %d", WTERMSIG(status));
  cr_assert_eq(WEXITSTATUS(status), exit_code);
  fclose(run.events);
  if (run.standard_input >= 0)
    close(run.standard_input);
  struct error error;
  if (options.history == run.history)
    cr_assert_eq(history_read(run.history, &history, NULL, &error), 0, "%s", error.message);
}

/* Checks the invariants of a client process's history that the reader does not check. */
static void assert_well_recorded(void) {
  int64_t last_ns = INT64_MIN;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    cr_assert_gt(operation->invoke_time_ns, last_ns);
    last_ns = operation->invoke_time_ns;
    cr_assert(operation->process >= 1 && operation->process <= (int64_t)i + 1,
              "process numbers are not dense");
    if (!operation_is_mutation(operation->arguments->kind)) {
      cr_assert_eq(operation->op_id, 0);
      continue;
    }
    cr_assert_geq(operation->op_id >> 32, 100);
    uint64_t sequence = 1;
    for (size_t j = 0; j < i; j++)
      sequence += history->operations[j].process == operation->process &&
                  operation_is_mutation(history->operations[j].arguments->kind);
    cr_assert_eq(operation->op_id & UINT32_MAX, sequence);
  }
}

static size_t count(enum outcome outcome) {
  size_t found = 0;
  for (size_t i = 0; i < history->count; i++)
    found += history->operations[i].outcome == outcome;
  return found;
}

Test(client, everything_is_recorded_and_counted) {
  options.operations = 3000;
  fake_cluster = (struct fake_master_cluster){.unknown = 0.03, .unchecked = 0.02, .refusals = 2};
  start(0);
  await_event("ready");
  finish(EXIT_VALID);
  cr_assert(last_is("done"));
  cr_assert_eq(history->count, 3000);
  cr_assert_eq(last_number("operations"), 3000);
  cr_assert_eq(last_number("ok"), count(OUTCOME_OK));
  cr_assert_eq(last_number("fail"), count(OUTCOME_FAIL));
  cr_assert_eq(last_number("info"), count(OUTCOME_INFO));
  cr_assert_gt(count(OUTCOME_INFO), 20);
  assert_well_recorded();
  bool answered = false;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    cr_assert_neq(operation->complete_event, NO_EVENT);
    if (operation->outcome == OUTCOME_OK && operation->arguments->kind == OPERATION_LIST) {
      answered |= operation->answer->entry_count > 0;
      cr_assert(operation->node == 2 && operation_term(operation) == 3 && operation_commit(operation) == 4);
    }
  }
  cr_assert(answered, "no list returned any entry");
}

Test(client, reads_go_to_any_node_and_changes_to_the_primary) {
  options.operations = 1000;
  options.reads_any = true;
  start(0);
  finish(EXIT_VALID);
  assert_well_recorded();
  size_t reads = 0;
  for (size_t i = 0; i < history->count; i++) {
    const bool read = !operation_is_mutation(history->operations[i].arguments->kind);
    cr_assert_eq(history->operations[i].node, read ? 1 : 2);
    reads += read;
  }
  cr_assert(reads > 100 && reads < history->count - 100);
}

Test(client, the_end_of_standard_input_stops_it) {
  start(0);
  await_event("stats");
  close(run.standard_input);
  run.standard_input = -1;
  finish(EXIT_VALID);
  cr_assert(last_is("done"));
  cr_assert_eq(count(OUTCOME_INFO), 0, "pending operations were not waited for");
  cr_assert_eq(last_number("operations"), history->count);
}

Test(client, the_final_read_covers_every_working_set) {
  options.rate = 1000;
  options.operations_per_set = 20;
  fake_cluster = (struct fake_master_cluster){.unknown = 0.002, .unchecked = 0.002};
  start(0);
  while (last_number("operations") < 200)
    await_event("stats");
  cr_assert_eq(write(run.standard_input, "other\nread\n", 11), 11);
  await_event("final-read");
  cr_assert_eq(last_number("unread"), 0);
  const uint64_t items = last_number("items");
  close(run.standard_input);
  run.standard_input = -1;
  finish(EXIT_VALID);
  cr_assert_gt(items, 5);
  size_t tops_read = 0; /* Only the final read stats a top directory. */
  for (size_t i = 0; i < history->count; i++) {
    const struct arguments *args = history->operations[i].arguments;
    tops_read += args->kind == OPERATION_STAT && !strchr(args->path.data + 1, '/');
  }
  cr_assert_geq(tops_read, items * options.address_count);
}

Test(client, client_numbers_that_repeat_are_reported_and_not_used) {
  options.operations = 1500;
  options.shard = 1;
  options.shard_count = 3;
  fake_cluster = (struct fake_master_cluster){.unknown = 0.2, .amnesia = 2};
  start(0);
  await_event("duplicate-id");
  finish(EXIT_VALID); /* finish() also checks that no process number or op id repeats. */
  cr_assert_eq(history->count, 1500);
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    cr_assert_eq((operation->process - 1) % 3, 1);
    cr_assert(operation->op_id == 0 || (operation->op_id >> 32) % 3 == 1);
  }
}

Test(client, sigterm_stops_it) {
  start(0);
  await_event("ready");
  kill(run.pid, SIGTERM);
  finish(EXIT_VALID);
  cr_assert(last_is("done"));
}

Test(client, it_does_not_wait_forever) {
  options.time_ns = 50 * NS_PER_MS;
  options.request_timeout_ns = 50 * NS_PER_MS;
  fake_cluster = (struct fake_master_cluster){.silent = true};
  start(0);
  finish(EXIT_VALID);
  cr_assert_eq(last_number("outstanding"), 16);
  cr_assert_eq(history->count, 16);
  for (size_t i = 0; i < history->count; i++)
    cr_assert_eq(history->operations[i].complete_event, NO_EVENT);
}

Test(client, a_cluster_that_grants_no_numbers_makes_an_empty_history) {
  options.time_ns = 150 * NS_PER_MS;
  fake_cluster = (struct fake_master_cluster){.no_numbers = true};
  start(0);
  finish(EXIT_VALID);
  cr_assert_eq(history->count, 0);
}

Test(client, the_rate_is_not_exceeded) {
  options.rate = 500;
  options.time_ns = 400 * NS_PER_MS;
  const int64_t start_ns = time_monotonic_ns();
  start(0);
  finish(EXIT_VALID);
  const double seconds = (double)(time_monotonic_ns() - start_ns) / NS_PER_S;
  cr_assert_gt(history->count, 0);
  cr_assert_leq((double)history->count, options.rate * seconds + 1);
}

Test(client, a_full_disk_stops_it_and_the_history_stays_readable) {
  start(50001);
  finish(EXIT_HARNESS);
  cr_assert_gt(history->count, 100);
}

Test(client, errors_are_events) {
  options.history = "/no/such/directory/history.jsonl";
  start(0);
  finish(EXIT_HARNESS);
  cr_assert(last_is("error"));
  cr_assert(strstr(json_string_value(json_object_get(run.last, "message")), "/no/such/directory"));
  options.workload = "none";
  start(0);
  finish(EXIT_USAGE);
}
