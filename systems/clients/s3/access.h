/* access.h: finds out before a run whether an endpoint can be used, and says why not. The functions return
 * ERR_BAD_INPUT if the server refuses, and ERR_UNAVAILABLE if it fails or does not respond. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_ACCESS_H
#define ASSAY_SYSTEMS_CLIENTS_S3_ACCESS_H

#include "systems/clients/s3/http.h"

/* Returns true for a status that a later attempt may not get. */
bool s3_is_busy(const struct s3_response *response);

/* Returns the first page of the objects below the prefix, or NULL. */
const json_t *s3_list_prefix(struct s3_connection *connection);

/* Sends a request that is not part of the history, and so may be repeated. It must not point into the
 * previous response. */
bool s3_send_with_retries(struct s3_connection *connection, const struct s3_request *request);

/* Describes the last response as a failure to do `what`, with a likely fix. */
int s3_explain(const struct s3_connection *connection, const char *what, struct error *error);

/* Checks that the prefix can be listed and is empty. Changes nothing. */
int s3_check_fresh(struct s3_connection *connection, struct error *error);

/* Checks that an object can be written, read and deleted. Warns about features that the server refuses. */
int s3_check_access(struct s3_connection *connection, bool has_mixed_bodies, struct error *error);

#endif
