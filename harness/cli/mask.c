/* mask.c: `assay mask` applies the rule of packs to any file, such as a history that CI uploads. */
#include <fcntl.h>
#include <unistd.h>

#include "harness/common/commands.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/privacy/private.h"

static int print_masked(void *context, struct error *error) {
  const char *path = *(const char **)context;
  const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0)
    return error_set_errno(error, ERR_IO, "cannot open %s", path);
  struct stat info = {0};
  fstat(fd, &info);
  /* A history may well be called fencing-token.edn. */
  const bool is_history = strstr(basename(path), ".edn") || strstr(basename(path), ".jsonl");
  const enum mask_scope scope = masking_scope(basename(path)) | (is_history ? MASK_DATA : MASK_COMMAND);
  int status;
  if (!S_ISREG(info.st_mode))
    status = error_set(error, ERR_IO, "%s is not a regular file", path);
  else if (privacy_of_name(basename(path), &info) != PRIVACY_PUBLIC ||
           (!is_history && privacy_name_suggests_secret(basename(path))) || privacy_file_has_key(fd) ||
           privacy_file_is_dump(fd))
    status = error_set(error, ERR_IO,
                       "%s is private: it has the name of a secret, a private key, or a memory dump", path);
  else
    status = masking_copy(secrets_of_process(), scope, fd, STDOUT_FILENO, error);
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
              "Prints a file, decompressed, with the values of this shell's secret variables and of labels such as\n"
              "password= masked (docs/reference/privacy.md). Exit codes: 0 printed, 3 private or unreadable.",
          .positional = "FILE",
          .values = {&path},
          .run = print_masked,
          .context = (void *)&path},
      argc, argv);
}
