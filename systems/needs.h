/* needs.h: what the checks for programs and for images have in common. Private to systems/. */
#ifndef ASSAY_SYSTEMS_NEEDS_H
#define ASSAY_SYSTEMS_NEEDS_H

#include "systems/description.h"

/* Returns the first word that `word` expands to, as in a shell but without command substitution. The caller
 * frees it. */
char *needs_first_word(const char *word);

/* Appends the command that fetches `word`, with the system's variables that the word depends on. */
void needs_append_fetch_command(struct bytes *out, const struct system_description *system, const char *word);

#endif
