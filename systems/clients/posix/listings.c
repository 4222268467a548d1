#include "systems/clients/posix/listings.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/operations/mounts.h"

#define PREFIX "fixed-"
#define PAGED_MIN 60 /* These fill three pages of 4 KiB. */
enum { SELF = FIXED_ENTRIES, PARENT, UNCHECKED };

struct fixed_entries {
  unsigned count;
  bool are_due;
};

static struct fixed_entries fixed_entries(void) {
  char *rest;
  const unsigned long count = strtoul(getenv(FIXED_VARIABLE) ?: "", &rest, 10);
  return (struct fixed_entries){count <= FIXED_ENTRIES ? (unsigned)count : 0,
                                time_monotonic_ns() >= strtoll(rest, NULL, 10)};
}

struct fixed_name fixed_name(unsigned index) {
  struct fixed_name name = {0};
  const size_t size = (size_t)snprintf(name.text, sizeof name.text, PREFIX "%u", index);
  memset(name.text + size, '-', sizeof name.text - size - 1);
  return name;
}

/* Only the sets 0, 1, 4, 9, … use it, because each leaves entries behind. */
bool listing_is_large(const char *key, const char *name) {
  const char *dash = strrchr(key, '-');
  if (!dash || !text_begins(text_of(name), text_of("b/")) || fixed_entries().count == 0)
    return false;
  int64_t rest = (uint32_t)strtoul(dash + 1, NULL, 10);
  for (int64_t odd = 1; rest > 0; odd += 2)
    rest -= odd;
  return rest == 0;
}

static unsigned index_of(const char *name, unsigned count) {
  if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
    return name[1] ? PARENT : SELF;
  if (!text_begins(text_of(name), text_of(PREFIX)))
    return UNCHECKED;
  const unsigned index = (unsigned)strtoul(name + strlen(PREFIX), NULL, 10);
  return index < count && strcmp(name, fixed_name(index).text) == 0 ? index : UNCHECKED;
}

static struct response wrong(const char *verb, const char *name) {
  struct response response = {"fail"};
  size_t size = strlen(name);
  while (name[size - 1] == '-')
    size--;
  snprintf(response.json, sizeof response.json,
           MOUNT_WRONG_LISTING "%s the entry '%.*s', which never changes\"", verb, (int)size, name);
  return response;
}

/* It stops at a repetition, because such a listing may never end. */
static struct response scan(DIR *listing, const char *name, struct fixed_entries fixed) {
  bool is_seen[UNCHECKED + 1] = {0}, is_found = false;
  for (const struct dirent *entry; (errno = 0, entry = readdir(listing));) {
    const unsigned index = fixed.count > 0 ? index_of(entry->d_name, fixed.count) : UNCHECKED;
    if (index != UNCHECKED && is_seen[index])
      return wrong("repeated", entry->d_name);
    is_seen[index] = true;
    is_found |= strcmp(entry->d_name, name) == 0;
  }
  if (errno != 0)
    return step_failure("");
  for (unsigned i = 0; i < fixed.count && fixed.are_due; i++)
    if (!is_seen[i])
      return wrong("omitted", fixed_name(i).text);
  struct response response = ok(is_found ? "true" : "false");
  response.is_paged = fixed.are_due && fixed.count >= PAGED_MIN;
  return response;
}

struct response listing_find(int directory, const char *name, bool is_large) {
  const struct fixed_entries fixed = is_large ? fixed_entries() : (struct fixed_entries){0};
  const int opened = openat(directory, ".", O_RDONLY | O_DIRECTORY);
  DIR *listing = opened < 0 ? NULL : fdopendir(opened);
  const struct response response = listing ? scan(listing, name, fixed) : step_failure("");
  if (listing)
    closedir(listing);
  else if (opened >= 0)
    close(opened);
  return response;
}
