/* follow.c: `assay follow` checks the histories of a run's clients while they are being written.
 *
 * Lines on standard input report how far each file is complete, so that this process's clock decides nothing:
 *
 *   written 0 123456789    file 0 has all events before that time
 *   ended 0                the writer of file 0 has exited
 *
 * The end of the input ends all files. The output is one JSON object per line: "violation" when a result
 * cannot be linearized, and "followed" at the end. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base.h"
#include "checker/stream.h"
#include "harness/check/recheck.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"

#define READ_SIZE ((size_t)256 << 10)

struct follower {
  struct stream *stream;
  struct recheck *recheck; /* With --calls or a weaker level, used instead of `stream`; otherwise NULL */
  char *const *paths;
  int *files; /* File descriptors; -1 if the file does not exist yet */
  size_t count;
  char *buffer;
  bool has_reported; /* True once the violation was printed */
};

/* Reads the file up to its current end. */
static int read_available(struct follower *follower, size_t index, struct error *error) {
  int *file = &follower->files[index];
  if (*file < 0)
    *file = open(follower->paths[index], O_RDONLY | O_CLOEXEC);
  if (*file < 0)
    return errno == ENOENT ? 0 : error_set_errno(error, ERR_IO, "cannot open %s", follower->paths[index]);
  for (;;) {
    const ssize_t size = read(*file, follower->buffer, READ_SIZE);
    if (size == 0)
      return 0;
    if (size < 0 && errno != EINTR)
      return error_set_errno(error, ERR_IO, "cannot read %s", follower->paths[index]);
    const int status =
        size < 0 ? 0 : stream_read(follower->stream, index, follower->buffer, (size_t)size, error);
    if (status != 0)
      return status;
  }
}

static void print_violation(struct follower *follower, const struct culprit *culprit) {
  follower->has_reported = true;
  document_print(json_pack("{s:s, s:I, s:I, s:I, s:s}", "event", "violation", "time_ns",
                           (json_int_t)time_monotonic_ns(), "completed_ns", (json_int_t)culprit->completed_ns,
                           "process", (json_int_t)culprit->process, "operation", culprit->text));
}

static void report_violation(struct follower *follower) {
  struct stream_verdict verdict;
  stream_decide(follower->stream, &verdict);
  if (follower->has_reported || verdict.verdict != VERDICT_INVALID)
    return;
  struct culprit culprit = {verdict.culprit->complete_time_ns, verdict.culprit->process, ""};
  operation_print(verdict.culprit, culprit.text, sizeof culprit.text);
  print_violation(follower, &culprit);
}

static int check_again(struct follower *follower, bool last, struct error *error) {
  struct culprit culprit = {0};
  const int status = recheck_look(follower->recheck, last, &culprit, error);
  if (culprit.completed_ns != 0)
    print_violation(follower, &culprit);
  return status;
}

static void report_end(const struct follower *follower) {
  struct stream_verdict verdict = {0};
  if (follower->recheck)
    verdict = (struct stream_verdict){.verdict = follower->recheck->verdict,
                                      .operations = follower->recheck->operations};
  else
    stream_decide(follower->stream, &verdict);
  document_print(json_pack("{s:s, s:s, s:I, s:I}", "event", "followed", "verdict",
                           verdict_name(verdict.verdict), "operations", (json_int_t)verdict.operations,
                           "parts_lost", (json_int_t)verdict.parts_lost));
}

/* Handles one line of standard input. A file is read only after a line has reported how far it is
 * complete. */
static int handle_line(struct follower *follower, const char *line, struct error *error) {
  size_t index = 0;
  int64_t time_ns = 0;
  const bool ended = sscanf(line, "ended %zu", &index) == 1;
  if ((!ended && sscanf(line, "written %zu %" SCNd64, &index, &time_ns) != 2) || index >= follower->count)
    return error_set(error, ERR_BAD_INPUT,
                     "invalid input '%s': expected \"written FILE TIME\" or \"ended FILE\"", line);
  if (follower->recheck) {
    follower->recheck->written_ns[index] = ended ? INT64_MAX : time_ns;
    return check_again(follower, false, error);
  }
  const int status = read_available(follower, index, error);
  if (status != 0)
    return status;
  if (ended)
    stream_end(follower->stream, index);
  else
    stream_written(follower->stream, index, time_ns);
  report_violation(follower);
  return 0;
}

