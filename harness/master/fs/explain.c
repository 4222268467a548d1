#include "harness/master/fs/explain.h"

#include <string.h>

static bool lies_below(const char *path, const char *directory) {
  const size_t length = strlen(directory);
  return strncmp(path, directory, length) == 0 && path[length] == '/';
}

/* Explains an `invalid` error, which means that the request is malformed or conflicts with a mount. */
static const char *explain_invalid(const struct arguments *args) {
  if (args->kind == OPERATION_MOUNT || args->kind == OPERATION_UNMOUNT)
    return "both paths must be absolute and not /, with no empty, '.' or '..' component and no trailing "
           "slash";
  const char *path = args->path.data, *destination = args->destination.data;
  const char *fault = path ? master_path_fault(path) : NULL;
  if (!fault && destination)
    fault = master_path_fault(destination);
  if (fault)
    return fault;
  if (path && strcmp(path, "/") == 0)
    return "'/' cannot be changed";
  switch (args->kind) {
  case OPERATION_COMPLETE:
    return "invalid: the file's length must equal the sum of its block lengths";
  case OPERATION_COMMIT_BLOCK:
    return "invalid: the block is already committed with another length";
  case OPERATION_RENAME:
    return path && destination && lies_below(destination, path)
               ? "cannot move a directory into itself"
               : "invalid: cannot move a mount, or move anything into or out of one";
  case OPERATION_DELETE:
    return "invalid: a directory is mounted there (assay admin unmount PATH)";
  default:
    return "invalid";
  }
}

const char *fs_explain(const struct arguments *args, enum answer_code error) {
  const bool makes = args->kind == OPERATION_MKDIR || args->kind == OPERATION_CREATE;
  switch (error) {
  case ANSWER_INVALID:
    return explain_invalid(args);
  case ANSWER_NOT_FOUND:
    if (args->kind == OPERATION_MOUNT)
      return "the parent directory does not exist (assay fs mkdir)";
    if (args->kind == OPERATION_UNMOUNT)
      return "nothing is mounted there (assay admin mounts)";
    return makes && !args->parents ? "no such file or directory (--parents creates missing directories)"
                                   : "no such file or directory";
  case ANSWER_NOT_DIRECTORY:
    return "not a directory";
  case ANSWER_IS_DIRECTORY:
    return "is a directory";
  case ANSWER_EXISTS:
    return args->kind == OPERATION_MOUNT ? "already exists: a mount creates its own directory"
                                         : "already exists";
  case ANSWER_NOT_EMPTY:
    return "directory not empty (--recursive removes its contents)";
  case ANSWER_ALREADY_COMPLETED:
    return "already completed";
  case ANSWER_BLOCK_UNCOMMITTED:
    return "the file has an uncommitted block";
  case ANSWER_VERSION_MISMATCH:
    return "the version does not match --if-version";
  default:
    return answer_name(error);
  }
}
