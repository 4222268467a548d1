#include "harness/report/serve/download.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/spawn.h"

#define PACKS_MAX 8
#define STOP_POLL_MS 100
#define PACK_SILENCE_MS 120000
#define PACK_END_MS 3000

/* ---- A compressed file ---- */

/* Reopens the file through its descriptor, because its path may refer to another file by now. */
int plain_file_open(struct plain_file *file, const struct place *place, struct error *error) {
  file->packed = NULL;
  snprintf(file->path, sizeof file->path, "/proc/self/fd/%d", place->fd);
  snprintf(file->name, sizeof file->name, "%.*s", NAME_MAX, place_name(place));
  return packed_file_open(file->path, &file->packed, error);
}

int plain_file_read(struct plain_file *file, void *data, size_t size, size_t *got, struct error *error) {
  const int status = packed_file_read(file->packed, data, size, got, NULL);
  if (status == 0)
    return 0;
  *got = 0;
  return error_set(error, ERR_CORRUPT, "%s %s", file->name,
                   status == ERR_IO ? "cannot be read any further" : "is corrupt or truncated at this point");
}

void plain_file_close(struct plain_file *file) {
  packed_file_close(file->packed);
}

struct plain_download {
  struct download download;
  struct plain_file file;
};

static ssize_t read_plain(struct download *download, char *data, size_t size) {
  size_t got;
  struct plain_download *plain = CONTAINER_OF(download, struct plain_download, download);
  return plain_file_read(&plain->file, data, size, &got, NULL) == 0 ? (ssize_t)got : -1;
}

static void free_plain(struct download *download) {
  struct plain_download *plain = CONTAINER_OF(download, struct plain_download, download);
  plain_file_close(&plain->file);
  free(plain);
}

struct download *download_plain(const struct place *file, struct error *error) {
  struct plain_download *plain = xmalloc(sizeof *plain);
  plain->download = (struct download){.read = read_plain, .free = free_plain};
  if (plain_file_open(&plain->file, file, error) == 0)
    return &plain->download;
  free_plain(&plain->download);
  return NULL;
}

/* ---- A pack ---- */

struct pack_download {
  struct download download;
  char *run;
  const atomic_bool *stopping;
  pid_t pid;  /* pid of `assay pack`; 0 if there is no child to reap */
  int output; /* pipe from the child; -1 before it is started */
};

static atomic_int packs;

/* Starts `assay pack` in its own process group, with the default signal mask and handlers. */
static bool start_pack(struct pack_download *pack) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0)
    return false;
  char *const argv[] = {(char *)"assay", (char *)"pack", (char *)"--output=-", pack->run, NULL};
  const struct spawn_options options = {argv, "/proc/self/exe",
                                        .streams = {SPAWN_INHERIT, ends[1], SPAWN_INHERIT},
                                        .group = SPAWN_NEW_GROUP, .closes_others = true};
  const int failure = spawn_program(&options, &pack->pid);
  close(ends[1]);
  pack->output = ends[0];
  if (failure != 0) {
    log_warn("cannot start assay pack: %s", strerror(failure));
    pack->pid = 0;
  }
  return failure == 0;
}

/* Waits for `assay pack` to exit, and kills it after PACK_END_MS. Once its pipe is closed, it normally cleans
 * up and exits by itself. Returns true if it succeeded. */
static bool end_pack(struct pack_download *pack) {
  int status = 0;
  struct pollfd ended = {.fd = pidfd_open(pack->pid, 0), .events = POLLIN};
  if (ended.fd >= 0 && poll(&ended, 1, PACK_END_MS) <= 0)
    kill(-pack->pid, SIGKILL);
  const bool waited = waitpid(pack->pid, &status, 0) == pack->pid;
  if (ended.fd >= 0)
    close(ended.fd);
  pack->pid = 0;
  return waited && WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static ssize_t read_pack(struct download *download, char *data, size_t size) {
  struct pack_download *pack = CONTAINER_OF(download, struct pack_download, download);
  if ((pack->output < 0 && !start_pack(pack)) || pack->pid == 0)
    return -1;
  struct pollfd readable = {.fd = pack->output, .events = POLLIN};
  for (int waited_ms = 0; poll(&readable, 1, STOP_POLL_MS) <= 0; waited_ms += STOP_POLL_MS)
    if (*pack->stopping || waited_ms > PACK_SILENCE_MS)
      return -1;
  const ssize_t got = read(pack->output, data, size);
  if (got != 0)
    return got;
  return end_pack(pack) ? 0 : -1;
}

static void free_pack(struct download *download) {
  struct pack_download *pack = CONTAINER_OF(download, struct pack_download, download);
  if (pack->output >= 0)
    close(pack->output);
  if (pack->pid != 0)
    end_pack(pack);
  free(pack->run);
  free(pack);
  packs--;
}

struct download *download_pack(const struct place *run, const atomic_bool *stopping, struct error *error) {
  if (++packs > PACKS_MAX) {
    packs--;
    error_set(error, ERR_OVERLOADED, "%d packs are already being downloaded: try again when one has finished",
              PACKS_MAX);
    return NULL;
  }
  struct pack_download *pack = xmalloc(sizeof *pack);
  *pack = (struct pack_download){.download = {.read = read_pack, .free = free_pack},
                                 .run = place_on_disk(run),
                                 .stopping = stopping,
                                 .output = -1};
  return &pack->download;
}
