/* backup.c: `assay admin journal checkpoint`, `assay admin backup` and `assay admin restore`.
 *
 * A backup is read from one node in chunks, with several requests in flight. Each file is verified against
 * the node's checksum. The manifest is written last, after all files are on disk. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/manual/help.h"
#include "harness/common/document.h"
#include "harness/master/admin/admin.h"

#define CHUNKS_AHEAD 8
/* Default timeout. It allows for a snapshot of a large state, or for a chunk read from a slow disk. */
#define BACKUP_TIMEOUT_NS (600 * NS_PER_S)

static int64_t backup_timeout_ns(const struct admin *admin) {
  return admin->masters.timeout_ns > 0 ? admin->masters.timeout_ns : BACKUP_TIMEOUT_NS;
}

/* ---- journal checkpoint ---- */

static void keep_index(void *context, const struct admin_answer *answer) {
  *(uint64_t *)context = answer->backup.index;
}

/* Selects the node of --node if given, else the only node or the primary. */
static bool choose_node(struct admin *admin, size_t *which) {
  if (admin->node != 0)
    return admin_find_node(admin, which);
  for (size_t i = 0; i < admin->masters.count; i++)
    if (admin_get_status(admin, i) && (admin->status.role == NODE_PRIMARY || admin->masters.count == 1)) {
      *which = i;
      return true;
    }
  admin_print_error(admin,
                    "there is no primary: select a node with --node (assay admin report lists the nodes)");
  return false;
}

static int checkpoint(struct admin *admin) {
  size_t which;
  uint64_t index = 0;
  if (!choose_node(admin, &which))
    return EXIT_HARNESS;
  admin->take = keep_index;
  admin->take_context = &index;
  const struct admin_request request = {.kind = ADMIN_CHECKPOINT};
  if (admin_call_with_timeout(admin, which, &request, backup_timeout_ns(admin)))
    printf("snapshot at index %" PRIu64 "\n", index);
  else
    admin_print_error(admin, "%s: %s", shown(admin->masters.names[which]),
                      shown((const char *)admin->message.data));
  return admin_exit_code(admin);
}

int admin_checkpoint_command(int argc, char **argv) {
  struct admin admin = ADMIN_INIT("assay admin journal checkpoint");
  admin.masters.timeout_ns = 0;
  const struct flag flags[] = {
      ADMIN_FLAGS(&admin),
      {"node", FLAG_INT, &admin.node, "N", "id of the node (default: the primary)", 1, 9e15},
  };
  return admin_run(&admin,
                   (struct command_frame){
                       .summary =
                           "Takes a snapshot on one node, which writes its state to disk, and discards\n"
                           "the log entries that the snapshot covers.",
                       FLAGS(flags)},
                   argc, argv, NULL, checkpoint);
}

/* ---- backup ---- */

struct backup_place {
  size_t file;
  uint64_t offset;
};

struct backup_copy {
  struct admin *admin;
  size_t which;
  const char *directory;
  struct backup backup;                    /* the file list is a copy that this struct owns */
  struct backup_place requested, received; /* the next chunk to request, and the next to receive */
  size_t outstanding;
  int fd; /* the file being written; -1 if none */
  uint64_t checksum, bytes;
  bool failed;
  struct error error;
};

static void keep_backup(void *context, const struct admin_answer *answer) {
  struct backup_copy *copy = context;
  copy->backup = answer->backup;
  struct backup_file *files = xcalloc(answer->backup.file_count + 1, sizeof *files);
  for (size_t i = 0; i < answer->backup.file_count; i++) {
    files[i] = answer->backup.files[i];
    files[i].name = xstrdup(answer->backup.files[i].name);
  }
  copy->backup.files = files;
}

static void free_backup(struct backup_copy *copy) {
  for (size_t i = 0; i < copy->backup.file_count; i++)
    free((char *)(uintptr_t)copy->backup.files[i].name);
  free((struct backup_file *)(uintptr_t)copy->backup.files);
}

static void fail_errno(struct backup_copy *copy, const char *what) {
  copy->failed = true;
  error_set_errno(&copy->error, ERR_IO, "cannot %s %s/%s", what, copy->directory,
                  copy->backup.files[copy->received.file].name);
}

static void open_file(struct backup_copy *copy) {
  const char *name = copy->backup.files[copy->received.file].name;
  if (name[0] == '\0' || name[0] == '.' || strchr(name, '/')) {
    copy->failed = true;
    error_set(&copy->error, ERR_CORRUPT, "the node sent an invalid file name");
    return;
  }
  char *path = path_join(copy->directory, name);
  copy->fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  free(path);
  copy->checksum = 0;
  if (copy->fd < 0)
    fail_errno(copy, "create");
}

