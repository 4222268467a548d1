#include "harness/store/origin.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/containers/words.h"
#include "base/formats/formats.h"
#include "harness/common/document.h"

#define MARK_FILE ".origin"
#define KEY_FILE "run-key"
#define KEY_SIZE 32

/* ---- The key ---- */

static bool is_own(const char *path) {
  struct stat info;
  return path && path[0] == '/' && stat(path, &info) == 0 && info.st_uid == geteuid();
}

static bool is_secret(const char *path, mode_t type) {
  struct stat info;
  return lstat(path, &info) == 0 && (info.st_mode & S_IFMT) == type && info.st_uid == geteuid() &&
         (info.st_mode & 0077) == 0;
}

/* Returns the directories that may hold the key, in order of preference. HOME can be another user's under
 * sudo, and service accounts have none. */
static struct words key_directories(void) {
  const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
  struct words directories = {0};
  if (is_own(state))
    words_add(&directories, "%s/assay", state);
  if (is_own(home))
    words_add(&directories, "%s/.local/state/assay", home);
  words_add(&directories, "/tmp/assay-%u", (unsigned)geteuid());
  return directories;
}

/* link() fails if a concurrent run created the key first, so all runs use the same key. */
static void create_key(const char *directory) {
  unsigned char key[KEY_SIZE];
  char *parent = xstrdup(directory);
  *strrchr(parent, '/') = '\0';
  if (directory_make(parent, NULL) == 0)
    mkdir(directory, 0700);
  free(parent);
  char *temporary = path_join(directory, KEY_FILE ".XXXXXX"), *path = path_join(directory, KEY_FILE);
  const int fd = is_secret(directory, S_IFDIR) ? mkstemp(temporary) : -1;
  if (fd >= 0) {
    if (getrandom(key, sizeof key, 0) == sizeof key && file_write_all(fd, key, sizeof key) == 0 &&
        fsync(fd) == 0)
      (void)!link(temporary, path);
    unlink(temporary);
    close(fd);
  }
  free(temporary);
  free(path);
}

/* Appends the key to the empty `key`. Rejects a key that another user could have read or written. */
static bool read_key(const char *directory, struct bytes *key) {
  char *path = path_join(directory, KEY_FILE);
  const bool found = is_secret(directory, S_IFDIR) && is_secret(path, S_IFREG) &&
                     file_read_regular(path, KEY_SIZE, key, NULL) == 0 && key->size == KEY_SIZE;
  if (!found)
    bytes_free(key);
  free(path);
  return found;
}

/* ---- The mark ---- */

/* Returns false if `directory` holds no usable key. */
static bool compute_mark(const char *directory, const char *run, const json_t *parameters,
                         unsigned char mark[SHA256_DIGEST_LENGTH]) {
  struct bytes key = {0}, message = {0};
  char *text = json_dumps(parameters, JSON_COMPACT | JSON_SORT_KEYS);
  bool computed = text && read_key(directory, &key);
  if (computed) {
    bytes_append_string(&message, run, strlen(run));
    bytes_append_string(&message, text, strlen(text));
    computed = HMAC(EVP_sha256(), key.data, KEY_SIZE, message.data, message.size, mark, NULL) != NULL;
  }
  bytes_free(&message);
  bytes_free(&key);
  free(text);
  return computed;
}

int origin_write_parameters(const char *run, json_t *parameters, struct error *error) {
  int status = document_write_in(run, "test.json", parameters, error);
  unsigned char mark[SHA256_DIGEST_LENGTH];
  struct words directories = key_directories();
  bool computed = false;
  for (size_t i = 0; status == 0 && i < directories.count && !computed; i++) {
    computed = compute_mark(directories.items[i], run, parameters, mark);
    if (!computed) {
      create_key(directories.items[i]);
      computed = compute_mark(directories.items[i], run, parameters, mark);
    }
  }
  char *path = path_join(run, MARK_FILE);
  if (computed)
    status = file_replace(path, mark, sizeof mark, error);
  free(path);
  words_free(&directories);
  return status;
}

static bool is_marked(const char *run, const json_t *parameters) {
  unsigned char mark[SHA256_DIGEST_LENGTH];
  char *path = path_join(run, MARK_FILE);
  struct bytes stored = {0};
  struct words directories = key_directories();
  const bool has_mark =
      file_read_regular(path, sizeof mark, &stored, NULL) == 0 && stored.size == sizeof mark;
  bool matches = false;
  for (size_t i = 0; has_mark && i < directories.count && !matches; i++)
    matches = compute_mark(directories.items[i], run, parameters, mark) &&
              CRYPTO_memcmp(mark, stored.data, sizeof mark) == 0;
  words_free(&directories);
  bytes_free(&stored);
  free(path);
  return matches;
}

/* The mark covers the file as it was written, whereas `parameters` were upgraded as they loaded. */
bool origin_is_local(const char *run, const json_t *parameters) {
  char *path = path_join(run, "test.json");
  json_t *written = document_read(path, NULL);
  const bool is_local = is_marked(run, written) &&
                        stored_upgrade(STORED_PARAMETERS, path, written, NULL) == 0 &&
                        json_equal(written, parameters);
  json_decref(written);
  free(path);
  return is_local;
}
