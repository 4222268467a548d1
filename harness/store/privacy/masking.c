#include "harness/store/privacy/masking.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/store/privacy/private.h"
#include "harness/store/store.h"

#define FINGERPRINTS_FILE ".fingerprints"
#define TEXT_FILE_MAX (1 << 20)
#define CHUNK_SIZE (1 << 20)
#define OVERLAP_SIZE (16 << 10) /* Longer than any secret with its label */

/* ---- One file ---- */

enum mask_scope masking_scope(const char *path) {
  if (fnmatch(STORE_SYSTEM "/*", path, 0) == 0)
    return MASK_SCRIPT;
  if (fnmatch("*@(log|.txt|.pcap|.pcap.old|logs/dump-*.json)", path, FNM_EXTMATCH) == 0)
    return MASK_LOG;
  return fnmatch("*@(.json|.xml|.md|events.jsonl)", path, FNM_EXTMATCH) == 0 ? MASK_COMMAND : MASK_DATA;
}

enum mask_scope masking_scope_of_copy(const char *path) {
  const enum mask_scope scope = masking_scope(path);
  return scope == MASK_DATA || scope == MASK_COMMAND ? scope | MASK_SENTENCES : scope;
}

static int open_packed(int fd, struct packed_file **file, struct error *error) {
  char path[40];
  snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  return packed_file_open(path, file, error);
}

int masking_copy(struct secrets *secrets, enum mask_scope scope, int from, int to, struct error *error) {
  if (to < 0 && secrets->count == 0 && (scope & MASK_LOG) == MASK_DATA)
    return 0; /* Nothing could be found, so a large history need not be decompressed. */
  char *raw = xmalloc(2 * (size_t)CHUNK_SIZE + OVERLAP_SIZE), *masked = raw + CHUNK_SIZE,
       *tail = masked + CHUNK_SIZE;
  struct packed_file *file = NULL;
  int status = open_packed(from, &file, error);
  bool found = false;
  /* The end of each chunk is searched again with the next one, and keeps what either search has masked. */
  for (size_t kept = 0, got = 1; status == 0 && got > 0; kept = OVERLAP_SIZE) {
    size_t size = kept;
    for (; size < CHUNK_SIZE && got > 0; size += got) {
      const int read = packed_file_read(file, raw + size, CHUNK_SIZE - size, &got, error);
      got = read == 0 ? got : 0;
      status = read == ERR_BAD_INPUT ? 0 : read;
    }
    found |= secrets_mask(secrets, memcpy(masked, raw, size), size, scope);
    for (size_t i = 0; i < kept; i++)
      if (tail[i] != raw[i])
        masked[i] = tail[i];
    const size_t ready = got > 0 ? size - OVERLAP_SIZE : size;
    if (to >= 0 && file_write_all(to, masked, ready) != 0)
      status = error_set_errno(error, ERR_IO, "cannot write a masked copy");
    if (stops_count() > 0)
      status = error_set(error, ERR_UNAVAILABLE, "the masking was interrupted");
    memcpy(tail, masked + ready, size - ready);
    memmove(raw, raw + ready, size - ready);
  }
  packed_file_close(file);
  free(raw);
  return status ?: found;
}

void masking_learn_file(struct secrets *secrets, const char *path) {
  struct bytes content = {0};
  if (file_read_regular(path, TEXT_FILE_MAX, &content, NULL) == 0 && content.size > 0 &&
      !memchr(content.data, 0, content.size)) {
    bytes_append_u8(&content, 0);
    const char *text = (const char *)content.data;
    const bool is_code = file_name_is_source(path) ||
                         (text[0] == '#' && text[1] == '!' && !memmem(text, strcspn(text, "\n"), "sh", 2));
    secrets_add_recognised(secrets, text_of(text), is_code ? IN_CODE : IN_CONFIGURATION);
    if (privacy_name_suggests_secret(basename(path)) && strcspn(text, " \r\n") + 2 >= strlen(text))
      secrets_add_variable(secrets, text_of("PASSWORD"), text_of(text));
  }
  bytes_free(&content);
}

/* Returns the size of the part of a full chunk that ends no value early: up to its last line, or word. */
static size_t size_of_whole_lines(const char *chunk) {
  const char *last = memrchr(chunk, '\n', CHUNK_SIZE) ?: memrchr(chunk, ' ', CHUNK_SIZE);
  return last ? (size_t)(last + 1 - chunk) : CHUNK_SIZE;
}