/* Syncs and closes the current file, verifies its checksum, and advances to the next file. */
static void finish_file(struct backup_copy *copy) {
  if (fsync(copy->fd) != 0)
    fail_errno(copy, "sync");
  close(copy->fd);
  copy->fd = -1;
  if (!copy->failed && copy->checksum != copy->backup.files[copy->received.file].checksum) {
    copy->failed = true;
    error_set(&copy->error, ERR_CORRUPT, "checksum mismatch in %s: check the node's disk",
              copy->backup.files[copy->received.file].name);
  }
  copy->received = (struct backup_place){.file = copy->received.file + 1};
}

/* Advances to the next file that still needs data. On the way, it closes each complete file and creates the
 * following one, even if that is empty. */
static void step_files(struct backup_copy *copy) {
  while (!copy->failed && copy->received.file < copy->backup.file_count)
    if (copy->fd < 0)
      open_file(copy);
    else if (copy->received.offset == copy->backup.files[copy->received.file].size)
      finish_file(copy);
    else
      return;
}

static void write_chunk(struct backup_copy *copy, const void *data, size_t size) {
  const uint64_t left = copy->backup.files[copy->received.file].size - copy->received.offset;
  if (size != (left < copy->backup.chunk ? left : copy->backup.chunk)) {
    copy->failed = true;
    error_set(&copy->error, ERR_CORRUPT, "received a chunk of the wrong size");
    return;
  }
  if (pwrite(copy->fd, data, size, (off_t)copy->received.offset) != (ssize_t)size) {
    fail_errno(copy, "write");
    return;
  }
  copy->checksum = checksum_fold(copy->checksum, data, size);
  copy->received.offset += size;
  copy->bytes += size;
  step_files(copy);
}

/* Responses arrive in request order, because there is one connection and the node responds to each request
 * immediately. */
static void on_chunk(void *context, const struct admin_answer *answer) {
  struct backup_copy *copy = context;
  copy->outstanding--;
  if (copy->failed)
    return;
  if (answer->status == ADMIN_DONE) {
    write_chunk(copy, answer->data, answer->size);
    return;
  }
  copy->failed = true;
  error_set(&copy->error, ERR_UNAVAILABLE, "%s", answer->message);
}

static bool request_chunk(struct backup_copy *copy) {
  struct backup_place *requested = &copy->requested;
  while (requested->file < copy->backup.file_count &&
         requested->offset >= copy->backup.files[requested->file].size)
    *requested = (struct backup_place){.file = requested->file + 1};
  if (requested->file == copy->backup.file_count)
    return false;
  const struct admin_request request = {
      .kind = ADMIN_BACKUP_READ, .file = (uint32_t)requested->file, .offset = requested->offset};
  master_client_admin(copy->admin->masters.client, copy->which, &request, backup_timeout_ns(copy->admin),
                      on_chunk, copy);
  copy->outstanding++;
  requested->offset += copy->backup.chunk;
  return true;
}

static void copy_files(struct backup_copy *copy) {
  if (copy->backup.chunk == 0 || copy->backup.file_count == 0) {
    copy->failed = true;
    error_set(&copy->error, ERR_CORRUPT, "the node offered an empty backup");
    return;
  }
  step_files(copy);
  for (;;) {
    while (!copy->failed && copy->outstanding < CHUNKS_AHEAD && request_chunk(copy))
      ;
    if (copy->outstanding == 0)
      break;
    uv_run(&copy->admin->masters.loop, UV_RUN_ONCE);
  }
  if (copy->fd >= 0)
    close(copy->fd);
}

static int write_manifest(struct backup_copy *copy) {
  struct bytes text = {0};
  master_backup_manifest(&text, &copy->backup);
  char *path = path_join(copy->directory, MASTER_BACKUP_MANIFEST);
  int status = directory_sync_name(copy->directory, &copy->error);
  if (status == 0)
    status = directory_sync(copy->directory, &copy->error);
  if (status == 0)
    status = file_replace(path, text.data, text.size, &copy->error);
  free(path);
  bytes_free(&text);
  return status;
}

/* Creates the backup directory. It must not exist yet, so that a backup never overwrites or removes existing
 * files. */
static bool make_directory(struct admin *admin, const char *path) {
  if (mkdir(path, 0700) == 0)
    return true;
  admin_print_error(
      admin, errno == EEXIST ? "%s already exists: specify a new directory" : "cannot create %s", path);
  return false;
}

static void remove_backup(void *directory) {
  struct error error;
  directory_remove(directory, &error);
}

static void print_result(const struct backup_copy *copy, bool json) {
  char bytes[COUNT_TEXT_SIZE];
  if (!json) {
    printf("%s: cluster %" PRIu64 " at index %" PRIu64 ", %zu files, %s bytes\n", shown(copy->directory),
           copy->backup.cluster, copy->backup.index, copy->backup.file_count,
           count_text((int64_t)copy->bytes, bytes));
    return;
  }
  document_print(json_pack("{s:s, s:I, s:I, s:I, s:I, s:I}", "directory", as_utf8(copy->directory), "cluster",
                           (json_int_t)copy->backup.cluster, "index", (json_int_t)copy->backup.index, "term",
                           (json_int_t)copy->backup.term, "files", (json_int_t)copy->backup.file_count,
                           "bytes", (json_int_t)copy->bytes));
}

