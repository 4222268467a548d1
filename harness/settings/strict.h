/* strict.h: the flags --strict and --allow, which change what a line of a result means for the verdict
 * (docs/reference/warnings.md). */
#ifndef ASSAY_HARNESS_SETTINGS_STRICT_H
#define ASSAY_HARNESS_SETTINGS_STRICT_H

#include "base/base.h"
#include "base/codes.h"
#include "base/containers/words.h"

/* The kinds of crash that --allow accepts */
#define ALLOW_PANIC "panic"
#define ALLOW_CRASH "crash"

struct strictness {
  bool is_on;
  struct flag_list allowed;
};

#define ALLOW_FLAG(allowed)                                                                                  \
  FLAG("allow", FLAG_LIST, allowed, "NAMES", "comma-separated gaps to accept (docs/reference/warnings.md)",  \
       0, 0)
#define STRICT_FLAGS(strictness)                                                                             \
  FLAG("strict", FLAG_BOOL, &(strictness)->is_on, NULL,                                                      \
       "also exit with 2 if a part of the results was not checked", 0, 0),                                   \
      ALLOW_FLAG(&(strictness)->allowed)

/* Returns true if --allow has this name, or its group: "fault" covers "fault:kill". */
bool strict_allows(const struct strictness *strictness, const char *name);

/* Returns the kind that a line with this code has under these flags: a violation, a gap or a note. */
enum line_kind strict_kind_of(const struct strictness *strictness, const struct warning_kind *kind);

/* Returns true for a code or a kind of crash. --allow also takes situations. */
bool strict_has_name(const char *name);
void strict_list_names(struct words *names);

#endif
