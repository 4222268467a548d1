/* program.h: a model that another program implements. docs/how-to/write-a-model.md specifies the protocol. */
#ifndef ASSAY_CHECKER_OBJECTS_PROGRAM_H
#define ASSAY_CHECKER_OBJECTS_PROGRAM_H

#include "checker/checker.h"

/* Like check_calls(), with `options->program` as the model. Any failure of the program is an error. */
int check_with_program(const struct history *history, const struct check_options *options,
                       struct check_result *result, struct error *error);

#endif
