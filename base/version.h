/* version.h: the version and commit of this build.
 *
 * base/version.cmake reads the commit from git at build time. Without git, the commit is unknown. */
#ifndef ASSAY_VERSION_H
#define ASSAY_VERSION_H

#include <stdbool.h>

/* Returns the commit, such as "6991645f0c3a", with the suffix "-dirty" if the work tree had changes. Returns
 * "" if it is unknown. */
const char *version_commit(void);

/* When the only argument is --version or -V, prints "PROGRAM VERSION (COMMIT)" and returns true. */
bool version_print_if_requested(const char *program, int argc, char **argv);

#endif
