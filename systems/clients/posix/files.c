#include "systems/clients/posix/files.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/operations/mounts.h"
#include "systems/clients/posix/listings.h"
#include "systems/clients/posix/locks.h"

#define NOISE_EVERY 8

static bool is_of(const struct file_call *call, enum mount_workload workload) {
  return text_begins(text_of(call->name), text_of(mount_workloads[workload].name));
}

/* Half of the values are written in place, which a cache can notice only from the file's times. */
static bool overwrite(int file, int64_t number) {
  if (number % 4 < 2)
    return ftruncate(file, 0) == 0 && contents_write(file, number);
  return contents_write(file, number) && ftruncate(file, lseek(file, 0, SEEK_CUR)) == 0;
}

/* Either of fstat and read may refresh a cache for the other, so their order alternates. */
static struct response read_value(int file, bool checks_size) {
  static bool is_size_first;
  struct response response = {"ok"};
  struct stat status = {0};
  is_size_first = !is_size_first;
  if (checks_size && is_size_first && fstat(file, &status) != 0)
    return step_failure("fstat: ");
  if (!contents_read(file, response.json))
    return step_failure("read: ");
  if (checks_size && !is_size_first && fstat(file, &status) != 0)
    return step_failure("fstat: ");
  const int64_t size = lseek(file, 0, SEEK_CUR);
  if (checks_size && size >= 0 && size != status.st_size &&
      !text_begins(text_of(response.json), text_of(MOUNT_CORRUPT)))
    snprintf(response.json, sizeof response.json,
             MOUNT_WRONG_SIZE "gave %" PRId64 " bytes, but read gave %" PRId64 "\"", (int64_t)status.st_size,
             size);
  return strcmp(response.json, "\"\"") == 0 ? ok("null") : response;
}

static struct response use(const struct file_call *call, int file) {
  const bool overwrites = is_of(call, MOUNT_OVERWRITE);
  if (call->writes)
    return (overwrites ? overwrite : records_append)(file, call->number) ? ok("null")
                                                                         : step_unknown("write: ");
  if (overwrites)
    return read_value(file, !(call->omitted & PART_FSTAT));
  char *list = records_read(file);
  return list ? (struct response){"ok", .list = list} : step_failure("read: ");
}

/* close() releases the lock only after it has written the data back. */
static struct response open_and_use(const struct file_call *call, bool locks) {
  const int to_write = is_of(call, MOUNT_OVERWRITE) ? O_WRONLY : O_WRONLY | O_APPEND,
            file = open_or_create(call->directory, call->name, call->writes ? to_write : O_RDONLY);
  if (file < 0)
    return step_failure("open: ");
  const struct response response =
      !locks || lock_wait(file, call->writes) ? use(call, file) : step_failure("lock: ");
  return close(file) != 0 && call->writes && is_ok(&response) ? step_unknown("close: ") : response;
}

/* A lookup or a listing during another client's write can put old attributes into a cache. */
static void make_noise(const struct file_call *call) {
  static unsigned count;
  struct stat status;
  if (++count % NOISE_EVERY == 0)
    fstatat(call->directory, call->name, &status, AT_SYMLINK_NOFOLLOW);
  else if (count % NOISE_EVERY == NOISE_EVERY / 2 && !(call->omitted >> POSIX_READDIR & 1))
    listing_find(call->directory, call->name, false);
}

struct response file_call(const struct file_call *call) {
  if (!call->writes)
    make_noise(call);
  if (is_of(call, MOUNT_UNLOCKED_APPEND) || !(call->omitted & PART_FCNTL))
    return open_and_use(call, !is_of(call, MOUNT_UNLOCKED_APPEND));
  const int turn = lock_wait_locally(call->set, call->name);
  if (turn < 0)
    return step_failure("turn: ");
  const struct response response = open_and_use(call, false);
  close(turn);
  return response;
}