static int backup_into(struct admin *admin, char *directory) {
  struct backup_copy copy = {.admin = admin, .directory = directory, .fd = -1};
  if (!choose_node(admin, &copy.which))
    return EXIT_HARNESS;
  umask(077); /* a backup contains all names and values */
  if (!make_directory(admin, directory))
    return EXIT_HARNESS;
  masters_catch_stops(&admin->masters, remove_backup, directory);
  admin->take = keep_backup;
  admin->take_context = &copy;
  const struct admin_request begin = {.kind = ADMIN_BACKUP_BEGIN}, end = {.kind = ADMIN_BACKUP_END};
  if (!admin_call_with_timeout(admin, copy.which, &begin, backup_timeout_ns(admin))) {
    copy.failed = true;
    error_set(&copy.error, ERR_UNAVAILABLE, "%s", (const char *)admin->message.data);
  }
  admin->take = NULL;
  if (!copy.failed)
    copy_files(&copy);
  if (!copy.failed)
    copy.failed = write_manifest(&copy) != 0;
  if (copy.failed) {
    admin_print_error(admin, "%s: %s; the incomplete backup is discarded",
                      shown(admin->masters.names[copy.which]), copy.error.message);
    if (directory_remove(directory, &copy.error) != 0)
      admin_print_error(admin, "%s", copy.error.message);
  } else {
    admin_call(admin, copy.which, &end);
    print_result(&copy, admin->json);
  }
  masters_release_stops();
  free_backup(&copy);
  return copy.failed ? EXIT_HARNESS : 0;
}

static int backup(struct admin *admin) {
  char *directory = path_absolute(admin->argument);
  const int exit_code = backup_into(admin, directory);
  free(directory);
  return exit_code;
}

int admin_backup_command(int argc, char **argv) {
  struct admin admin = ADMIN_INIT("assay admin backup");
  admin.masters.timeout_ns = 0;
  const struct flag flags[] = {
      ADMIN_FLAGS(&admin),
      {"node", FLAG_INT, &admin.node, "N", "id of the node to read from (default: the primary)", 1, 9e15},
      JSON_FLAG(&admin.json),
  };
  return admin_run(
      &admin,
      (struct command_frame){
          .summary =
              "Copies a consistent snapshot of the cluster's state from one node into a new directory.\n"
              "The node keeps running. Use assay admin restore to create a cluster from the "
              "backup.",
          .positional = "DIRECTORY",
          .usage_error = "expected one directory, which must not exist yet",
          FLAGS(flags)},
      argc, argv, NULL, backup);
}

/* -- restore: delegated to assay-master, which knows the data format ------------------------------------- */

static void print_restore_help(void) {
  printf("usage: assay admin restore DIRECTORY --id N --data DIR --cluster-id N\n"
         "       --member ID=HOST:PEER:CLIENT ...\n\n");
  help_print_text(
      stdout,
      "Creates the data directory of one node from a backup (assay admin backup). No master needs to be running.\n"
      "Pass the flags that the node will be started with (assay-master --help). Restore every node from the same\n"
      "backup, with the same members, before you start any of them. The data directory must be empty or not\n"
      "exist. --cluster-id must be new. With --same-cluster it may be the id in the backup, but then no node of\n"
      "the old cluster may ever run again.\n");
}

int admin_exec_master(const char *program_name, const char *first_flag, int argc, char **argv) {
  char *directory = program_directory();
  char *program = directory ? path_join(directory, "assay-master") : NULL;
  char name[] = "assay-master";
  char **arguments = xcalloc((size_t)argc + 3, sizeof(char *));
  size_t count = 0;
  arguments[count++] = name;
  arguments[count++] = (char *)(uintptr_t)first_flag;
  for (int i = 1; i < argc; i++)
    arguments[count++] = argv[i];
  execv(program ? program : name, arguments);
  fprintf(stderr, "%s: cannot start %s: %s\n", program_name, program ? program : name, strerror(errno));
  free(arguments);
  free(program);
  free(directory);
  return EXIT_HARNESS;
}

int admin_restore_command(int argc, char **argv) {
  if (argc < 2 || flag_is_help(argv[1])) {
    print_restore_help();
    return argc < 2 ? EXIT_USAGE : 0;
  }
  if (argv[1][0] == '-') {
    fprintf(stderr, "assay admin restore: the backup directory must be the first argument (see assay "
                    "admin restore --help)\n");
    return EXIT_USAGE;
  }
  return admin_exec_master("assay admin restore", "--restore", argc, argv);
}
