/* claims.h: parses a node's answer to the query `primary` (docs/reference/shards.md). */
#ifndef ASSAY_HARNESS_CLUSTER_DESCRIBED_CLAIMS_H
#define ASSAY_HARNESS_CLUSTER_DESCRIBED_CLAIMS_H

#include <jansson.h>

#include "base/base.h"

#define CLAIMS_FORMS "true, false, a list of groups such as [\"a\"], or their terms as in {\"a\": 7}"

/* Returns a new object that maps each group that the node leads to its term, or to null. The group of the
 * answer `true` is "". Returns NULL for an answer of another form. */
json_t *claims_parse(struct text value);

#endif
