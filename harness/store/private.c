#include "harness/store/private.h"

#include <elf.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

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

bool privacy_name_suggests_secret(const char *name) {
  return fnmatch("*@(secret*|credential*|passw*|token?(s)?([-_.]*)|.env|.p12|.pfx|.jks|.keytab)", name,
                 FNM_EXTMATCH | FNM_CASEFOLD) == 0;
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

/* Reads the start of the decompressed file, and returns the number of bytes read. */
static size_t read_head(int fd, void *head, size_t capacity) {
  char path[40];
  struct packed_file *file = NULL;
  size_t size = 0, got = 1;
  snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  const bool opened = packed_file_open(path, &file, NULL) == 0;
  while (opened && got > 0 && size < capacity &&
         packed_file_read(file, (char *)head + size, capacity - size, &got, NULL) == 0)
    size += got;
  packed_file_close(file);
  assert(size <= capacity);
  return size;
}

bool privacy_file_has_key(int fd) {
  static const char label[] = "PRIVATE KEY-----";
  char *head = xmalloc(KEY_SEARCH_BYTES);
  const bool found = memmem(head, read_head(fd, head, KEY_SEARCH_BYTES), label, sizeof label - 1) != NULL;
  free(head);
  return found;
}

/* The fields read here have the same offsets in 32-bit files. */
static bool is_core_header(const Elf64_Ehdr *header) {
  return memcmp(header->e_ident, ELFMAG, SELFMAG) == 0 && header->e_type == ET_CORE;
}

bool file_is_core(int fd) {
  Elf64_Ehdr header = {0};
  return pread(fd, &header, sizeof header, 0) > 0 && is_core_header(&header);
}

bool privacy_file_is_dump(int fd) {
  static const char heap_dump[] = "JAVA PROFILE ";
  Elf64_Ehdr header = {0};
  read_head(fd, &header, sizeof header);
  return file_is_core(fd) || is_core_header(&header) ||
         memcmp(header.e_ident, heap_dump, sizeof heap_dump - 1) == 0;
}
