/* access.h: finds out before a run whether an endpoint can be used, and says why not. The functions return
 * ERR_BAD_INPUT if the server refuses, and ERR_UNAVAILABLE if it fails or does not respond. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_BUCKET_ACCESS_H
#define ASSAY_SYSTEMS_CLIENTS_S3_BUCKET_ACCESS_H

#include "systems/clients/s3/retries.h"

/* Describes the last response as a failure to do `what`, with a likely fix. */
int s3_explain(const struct s3_connection *connection, const char *what, struct error *error);

/* Checks that the prefix can be listed and is empty. Changes nothing. */
int s3_check_fresh(struct s3_connection *connection, struct error *error);

/* Refuses a bucket that reports a default retention. Changes nothing. */
int s3_check_retention(struct s3_connection *connection, struct error *error);

/* Checks that an object can be written, read and deleted for good. Sets `may_have_versions` to false if a
 * write shows that the bucket keeps none. */
int s3_check_access(struct s3_connection *connection, bool has_mixed_bodies, bool *may_have_versions,
                    struct error *error);

#endif
