/* new.h: `assay system new`, which copies the template for a model from examples/. */
#ifndef ASSAY_HARNESS_CLI_SYSTEM_NEW_H
#define ASSAY_HARNESS_CLI_SYSTEM_NEW_H

int new_system_command(int argc, char **argv);

#endif
