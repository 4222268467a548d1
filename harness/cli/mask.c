/* mask.c: `assay mask` applies the rule of packs to any file, such as a history that CI uploads. */
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <unistd.h>

#include "harness/common/commands.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/privacy/private.h"

/* Reads the file twice, so that a value is also masked before the place where it is recognised. */
static int learn_and_print(const char *path, int fd, bool is_history, struct error *error) {
  struct secrets *secrets = secrets_of_process();
  masking_learn_log(secrets, fd, is_history ? IN_HISTORY : IN_LOG);
  if (secrets->is_full)
    fprintf(stderr, "assay mask: warning: " MASKING_FULL_WARNING "\n");
  /* The keys and codes of a document must stay, even if a password is the same word. */
  enum mask_scope scope = MASK_LOG;
  if (is_history)
    scope = MASK_DATA | MASK_SENTENCES;
  else if (fnmatch("*.@(json|xml|html)?(.gz|.zst)", path, FNM_EXTMATCH) == 0)
    scope = MASK_COMMAND | MASK_SENTENCES;
  if (fnmatch("*events.jsonl", path, 0) == 0)
    scope |= MASK_COMMAND;
  const int status = masking_copy(secrets, scope, fd, STDOUT_FILENO, error);
  if (status == 1 && is_history)
    fprintf(stderr, "assay mask: warning: " MASKING_HISTORY_WARNING "\n");
  return status;
}

static int print_masked(void *context, struct error *error) {
  const char *path = *(const char **)context;
  const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0)
    return error_set_errno(error, ERR_IO, "cannot open %s", path);
  struct stat info = {0};
  fstat(fd, &info);
  /* A history may well be called fencing-token.edn. */
  const bool is_history = strstr(basename(path), ".edn") || strstr(basename(path), ".jsonl");
  int status;
  if (!S_ISREG(info.st_mode))
    status = error_set(error, ERR_IO, "%s is not a regular file", path);
  else if (privacy_of_name(basename(path), &info) != PRIVACY_PUBLIC ||
           (!is_history && privacy_name_suggests_secret(basename(path))) || privacy_file_has_key(fd) ||
           privacy_file_is_dump(fd))
    status = error_set(error, ERR_IO,
                       "%s is private: it has the name of a secret, a private key, or a memory dump", path);
  else
    status = learn_and_print(path, fd, is_history, error);
  if (error->code == ERR_BAD_INPUT)
    status =
        error_set(error, ERR_IO, "%s has damaged or truncated compressed data: get a complete copy", path);
  close(fd);
  return status < 0 ? status : 0;
}

int mask_command(int argc, char **argv) {
  const char *path = NULL;
  return command_run(
      &(struct command_frame){
          .program = "assay mask",
          .summary =
              "Prints a file, decompressed, with its secrets masked: this shell's secret variables, and values such as those of\n"
              "password=V and mysql -pV (docs/reference/privacy.md). Exit codes: 0 printed, 3 private or unreadable.",
          .positional = "FILE",
          .values = {&path},
          .run = print_masked,
          .context = (void *)&path},
      argc, argv);
}
