/* encoding.h: text as editors, shells and old programs save it, turned into what is read here: UTF-8 with
 * newlines. */
#ifndef ASSAY_HISTORIES_FOREIGN_ENCODING_H
#define ASSAY_HISTORIES_FOREIGN_ENCODING_H

#include "histories/histories.h"

enum encoding {
  ENCODING_UTF8,
  ENCODING_UTF16_LITTLE, /* Windows' "Unicode", and what `>` writes in its PowerShell */
  ENCODING_UTF16_BIG,
  ENCODING_OLD_MAC, /* bytes, but lines end in a carriage return alone */
};

/* By a byte order mark or, as every history begins with ASCII, by its zeros. */
enum encoding encoding_recognise(struct text beginning);

/* Appends what `text`, which is not in ENCODING_UTF8, says. Half a pair of surrogates becomes U+FFFD. */
void encoding_convert(enum encoding encoding, struct text text, struct bytes *out);

/* False when `text` is UTF-8. Else appends it with every byte that is not taken for Latin-1, so that what was
 * different stays different. */
bool encoding_mend(struct text text, struct bytes *out);

#endif
