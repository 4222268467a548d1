#include "harness/settings/strict.h"

#include <string.h>

/* A run also has the warnings of its history, and shares some of their codes. */
static const struct warning_kind caveat_kinds[] = {
    {"client-exits", true},
    {"corrupt-reads", true},
    {"failed-calls", true},
    {"idle-faults", false},
    {"incomplete-probe", true},
    {"isolated-writes", true},
    {"late-writes", true},
    {"left-out", false},
    {"low-disk-space", false},
    {"malformed-role", true},
    {"missed-availability-bound", false},
    {"missed-files", true},
    {"no-final-read", true},
    {"no-locks", true},
    {"no-replace", true},
    {"not-repeated", false},
    {"outside-volumes", false},
    {"overload", true},
    {"panic-after-restart", false},
    {"probe-remark", false},
    {"repeated-alone", false},
    {"repeated-requests", true},
    {"scattered-sectors", false},
    {"several-primaries", false},
    {"shared-process", false},
    {"silent-nodes", true},
    {"tolerated-crash", false},
    {"unavailable-faults", true},
    {"unchecked-locks", true},
    {"unchecked-reads", true},
    {"unchecked-size", false},
    {"uncompared-mounts", true},
    {"unconfirmed-builds", true},
    {"unconfirmed-failovers", true},
    {"unconfirmed-faults", true},
    {"unseen-sync", false},
    {"wrong-listings", true},
};

#define KINDS (WARNING_CODES + ARRAY_SIZE(caveat_kinds))

static const struct warning_kind *kind_at(size_t i) {
  assert(i < KINDS);
  return i < WARNING_CODES ? &warning_kinds[i] : &caveat_kinds[i - WARNING_CODES];
}

const struct warning_kind *strict_find_kind(const char *code) {
  char name[64];
  snprintf(name, sizeof name, "%.*s", (int)strcspn(code, ":"), code);
  for (char *space; (space = strchr(name, ' '));)
    *space = '-';
  for (size_t i = 0; i < KINDS; i++)
    if (strcmp(kind_at(i)->code, name) == 0)
      return kind_at(i);
  return NULL;
}

void strict_list_codes(struct words *codes) {
  for (size_t i = 0; i < KINDS; i++)
    words_add(codes, "%s", kind_at(i)->code);
}

int strict_check_flags(const struct strictness *strictness, struct error *error) {
  struct words codes = words_of_lists(strictness->allowed.items);
  int status = 0;
  for (size_t i = 0; i < codes.count && status == 0; i++)
    if (!strict_find_kind(codes.items[i]) || strchr(codes.items[i], ':'))
      status = error_set(
          error, ERR_BAD_INPUT,
          "--allow: no warning has the code '%.60s'; use the one in brackets after the warning (docs/reference/warnings.md)",
          shown(codes.items[i]));
  words_free(&codes);
  return status;
}

bool strict_allows(const struct strictness *strictness, const char *code) {
  struct words codes = words_of_lists(strictness->allowed.items);
  bool allows = false;
  for (size_t i = 0; i < codes.count; i++)
    allows |= strict_find_kind(codes.items[i]) == strict_find_kind(code);
  words_free(&codes);
  return allows;
}

static bool is_rejected(const struct strictness *strictness, const struct warning_kind *kind) {
  return strictness->is_on && kind->weakens && !strict_allows(strictness, kind->code);
}

void strict_collect(const struct strictness *strictness, const struct warning_kind *kind,
                    struct bytes *codes) {
  if (!is_rejected(strictness, kind))
    return;
  const size_t size = strlen(kind->code);
  for (size_t at = 0; at < codes->size; at += strcspn((const char *)codes->data + at, ",") + 1)
    if (strcspn((const char *)codes->data + at, ",") == size &&
        memcmp(codes->data + at, kind->code, size) == 0)
      return;
  bytes_append_format(codes, "%s%s", codes->size > 0 ? "," : "", kind->code);
}

void strict_append_reason(struct bytes *text, const struct bytes *codes) {
  assert(codes->size > 0);
  bytes_append_format(text,
                      "no violation was found, but --strict rejects a weakened pass; --allow %s accepts it",
                      (const char *)codes->data);
}
