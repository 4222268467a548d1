/* runtimes.c: gets stacks from Go and from the JVM, whose native threads show only a scheduler or an
 * interpreter. */
#include <elf.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "harness/cluster/stacks/internal.h"
#include "harness/common/stops.h"

#define SECTION_NAMES_BYTES 4096
#define ATTACH_POLL_US 20000
/* In the JVM's own /tmp */
#define VIRTUAL_THREADS_FILE "/tmp/.assay-threads-%d.txt"

/* ---- Which runtime ---- */

/* A stripped program keeps the names of its sections. */
static bool has_section(pid_t pid, const char *name) {
  const int fd = open(process_path(pid, "exe").text, O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return false;
  Elf64_Ehdr header;
  Elf64_Shdr table;
  char names[SECTION_NAMES_BYTES] = {};
  const bool has_names =
      pread(fd, &header, sizeof header, 0) == sizeof header && header.e_ident[EI_CLASS] == ELFCLASS64 &&
      pread(fd, &table, sizeof table, (off_t)(header.e_shoff + header.e_shstrndx * sizeof table)) ==
          sizeof table &&
      pread(fd, names, sizeof names, (off_t)table.sh_offset) > 0;
  close(fd);
  return has_names && memmem(names, sizeof names, name, strlen(name) + 1);
}

static bool has_library(pid_t pid, const char *name) {
  struct bytes maps = {};
  const bool has = file_read(process_path(pid, "maps").text, &maps, NULL) == 0 && maps.size > 0 &&
                   memmem(maps.data, maps.size, name, strlen(name));
  bytes_free(&maps);
  return has;
}

enum runtime runtime_of(pid_t pid) {
  if (has_section(pid, ".go.buildinfo"))
    return RUNTIME_GO;
  return has_library(pid, "/libjvm.so") ? RUNTIME_JVM : RUNTIME_NATIVE;
}

/* ---- Go ---- */

/* SIGQUIT has the same effect by default, but many servers take it for a request to shut down. */
void runtime_abort_go(pid_t pid) {
  kill(pid, SIGABRT);
}

/* ---- The JVM ----
 *
 * This is HotSpot's attach protocol, which jcmd speaks too. A runtime without development tools has no jcmd.
 */

static struct process_text path_in_root(pid_t pid, const char *path) {
  struct process_text inside;
  snprintf(inside.text, sizeof inside.text, "/proc/%d/root%s", (int)pid, path);
  return inside;
}

/* Returns a socket, or -1 if the JVM does not listen. */
static int connect_to_jvm(pid_t pid) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path, sizeof address.sun_path, "/proc/%d/root/tmp/.java_pid%d", (int)pid,
           (int)process_own_pid(pid));
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
    return fd;
  close(fd);
  return -1;
}

/* With -Xrs, the signal would end the JVM. Such a JVM listens from its start. */
static bool catches_quit(pid_t pid) {
  return strtoull(process_member(pid, "status", "SigCgt").text, NULL, 16) >> (SIGQUIT - 1) & 1;
}

/* A JVM begins to listen if it finds a certain file when it gets SIGQUIT. */
static int attach(pid_t pid, int64_t deadline_ns) {
  int fd = connect_to_jvm(pid);
  if (fd >= 0 || !catches_quit(pid))
    return fd;
  char name[64];
  snprintf(name, sizeof name, "/tmp/.attach_pid%d", (int)process_own_pid(pid));
  const struct process_text request = path_in_root(pid, name);
  const int file = file_create_new(request.text, 0600);
  if (file >= 0)
    close(file);
  kill(pid, SIGQUIT);
  while (file >= 0 && (fd = connect_to_jvm(pid)) < 0 && time_monotonic_ns() < deadline_ns)
    usleep(ATTACH_POLL_US);
  unlink(request.text);
  return fd;
}

/* Appends the output of a diagnostic command. Returns true if the command has succeeded. */
static bool ask_jvm(pid_t pid, const char *command, int64_t deadline_ns, struct bytes *output) {
  const int fd = attach(pid, deadline_ns);
  if (fd < 0)
    return false;
  /* The protocol's version, the operation and its three arguments each end with a NUL. */
  struct bytes request = {};
  bytes_append_format(&request, "1%cjcmd%c%s%c%c%c", 0, 0, command, 0, 0, 0);
  ssize_t got = send(fd, request.data, request.size, MSG_NOSIGNAL);
  while (got > 0 && time_monotonic_ns() < deadline_ns &&
         stops_wait_for(fd, deadline_ns - time_monotonic_ns()) == WAIT_ENDED) {
    got = read(fd, bytes_reserve(output, BUFSIZ), BUFSIZ);
    output->size += got > 0 ? (size_t)got : 0;
  }
  close(fd);
  bytes_free(&request);
  /* The first line is a status. */
  const bool has_succeeded = got == 0 && text_begins(text_of_bytes(output), text_of("0\n"));
  if (has_succeeded)
    bytes_consume(output, strlen("0\n"));
  return has_succeeded;
}

/* The usual dump lacks the virtual threads that wait. Java 21 and later write all threads to a file. */
static void print_virtual_threads(FILE *out, pid_t pid, int64_t deadline_ns) {
  char name[64], command[128];
  struct bytes status = {}, threads = {};
  snprintf(name, sizeof name, VIRTUAL_THREADS_FILE, (int)pid);
  snprintf(command, sizeof command, "Thread.dump_to_file %s", name);
  const struct process_text path = path_in_root(pid, name);
  if (ask_jvm(pid, command, deadline_ns, &status) &&
      file_read_regular(path.text, INT32_MAX, &threads, NULL) == 0 && threads.size > 0 &&
      memmem(threads.data, threads.size, "\" virtual", strlen("\" virtual"))) {
    fprintf(out, "--- All threads again, with the virtual ones:\n");
    fwrite(threads.data, 1, threads.size, out);
  }
  unlink(path.text);
  bytes_free(&status);
  bytes_free(&threads);
}

void runtime_print_jvm(FILE *out, pid_t pid, int64_t deadline_ns) {
  struct bytes threads = {};
  const bool is_complete = ask_jvm(pid, "Thread.print -l", deadline_ns, &threads);
  if (threads.size > 0)
    fwrite(threads.data, 1, threads.size, out);
  if (is_complete)
    print_virtual_threads(out, pid, deadline_ns);
  else
    fprintf(out, "The JVM did not complete its answer. Its threads may be in its output, below.\n");
  bytes_free(&threads);
}
