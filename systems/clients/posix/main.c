/* main.c: the program assay-posix, the only part of Assay that touches a file system under test. */
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/version.h"
#include "systems/clients/posix/calls.h"
#include "systems/clients/posix/probe.h"
#include "systems/clients/posix/root.h"

#define PREFIX "assay-"

static int serve(const struct root *root, struct error *error) {
  (void)error;
  char *path = path_join(root->mounts[0], root->name);
  /* A client that preempted the recorder at each request would delay the requests that should race with it.
   */
  sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
  posix_serve(root->mounts[0], path);
  free(path);
  return 0;
}

/* The other side is harness/run/guard.c. */
static int guard(const struct root *root, struct error *error) {
  signal(SIGINT, SIG_IGN);
  signal(SIGTERM, SIG_IGN);
  signal(SIGHUP, SIG_IGN);
  int status = root_create(root, error);
  if (status != 0)
    return status;
  char *path = path_join(root->mounts[0], root->name);
  struct error warning = {0};
  status = root_check(root, &warning, error);
  if (status == 0) {
    printf("ready %s\n%s", shell_word(path), warning.message);
    fflush(stdout);
    getchar();
  }
  struct error cause;
  if (root_remove(root, &cause) != 0)
    fprintf(stderr,
            "assay-posix: warning: %s may remain: %s\nto remove it later: assay-posix remove -- %s %s\n",
            shell_word(path), cause.message, root->name + strlen(PREFIX), shell_word(root->mounts[0]));
  free(path);
  return status;
}

static int run(struct root root, char *const *words, size_t count, struct error *error) {
  static const struct {
    const char *name;
    int (*run)(const struct root *root, struct error *error);
  } actions[] = {{"client", serve},
                 {"setup", root_create},
                 {"remove", root_remove},
                 {"guard", guard},
                 {"probe", probe_mount}};
  if (count < 3 || !*words[1] || words[1][strspn(words[1], "0123456789")] || strlen(words[1]) > 20 ||
      !*words[2])
    return error_set(error, ERR_BAD_INPUT, "expected ACTION NUMBER DIR, as in: remove 17 /mnt/a");
  root.mounts = words + 2;
  root.mount_count = count - 2;

  snprintf(root.name, sizeof root.name, PREFIX "%s", words[1]);
  for (size_t i = 0; i < ARRAY_SIZE(actions); i++)
    if (strcmp(words[0], actions[i].name) == 0)
      return actions[i].run(&root, error);
  return error_set(error, ERR_BAD_INPUT, "the action must be remove, client, setup, probe or guard");
}

int main(int argc, char **argv) {
  if (version_print_if_requested("assay-posix", argc, argv))
    return 0;
  struct root root = {0};
  const struct flag flags[] = {{"cache", FLAG_DURATION, &root.cache_ns, "TIME",
                                "how long a mount may take to show the changes of another"},
                               {"timeout", FLAG_DURATION, &root.timeout_ns, "TIME",
                                "how long guard waits for a mount to respond, if over 10s"}};
  const struct flag_set set = {
      .program = "assay-posix",
      .summary =
          "Works below DIR/assay-NUMBER in a mounted file system (docs/how-to/file-system.md).\n"
          "The action remove deletes what a run has left there. assay run uses the others: client executes\n"
          "requests, probe tries what the mount supports, setup creates the directory,\n"
          "and guard also checks each DIR and cleans up when its input ends.\n"
          "Exit codes: 0 success, 3 the file system failed, 64 usage error or a wrong directory.",
      .positional = "ACTION NUMBER DIR...",
      .flags = flags,
      .count = ARRAY_SIZE(flags)};
  int count;
  const int code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  struct error error = {0};
  signal(SIGPIPE, SIG_IGN);
  signal(SIGCHLD, SIG_DFL);
  umask(0077);
  const int status = run(root, argv + 1, (size_t)count, &error);
  if (status == 0)
    return 0;
  if (count > 0 && strcmp(argv[1], "guard") == 0)
    printf("%s\n", error.message);
  else
    fprintf(stderr, "assay-posix: %s\n", error.message);
  return status == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
}
