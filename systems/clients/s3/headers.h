/* headers.h: the extra headers in the variable S3_HEADERS. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_HEADERS_H
#define ASSAY_SYSTEMS_CLIENTS_S3_HEADERS_H

#include "systems/clients/s3/http.h"

/* Adds each line "Name: value" in the form that s3_sign() takes. Returns ERR_BAD_INPUT, with a message that
 * quotes no value, because a value may be a key. */
int s3_headers_parse(const char *lines, struct words *headers, struct error *error);

/* Returns false if S3 refuses this header in such a request. */
bool s3_header_applies(const char *header, const struct s3_request *request);

#endif
