/* persist.c: `assay fs persist`, which has a worker write a file under a mount to the mounted directory, and
 * then records that in the master.
 *
 * The file appears in the directory only when it is complete and durable. A retry after any failure is safe,
 * because an existing file with the same content counts as written. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/master/fs/data.h"

#define FAILED 1

struct persist {
  struct masters masters;
  const char *path;
  char *target; /* destination path in the under-store */
  char *source; /* path of an existing copy in the under-store; NULL if none */
  FILE *content;
  uint64_t length;
  char last_failure[600];
};

static void keep_target(void *context, const struct reply *reply) {
  struct persist *persist = context;
  for (size_t i = 0; i < reply->mount_count && !persist->target; i++) {
    const struct listed_mount *mount = &reply->mounts[i];
    const size_t size = mount->path.size;
    if (strncmp(persist->path, mount->path.data, size) != 0 || persist->path[size] != '/')
      continue;
    struct bytes text = {0};
    bytes_append_format(&text, "%s%s", mount->directory.data, persist->path + size);
    bytes_append_u8(&text, 0);
    persist->target = (char *)text.data;
  }
}

/* ---- one worker ---- */

static enum attempt send_to(void *context, const char *address) {
  struct persist *persist = context;
  struct data_copy copy = {.failure = persist->last_failure, .status = DATA_DONE};
  if (!fs_data_begin(&persist->masters, address, (struct data_object){.path = persist->target}, &copy))
    return ATTEMPT_FAILED;
  const int sent = fs_data_send(&persist->masters, &copy, 1, fileno(persist->content), 0, persist->length);
  if (sent == 1)
    return ATTEMPT_DONE;
  return copy.status == DATA_REFUSED ? ATTEMPT_REFUSED : ATTEMPT_FAILED;
}

/* ---- the file ---- */

static int print_failure(const struct persist *persist, const char *why) {
  fprintf(stderr, "%s: %s: %s\n", persist->masters.program, shown(persist->path), why);
  return FAILED;
}

static int persist_file(struct persist *persist) {
  struct masters *masters = &persist->masters;
  const struct reply file =
      masters_call(masters, (struct arguments){.kind = OPERATION_STAT, .path = text_of(persist->path)},
                   fs_data_keep_source, &persist->source);
  if (file.outcome != OUTCOME_OK)
    return masters_explain(masters, persist->path, &file);
  if (file.answer.inode_kind != INODE_FILE)
    return print_failure(persist, "is a directory; specify a file");
  if (!file.answer.completed)
    return print_failure(persist,
                         "the file is not complete: it is still being written, or its writer gave up");
  if (persist->source)
    return printf("%s\n", shown_on(stdout, persist->source)) < 0;
  struct reply reply =
      masters_call(masters, (struct arguments){.kind = OPERATION_MOUNTS}, keep_target, persist);
  if (reply.outcome != OUTCOME_OK)
    return masters_explain(masters, persist->path, &reply);
  if (!persist->target)
    return print_failure(persist, "the file is not under a mount (assay admin mounts)");
  persist->length = file.answer.length;
  const int code = fs_read_file(masters, persist->path, fileno(persist->content));
  if (code != 0)
    return code;
  if (!fs_data_try_workers(masters, persist->last_failure, send_to, persist)) {
    fprintf(stderr, "%s: cannot write %s to %s in the under-store: %s\n", masters->program,
            shown(persist->path), shown(persist->target), shown(persist->last_failure));
    return FAILED;
  }
  reply = masters_call(masters,
                       (struct arguments){.kind = OPERATION_PERSISTED,
                                          .path = text_of(persist->path),
                                          .destination = text_of(persist->target),
                                          .creator = file.answer.creator},
                       NULL, NULL);
  if (reply.outcome == OUTCOME_FAIL && reply.answer.code == ANSWER_NOT_FOUND)
    return print_failure(
        persist,
        "the file was removed or replaced in the meantime; its old content is now in the under-store");
  if (reply.outcome == OUTCOME_OK)
    printf("%s\n", shown_on(stdout, persist->target));
  return masters_explain(masters, persist->path, &reply);
}

static int run(void *context, struct error *error) {
  struct persist *persist = context;
  persist->content = tmpfile();
  if (!persist->content)
    return error_set_errno(error, ERR_IO, "cannot create a temporary file");
  int code = fs_data_open(&persist->masters, error);
  if (code == 0) {
    code = persist_file(persist);
    masters_close(&persist->masters);
  }
  fclose(persist->content);
  free(persist->target);
  free(persist->source);
  return code;
}

int persist_command(int argc, char **argv) {
  struct persist persist = {.masters = FS_DATA_MASTERS("assay fs persist")};
  const struct flag flags[] = {FS_DATA_FLAGS(&persist.masters)};
  return command_run(
      &(struct command_frame){
          .program = persist.masters.program,
          .summary = "Writes a completed file under a mount to the same relative path in the mounted "
                     "directory, and prints\n"
                     "that path. It never replaces an existing file.",
          .positional = "PATH",
          .values = {&persist.path},
          FLAGS(flags),
          .run = run,
          .context = &persist},
      argc, argv);
}
