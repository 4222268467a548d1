/* serve.h: the client protocol on standard input and output, with a thread and a connection for each pending
 * request. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_SERVE_H
#define ASSAY_SYSTEMS_CLIENTS_S3_SERVE_H

#include "systems/clients/s3/endpoint.h"

/* Returns when the input has ended and every request has its response. */
void s3_serve(const struct s3_endpoint *endpoint, bool has_mixed_bodies);

#endif
