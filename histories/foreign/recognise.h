/* recognise.h: detects a file's format from its beginning. */
#ifndef ASSAY_HISTORIES_FOREIGN_RECOGNISE_H
#define ASSAY_HISTORIES_FOREIGN_RECOGNISE_H

#include "histories/histories.h"

/* Returns the format of a text with this beginning. FORMAT_LOG is the fallback. */
enum history_format recognise_format(struct text beginning);

#endif
