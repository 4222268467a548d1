#include "harness/store/system_copy.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/privacy/private.h"
#include "harness/store/store.h"
#include "systems/description.h"

#define SMALL_FILE_BYTES (1 << 20)
#define SMALL_TOTAL_BYTES (4 << 20)
#define LARGE_TOTAL_BYTES (64 << 20)
#define ENTRIES_MAX 5000

struct copy {
  const char *folder, *run; /* Without a run, the files only go into `digest`. */
  const char *ignored;
  uint64_t digest;
  char *shipped; /* The real path of the shipped systems, which share files through links; may be NULL */
  bool large;
  bool is_readable;     /* Other users may read the description */
  struct words waiting; /* Relative paths of the entries that were listed; "" once one is taken */
  json_t *mentioned;    /* A set of the words in the files that were taken */
  json_t *omitted;
  int64_t small_bytes, large_bytes;
};

static bool is_within(const char *path, const char *directory) {
  return directory && text_begins(text_of(path), text_of(directory)) && path[strlen(directory)] == '/';
}

/* ---- Mentions ---- */

static bool is_name_byte(char byte) {
  return isalnum((unsigned char)byte) || (unsigned char)byte >= 0x80 ||
         (byte != '\0' && strchr("_-+.*", byte));
}

static void add_mention(struct copy *copy, const char *word, size_t size) {
  json_object_setn_new_nocheck(copy->mentioned, word, size, json_true());
}

/* Notes each word. A directory before a star or a variable is also noted with its slash, and a word such as
 * store.client, which may be a module, in parts. */
static void add_mentions(struct copy *copy, const char *text) {
  while (*text) {
    size_t size = 0;
    while (is_name_byte(text[size]))
      size++;
    add_mention(copy, text, size - (size > 0 && text[size - 1] == '.')); /* It may end a sentence. */
    if (text[0] == '-')                                                  /* as in ${CLIENT:-client.py} */
      add_mention(copy, text + 1, size - 1);
    if (text[size] == '/' &&
        (text[size + 1] == '$' || (text[size + 1] == '*' && !is_name_byte(text[size + 2]))))
      add_mention(copy, text, size + 1);
    for (size_t at = 0, begin = 0; at <= size; at++)
      if (at == size || text[at] == '.') {
        add_mention(copy, text + begin, at - begin);
        begin = at + 1;
      }
    text += size ?: 1;
  }
}

/* A script does not need what its comments name. Those of the description are the user's way to add a file.
 */
static void add_mentions_of_file(struct copy *copy, const char *path, char *text) {
  for (const char *line; (line = strsep(&text, "\n"));) {
    line += strspn(line, " \t");
    const bool is_comment = (line[0] == '#' && line[1] != '!' && !strstr(line, "include \"")) ||
                            text_begins(text_of(line), text_of("// "));
    if (!is_comment || strcmp(path, "system") == 0)
      add_mentions(copy, line);
  }
}

static bool has_mention(const struct copy *copy, const char *before, const char *word, size_t size,
                        const char *after) {
  char key[NAME_MAX + 4];
  snprintf(key, sizeof key, "%s%.*s%s", before, (int)size, word, after);
  return json_object_get(copy->mentioned, key) != NULL;
}

/* A name such as "my client.py" consists of several words. */
static bool has_all_words(const struct copy *copy, const char *name) {
  for (size_t size = 0; *name; name += size ?: 1) {
    for (size = 0; is_name_byte(name[size]);)
      size++;
    if (size > 0 && !has_mention(copy, "", name, size, ""))
      return false;
  }
  return true;
}

static bool is_mentioned(const struct copy *copy, const char *path) {
  const char *name = basename(path), *dot = strrchr(name, '.');
  for (const char *at = path; at < name; at = strchr(at, '/') + 1)
    if (has_mention(copy, "", at, strcspn(at, "/"), "/"))
      return true;
  return (!strpbrk(name, "~#") && has_all_words(copy, name)) ||
         (dot && has_mention(copy, "*", dot, strlen(dot), "")) ||
         (file_name_is_source(name) && has_mention(copy, "", name, strcspn(name, ".$"), ""));
}

/* ---- Entries ---- */

static bool is_private(const struct copy *copy, const char *path, const struct stat *info) {
  const char *name = basename(path);
  return privacy_of_name(name, info) != PRIVACY_PUBLIC || privacy_name_suggests_secret(name) ||
         (copy->is_readable && (info->st_mode & 0044) == 0);
}

static const char *list_directory(struct copy *copy, const char *path, const char *real) {
  char *link = path_join(real, "latest"), target;
  const bool is_store = *path && readlink(link, &target, 1) > 0;
  free(link);
  struct dirent **entries = NULL;
  const int count = is_store ? 0 : scandir(real, &entries, NULL, alphasort);
  for (int i = 0; i < count; i++) {
    const char *name = entries[i]->d_name;
    if (name[strspn(name, ".")] != '\0' && copy->waiting.count < ENTRIES_MAX)
      words_add(&copy->waiting, "%s%s%s", path, *path ? "/" : "", name);
    free(entries[i]);
  }
  free((void *)entries);
  if (count < 0)
    return "unreadable";
  return copy->waiting.count < ENTRIES_MAX ? NULL : "too many files";
}

