/* masked.h: masks the secrets in what the server sends, as a pack does (harness/store/privacy/masking.h). */
#ifndef ASSAY_HARNESS_REPORT_SERVE_MASKED_H
#define ASSAY_HARNESS_REPORT_SERVE_MASKED_H

#include "harness/store/privacy/place.h"

/* If the file has a secret, replaces its descriptor by that of a masked, decompressed copy. Returns
 * ERR_UNSUPPORTED if it must not be served. */
int masked_file(struct place *file, bool may_decompress, struct error *error);

/* Masks a page that quotes the run at `place`, or any runs if that is NULL. */
void masked_page(const struct place *place, struct bytes *page);

#endif
