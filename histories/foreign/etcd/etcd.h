/* etcd.h: converts operations.json of etcd's robustness tests into calls.
 *
 * In that format one object holds a whole operation: the request (Input) and its time (Call), and the
 * response (Output) and its time (Return). It becomes a call of the model etcd or, if that does not apply,
 * one call of the model key-value per key. */
#ifndef ASSAY_HISTORIES_FOREIGN_ETCD_ETCD_H
#define ASSAY_HISTORIES_FOREIGN_ETCD_ETCD_H

#include "histories/foreign/foreign.h"

/* Moves the lines of `foreign`, one etcd operation each, to its parser. Returns ERR_BAD_INPUT
 * with the position of a malformed operation. */
int etcd_translate(const char *name, const struct read_options *options, struct foreign *foreign,
                   struct error *error);

/* Returns true if the JSON object has a request of etcd's, and not that of another user of Porcupine. */
bool etcd_is_operation(struct text object);

#endif
