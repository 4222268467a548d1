#include "harness/common/crowd.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#define MEMBER_VARIABLE "ASSAY_CROWD"

/* Each state is one byte of the file. */
static bool set_lock(int member, enum crowd_state state, short type) {
  return fcntl(member, F_OFD_SETLK, &(struct flock){.l_type = type, .l_start = state, .l_len = 1}) == 0;
}

bool crowd_has(int crowd_or_member, enum crowd_state state) {
  struct flock lock = {.l_type = F_WRLCK, .l_start = state, .l_len = 1};
  return fcntl(crowd_or_member, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

bool crowd_enter(int member, enum crowd_state state) {
  if (state == CROWD_STAYING)
    return set_lock(member, CROWD_STAYING, F_WRLCK);
  /* The new state comes first, so that the run never seems to have ended. */
  const bool has_entered = set_lock(member, state, F_RDLCK);
  set_lock(member, state == CROWD_RUNNING ? CROWD_WAITING : CROWD_RUNNING, F_UNLCK);
  set_lock(member, CROWD_STAYING, F_UNLCK);
  return has_entered;
}

int crowd_open(void) {
  return memfd_create("crowd", MFD_CLOEXEC);
}

int crowd_admit(int crowd) {
  char path[40];
  snprintf(path, sizeof path, "/proc/self/fd/%d", crowd);
  const int member = open(path, O_RDWR | O_CLOEXEC);
  crowd_enter(member, CROWD_RUNNING);
  return member;
}

void crowd_bequeath(int member) {
  char number[16];
  snprintf(number, sizeof number, "%d", member);
  if (fcntl(member, F_SETFD, 0) == 0)
    setenv(MEMBER_VARIABLE, number, true);
}

int crowd_member(void) {
  static int member = -1;
  const char *number = getenv(MEMBER_VARIABLE);
  if (!number)
    return member;
  member = (int)strtol(number, NULL, 10);
  fcntl(member, F_SETFD, FD_CLOEXEC);
  unsetenv(MEMBER_VARIABLE);
  return member;
}
