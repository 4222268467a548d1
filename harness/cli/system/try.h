/* try.h: `assay system try`, a smoke test for a system description. It sends a few requests with known
 * results and injects no faults, so that a wrong client is found here and not through a false violation in a
 * run. */
#ifndef ASSAY_HARNESS_CLI_SYSTEM_TRY_H
#define ASSAY_HARNESS_CLI_SYSTEM_TRY_H

int try_system_command(int argc, char **argv);

#endif
