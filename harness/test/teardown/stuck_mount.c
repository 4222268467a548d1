/* A FUSE server that reads a request and never answers it. Run it only inside ci/vm.
 *
 *   assay-stuck-mount MODE DIRECTORY
 *
 *   idle      nobody calls
 *   child     a child process waits for a lookup, and is freed when the server dies
 *   thread    a thread of the server waits for a lookup, so the server cannot die
 *   detached  like thread, but the mount is then lazily unmounted
 *   flush     the server holds one of its own files, and waits for the flush when it dies
 *
 * It prints "armed" when that state is reached. */
#define FUSE_USE_VERSION 35
#include <err.h>
#include <fcntl.h>
#include <fuse_lowlevel.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#define FILE_INODE 2

static const char *mode, *directory;

static void on_lookup(fuse_req_t request, fuse_ino_t parent, const char *name) {
  (void)parent;
  if (strcmp(name, "flush") == 0) {
    fuse_reply_entry(request, &(struct fuse_entry_param){.ino = FILE_INODE, .attr.st_mode = S_IFREG | 0644});
    return;
  }
  if (strcmp(name, "detached") == 0) {
    sleep(3);
    if (umount2(directory, MNT_DETACH) != 0)
      err(1, "cannot unmount %s", directory);
  }
  fputs("armed\n", stderr);
  sleep(3600);
}

static void on_flush(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *file) {
  (void)inode;
  (void)file;
  fuse_reply_err(request, 0);
}

static void *open_file(void *unused) {
  (void)unused;
  char path[4096];
  snprintf(path, sizeof path, "%s/%s", directory, mode);
  if (strcmp(mode, "idle") == 0 || open(path, O_RDONLY | O_CLOEXEC) >= 0)
    fputs("armed\n", stderr);
  return NULL;
}

int main(int argc, char **argv) {
  if (argc != 3)
    errx(64, "expected a mode and a directory");
  mode = argv[1];
  directory = argv[2];
  const struct fuse_lowlevel_ops requests = {.lookup = on_lookup, .flush = on_flush};
  struct fuse_args arguments = FUSE_ARGS_INIT(1, argv);
  struct fuse_session *session = fuse_session_new(&arguments, &requests, sizeof requests, NULL);
  mkdir(directory, 0755);
  if (!session || fuse_session_mount(session, directory) != 0)
    errx(1, "cannot mount %s", directory);
  pthread_t thread;
  if (strcmp(mode, "child") != 0) {
    pthread_create(&thread, NULL, open_file, NULL);
  } else if (fork() == 0) {
    close(fuse_session_fd(session));
    open_file(NULL);
    _exit(0);
  }
  return fuse_session_loop(session);
}
