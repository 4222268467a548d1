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

/* The labels in a history may be those of its data, so only its commands and URLs count. */
enum secret_source { IN_LOG, IN_CONFIGURATION, IN_CODE, IN_HISTORY };

/* `value` is a part of the text, which the function may overwrite. */
typedef void secret_found_fn(void *context, struct text value, enum secret_kind kind);

/* Calls `found`, in no particular order, for each secret that has a label, as in password=VALUE, or the place
 * of a password, as in ://user:VALUE@ or mysql -pVALUE. */
void secret_find_all(struct text text, enum secret_source source, secret_found_fn *found, void *context);

#endif
