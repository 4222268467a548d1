/* destination.h: finds the FILE of `--junit FILE` and checks that the report may replace it. */
#ifndef ASSAY_HARNESS_COMMON_JUNIT_DESTINATION_H
#define ASSAY_HARNESS_COMMON_JUNIT_DESTINATION_H

#include "base/base.h"

/* Looks for --junit in a command line that has not been parsed yet and may contain errors. Creates FILE and
 * its directory if they are missing. Sets *path to the absolute path without symbolic links, which the caller
 * frees, or to NULL if the command line has no --junit or has --help. */
int junit_destination_claim(const struct flag_set *set, int argc, char **argv, char **path,
                            struct error *error);

/* Empties a claimed file that could not be replaced, so that it does not keep an earlier result. */
void junit_destination_clear(const char *path);

#endif
