/* clock_calls.c: makes system calls that a tracer could disturb. Each command prints one number:
 *
 *   ready         1
 *   listen        the port on which it now listens
 *   transfers     how many blocking transfers, of every kind, were short or had wrong data
 *   timeouts      how many calls on sockets with a timeout, or on a reset one, had another result than usual
 *   block WAY     1; it then blocks, and prints the call's result or its negated errno
 *   uring USE     1 if io_uring is available. USE is idle, plain, request (a timeout) or wait (with a
 * timeout) */
#include <errno.h>
#include <linux/io_uring.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define SIZE (1 << 19) /* More than a socket or a pipe holds */
#define PIECES 8

static unsigned char pattern[SIZE], buffer[SIZE];

/* ---- Transfers ---- */

enum way { WRITE, PIPE, WRITEV, SEND, SENDMSG, SENDFILE, RECV, RECVMSG, PEEK, RANDOM, WAYS };

/* Reads or writes the pattern with pauses, and exits with 0 if all of it was right. */
[[noreturn]] static void be_peer(int fd, bool sends, size_t size) {
  const size_t piece = size / PIECES;
  for (size_t done = 0; done < size;) {
    const size_t wanted = size - done < piece ? size - done : piece;
    const ssize_t moved = sends ? write(fd, pattern + done, wanted) : read(fd, buffer + done, wanted);
    if (moved <= 0)
      _exit(1);
    done += (size_t)moved;
    usleep(3000);
  }
  _exit(!sends && (memcmp(buffer, pattern, size) != 0 || read(fd, buffer, 1) != 0));
}

static ssize_t send_file(int fd) {
  const int file = memfd_create("pattern", 0);
  const ssize_t size = write(file, pattern, SIZE) == SIZE ? sendfile(fd, file, &(off_t){0}, SIZE) : -1;
  close(file);
  return size;
}

static ssize_t transfer(enum way way, int fd, size_t size) {
  unsigned char *data = way >= RECV ? buffer : pattern;
  struct iovec parts[] = {
      {data, 1000}, {data + 1000, 0}, {data + 1000, size / 2}, {data + 1000 + size / 2, size / 2 - 1000}};
  struct msghdr message = {.msg_iov = parts, .msg_iovlen = 4};
  switch (way) {
  case WRITE:
  case PIPE:
    return write(fd, data, size);
  case WRITEV:
    return writev(fd, parts, 4);
  case SEND:
    return send(fd, data, size, 0);
  case SENDMSG:
    return sendmsg(fd, &message, 0);
  case SENDFILE:
    return send_file(fd);
  case RECV:
    return recv(fd, data, size, MSG_WAITALL);
  case RECVMSG:
    return recvmsg(fd, &message, MSG_WAITALL);
  default:
    return recv(fd, data, size, MSG_WAITALL | MSG_PEEK);
  }
}

static int listen_anywhere(struct sockaddr_in *address) {
  *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (fd < 0 || bind(fd, (struct sockaddr *)address, sizeof *address) != 0 || listen(fd, 1) != 0 ||
      getsockname(fd, (struct sockaddr *)address, &(socklen_t){sizeof *address}) != 0)
    exit(3);
  return fd;
}

/* The program uses ends[1]. */
static void connect_by_tcp(int ends[2]) {
  struct sockaddr_in address;
  const int listener = listen_anywhere(&address);
  ends[0] = socket(AF_INET, SOCK_STREAM, 0);
  if (ends[0] < 0 || connect(ends[0], (struct sockaddr *)&address, sizeof address) != 0)
    exit(3);
  ends[1] = accept(listener, nullptr, nullptr);
  close(listener);
}

static bool transfers_whole(enum way way) {
  static unsigned char noise[8 << 20];
  if (way == RANDOM)
    return getrandom(noise, sizeof noise, 0) == sizeof noise;
  const size_t size = way == PEEK ? 4096 : SIZE;
  int ends[2], status = 1;
  if (way >= RECV)
    connect_by_tcp(ends);
  else if ((way == PIPE ? pipe(ends) : socketpair(AF_UNIX, SOCK_STREAM, 0, ends)) != 0)
    exit(3);
  memset(buffer, 0, SIZE);
  const pid_t peer = fork();
  close(ends[peer == 0]);
  if (peer == 0)
    be_peer(ends[0], way >= RECV, size);
  /* A drift interrupts a thread until its last timed wait would be over. This one ends at once. */
  poll(&(struct pollfd){ends[1], POLLOUT}, 1, 3600000);
  const bool is_whole = transfer(way, ends[1], size) == (ssize_t)size;
  close(ends[1]);
  waitpid(peer, &status, 0);
  return is_whole && status == 0 && (way < RECV || memcmp(buffer, pattern, size) == 0);
}

