/* retries.h: sends the requests that are not part of the history, and so may be repeated. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_RETRIES_H
#define ASSAY_SYSTEMS_CLIENTS_S3_RETRIES_H

#include "systems/clients/s3/http.h"

/* Returns true for an error that a later attempt may not get. */
bool s3_is_busy(const struct s3_response *response);

/* Like s3_send(), but sets its own deadline, backs off while the server is busy, and adopts the region that
 * an error names. The request may point into the headers and the document of the previous response. */
bool s3_send_with_retries(struct s3_connection *connection, const struct s3_request *request);

#endif
