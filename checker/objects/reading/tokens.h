/* tokens.h: makes the tokens of a lock part of its calls. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_TOKENS_H
#define ASSAY_CHECKER_OBJECTS_READING_TOKENS_H

#include "checker/objects/objects.h"

/* Gives each call that has a token its rank among the tokens of its key. See lock_token(). */
void tokens_rank(const struct objects *objects, struct call_list *list);

#endif