static int count_failed_transfers(void) {
  int failures = 0;
  for (size_t i = 0; i < SIZE; i++)
    pattern[i] = (unsigned char)(i * 7 + i / 251);
  for (enum way way = 0; way < WAYS; way++)
    if (!transfers_whole(way)) {
      fprintf(stderr, "transfer %d has failed\n", way);
      failures++;
    }
  return failures;
}

/* ---- Timeouts and errors ---- */

static int count_wrong_endings(void) {
  const struct timeval timeout = {.tv_usec = 50000};
  int ends[2], failures = 0;
  connect_by_tcp(ends);
  setsockopt(ends[1], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  failures += recv(ends[1], buffer, 8, 0) != -1 || errno != EAGAIN;
  /* The peer reads nothing, and then resets the connection. A SIGPIPE would end this program. */
  const pid_t peer = fork();
  close(ends[peer == 0]);
  if (peer == 0) {
    usleep(200000);
    _exit(0);
  }
  while (write(ends[1], pattern, SIZE) > 0)
    continue;
  failures += errno != ECONNRESET;
  close(ends[1]);
  waitpid(peer, nullptr, 0);
  sigset_t blocked;
  sigprocmask(SIG_BLOCK, nullptr, &blocked);
  return failures + sigismember(&blocked, SIGWINCH);
}

/* ---- Blocking ---- */

static long block(const char *way) {
  const bool is_slow = strcmp(way, "slow") == 0;
  int ends[2];
  connect_by_tcp(ends);
  const int epoll = epoll_create1(0);
  if (strcmp(way, "socket") == 0)
    setsockopt(ends[1], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = 3600}, sizeof(struct timeval));
  else if (write(ends[0], "half", 4) != 4)
    exit(3);
  if (is_slow && fork() == 0) { /* It sends the other half after the tracer has released the server. */
    sleep(4);
    _exit(write(ends[0], "rest", 4) != 4);
  }
  puts("1");
  const long result = strstr(way, "epoll")
                          ? epoll_wait(epoll, &(struct epoll_event){}, 1, way[0] == 't' ? 3600000 : -1)
                          : recv(ends[1], buffer, 8, MSG_WAITALL);
  const int cause = errno;
  close(epoll);
  close(ends[0]);
  close(ends[1]);
  return result < 0 ? -cause : result;
}

/* ---- io_uring ---- */

static bool use_ring(const char *use) {
  struct io_uring_params layout = {};
  const int ring = (int)syscall(SYS_io_uring_setup, 1, &layout);
  if (ring < 0 || strcmp(use, "idle") == 0)
    return ring >= 0;
  struct __kernel_timespec time = {.tv_nsec = 1000};
  if (strcmp(use, "wait") == 0) {
    struct io_uring_getevents_arg argument = {.ts = (uintptr_t)&time};
    syscall(SYS_io_uring_enter, ring, 0, 1, IORING_ENTER_GETEVENTS | IORING_ENTER_EXT_ARG, &argument,
            sizeof argument);
    return true;
  }
  char *queue = mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, ring, IORING_OFF_SQ_RING);
  struct io_uring_sqe *entry = mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, ring, IORING_OFF_SQES);
  if (queue == MAP_FAILED || entry == MAP_FAILED)
    exit(3);
  if (strcmp(use, "request") == 0)
    *entry = (struct io_uring_sqe){.opcode = IORING_OP_TIMEOUT, .addr = (uintptr_t)&time, .len = 1};
  memcpy(queue + layout.sq_off.tail, &(unsigned){1}, sizeof(unsigned));
  return syscall(SYS_io_uring_enter, ring, 1, 1, IORING_ENTER_GETEVENTS, nullptr, 0) == 1;
}

static void handle(int) {}

int main(void) {
  char line[64], word[32];
  struct sockaddr_in address;
  setvbuf(stdout, nullptr, _IOLBF, 0);
  sigaction(SIGUSR1, &(struct sigaction){.sa_handler = handle}, nullptr);
  while (fgets(line, sizeof line, stdin))
    if (strcmp(line, "ready\n") == 0)
      puts("1");
    else if (strcmp(line, "listen\n") == 0 && listen_anywhere(&address) >= 0)
      printf("%d\n", ntohs(address.sin_port));
    else if (strcmp(line, "transfers\n") == 0)
      printf("%d\n", count_failed_transfers());
    else if (strcmp(line, "timeouts\n") == 0)
      printf("%d\n", count_wrong_endings());
    else if (sscanf(line, "block %31s", word) == 1)
      printf("%ld\n", block(word));
    else if (sscanf(line, "uring %31s", word) == 1)
      printf("%d\n", use_ring(word));
    else
      return 64;
  return 0;
}
