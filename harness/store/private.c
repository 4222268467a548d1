#include "harness/store/private.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "histories/packed/packed_file.h"

#define KEY_SEARCH_BYTES ((size_t)64 << 10)

static bool has_entry(int directory_fd, const char *name) {
  struct stat info;
  return fstatat(directory_fd, name, &info, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool is_key_name(const char *name) {
  static const char *const patterns[] = {"*.key", "*.key.zst", "*.key.gz"};
  for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
    if (fnmatch(patterns[i], name, 0) == 0)
      return true;
  return false;
}

enum privacy privacy_of_entry(int directory_fd, const char *directory_path, const char *name,
                              const struct stat *info) {
  if (name[0] == '.')
    return PRIVACY_PRIVATE;
  if (S_ISREG(info->st_mode))
    return is_key_name(name) ? PRIVACY_PRIVATE : PRIVACY_PUBLIC;
  if (!S_ISDIR(info->st_mode) || strcmp(name, "cluster") == 0)
    return PRIVACY_PRIVATE;
  /* Outside a run, "tls" is the name of a test. */
  if (strcmp(name, "tls") == 0 && (has_entry(directory_fd, "test.json") || has_entry(directory_fd, "nodes")))
    return PRIVACY_PRIVATE;
  const bool in_node = fnmatch("*/nodes/*", directory_path, 0) == 0;
  /* The faulty disk keeps a node's removed files in "hidden", and the shared directory's in "data-hidden". */
  if (in_node && (strcmp(name, "hidden") == 0 || strcmp(name, "data-hidden") == 0))
    return PRIVACY_PRIVATE;
  return in_node && strcmp(name, "data") == 0 ? PRIVACY_NODE_DATA : PRIVACY_PUBLIC;
}

bool privacy_file_has_key(int fd) {
  static const char label[] = "PRIVATE KEY-----";
  char path[40], *head = xmalloc(KEY_SEARCH_BYTES);
  struct packed_file *file = NULL;
  size_t size = 0, got = 1;
  snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  const bool opened = packed_file_open(path, &file, NULL) == 0;
  while (opened && got > 0 && size < KEY_SEARCH_BYTES &&
         packed_file_read(file, head + size, KEY_SEARCH_BYTES - size, &got, NULL) == 0)
    size += got;
  packed_file_close(file);
  const bool found = memmem(head, size, label, sizeof label - 1) != NULL;
  free(head);
  return found;
}