static int follow(struct follower *follower, struct error *error) {
  char *line = NULL;
  size_t room = 0;
  ssize_t size;
  int status = 0;
  while (status == 0 && (size = getline(&line, &room, stdin)) > 0) {
    line[strcspn(line, "\n")] = '\0';
    status = handle_line(follower, line, error);
  }
  free(line);
  if (follower->recheck) {
    for (size_t i = 0; i < follower->count; i++)
      follower->recheck->written_ns[i] = INT64_MAX;
    status = status == 0 ? check_again(follower, true, error) : status;
    if (status == 0)
      report_end(follower);
    return status;
  }
  for (size_t i = 0; i < follower->count && status == 0; i++) {
    status = read_available(follower, i, error);
    stream_end(follower->stream, i);
  }
  if (status == 0) {
    report_violation(follower);
    report_end(follower);
  }
  return status;
}

int follow_command(int argc, char **argv) {
  int64_t memory_budget = 0;
  bool calls = false;
  const char *level = "linearizable";
  const struct flag flags[] = {
      {"calls", FLAG_BOOL, &calls, NULL,
       "the histories are of objects (registers, queues, …), not of a file system", 0, 0},
      {"consistency", FLAG_STRING, &level, "LEVEL",
       "the guarantee: " CONSISTENCY_NAMES " (default linearizable)", 0, 0},
      {"memory-budget", FLAG_SIZE, &memory_budget, "SIZE",
       "leave parts that need more memory than this to the final check (default 1G, or half of the memory if that is less)",
       1 << 20, 1e15},
  };
  const struct flag_set set = {
      .program = "assay follow",
      .summary =
          "Checks histories while they are being written. Standard input reports how far each is complete\n"
          "(\"written 0 TIME\", \"ended 0\"). Prints one JSON object per line.",
      .positional = "FILE…",
      .flags = flags,
      .count = ARRAY_SIZE(flags),
  };
  int count;
  const int code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  if (count == 0) {
    fprintf(stderr, "assay follow: no history given: assay follow FILE…\n");
    return EXIT_USAGE;
  }
  struct error error = {0};
  struct consistency consistency;
  if (consistency_parse("--consistency", text_of(level), &consistency, &error) != 0) {
    fprintf(stderr, "assay follow: %s\n", error.message);
    return EXIT_USAGE;
  }
  const bool rechecks = calls || consistency_is_weak(consistency);
  if (rechecks && count > RECHECK_FILES_MAX) {
    fprintf(stderr, "assay follow: --calls and --consistency accept at most %d files, not %d\n",
            RECHECK_FILES_MAX, count);
    return EXIT_USAGE;
  }
  if (memory_budget == 0 && memory_limit() / 2 < UINT64_C(1) << 30)
    memory_budget = (int64_t)(memory_limit() / 2 + 1);
  const struct stream_options options = {.sources = (size_t)count, .memory_budget = (uint64_t)memory_budget};
  struct follower follower = {.stream = stream_new(&options),
                              .paths = argv + 1,
                              .files = xmalloc((size_t)count * sizeof(int)),
                              .count = (size_t)count,
                              .buffer = xmalloc(READ_SIZE)};
  memset(follower.files, 0xff, (size_t)count * sizeof(int));
  struct recheck recheck = {
      .paths = argv + 1, .count = (size_t)count, .consistency = consistency, .verdict = VERDICT_VALID};
  if (rechecks)
    follower.recheck = &recheck;
  const int status = follow(&follower, &error);
  if (status != 0)
    fprintf(stderr, "assay follow: %s\n", error.message);
  for (size_t i = 0; i < follower.count; i++)
    if (follower.files[i] >= 0)
      close(follower.files[i]);
  stream_free(follower.stream);
  free(follower.files);
  free(follower.buffer);
  return status == 0 ? 0 : EXIT_HARNESS;
}
