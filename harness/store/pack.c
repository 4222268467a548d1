/* pack.c: `assay pack` archives a run in one file for a bug report. It runs tar directly, without a shell.
 * The archive gets its final name only when it is complete. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/base.h"
#include "base/containers/words.h"
#include "harness/commands.h"
#include "harness/document.h"
#include "harness/help/texts.h"
#include "harness/program.h"
#include "harness/stops.h"
#include "harness/store/pack_list.h"
#include "harness/store/pack_readme.h"
#include "harness/store/pack_report.h"
#include "harness/store/private.h"
#include "harness/store/store.h"
#include "harness/system/copy.h"

/* Timeout for tar, in case a disk hangs. A run with its data is a few gigabytes at most. */
#define TAR_TIMEOUT_NS (3600 * NS_PER_S)

#define LIST_FILE "files"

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
  struct bytes report;    /* Empty if the run has no result */
  bool streams;           /* True if the archive goes to standard output */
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

/* Runs tar. `scratch` holds the README, the report and the list of files. A run in progress may remove a
 * listed file. */
static int run_tar(const struct pack *pack, const char *scratch, int output, struct error *error) {
  char transform[sizeof pack->name + 32], list[PATH_MAX + 32], tar_error[300] = "";
  snprintf(transform, sizeof transform, "--transform=s,^\\.,%s,S", pack->name);
  snprintf(list, sizeof list, "--files-from=%s/" LIST_FILE, scratch);
  FILE *errors = tmpfile();
  if (!errors)
    return error_set_errno(error, ERR_IO, "cannot create a temporary file");
  struct words words = {0};
  words_add_all(&words,
                (const char *const[]){"tar", "--create", "--file=-", pack->compress, "--sparse", "--owner=0",
                                      "--group=0", "--numeric-owner", "--no-recursion",
                                      "--ignore-failed-read", transform, "-C", scratch, "./README", NULL});
  if (pack->report.size > 0)
    words_add(&words, "./" PACK_REPORT);
  words_add_all(&words, (const char *const[]){"-C", pack->run, "--null", list, NULL});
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

static int write_file(const struct pack *pack, const char *readme_directory, struct error *error) {
  /* Data and core dumps are readable only by their owner, so an archive with them must be too. */
  const struct pack_extras with = pack->settings->with;
  const int output = file_create_new(pack->partial, with.data || with.cores ? 0600 : 0644);
  if (output < 0)
    return error_set_errno(error, ERR_IO, "cannot create %s; choose another path with --output",
                           pack->partial);
  int status = run_tar(pack, readme_directory, output, error);
  if (status == 0 && fsync(output) != 0)
    status = error_set_errno(error, ERR_IO, "cannot write %s", pack->partial);
  close(output);
  if (status == 0 && rename(pack->partial, pack->output) != 0)
    status = error_set_errno(error, ERR_IO, "cannot rename %s to %s", pack->partial, pack->output);
  return status;
}

/* The temporary paths that exist while an archive is written, in the order of their removal. */
static struct { const char *partial, *readme, *report, *list, *directory; } temporary;

static void remove_temporary(void) {
  unlink(temporary.partial);
  unlink(temporary.readme);
  unlink(temporary.report);
  unlink(temporary.list);
  rmdir(temporary.directory);
}

static void exit_on_signal(int number) {
  remove_temporary();
  signal(number, SIG_DFL);
  raise(number);
}

static int write_pack(const struct pack *pack, struct error *error) {
  const char *given = getenv("TMPDIR"), *parent = given && given[0] == '/' ? given : "/tmp";
  char directory[PATH_MAX];
  snprintf(directory, sizeof directory, "%s/assay-pack-XXXXXX", parent);
  if (!mkdtemp(directory))
    return error_set_errno(error, ERR_IO, "cannot create a directory in %s", parent);
  struct bytes page = {0}, names = {0};
  pack_readme(pack->run, pack->settings->with.data, &page);
  char *readme = path_join(directory, "README"), *report = path_join(directory, PACK_REPORT),
       *list = path_join(directory, LIST_FILE);
  int status = pack_list(pack->run, pack->settings->with, &names, error);
  if (status == 0)
    status = file_replace(readme, page.data, page.size, error);
  if (status == 0)
    status = file_replace(list, names.data, names.size, error);
  if (status == 0 && pack->report.size > 0)
    status = file_replace(report, pack->report.data, pack->report.size, error);
  temporary.report = report;
  temporary.list = list;
  temporary.partial = pack->partial;
  temporary.readme = readme;
  temporary.directory = directory;
  /* Ignore Ctrl-C: it ends tar, and this process then removes the partial output. */
  void (*on_interrupt)(int) = signal(SIGINT, SIG_IGN), (*on_term)(int) = signal(SIGTERM, exit_on_signal);
  if (status == 0)
    status =
        pack->streams ? run_tar(pack, directory, STDOUT_FILENO, error) : write_file(pack, directory, error);
  remove_temporary();
  signal(SIGINT, on_interrupt);
  signal(SIGTERM, on_term);
  memset(&temporary, 0, sizeof temporary);
  bytes_free(&page);
  bytes_free(&names);
  free(readme);
  free(report);
  free(list);
  return status;
}

static void print(const struct pack *pack) {
  struct stat info = {0};
  stat(pack->output, &info);
  if (!pack->settings->json) {
    printf("%s  %.1f MiB\n", shown(pack->output), (double)info.st_size / (1 << 20));
    return;
  }
  document_print(json_pack("{s:s, s:s, s:I}", "run", as_utf8(pack->run), "pack", as_utf8(pack->output),
                           "bytes", (json_int_t)info.st_size));
}

static void print_warnings(const char *run) {
  json_t *test = pack_document(run, "test.json"), *omitted = pack_document(run, SYSTEM_OMITTED_FILE), *value;
  const char *name;
  json_object_foreach(json_object_get(test, "variables"), name, value) {
    if (privacy_name_suggests_secret(name))
      fprintf(
          stderr,
          "assay pack: warning: the pack has the value of %s, because the description lists it in variables\n",
          shown(name));
  }
  if (omitted)
    fprintf(stderr,
            "assay pack: " SYSTEM_OMITTED_FILE " lists files of the system's folder that are left out\n");
  json_decref(omitted);
  json_decref(test);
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
    print_warnings(pack.run);
    pack_report(pack.run, pack.name, &pack.report);
    status = write_pack(&pack, error);
    bytes_free(&pack.report);
    if (hold >= 0)
      close(hold);
    free(history);
  }
  if (status == 0 && !pack.streams)
    print(&pack);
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
