/* words.h: turns parsed flags back into command-line arguments. */
#ifndef ASSAY_HARNESS_COMMON_WORDS_H
#define ASSAY_HARNESS_COMMON_WORDS_H

#include "base/base.h"
#include "base/containers/words.h"

/* Appends "--name" and "value" for every flag that differs from its default. The flags' targets point into
 * `object`, and `usual` is a struct of the same type that holds the defaults. A NULL string flag is
 * omitted. */
void words_add_flags(struct words *words, const struct flag *flags, size_t count, const void *object,
                     const void *usual);
/* Returns true if words_add_flags() would omit the flag. */
bool flag_is_default(const struct flag *flag, const void *object, const void *defaults);

#endif
