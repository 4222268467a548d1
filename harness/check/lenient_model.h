/* lenient_model.h: finds a user's model that would not notice the loss of all data. */
#ifndef ASSAY_HARNESS_CHECK_LENIENT_MODEL_H
#define ASSAY_HARNESS_CHECK_LENIENT_MODEL_H

#include "harness/check/model_process.h"

#define LENIENT_MODEL_ADVICE                                                                                 \
  "the model also allows the results of the reads without any write, so a loss would not show; compare each result with the state"

/* Returns true if the history has successful writes and reads, and the model allows those reads alone.
 * Returns false for a built-in model. */
bool model_is_lenient(const struct model_command *command, const struct history *history);

#endif
