/* vagrant.h: the vagrant provider, which uses the virtual machines in vagrant/. Outside those machines, the
 * script vagrant/delegate forwards the run to their control host. There it becomes a run with the ssh
 * provider on the nodes in /etc/assay/hosts. */
#ifndef ASSAY_HARNESS_SETTINGS_VAGRANT_H
#define ASSAY_HARNESS_SETTINGS_VAGRANT_H

#include "harness/settings/settings.h"

/* Returns true if this machine is the control host. */
bool vagrant_is_control(void);

/* Fills `flags` with the nodes in the control host's /etc/assay/hosts. The strings are static. */
int vagrant_hosts(struct host_flags *flags, struct error *error);

/* Replaces this process with vagrant/delegate, which executes the run in argv ("run" and its flags) on the
 * control host and copies the result into the local store. Returns only on failure. */
int vagrant_delegate(const struct settings *settings, int argc, char **argv, struct error *error);

#endif
