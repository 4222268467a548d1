/* probe.h: finds what a mount does not support, and fills the large directory, before the load. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_PROBE_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_PROBE_H

#include "systems/clients/posix/root.h"

/* Prints the event of harness/settings/probe.h. A call that hangs or fails in another way is left to the
 * load. */
int probe_mount(const struct root *root, struct error *error);

#endif
