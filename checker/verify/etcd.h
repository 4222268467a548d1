/* etcd.h: the verifier's model etcd (docs/reference/etcd-model.md). */
#ifndef ASSAY_CHECKER_VERIFY_ETCD_H
#define ASSAY_CHECKER_VERIFY_ETCD_H

#include "checker/verify/calls.h"

struct verified_etcd;

/* Creates a store, which keeps its texts in `texts`. `initial` may be absent. Returns NULL, or its expected
 * format. Free the store in either case. */
const char *verified_etcd_new(struct history *texts, struct text initial, struct verified_etcd **etcd);
void verified_etcd_free(struct verified_etcd *etcd); /* Accepts NULL */

/* Executes a call. If its result is impossible, appends why to `found` and returns false. */
bool verified_etcd_execute(struct verified_etcd *etcd, const struct verified_call *call, struct bytes *found);

#endif
