/* process.c: the client process's event loop, startup and shutdown. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "workloads/cold_lock.h"
#include "workloads/final/final_read.h"
#include "workloads/final/plan.h"

#define PACE_MS 1
/* Time beyond a request's timeout that the loop gets to report the outcome. */
#define GRACE_MS 500
/* Range of the random nine-digit number in the keys and paths of other systems; see draw_name_offset(). */
#define NAME_OFFSET_MIN 100000000
#define NAME_OFFSET_MAX 999000000
#define INPUT_LINE_MAX 64
#define REQUEST_TIMEOUT_DEFAULT_NS (2 * NS_PER_S)

int64_t request_timeout_ns(const struct client_options *options) {
  return options->request_timeout_ns > 0 ? options->request_timeout_ns : REQUEST_TIMEOUT_DEFAULT_NS;
}

static void close_everything(uv_timer_t *timer) {
  struct client_process *process = timer->data;
  sessions_close(process);
  uv_handle_t *handles[] = {(uv_handle_t *)&process->stats_timer, (uv_handle_t *)&process->pace_timer,
                            (uv_handle_t *)&process->end_timer,   (uv_handle_t *)&process->number_timer,
                            (uv_handle_t *)&process->terminate,   (uv_handle_t *)&process->interrupt,
                            (uv_handle_t *)&process->round_timer, (uv_handle_t *)&process->rest_timer};
  for (size_t i = 0; i < ARRAY_SIZE(handles); i++)
    uv_close(handles[i], NULL);
  if (process->polling)
    uv_close((uv_handle_t *)&process->standard_input, NULL);
}

/* Defers the shutdown to the next loop iteration, because a connection may be in the middle of a callback. */
static void close_soon(struct client_process *process) {
  if (process->closing)
    return;
  process->closing = process->stopping = true;
  uv_timer_start(&process->end_timer, close_everything, 0, 0);
}

void process_fail(struct client_process *process, int exit_code, const struct error *error) {
  if (process->exit_code == EXIT_VALID) {
    process->exit_code = exit_code;
    event_error(error->message);
  }
  close_soon(process);
}

void process_session_ended(struct client_process *process) {
  if (process->busy > 0)
    return;
  if (process->stopping)
    close_soon(process);
  else if (process->load_ended && !process->must_read)
    event_plain("idle");
  else if (process->must_read && !process->final_read && !cold_lock_challenge(process))
    final_read_begin(process);
}

static void on_grace_over(uv_timer_t *timer) {
  close_soon(timer->data);
}

void process_stop(struct client_process *process) {
  if (process->stopping)
    return;
  process->stopping = true;
  if (process->busy == 0) {
    close_soon(process);
    return;
  }
  uv_update_time(&process->loop);
  uv_timer_start(&process->end_timer, on_grace_over,
                 (uint64_t)(request_timeout_ns(process->options) / NS_PER_MS) + GRACE_MS, 0);
}

static void on_time_over(uv_timer_t *timer) {
  process_stop(timer->data);
}

static void on_signal(uv_signal_t *signal, int number) {
  (void)number;
  process_stop(signal->data);
}

static void on_stats(uv_timer_t *timer) {
  event_counts(timer->data, "stats");
}

void process_report_soon(struct client_process *process) {
  if (uv_is_active((uv_handle_t *)&process->stats_timer))
    uv_timer_start(&process->stats_timer, on_stats, 0, CLIENT_STATS_MS);
}

static void on_pace(uv_timer_t *timer) {
  sessions_start_due(timer->data);
}

static void end_load(struct client_process *process, bool reads) {
  if (process->must_read)
    return;
  process->must_read = reads;
  process->load_ended = true;
  uv_timer_stop(&process->pace_timer);
  process_session_ended(process);
}

static void note_recovery(struct client_process *process) {
  generator_leave_frozen_keys(process->generator);
  for (size_t i = 0; i < process->options->address_count; i++)
    node_reads_forget_recent(&process->node_reads[i]);
}

