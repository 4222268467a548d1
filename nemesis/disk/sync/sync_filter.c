#include "nemesis/disk/sync/sync_filter.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif

/* The system call numbers of native and of 32-bit programs. */
static const struct {
  uint32_t arch, sync, syncfs;
} abis[] = {
#if defined(__x86_64__)
    {AUDIT_ARCH_X86_64, SYS_sync, SYS_syncfs},
    {AUDIT_ARCH_I386, 36, 344},
#elif defined(__aarch64__)
    {AUDIT_ARCH_AARCH64, SYS_sync, SYS_syncfs},
    {AUDIT_ARCH_ARM, 36, 373},
#else
    {0},
#endif
};

#define RULES_PER_ABI 6

/* Installs the filter and returns its descriptor, or -1 with errno. */
static int load_filter(void) {
  struct sock_filter rules[ARRAY_SIZE(abis) * RULES_PER_ABI + 1];
  for (size_t i = 0; i < ARRAY_SIZE(abis); i++) {
    const struct sock_filter block[RULES_PER_ABI] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, abis[i].arch, 0, 4),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, abis[i].sync, 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, abis[i].syncfs, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)};
    memcpy(rules + i * RULES_PER_ABI, block, sizeof block);
  }
  rules[ARRAY_SIZE(rules) - 1] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
  const struct sock_fprog program = {.len = ARRAY_SIZE(rules), .filter = rules};
  /* Without SPEC_ALLOW, some kernels slow the node down with speculation mitigations. Without
   * WAIT_KILLABLE_RECV, any signal handler would end a slow sync early, which sync(2) cannot report. */
  const unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW |
                              SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
}

int sync_filter_supported(struct error *error) {
  if (abis[0].arch == 0)
    return error_set(error, ERR_UNSUPPORTED, "the seccomp filter needs x86-64 or AArch64");
  const pid_t pid = fork();
  if (pid == 0)
    _exit(load_filter() >= 0 ? 0 : errno);
  if (pid < 0)
    return error_set_errno(error, ERR_UNSUPPORTED, "cannot start a process to test seccomp");
  int wait_status = -1;
  while (waitpid(pid, &wait_status, 0) < 0 && errno == EINTR)
    continue;
  if (wait_status == 0)
    return 0;
  errno = WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : EPERM;
  if (errno == EINVAL)
    return error_set(error, ERR_UNSUPPORTED, "the seccomp filter needs Linux 5.19 or later");
  if (errno == EBUSY)
    return error_set(error, ERR_UNSUPPORTED,
                     "another program, such as a container manager, already has a seccomp listener");
  return error_set_errno(error, ERR_UNSUPPORTED, "cannot install a seccomp filter");
}

bool sync_filter_is_syncfs(const struct seccomp_data *call) {
  for (size_t i = 0; i < ARRAY_SIZE(abis); i++)
    if (call->arch == abis[i].arch && (uint32_t)call->nr == abis[i].syncfs)
      return true;
  return false;
}

/* ---- Passing the descriptor ---- */

struct descriptor_message {
  struct msghdr header;
  struct iovec part;
  _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
  char byte;
};

static void message_init(struct descriptor_message *message) {
  *message = (struct descriptor_message){.header = {.msg_iov = &message->part,
                                                    .msg_iovlen = 1,
                                                    .msg_control = message->control,
                                                    .msg_controllen = sizeof message->control},
                                         .part = {&message->byte, 1}};
}

bool sync_filter_install(int socket) {
  const int filter = load_filter();
  if (filter < 0)
    return false;
  struct descriptor_message message;
  message_init(&message);
  struct cmsghdr *rights = CMSG_FIRSTHDR(&message.header);
  *rights = (struct cmsghdr){
      .cmsg_len = CMSG_LEN(sizeof filter), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
  memcpy(CMSG_DATA(rights), &filter, sizeof filter);
  const bool sent = sendmsg(socket, &message.header, MSG_NOSIGNAL | MSG_DONTWAIT) == 1;
  close(filter);
  return sent;
}

int sync_filter_receive(int socket) {
  struct descriptor_message message;
  message_init(&message);
  if (recvmsg(socket, &message.header, MSG_CMSG_CLOEXEC) != 1)
    return -1;
  const struct cmsghdr *rights = CMSG_FIRSTHDR(&message.header);
  int filter = -1;
  if (rights)
    memcpy(&filter, CMSG_DATA(rights), sizeof filter);
  return filter;
}
