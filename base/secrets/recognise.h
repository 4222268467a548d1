/* recognise.h: decides which names and which parts of a text stand for secrets (docs/reference/privacy.md).
 */
#ifndef ASSAY_BASE_SECRETS_RECOGNISE_H
#define ASSAY_BASE_SECRETS_RECOGNISE_H

#include "base/bytes.h"

#define SECRET_SIZE_MIN 4
/* A letter replaces each byte of a secret, so that every file keeps its syntax and its offsets. */
#define SECRET_MASK "XXXX"

/* A token may also be a fencing token or a mode, so only a password can be an ordinary word. */
enum secret_kind { SECRET_NONE, SECRET_TOKEN, SECRET_PASSWORD };
enum secret_kind secret_kind_of_variable(struct text name);

/* Returns true for a word or number that other text may contain by chance. */
bool secret_is_ordinary(struct text value);

/* Returns false for a switch, a well-known default, a path and a mask. */
bool secret_is_possible(struct text value, enum secret_kind kind);

enum secret_source { IN_LOG, IN_CONFIGURATION, IN_CODE };

/* Returns the next secret that the text labels, as in password=VALUE or ://user:VALUE@, and advances *offset.
 * At the end, the result has no data. */
struct text secret_next_labelled(struct text text, size_t *offset, enum secret_source source);

#endif
