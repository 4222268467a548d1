/* removal.h: removes everything below the prefix of a run. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_BUCKET_REMOVAL_H
#define ASSAY_SYSTEMS_CLIENTS_S3_BUCKET_REMOVAL_H

#include "systems/clients/s3/http.h"

/* What the prefix may hold besides the objects of the load. */
struct s3_contents {
  bool may_have_uploads, may_have_versions;
  bool has_marker;
};

/* Writes an object that only the removal deletes. If it remains, the listings have omitted objects. */
bool s3_put_marker(struct s3_connection *connection);

/* Removes unfinished uploads, objects and their old versions. Returns 0 only if listings have shown that none
 * is left. It gives up after a few rounds without progress. */
int s3_remove_prefix(struct s3_connection *connection, struct s3_contents contents, struct error *error);

#endif
