#include "harness/store/logs/excerpts.h"

#include <unistd.h>

#include "harness/store/privacy/place.h"
#include "harness/store/privacy/private.h"

int log_excerpt_open(const char *run, const char *name) {
  const struct root root = {"run", run};
  struct place directory, file;
  if (place_of_root(&root, &directory) != 0)
    return -1;
  const int status = place_below(&directory, name, &file);
  place_close(&directory);
  if (status != 0)
    return -1;
  if (S_ISREG(file.info.st_mode) && !privacy_file_has_key(file.fd) && lseek(file.fd, 0, SEEK_SET) == 0)
    return file.fd;
  place_close(&file);
  return -1;
}
