/* removal.h: removes everything below the prefix of a run. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_REMOVAL_H
#define ASSAY_SYSTEMS_CLIENTS_S3_REMOVAL_H

#include "systems/clients/s3/http.h"

/* Removes unfinished uploads, objects and their old versions. Unlike the load, it repeats failed requests. It
 * gives up after a few rounds without progress. */
int s3_remove_prefix(struct s3_connection *connection, struct error *error);

#endif
