/* etcd.h: converts operations.json of etcd's robustness tests into calls on a key-value store.
 *
 * In that format one object holds a whole operation: the request (Input) and its time (Call), and the
 * response (Output) and its time (Return). A transaction or range touches several keys. Keys are checked
 * separately here, so such an operation becomes one call per key, all with the same interval. This drops
 * information (atomicity across keys, revisions, conditions) but adds none: if the converted history is not
 * linearizable, neither is the original. */
#ifndef ASSAY_HISTORIES_FOREIGN_ETCD_H
#define ASSAY_HISTORIES_FOREIGN_ETCD_H

#include "histories/foreign/foreign.h"

/* Replaces the lines of `foreign`, one etcd operation each, with events in time order. Returns ERR_BAD_INPUT
 * with the position of a malformed operation. */
int etcd_translate(const char *name, struct read_budget *budget, struct foreign *foreign,
                   struct error *error);

/* Returns true if the JSON object has a request of etcd's, and not that of another user of Porcupine. */
bool etcd_is_operation(struct text object);

#endif
