/* choose.h: chooses the model of a history, and explains why none fits. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_CHOOSE_H
#define ASSAY_CHECKER_OBJECTS_READING_CHOOSE_H

#include "checker/objects/model.h"

/* Chooses the model that the history names, or else the first one that has all of its functions. Returns
 * ERR_BAD_INPUT if there is none. */
int choose_model(const struct history *history, const struct object_model **model, struct error *error);
/* Returns ERR_BAD_INPUT for an operation whose function the model lacks. */
int reject_function(const struct object_model *model, const struct operation *operation, struct error *error);

#endif
