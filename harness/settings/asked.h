/* asked.h: the faults that a test is asked to inject (docs/reference/faults-and-schedules.md).
 *
 * The command line, the description or the default names them. A mix stands for each of its families, and the
 * family `action` for each action. A swarm asks for nothing in particular. */
#ifndef ASSAY_HARNESS_SETTINGS_ASKED_H
#define ASSAY_HARNESS_SETTINGS_ASKED_H

#include "harness/settings/settings.h"
#include "nemesis/schedule/fault.h"

/* Returns true, with the cause, if no machine could inject the fault, because the system or the size of its
 * cluster rules it out. Such a fault is not asked for. */
bool asked_is_ruled_out(const struct settings *settings, const struct fault *fault, struct error *why);

/* Returns true if --allow accepts a test without the faults of this name, which may have a role. */
bool asked_is_waived(const struct settings *settings, const char *name);

/* These return comma-separated names or "none", which the caller frees. A run does not start unless those of
 * the first are available. It goes on until those of the second have taken effect. */
char *asked_to_be_available(const struct settings *settings);
char *asked_to_take_effect(const struct settings *settings);

#endif
