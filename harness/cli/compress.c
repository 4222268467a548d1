/* compress.c: `assay compress` compresses the histories of existing runs, as `assay run` does for new
 * ones. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/store/recover.h"
#include "harness/store/store.h"

int store_run_compress(const char *run, struct error *error) {
  char *path = path_join(run, STORE_HISTORY);
  const int status = packed_file_compress(path, PACKED_FRAME_SIZE, error);
  free(path);
  return status;
}

struct compress {
  const char *store;
  bool json;
  size_t compressed, failed;
  uint64_t bytes_before, bytes_after;
};

static void report_error(struct compress *compress, const struct error *error) {
  fprintf(stderr, "assay compress: %s\n", error->message);
  compress->failed++;
}

static void report_compressed(struct compress *compress, const char *run, uint64_t before) {
  char from[COUNT_TEXT_SIZE], to[COUNT_TEXT_SIZE], *history = store_run_history(run);
  const uint64_t after = directory_size(run);
  if (compress->json)
    document_print(json_pack("{s:s, s:s?, s:I, s:I}", "run", as_utf8(run), "history",
                             history ? as_utf8(history) : NULL, "before_bytes", (json_int_t)before, "bytes",
                             (json_int_t)after));
  else
    printf("%s  %s, was %s\n", shown(run), size_text(after, to), size_text(before, from));
  fflush(stdout);
  compress->compressed++;
  compress->bytes_before += before;
  compress->bytes_after += after;
  free(history);
}

/* Returns true if the run's entry has the given file type. Symbolic links are not followed, because their
 * targets are not part of the run. */
static bool is_of_kind(const char *run, const char *name, mode_t kind) {
  char *path = path_join(run, name);
  struct stat info;
  const bool is = lstat(path, &info) == 0 && (info.st_mode & S_IFMT) == kind;
  free(path);
  return is;
}

/* Compresses a run, first recovering its history if it was killed. Returns ERR_NOT_FOUND if it has no
 * history, and ERR_UNAVAILABLE if it is in use. */
static int compress_unless_used(const char *run, struct error *error) {
  if (store_run_is_running(run))
    return error_set(error, ERR_UNAVAILABLE, "%s is still running", run);
  int status = is_of_kind(run, STORE_HISTORY, S_IFREG) ? 0 : recover_run(run, error);
  if (status != 0)
    return status;
  const int lock = store_run_lock(run);
  if (lock < 0 && errno == EWOULDBLOCK)
    return error_set(error, ERR_UNAVAILABLE, "%s is in use; try again later", run);
  status = store_run_compress(run, error);
  if (lock >= 0)
    close(lock);
  return status;
}

static void compress_run(struct compress *compress, const char *run) {
  if (!is_of_kind(run, STORE_HISTORY, S_IFREG) && !is_of_kind(run, "parts", S_IFDIR))
    return;
  struct error error = {0};
  const uint64_t before = directory_size(run);
  const int status = compress_unless_used(run, &error);
  if (status == 0)
    report_compressed(compress, run, before);
  else if (status == ERR_UNAVAILABLE)
    fprintf(stderr, "assay compress: skipped: %s\n", error.message);
  else if (status != ERR_NOT_FOUND)
    report_error(compress, &error);
}

static void compress_store(struct compress *compress) {
  struct store_run *runs;
  size_t count;
  struct error error = {0};
  if (store_list(compress->store, &runs, &count, &error) != 0) {
    report_error(compress, &error);
    return;
  }
  for (size_t i = 0; i < count; i++)
    if (!runs[i].is_link)
      compress_run(compress, runs[i].directory);
  store_list_free(runs, count);
}

static void compress_named(struct compress *compress, const char *name) {
  char *run = NULL;
  struct error error = {0};
  if (store_run_find(compress->store, name, &run, &error) == 0)
    compress_run(compress, run);
  else
    report_error(compress, &error);
  free(run);
}

int compress_command(int argc, char **argv) {
  stops_ignore_sigpipe();
  struct compress compress = {.store = "store"};
  const struct flag flags[] = {
      RUNS_FLAG(&compress.store),
      {"json", FLAG_BOOL, &compress.json, NULL, "print one JSON object per run", 0, 0}};
  const struct flag_set set = {
      .program = "assay compress",
      .summary = "Compresses the uncompressed histories of the given runs, or of all runs in the store. All\n"
                 "commands can still read them. Exit codes: 0 success, 3 a history could not be compressed,\n"
                 "64 wrong usage.",
      .positional = "[RUN…]",
      .flags = flags,
      .count = ARRAY_SIZE(flags),
  };
  int count;
  const int code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  if (count == 0)
    compress_store(&compress);
  for (int i = 1; i <= count; i++)
    compress_named(&compress, argv[i]);
  char from[COUNT_TEXT_SIZE], to[COUNT_TEXT_SIZE];
  if (!compress.json && compress.compressed > 0)
    printf("%zu run%s, %s, was %s\n", compress.compressed, compress.compressed == 1 ? "" : "s",
           size_text(compress.bytes_after, to), size_text(compress.bytes_before, from));
  else if (!compress.json && compress.failed == 0)
    printf("nothing to compress\n");
  return compress.failed > 0 ? EXIT_HARNESS : 0;
}
