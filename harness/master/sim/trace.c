/* trace.c: writes a trace to a file, even if the traced run crashes the process. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/master/sim/sim.h"

#define BUFFER_SIZE (256 * 1024)

struct trace_file {
  int handle;
  bool failed;
  char *path;
  size_t used;
  char buffer[BUFFER_SIZE];
};

static const int fatal_signals[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
static struct trace_file *current;

static bool write_out(struct trace_file *file) {
  if (file_write_all(file->handle, file->buffer, file->used) != 0)
    return false;
  file->used = 0;
  return true;
}

/* Flushes the trace and re-raises the signal. Uses only async-signal-safe calls. */
static void on_fatal_signal(int number) {
  if (current)
    write_out(current);
  signal(number, SIG_DFL);
  raise(number);
}

int trace_file_open(const char *path, struct trace_file **file, struct error *error) {
  const int handle = file_create(path);
  if (handle < 0)
    return error_set_errno(error, ERR_IO, "cannot write %s", path);
  struct trace_file *made = xcalloc(1, sizeof *made);
  made->handle = handle;
  made->path = xstrdup(path);
  current = made;
  for (size_t i = 0; i < ARRAY_SIZE(fatal_signals); i++)
    signal(fatal_signals[i], on_fatal_signal);
  *file = made;
  return 0;
}

void trace_file_add(struct trace_file *file, const struct transition *transition) {
  if (file->used + TRANSITION_TEXT_SIZE + 1 > BUFFER_SIZE && !write_out(file)) {
    file->failed = true;
    file->used = 0;
  }
  char line[TRANSITION_TEXT_SIZE];
  transition_print(transition, line);
  const size_t length = strlen(line);
  memcpy(file->buffer + file->used, line, length);
  file->used += length;
  file->buffer[file->used++] = '\n';
}

int trace_file_close(struct trace_file *file, struct error *error) {
  int status = 0;
  if (!write_out(file) || file->failed)
    status = error_set_errno(error, ERR_IO, "cannot write all of %s", file->path);
  for (size_t i = 0; i < ARRAY_SIZE(fatal_signals); i++)
    signal(fatal_signals[i], SIG_DFL);
  current = NULL;
  close(file->handle);
  free(file->path);
  free(file);
  return status;
}

/* -- Recording a trace and a sequence diagram ------------------------------------------------------------ */

static void on_transition(void *context, const struct transition *t) {
  const struct recording *recording = context;
  const struct sim_settings *s = recording->settings;
  if (recording->trace && t->number >= s->from && (s->to == 0 || t->number <= s->to) &&
      t->time_ns >= s->from_ns && (s->to_ns == 0 || t->time_ns <= s->to_ns))
    trace_file_add(recording->trace, t);
  if (recording->sequence)
    sequence_add(recording->sequence, t);
}

int recording_open(struct recording *recording, const struct sim_settings *settings, const struct plan *plan,
                   const char *trace_path, const char *sequence_path, struct simulation_options *options,
                   struct error *error) {
  *recording = (struct recording){.settings = settings, .sequence_path = sequence_path};
  if (trace_path && trace_file_open(trace_path, &recording->trace, error) != 0)
    return error->code;
  if (sequence_path)
    recording->sequence = sequence_new(&(struct sequence_options){.nodes = plan->nodes,
                                                                  .clients = plan->clients,
                                                                  .from_ns = settings->from_ns,
                                                                  .to_ns = settings->to_ns,
                                                                  .from = settings->from,
                                                                  .to = settings->to});
  if (trace_path || sequence_path) {
    options->trace = on_transition;
    options->trace_context = recording;
  }
  return 0;
}

int recording_close(struct recording *recording, const struct simulation_result *result, uint64_t seed,
                    struct error *error) {
  const char *bug = recording->settings->bug;
  int status = recording->trace ? trace_file_close(recording->trace, error) : 0;
  if (!recording->sequence)
    return status;
  char title[800];
  snprintf(title, sizeof title, "seed %" PRIu64 "%s%s: %s%s%s", seed, bug ? ", " : "", bug ? bug : "",
           result->invariant[0] ? result->invariant : evidence_name(result->evidence),
           result->text[0] ? ": " : "", shown_lines(result->text));
  const int written = sequence_write(recording->sequence, title, recording->sequence_path, error);
  sequence_free(recording->sequence);
  return status != 0 ? status : written;
}
