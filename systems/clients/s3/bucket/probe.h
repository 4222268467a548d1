/* probe.h: tries each feature of a store once, without concurrency, before the load. A store that ignores a
 * condition would otherwise fail on every key, for what looks like a race. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_BUCKET_PROBE_H
#define ASSAY_SYSTEMS_CLIENTS_S3_BUCKET_PROBE_H

#include "systems/clients/s3/endpoint.h"
#include "systems/clients/s3/xml.h"

/* Returns the event that harness/settings/probe.h describes. `shapes` names what the load will send, with a
 * space around each name. */
json_t *s3_probe(const struct s3_endpoint *endpoint, bool has_mixed_bodies, const char *shapes);

#endif
