/* unseen.h: warns of acknowledged writes whose loss a valid history would not show. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_UNSEEN_H
#define ASSAY_CHECKER_OBJECTS_READING_UNSEEN_H

#include "checker/objects/objects.h"

void unseen_add_warnings(const struct history *history, const struct objects *objects,
                         struct warnings *warnings);

#endif
