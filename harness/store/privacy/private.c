#include "harness/store/privacy/private.h"

#include <elf.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "histories/packed/packed_file.h"

#define KEY_SEARCH_BYTES ((size_t)64 << 10)

static bool is_key_name(const char *name) {
  static const char *const patterns[] = {"*.key", "*.key.zst", "*.key.gz"};
  for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
    if (fnmatch(patterns[i], name, 0) == 0)
      return true;
  return false;
}

bool privacy_name_suggests_secret(const char *name) {
  return fnmatch(
             "*@(secret*|credential*|passw*|token?(s)?([-_.]*)|.env|.p12|.pfx|.jks|.keytab|.keyring|.creds|keyfile|pgpass|netrc)",
             name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

bool file_name_is_source(const char *name) {
  return fnmatch("*.@(py|rb|pm|lua|js|mjs|ts|java|class|clj|go|rs|c|cc|cpp)", name, FNM_EXTMATCH) == 0;
}

enum privacy privacy_of_name(const char *name, const struct stat *info) {
  if (name[0] == '.')
    return PRIVACY_PRIVATE;
  if (S_ISREG(info->st_mode))
    return is_key_name(name) ? PRIVACY_PRIVATE : PRIVACY_PUBLIC;
  return S_ISDIR(info->st_mode) && strcmp(name, "cluster") != 0 ? PRIVACY_PUBLIC : PRIVACY_PRIVATE;
}

enum privacy privacy_in_run(const char *path, const struct stat *info) {
  static const struct {
    mode_t type;
    const char *pattern;
  } needed[] = {
      {S_IFREG, "@(test|result|evidence|recurrence|system-omitted|shrunk|schedule?(-*)|finding?(-*)).json"},
      {S_IFREG, "@(history|events|counterexample|shrunk).jsonl?(.zst)"},
      {S_IFREG,
       "@(README|REPORT.md|report.html|certificate|diagnostics.txt|explanation.txt|kernel.log|traffic.pcap?(.old))"},
      {S_IFDIR, "@(parts|logs|nodes|system)"},
      {S_IFREG, "@(parts|logs)/*.jsonl"},
      {S_IFREG, "logs/@(*.log|*.txt|dump-*.json)"},
      {S_IFDIR, "nodes/*"},
      {S_IFREG, "nodes/*/?(ssh.)log"}};
  if (privacy_of_name(basename(path), info) != PRIVACY_PUBLIC)
    return PRIVACY_PRIVATE;
  if (fnmatch("system/*", path, 0) == 0)
    return privacy_name_suggests_secret(basename(path)) ? PRIVACY_UNNEEDED : PRIVACY_PUBLIC;
  if (S_ISDIR(info->st_mode) && fnmatch("nodes/*/data", path, FNM_PATHNAME) == 0)
    return PRIVACY_NODE_DATA;
  for (size_t i = 0; i < ARRAY_SIZE(needed); i++)
    if ((info->st_mode & S_IFMT) == needed[i].type &&
        fnmatch(needed[i].pattern, path, FNM_EXTMATCH | FNM_PATHNAME) == 0)
      return PRIVACY_PUBLIC;
  return PRIVACY_UNNEEDED;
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
  static const char *const labels[] = {"PRIVATE KEY-----", "PRIVATE KEY BLOCK-----", "NKEY SEED-----",
                                       "PuTTY-User-Key-File", "AGE-SECRET-KEY-1"};
  char *head = xmalloc(KEY_SEARCH_BYTES);
  const size_t size = read_head(fd, head, KEY_SEARCH_BYTES);
  bool found = false;
  for (size_t i = 0; i < ARRAY_SIZE(labels); i++)
    found |= memmem(head, size, labels[i], strlen(labels[i])) != NULL;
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
