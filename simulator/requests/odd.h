/* odd.h: operations that no workload asks for.
 *
 * A workload keeps to what its names are for: it does not complete a directory, move the root, or name a file
 * with 255 bytes. The specification has an answer to all of that, and the checker knows it. So one of the
 * workload's operations is taken and changed: its kind, its options, its paths, its numbers; or it becomes a
 * batch of such. Often the path is that of the odd one before, so that what that one did is built upon, and
 * looked at. */
#ifndef ASSAY_SIMULATOR_REQUESTS_ODD_H
#define ASSAY_SIMULATOR_REQUESTS_ODD_H

#include "base/base.h"
#include "operations/operation.h"

struct odd;

struct odd *odd_new(void);
void odd_free(struct odd *odd);

/* Changes `asked`; what it points to then is valid until the next call, and as long as what it pointed to. */
void odd_change(struct odd *odd, struct random *random, struct arguments *asked);

#endif
