/* mount.c: `assay admin mount`, `unmount` and `mounts`, which map directories of an under-store into the
 * namespace.
 *
 * Unlike the other admin commands, these act on the cluster and not on one node. They go to the current
 * primary, are journalled, and take effect exactly once. */
#include <stdio.h>
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/master/admin/admin.h"

#define FAILED 1
/* Timeouts for check_mount(). The primary refuses the request if the file system does not respond within 10
 * s. The connection must still be open then, so the attempt timeout must not expire at that moment. The total
 * also leaves time for one unresponsive node. */
#define CHECK_TIMEOUT_NS (15 * NS_PER_S)
#define CHECK_ATTEMPT_TIMEOUT_NS (4 * NS_PER_S)

struct mount_command {
  struct masters masters;
  const char *path, *directory;
  struct arguments request;
  bool json;
};

static void print_mounts(void *context, const struct reply *reply) {
  const struct mount_command *args = context;
  json_t *mounts = json_array();
  for (size_t i = 0; i < reply->mount_count; i++) {
    const struct listed_mount *mount = &reply->mounts[i];
    json_array_append_new(mounts, json_pack("{s:s, s:s, s:I}", "path", mount->path.data, "directory",
                                            mount->directory.data, "creator", (json_int_t)mount->creator));
    if (!args->json)
      printf("%-30s %s\n", shown(mount->path.data), shown(mount->directory.data));
  }
  if (args->json && reply->outcome == OUTCOME_OK)
    document_print(json_pack("{s:O}", "mounts", mounts));
  json_decref(mounts);
}

/* Checks that the new mount is readable, and unmounts it if not. Looking up a name below the mount makes the
 * primary read the directory. A plain timeout means that the directory is large and still being read. Only a
 * refusal with a message counts as a failure, even if earlier attempts had another outcome. */
static int check_mount(struct mount_command *args, struct error *error) {
  struct masters *masters = &args->masters;
  const int64_t timeout_ns = masters->timeout_ns > CHECK_TIMEOUT_NS ? masters->timeout_ns : CHECK_TIMEOUT_NS;
  int status = masters_open(masters,
                            (struct master_client_options){.request_timeout_ns = timeout_ns,
                                                           .attempt_timeout_ns = CHECK_ATTEMPT_TIMEOUT_NS,
                                                           .retry = true},
                            error);
  if (status != 0)
    return status;
  char *below = path_join(args->path, "-");
  struct reply reply =
      masters_call(masters, (struct arguments){.kind = OPERATION_EXISTS, .path = text_of(below)}, NULL, NULL);
  free(below);
  if (reply.outcome != OUTCOME_OK && !answer_is_observation(reply.answer.code) &&
      masters->refusal[0] != '\0') {
    reply = masters_call(masters, (struct arguments){.kind = OPERATION_UNMOUNT, .path = args->request.path},
                         NULL, NULL);
    fprintf(stderr,
            "%s: %s: the primary cannot read %s (see its log): check that it is a directory on that "
            "host and that its file system responds.%s\n",
            masters->program, shown(args->path), shown(args->directory),
            reply.outcome == OUTCOME_OK ? " Nothing was mounted"
                                        : " Remove the mount with assay admin unmount");
    status = FAILED;
  }
  masters_close(masters);
  return status;
}

static int run(void *context, struct error *error) {
  struct mount_command *args = context;
  struct masters *masters = &args->masters;
  const bool lists = args->request.kind == OPERATION_MOUNTS;
  args->request.path = text_of(args->path);
  args->request.destination = text_of(args->directory);
  const int status = masters_open(
      masters, (struct master_client_options){.request_timeout_ns = masters->timeout_ns, .retry = true},
      error);
  if (status != 0)
    return status;
  const struct reply reply = masters_call(masters, args->request, lists ? print_mounts : NULL, args);
  const int exit_code = masters_explain(masters, lists ? "mounts" : args->path, &reply);
  masters_close(masters);
  return exit_code == 0 && args->request.kind == OPERATION_MOUNT ? check_mount(args, error) : exit_code;
}

static int command(const char *program, enum operation_kind operation, const char *positional,
                   const char *summary, int argc, char **argv) {
  struct mount_command args = {.masters = {.program = program, .store = "store", .timeout_ns = 5 * NS_PER_S},
                               .request = {.kind = operation}};
  const struct flag flags[] = {ADMIN_FLAGS(&args), JSON_FLAG(&args.json)};
  return command_run(
      &(struct command_frame){.program = program,
                              .summary = summary,
                              .positional = positional,
                              .values = {&args.path, &args.directory},
                              .flags = flags,
                              .flag_count = ARRAY_SIZE(flags) - (operation != OPERATION_MOUNTS),
                              .run = run,
                              .context = &args},
      argc, argv);
}

int admin_mount_command(int argc, char **argv) {
  return command(
      "assay admin mount", OPERATION_MOUNT, "PATH DIR",
      "Mounts the directory DIR of the masters' hosts at PATH in the namespace. Its entries are loaded\n"
      "on first access. DIR must be inside one of the masters' --mount-root directories.",
      argc, argv);
}

int admin_unmount_command(int argc, char **argv) {
  return command(
      "assay admin unmount", OPERATION_UNMOUNT, "PATH",
      "Atomically removes the mount at PATH, and everything below it, from the namespace. The directory\n"
      "that was mounted is not changed.",
      argc, argv);
}

int admin_mounts_command(int argc, char **argv) {
  return command("assay admin mounts", OPERATION_MOUNTS, NULL,
                 "Lists the mounted directories and their paths in the namespace.", argc, argv);
}
