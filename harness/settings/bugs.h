/* bugs.h: the named defects that this build can enable. */
#ifndef ASSAY_HARNESS_SETTINGS_BUGS_H
#define ASSAY_HARNESS_SETTINGS_BUGS_H

#include "base/base.h"
#include "harness/settings/journal_flags.h"

/* Returns 0 if this build has a defect called `name`. Otherwise returns ERR_BAD_INPUT, with a message that
 * lists the known defects or, in a build without defects, names the build to use. */
int bugs_find(const char *name, struct error *error);

/* Runs the program `master` to check that it accepts --bug with `name`. If `master` is NULL, checks that this
 * build has the defect `name`. If the defect is missing, returns ERR_BAD_INPUT with a message that names the
 * build to use. */
int bugs_check_master(const char *name, const char *master, struct error *error);

/* Enables a defect in this process and the processes it forks. bugs_find() must have accepted `name`. */
void bugs_enable(const char *name);

/* Fills in the settings that the user left unset for a defect of the shared journal: the journal kind, and
 * the fence, session policy and faults under which a master without the defect passes. bugs_find() must have
 * accepted `name`. `faults` may be NULL. Returns ERR_BAD_INPUT if another journal was given. */
int bugs_apply_defaults(const char *name, struct journal_flags *journal, const char **faults,
                        struct error *error);

#endif
