/* usages.h: recognises a password by its place in a command, as in `redis-cli -a V` or `AUTH V`. */
#ifndef ASSAY_BASE_SECRETS_USAGES_H
#define ASSAY_BASE_SECRETS_USAGES_H

#include "base/secrets/scan.h"

/* Offers the passwords of the command that this word of the text begins, if it begins one. */
void usages_find(const struct scan *scan, struct text word);

#endif
