#include "systems/clients/s3/etags.h"

#include <pthread.h>

#define SLOTS 8192

struct known_etag {
  uint64_t key_hash;
  int64_t value;
  struct etag etag;
};

/* A new entry replaces the one in its slot. */
static struct known_etag by_value[SLOTS], by_etag[SLOTS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

struct etag etag_parse(const char *text) {
  struct etag etag = {""};
  const char *start = text + (text[0] == '"');
  const size_t size = strcspn(start, "\"<>& ");
  if (size > 0 && size + 2 < sizeof etag.text && is_printable(start, size) &&
      strcmp(start + size, start > text ? "\"" : "") == 0)
    snprintf(etag.text, sizeof etag.text, "\"%.*s\"", (int)size, start);
  return etag;
}

static struct known_etag entry_of(const char *key, int64_t value, const char *etag) {
  return (struct known_etag){checksum(key, strlen(key)), value, etag_parse(etag)};
}

static struct known_etag *value_slot(const struct known_etag *entry) {
  return &by_value[checksum_fold(entry->key_hash, &entry->value, sizeof entry->value) % SLOTS];
}

static struct known_etag *etag_slot(const struct known_etag *entry) {
  return &by_etag[checksum_fold(entry->key_hash, entry->etag.text, strlen(entry->etag.text)) % SLOTS];
}

static struct known_etag copy_of(const struct known_etag *slot) {
  pthread_mutex_lock(&lock);
  const struct known_etag copy = *slot;
  pthread_mutex_unlock(&lock);
  return copy;
}

static void store(struct known_etag *slot, const struct known_etag *entry) {
  if (entry->etag.text[0] == '\0')
    return;
  pthread_mutex_lock(&lock);
  *slot = *entry;
  pthread_mutex_unlock(&lock);
}

void etags_learn(const char *key, int64_t value, const char *etag) {
  const struct known_etag entry = entry_of(key, value, etag);
  store(value_slot(&entry), &entry);
  store(etag_slot(&entry), &entry);
}

void etags_learn_for_conditions(const char *key, int64_t value, const char *etag) {
  const struct known_etag entry = entry_of(key, value, etag);
  store(value_slot(&entry), &entry);
}

struct etag etags_of_value(const char *key, int64_t value) {
  const struct known_etag wanted = entry_of(key, value, ""), found = copy_of(value_slot(&wanted));
  return found.key_hash == wanted.key_hash && found.value == value ? found.etag : wanted.etag;
}

bool etags_find_value(const char *key, const char *etag, int64_t *value) {
  const struct known_etag wanted = entry_of(key, 0, etag), found = copy_of(etag_slot(&wanted));
  *value = found.value;
  return found.key_hash == wanted.key_hash && strcmp(found.etag.text, wanted.etag.text) == 0;
}