static bool write_file(const struct copy *copy, const char *path, const struct bytes *content, mode_t mode) {
  struct bytes name = {0};
  bytes_append_format(&name, "%s/" STORE_SYSTEM "/%s", copy->run, path);
  char *to = (char *)name.data, *slash = strrchr(to, '/');
  *slash = '\0';
  directory_make(to, NULL);
  *slash = '/';
  const int fd = file_create_new(to, mode & 0755);
  const bool written = fd >= 0 && file_write_all(fd, content->data, content->size) == 0;
  if (fd >= 0)
    close(fd);
  if (!written)
    unlink(to);
  bytes_free(&name);
  return written;
}

static const char *take_file(struct copy *copy, const char *path, const char *real, const struct stat *info) {
  const bool is_large =
      info->st_size > SMALL_FILE_BYTES || copy->small_bytes + info->st_size > SMALL_TOTAL_BYTES;
  if (is_large && (!copy->large || copy->large_bytes + info->st_size > LARGE_TOTAL_BYTES)) {
    copy->digest =
        checksum_fold(copy->digest, (const int64_t[]){info->st_size, info->st_mtime}, 2 * sizeof(int64_t));
    return "too large";
  }
  *(is_large ? &copy->large_bytes : &copy->small_bytes) += info->st_size;
  const int fd = open(real, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  struct bytes content = {0};
  const char *reason = NULL;
  if (fd < 0 || file_read_regular(real, (size_t)info->st_size, &content, NULL) != 0)
    reason = "unreadable";
  else if (privacy_file_has_key(fd) || privacy_file_is_dump(fd))
    reason = "private";
  else if (!copy->run)
    copy->digest = checksum_fold(copy->digest, content.data, content.size);
  else if (is_large == copy->large && !write_file(copy, path, &content, info->st_mode))
    reason = "cannot be written";
  bytes_append_u8(&content, 0);
  if (!reason && !is_large)
    add_mentions_of_file(copy, path, (char *)content.data);
  if (fd >= 0)
    close(fd);
  bytes_free(&content);
  return reason;
}

/* Copies a file or lists a directory. Returns NULL, or the reason why it is omitted. */
static const char *take(struct copy *copy, const char *path) {
  char *full = path_join(copy->folder, path), *real = realpath(full, NULL);
  const char *reason;
  struct stat info;
  if (!real || stat(real, &info) != 0)
    reason = "unreadable";
  else if (!is_within(real, copy->folder) && !is_within(real, copy->shipped))
    reason = "a link out of the folder";
  else if (is_private(copy, path, &info) || is_private(copy, real, &info) ||
           (is_within(real, copy->folder) && strstr(real + strlen(copy->folder), "/.")))
    reason = "private";
  else
    reason = S_ISDIR(info.st_mode) ? list_directory(copy, path, real) : take_file(copy, path, real, &info);
  if (real && reason && !copy->large) /* A node may still log its content. */
    masking_learn_file(secrets_of_process(), real);
  free(real);
  free(full);
  return reason;
}

/* Returns true if an entry was taken, which may mention one that was passed over. */
static bool take_mentioned(struct copy *copy) {
  bool took = false;
  for (size_t i = 0; i < copy->waiting.count; i++) {
    char *path = copy->waiting.items[i];
    if (*path == '\0' || !is_mentioned(copy, path))
      continue;
    char *full = path_join(copy->folder, path);
    const bool is_ignored = copy->ignored && file_is_same(full, copy->ignored);
    free(full);
    if (is_ignored)
      continue;
    const char *reason = take(copy, path);
    copy->digest = checksum_fold(copy->digest, path, strlen(path));
    if (reason)
      json_object_set_new(copy->omitted, as_utf8(path), json_string(reason));
    *path = '\0';
    took = true;
  }
  return took;
}

static uint64_t take_all(const char *folder, const char *run, bool large, const char *ignored) {
  assert(folder[0] == '/');
  char *shipped = system_shipped_directory(), *description = path_join(folder, "system"),
       *list = run ? path_join(run, SYSTEM_OMITTED_FILE) : NULL;
  struct stat info;
  struct copy copy = {.folder = folder,
                      .run = run,
                      .shipped = realpath(shipped, NULL),
                      .large = large,
                      .ignored = ignored,
                      .is_readable = stat(description, &info) == 0 && (info.st_mode & 0044) != 0,
                      .mentioned = json_object(),
                      .omitted = json_object()};
  add_mentions(&copy, "system fetch.sh __init__ __main__");
  list_directory(&copy, "", folder);
  while (take_mentioned(&copy))
    continue;
  if (list && json_object_size(copy.omitted) > 0)
    document_write(list, copy.omitted, NULL);
  else if (list)
    unlink(list);
  json_decref(copy.omitted);
  json_decref(copy.mentioned);
  words_free(&copy.waiting);
  free(copy.shipped);
  free(list);
  free(description);
  free(shipped);
  return copy.digest;
}

void system_copy(const char *folder, const char *run, bool large) {
  take_all(folder, run, large, NULL);
}

uint64_t system_digest(const char *folder, const char *ignored) {
  return take_all(folder, NULL, true, ignored);
}
