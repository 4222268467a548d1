/* compose.h: writes a system's folder from the JSON of `docker compose config`. */
#ifndef ASSAY_HARNESS_CLI_SYSTEM_COMPOSE_COMPOSE_H
#define ASSAY_HARNESS_CLI_SYSTEM_COMPOSE_COMPOSE_H

#include "base/base.h"

struct compose_request {
  const char *file;            /* "-" for standard input */
  const char *const *services; /* comma-separated lists of those to take; if there is none, all are */
  const char *folder;          /* exists, and is empty */
  const char *model;
};

/* Writes `system` and services/, and prints what it has made of each service and what it has left out.
 * Returns ERR_BAD_INPUT, with the key, for something that the cluster could not run without. */
int compose_import(const struct compose_request *request, struct error *error);

#endif