/* Errors are left to masking_copy(), which reads the same file. */
void masking_learn_log(struct secrets *secrets, int fd, enum secret_source source) {
  struct packed_file *file = NULL;
  if (open_packed(fd, &file, NULL) != 0)
    return;
  char *chunk = xmalloc(CHUNK_SIZE);
  size_t size = 0, got = 0;
  while (stops_count() == 0 && packed_file_read(file, chunk + size, CHUNK_SIZE - size, &got, NULL) == 0 &&
         got > 0) {
    size += got;
    if (size < CHUNK_SIZE)
      continue;
    const size_t whole = size_of_whole_lines(chunk);
    secrets_add_logged(secrets, text_make(chunk, whole), source);
    size -= whole;
    memmove(chunk, chunk + whole, size);
  }
  secrets_add_logged(secrets, text_make(chunk, size), source);
  free(chunk);
  packed_file_close(file);
}

/* ---- A run ---- */

/* Returns the files that may leave the run, relative to it. */
static struct words public_files(const char *run, const char *below) {
  char *roots[] = {path_join(run, below), NULL};
  struct words paths = {0};
  FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
  for (FTSENT *entry; walk && (entry = fts_read(walk));) {
    const char *path = entry->fts_path + strlen(run) + 1;
    if (entry->fts_info != FTS_D && entry->fts_info != FTS_F)
      continue;
    if (*path && privacy_in_run(path, entry->fts_statp) != PRIVACY_PUBLIC)
      fts_set(walk, entry, FTS_SKIP);
    else if (entry->fts_info == FTS_F)
      words_add(&paths, "%s", path);
  }
  if (walk)
    fts_close(walk);
  free(roots[0]);
  return paths;
}

static void learn_system(struct secrets *secrets, const char *run) {
  struct words names = public_files(run, STORE_SYSTEM);
  for (size_t i = 0; i < names.count; i++) {
    char *path = path_join(run, names.items[i]);
    masking_learn_file(secrets, path);
    free(path);
  }
  words_free(&names);
}

void masking_learn_logs(struct secrets *secrets, const char *run) {
  struct words names = public_files(run, "");
  for (size_t i = 0; i < names.count; i++) {
    const char *name = names.items[i];
    if ((masking_scope(name) & MASK_COMMAND) != MASK_COMMAND)
      continue;
    char *path = path_join(run, name);
    const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd >= 0) {
      masking_learn_log(secrets, fd, IN_LOG);
      close(fd);
    }
    free(path);
  }
  words_free(&names);
}

int masking_open(struct secrets *secrets, const char *run, struct error *error) {
  char *path = path_join(run, FINGERPRINTS_FILE);
  const int status = secrets_open(secrets, path, error);
  json_t *test = document_read_in(run, "test.json", NULL), *value;
  const char *name;
  json_object_foreach(json_object_get(test, "variables"), name, value) {
    secrets_add_variable(secrets, text_of(name), text_of(json_string_value(value)));
  }
  learn_system(secrets, run);
  json_decref(test);
  free(path);
  return status;
}

int masking_adopt(const char *run, struct error *error) {
  struct secrets *secrets = secrets_of_process();
  secrets_free(secrets);
  return masking_open(secrets, run, error);
}

int masking_begin(const char *run, struct error *error) {
  char *path = path_join(run, FINGERPRINTS_FILE);
  learn_system(secrets_of_process(), run);
  const int status = secrets_save(secrets_of_process(), path, false, error);
  setenv(SECRETS_VARIABLE, path, true);
  free(path);
  return status;
}

/* Returns false if the file could not be searched. A log keeps its labelled values, which are found without
 * fingerprints. */
static bool finish_file(const char *run, const char *name, struct secrets *remaining) {
  const enum mask_scope scope = masking_scope(name);
  const bool is_foreign = scope == MASK_LOG || scope == MASK_SCRIPT;
  if (scope == MASK_DATA)
    return true;
  char *path = path_join(run, name);
  const int from = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
  const enum mask_scope values = scope == MASK_LOG ? MASK_VALUES : scope;
  int status = masking_copy(secrets_of_process(), values, from, -1, NULL);
  const int to = status == 1 && is_foreign && !packed_file_is_compressed(from)
                     ? open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC)
                     : -1;
  if (status == 1)
    status = masking_copy(to >= 0 ? secrets_of_process() : remaining, values, from, to, NULL);
  if (to >= 0)
    close(to);
  if (from >= 0)
    close(from);
  free(path);
  return status >= 0;
}

void masking_finish(const char *run) {
  char *path = path_join(run, FINGERPRINTS_FILE);
  struct secrets remaining;
  bool is_complete = secrets_open(&remaining, path, NULL) == 0;
  struct words names = public_files(run, "");
  for (size_t i = 0; i < names.count && remaining.count > 0; i++)
    is_complete &= finish_file(run, names.items[i], &remaining);
  if (is_complete)
    secrets_save(&remaining, path, true, NULL);
  words_free(&names);
  secrets_free(&remaining);
  free(path);
}