static void begin_comparing(struct client_process *process) {
  process->must_compare = true;
  end_load(process, true);
}

static void take_command(struct client_process *process, struct text command) {
  if (text_equal(command, text_of("fault")) && !process->load_ended)
    generator_freeze_last_writes(process->generator);
  else if (text_equal(command, text_of("recovered")))
    note_recovery(process);
  else if (text_equal(command, text_of("compare")))
    begin_comparing(process);
  else if (text_equal(command, text_of("read")) && process->final_read)
    final_read_resume(process->final_read);
  else if (text_equal(command, text_of("read")))
    end_load(process, true);
  else if (text_equal(command, text_of("pause")))
    end_load(process, false);
  else if (text_equal(command, text_of("probe")) && process->final_read)
    final_read_probe(process->final_read);
}

static void take_input(struct client_process *process, char byte) {
  if (byte != '\n') {
    if (process->input.size < INPUT_LINE_MAX)
      bytes_append_u8(&process->input, (uint8_t)byte);
    return;
  }
  take_command(process, text_of_bytes(&process->input));
  bytes_clear(&process->input);
}

/* The end of the input stops the process. */
static void on_standard_input(uv_poll_t *poll, int status, int events) {
  (void)events;
  char input[256];
  const ssize_t got = status < 0 ? 0 : read(STDIN_FILENO, input, sizeof input);
  for (ssize_t i = 0; i < got; i++)
    take_input(poll->data, input[i]);
  if (got > 0 || (got < 0 && (errno == EINTR || errno == EAGAIN)))
    return;
  uv_poll_stop(poll);
  process_stop(poll->data);
}

/* Watches standard input only if it is a pipe or a socket, whose closing means that the parent is gone. The
 * end of a file or of /dev/null means nothing. */
static void watch_standard_input(struct client_process *process) {
  const uv_handle_type type = uv_guess_handle(STDIN_FILENO);
  if (type != UV_NAMED_PIPE && type != UV_TCP)
    return;
  if (uv_poll_init(&process->loop, &process->standard_input, STDIN_FILENO) != 0)
    return;
  process->polling = true;
  process->standard_input.data = process;
  uv_poll_start(&process->standard_input, UV_READABLE | UV_DISCONNECT, on_standard_input);
}

static void start_timers(struct client_process *process) {
  uv_timer_t *timers[] = {&process->stats_timer,  &process->pace_timer,  &process->end_timer,
                          &process->number_timer, &process->round_timer, &process->rest_timer};
  for (size_t i = 0; i < ARRAY_SIZE(timers); i++) {
    uv_timer_init(&process->loop, timers[i]);
    timers[i]->data = process;
  }
  uv_timer_start(&process->stats_timer, on_stats, CLIENT_STATS_MS, CLIENT_STATS_MS);
  if (process->options->rate > 0)
    uv_timer_start(&process->pace_timer, on_pace, PACE_MS, PACE_MS);
  if (process->options->time_ns > 0)
    uv_timer_start(&process->end_timer, on_time_over, (uint64_t)(process->options->time_ns / NS_PER_MS), 0);
  uv_signal_init(&process->loop, &process->terminate);
  uv_signal_init(&process->loop, &process->interrupt);
  process->terminate.data = process->interrupt.data = process;
  uv_signal_start(&process->terminate, on_signal, SIGTERM);
  uv_signal_start(&process->interrupt, on_signal, SIGINT);
  watch_standard_input(process);
}

static void run_loop(struct client_process *process) {
  struct error error;
  start_timers(process);
  process->start_ns = time_monotonic_ns();
  if (sessions_open(process, &error) != 0)
    process_fail(process, EXIT_HARNESS, &error);
  else
    numbers_provide(process);
  if (process->adapter) /* Other systems need no client numbers, so start at once. */
    sessions_start_due(process);
  uv_run(&process->loop, UV_RUN_DEFAULT);
}

