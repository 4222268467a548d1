/* encoding.h: converts text as editors, shells and old programs save it into UTF-8 with newlines. */
#ifndef ASSAY_HISTORIES_FOREIGN_ENCODING_H
#define ASSAY_HISTORIES_FOREIGN_ENCODING_H

#include "histories/histories.h"
#include "histories/read_budget.h"

enum encoding {
  ENCODING_UTF8,
  ENCODING_UTF16_LITTLE, /* Windows' "Unicode", which PowerShell's `>` writes */
  ENCODING_UTF16_BIG,
  ENCODING_OLD_MAC, /* Single bytes, but lines end with a carriage return only */
};

/* Detects the encoding from a byte order mark or from zero bytes, because every history begins with ASCII. */
enum encoding encoding_recognise(struct text beginning);

/* Converts `text`, which is not in ENCODING_UTF8, and appends it. An unpaired surrogate becomes U+FFFD. */
void encoding_convert(enum encoding encoding, struct text text, struct read_budget *budget,
                      struct bytes *out);

/* Returns false if `text` is valid UTF-8. Otherwise appends it with each invalid byte read as Latin-1, so
 * that different texts stay different. */
bool encoding_sanitise(struct text text, struct read_budget *budget, struct bytes *out);

#endif
