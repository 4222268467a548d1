/* strict.h: the flags --strict and --allow, and the codes of a run's caveats (docs/reference/warnings.md). */
#ifndef ASSAY_HARNESS_SETTINGS_STRICT_H
#define ASSAY_HARNESS_SETTINGS_STRICT_H

#include "base/containers/words.h"
#include "histories/histories.h"

struct strictness {
  bool is_on;
  struct flag_list allowed;
};

#define STRICT_FLAGS(strictness)                                                                             \
  {"strict",                                                                                                 \
   FLAG_BOOL,                                                                                                \
   &(strictness)->is_on,                                                                                     \
   NULL,                                                                                                     \
   "exit with 2 if a warning weakens a pass (docs/reference/warnings.md)",                                   \
   0,                                                                                                        \
   0},                                                                                                       \
  {                                                                                                          \
    "allow", FLAG_LIST, &(strictness)->allowed, "CODES", "comma-separated warnings that --strict accepts",   \
        0, 0                                                                                                 \
  }

/* Returns ERR_BAD_INPUT for an unknown code. */
int strict_check_flags(const struct strictness *strictness, struct error *error);

/* Returns true if --allow names the code. */
bool strict_allows(const struct strictness *strictness, const char *code);

/* Adds the warning's code to the comma-separated `codes` if --strict rejects it, unless it is there. */
void strict_collect(const struct strictness *strictness, const struct warning_kind *kind,
                    struct bytes *codes);
/* Appends why a pass with these codes is vacuous, and how to accept it. */
void strict_append_reason(struct bytes *text, const struct bytes *codes);

/* Returns the warning of a history or the caveat of a run with this code, or NULL. A caveat's class, such as
 * "idle faults: kill", serves as its code. */
const struct warning_kind *strict_find_kind(const char *code);
void strict_list_codes(struct words *codes);

#endif