/* Returns the model whose calls are generated, or NULL for a file system, which uses a workload. */
static const char *model_of_calls(const struct client_options *options) {
  return options->system && !options->system->file_system ? options->system->model : NULL;
}

static int open_history(struct client_process *process, struct error *error) {
  const struct client_options *options = process->options;
  char header[256];
  const char *model = options->system ? options->system->model : "fs";
  snprintf(header, sizeof header, "{\"workload\":\"%s\",\"seed\":%llu,\"shard\":%lld,\"clients\":%lld}",
           model_of_calls(options) ? model : options->workload, (unsigned long long)options->seed,
           (long long)options->shard, (long long)options->clients);
  return history_writer_open(options->history, model, header, &process->writer, error);
}

/* Reports a startup error and returns the exit code. */
static int fail_startup(const struct error *error) {
  event_error(error->message);
  return error->code == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
}

/* Returns a random `name_offset` for another system, whose store may outlive a run, so that names do not
 * repeat. It cannot depend on the seed, which a replay uses again. Returns 0 for the reference master, which
 * `assay run` starts empty. */
static uint64_t draw_name_offset(const struct client_options *options) {
  if (!options->system)
    return 0;
  const uint64_t offset = NAME_OFFSET_MIN + random_seed_from_system() % (NAME_OFFSET_MAX - NAME_OFFSET_MIN);
  /* Align the offset, so that shards cannot collide. */
  return offset - offset % (uint64_t)options->shard_count;
}

int client_run(const struct client_options *options) {
  time_watch_stalls();
  struct client_process process = {.options = options};
  struct error error;
  const struct generator_options generator_options = {
      .workload = options->workload,
      .model = model_of_calls(options),
      .mount_workload = options->system && options->system->has_mounts ? options->workload : NULL,
      .leave_out = options->leave_out,
      .has_uploads = options->system && options->system->has_uploads,
      .requests_trims = options->system && options->system->retention.is_requested,
      .seed = options->seed,
      .shard = (uint64_t)options->shard,
      .shard_count = (uint64_t)options->shard_count,
      .name_offset = draw_name_offset(options),
      .operations_per_set = (uint64_t)options->operations_per_set,
  };
  signal(SIGPIPE, SIG_IGN);
  if (generator_new(&generator_options, &process.generator, &error) != 0)
    return fail_startup(&error);
  if (open_history(&process, &error) != 0) {
    generator_free(process.generator);
    return fail_startup(&error);
  }
  process.late_reads = late_reads_new(options->reread_ns);
  if (model_is_chosen(generator_options.model))
    process.choices = choices_new(&(struct choices_options){.model = generator_options.model,
                                                            .declaration = options->declaration,
                                                            .seed = options->seed,
                                                            .shard = generator_options.shard,
                                                            .shard_count = generator_options.shard_count});
  process.plan = process.choices ? read_plan_of_choices(process.choices) : read_plan_new(process.generator);
  process.node_reads = xcalloc(options->address_count, sizeof *process.node_reads);
  process.node_checked_ns = xcalloc(options->address_count, sizeof *process.node_checked_ns);
  process.node_write_ns = xcalloc(options->address_count, sizeof *process.node_write_ns);
  uv_loop_init(&process.loop);
  run_loop(&process);
  uv_loop_close(&process.loop);
  const bool failed = process.exit_code != EXIT_VALID;
  if (history_writer_close(process.writer, &error) != 0 && !failed) {
    event_error(error.message);
    process.exit_code = EXIT_HARNESS;
  }
  event_counts(&process, "done");
  sessions_free(&process);
  final_read_free(process.final_read);
  free(process.node_reads);
  free(process.node_checked_ns);
  free(process.node_write_ns);
  late_reads_free(process.late_reads);
  read_plan_free(process.plan);
  choices_free(process.choices);
  bytes_free(&process.input);
  generator_free(process.generator);
  return process.exit_code;
}
