/* pack.c: `assay pack` archives a run in one file for a bug report. It runs tar directly, without a shell.
 * The archive gets its final name only when it is complete. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/base.h"
#include "base/containers/words.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/program.h"
#include "harness/common/stops.h"
#include "harness/report/pack/pack_list.h"
#include "harness/report/pack/pack_readme.h"
#include "harness/report/pack/pack_report.h"
#include "harness/settings/settings.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/store.h"
#include "harness/store/system_copy.h"

/* Timeout for tar, in case a disk hangs. A run with its data is a few gigabytes at most. */
#define TAR_TIMEOUT_NS (3600 * NS_PER_S)

#define ORIGINALS_FILE "originals"
#define COPIES_FILE "copies"

struct pack_settings {
  const char *store, *of, *output;
  struct pack_extras with;
  bool force, json;
};

struct pack {
  const struct pack_settings *settings;
  char *run;              /* Absolute path of the run */
  char name[256];         /* Name of the top directory in the archive */
  char output[PATH_MAX];  /* Final path of the archive */
  char partial[PATH_MAX]; /* Temporary path while it is written */
  const char *compress;   /* The compression flag for tar */
  struct pack_list list;
  bool streams; /* True if the archive goes to standard output */
};

/* Names the archive TEST-TIME, using only characters that are safe in every file system and in tar's
 * --transform. */
