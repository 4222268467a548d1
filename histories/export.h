/* export.h: works out what a converted history needs to keep its verdict. */
#ifndef ASSAY_HISTORIES_EXPORT_H
#define ASSAY_HISTORIES_EXPORT_H

#include "base/containers/words.h"
#include "histories/history_flags.h"

/* Prepares a history that was read with `given` for history_export(). Settings go into its header if the
 * format has one, and otherwise into `flags`, as arguments of `assay check`. `losses` gets what neither can
 * restore. */
void export_prepare(struct history *history, const struct history_flags *given, enum history_format format,
                    struct words *flags, struct warnings *losses);

#endif
