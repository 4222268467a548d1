/* signature.h: AWS Signature Version 4. libcurl can sign too, but the versions in the supported distributions
 * differ in how they treat queries and payload hashes. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_SIGNATURE_H
#define ASSAY_SYSTEMS_CLIENTS_S3_SIGNATURE_H

#include "base/containers/words.h"
#include "systems/clients/s3/endpoint.h"

/* Appends the text with the signature's percent-encoding. The characters in `kept` are not encoded. */
void s3_append_encoded(struct bytes *out, const char *text, const char *kept);

/* Signs a request and adds the headers for that. `headers` are "name:value" with lowercase names. `path` and
 * `query` are encoded, and the parameters are sorted. */
void s3_sign(const struct s3_endpoint *endpoint, const char *region, const char *method, const char *path,
             const char *query, struct text body, struct words *headers);

#endif