static void name_pack(struct pack *pack) {
  const char *time = strrchr(pack->run, '/'), *test = time;
  while (test > pack->run && test[-1] != '/')
    test--;
  snprintf(pack->name, sizeof pack->name, "%.*s-%s", (int)(time - test), test, time + 1);
  for (char *at = pack->name; *at; at++)
    if (!strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-", *at))
      *at = '_';
}

static int name_output(struct pack *pack, struct error *error) {
  const char *wanted = pack->settings->output;
  const int length = wanted ? snprintf(pack->output, sizeof pack->output, "%s", wanted)
                            : snprintf(pack->output, sizeof pack->output, "%s.tar.gz", pack->name);
  if (length >= (int)sizeof pack->output - 32)
    return error_set(error, ERR_BAD_INPUT, "--output: the path is too long");
  pack->streams = strcmp(pack->output, "-") == 0;
  if (pack->streams && (pack->settings->json || isatty(STDOUT_FILENO)))
    return error_set(error, ERR_BAD_INPUT,
                     "--output - cannot write to a terminal or be combined with --json");
  if (pack->streams || fnmatch("?*.tar.gz", pack->output, 0) == 0 || fnmatch("?*.tgz", pack->output, 0) == 0)
    pack->compress = "--gzip";
  else if (fnmatch("?*.tar.zst", pack->output, 0) == 0)
    pack->compress = "--zstd";
  else
    return error_set(error, ERR_BAD_INPUT, "--output %s: the name must end with .tar.gz or .tar.zst", wanted);
  if (pack->streams)
    return 0;
  if (!pack->settings->force && file_exists(pack->output))
    return error_set(error, ERR_IO,
                     "%s already exists: choose another name with --output, or replace it with "
                     "--force",
                     pack->output);
  snprintf(pack->partial, sizeof pack->partial, "%.*s.part%d", (int)sizeof pack->output - 32, pack->output,
           (int)getpid());
  return 0;
}

/* Copies the first line that tar wrote to its standard error. */
static void first_error_line(int file, char *out, size_t size) {
  const ssize_t got = pread(file, out, size - 1, 0);
  out[got > 0 ? got : 0] = '\0';
  out[strcspn(out, "\n")] = '\0';
}

/* Runs tar. The scratch directory holds the new and the masked files, and the two lists. A run in progress
 * may remove a listed file. */
static int run_tar(const struct pack *pack, int output, struct error *error) {
  const char *scratch = pack->list.scratch;
  char transform[sizeof pack->name + 32], tar_error[300] = "";
  snprintf(transform, sizeof transform, "--transform=s,^\\.,%s,S", pack->name);
  FILE *errors = tmpfile();
  if (!errors)
    return error_set_errno(error, ERR_IO, "cannot create a temporary file");
  struct words words = {0};
  words_add_all(&words, (const char *const[]){"tar", "--create", "--file=-", pack->compress, "--sparse",
                                              "--owner=0", "--group=0", "--numeric-owner", "--no-recursion",
                                              "--ignore-failed-read", transform, "--null", NULL});
  words_add_flag(&words, "-C", "%s", scratch);
  words_add(&words, "--files-from=%s/" COPIES_FILE, scratch);
  words_add_flag(&words, "-C", "%s", pack->run);
  words_add(&words, "--files-from=%s/" ORIGINALS_FILE, scratch);
  int wait_status = 0;
  int status = program_run(words.items, NULL, output, fileno(errors), TAR_TIMEOUT_NS, &wait_status, error);
  words_free(&words);
  first_error_line(fileno(errors), tar_error, sizeof tar_error);
  fclose(errors);
  if (status == ERR_NOT_FOUND)
    return error_set(error, ERR_NOT_FOUND, "cannot find tar: install the package tar");
  if (status != 0)
    return status;
  if (pack->streams && wait_status != 0 && !stops_has_reader(output))
    return error_set(error, ERR_IO, "the reader of the output closed it before %s was completely packed",
                     pack->run);
  /* tar exits with 1 if a file changed while it was read, as happens in a run in progress. */
  if ((WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == 1) || (wait_status == 0 && tar_error[0]))
    fprintf(stderr, "assay pack: %s changed while it was packed: %s\n", shown(pack->run), shown(tar_error));
  else if (!WIFEXITED(wait_status) || WEXITSTATUS(wait_status) != 0)
    return error_set(error, ERR_IO,
                     "cannot pack %s into %s: %s; check the free space and the run's permissions", pack->run,
                     pack->output, tar_error[0] ? tar_error : "tar was interrupted");
  return 0;
}

static int write_file(const struct pack *pack, struct error *error) {
  /* Data and core dumps are readable only by their owner, so an archive with them must be too. */
  const struct pack_extras with = pack->settings->with;
  const int output = file_create_new(pack->partial, with.data || with.cores ? 0600 : 0644);
  if (output < 0)
    return error_set_errno(error, ERR_IO, "cannot create %s; choose another path with --output",
                           pack->partial);
  int status = run_tar(pack, output, error);
  if (status == 0 && fsync(output) != 0)
    status = error_set_errno(error, ERR_IO, "cannot write %s", pack->partial);
  close(output);
  if (status == 0 && rename(pack->partial, pack->output) != 0)
    status = error_set_errno(error, ERR_IO, "cannot rename %s to %s", pack->partial, pack->output);
  return status;
}

static int write_scratch(const struct pack *pack, const char *name, const struct bytes *content,
                         struct error *error) {
  char *path = path_join(pack->list.scratch, name);
  const int status = file_replace(path, content->data, content->size, error);
  free(path);
  return status;
}

static int add_page(struct pack *pack, const char *name, struct bytes *page, struct error *error) {
  if (page->size == 0)
    return 0;
  mask_text(page->data, page->size, MASK_COMMAND | MASK_SENTENCES);
  bytes_append(&pack->list.copies, name, strlen(name) + 1);
  return write_scratch(pack, name, page, error);
}

static void warn_of_variables(const json_t *test) {
  const char *name;
  json_t *value;
  json_object_foreach(json_object_get(test, "variables"), name, value) {
    const enum secret_kind kind = secret_kind_of_variable(text_of(name));
    if (kind != SECRET_NONE && !secret_is_possible(text_of(json_string_value(value)), kind) &&
        !document_lists(json_object_get(test, MASKED_VARIABLES), name))
      fprintf(
          stderr,
          "assay pack: warning: the pack has the value of %s, which is in variables and does not look like a secret\n",
          shown(name));
  }
}

/* Tells the sender, and in the README the receiver, how the pack may behave unlike the run. */
static void warn_of_masks(const struct pack_list *list, struct bytes *readme) {
  const struct {
    bool applies;
    const char *text;
  } warnings[] = {
      {secrets_of_process()->is_full, MASKING_FULL_WARNING},
      {pack_list_has_masked(list, PACK_HISTORIES), MASKING_HISTORY_WARNING},
      {pack_list_has_masked(list, "@(system/*|test.json)"),
       "the system's files or the settings had a secret; a replay uses its mask, and fails if it needs the real value"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(warnings); i++) {
    if (!warnings[i].applies)
      continue;
    fprintf(stderr, "assay pack: warning: %s\n", warnings[i].text);
    bytes_append_format(readme, "Warning: %s.\n", warnings[i].text);
  }
}

static int write_pack(struct pack *pack, struct error *error) {
  const char *given = getenv("TMPDIR"), *parent = given && given[0] == '/' ? given : "/tmp";
  char directory[PATH_MAX];
  snprintf(directory, sizeof directory, "%s/assay-pack-XXXXXX", parent);
  if (!mkdtemp(directory))
    return error_set_errno(error, ERR_IO, "cannot create a directory in %s", parent);
  json_t *test = pack_document(pack->run, "test.json");
  warn_of_variables(test);
  struct pack_list *list = &pack->list;
  *list = (struct pack_list){pack->run, directory, pack->settings->with, !settings_say_masked(test)};
  struct bytes readme = {0}, report = {0};
  pack_readme(pack->run, list->with.data, &readme);
  pack_report(pack->run, pack->name, &report);
  masking_learn_logs(secrets_of_process(), pack->run);
  int status = pack_list(list, error);
  if (status == 0) {
    warn_of_masks(list, &readme);
    status = add_page(pack, "./README", &readme, error) ?: add_page(pack, "./" PACK_REPORT, &report, error);
  }
  if (status == 0)
    status = write_scratch(pack, ORIGINALS_FILE, &list->originals, error)
                 ?: write_scratch(pack, COPIES_FILE, &list->copies, error);
  if (status == 0)
    status = pack->streams ? run_tar(pack, STDOUT_FILENO, error) : write_file(pack, error);
  unlink(pack->partial);
  directory_remove(directory, NULL);
  list->scratch = NULL;
  bytes_free(&list->originals);
  bytes_free(&list->copies);
  bytes_free(&readme);
  bytes_free(&report);
  json_decref(test);
  return status;
}

static void print(const struct pack *pack) {
  struct stat info = {0};
  stat(pack->output, &info);
  if (!pack->settings->json) {
    printf("%s  %.1f MiB\n", shown(pack->output), (double)info.st_size / (1 << 20));
    return;
  }
  document_print(json_pack("{s:s, s:s, s:O, s:I}", "run", as_utf8(pack->run), "pack", as_utf8(pack->output),
                           "files", pack->list.account, "bytes", (json_int_t)info.st_size));
}

static void print_account(const struct pack_list *list) {
  static const char *const rows[][2] = {
      {"user_files", "your files in the pack"}, {"masked", "masked while packing"}, {"left_out", "left out"}};
  for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
    const json_t *paths = json_object_get(list->account, rows[i][0]);
    if (json_array_size(paths) > 0)
      fprintf(stderr, "assay pack: %s:\n", rows[i][1]);
    for (size_t k = 0; k < json_array_size(paths); k++)
      fprintf(stderr, "  %s\n", shown(json_string_value(json_array_get(paths, k))));
  }
  if (directory_holds(list->run, SYSTEM_OMITTED_FILE))
    fprintf(stderr,
            "assay pack: " SYSTEM_OMITTED_FILE " lists files of the system's folder that are left out\n");
  if (list->is_unmasked)
    fprintf(
        stderr,
        "assay pack: warning: this run did not mask its secrets; set its secret variables before you pack it\n");
  if (list->with.data || list->with.cores)
    fprintf(stderr, "assay pack: warning: nothing is masked in the nodes' data or in memory dumps\n");
  fprintf(
      stderr,
      "assay pack: only secrets that Assay recognises are masked: read your files and the logs before you publish\n");
}

static int pack_run(void *context, struct error *error) {
  const struct pack_settings *settings = context;
  struct pack pack = {.settings = settings};
  int status = store_run_find(settings->store, settings->of, &pack.run, error);
  if (status == 0) {
    name_pack(&pack);
    status = name_output(&pack, error);
  }
  if (status == 0) {
    /* Keep the history from being compressed, which would rename it between the listing and the packing. */
    char *history = path_join(pack.run, STORE_HISTORY);
    const int hold = packed_file_hold(history);
    stops_catch(); /* A signal ends the work, and the temporary files are then removed. */
    status = masking_adopt(pack.run, error) ?: write_pack(&pack, error);
    stops_release();
    if (hold >= 0)
      close(hold);
    free(history);
  }
  if (status == 0)
    print_account(&pack.list);
  if (status == 0 && !pack.streams)
    print(&pack);
  json_decref(pack.list.account);
  free(pack.run);
  return status;
}

int pack_command(int argc, char **argv) {
  stops_ignore_sigpipe();
  struct pack_settings settings = {.store = "store"};
  const struct flag flags[] = {
      {"output", FLAG_STRING, &settings.output, "FILE",
       "write to FILE, a .tar.gz or .tar.zst; - writes a .tar.gz to standard output (default "
       "./TEST-TIME.tar.gz)",
       0, 0},
      {"with-data", FLAG_BOOL, &settings.with.data, NULL,
       "include the nodes' data directories, if they were kept", 0, 0},
      {"with-cores", FLAG_BOOL, &settings.with.cores, NULL,
       "include core dumps and Java heap dumps, which hold the environment and its secrets", 0, 0},
      {"force", FLAG_BOOL, &settings.force, NULL, "overwrite an existing file", 0, 0},
      RUNS_FLAG(&settings.store),
      {"json", FLAG_BOOL, &settings.json, NULL, "print the path of the archive as a JSON object", 0, 0},
  };
  return command_run(
      &(struct command_frame){
          .program = "assay pack",
          .examples = pack_examples,
          .summary =
              "Archives a run (a directory, TEST/TIME, or latest) in one file for a bug report, with the system's\n"
              "description and a REPORT.md to paste. Exit codes: 0 written, 3 not written, 64 wrong usage.",
          .positional = "RUN",
          .values = {&settings.of},
          .usage_error = "no run given: assay pack RUN, such as 'latest' (assay list shows the runs)",
          FLAGS(flags),
          .run = pack_run,
          .context = &settings},
      argc, argv);
}
