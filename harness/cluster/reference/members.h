/* members.h: lets the nemesis query and change the members of the masters' journal. It uses the client
 * interface, as `assay admin journal quorum` does. */
#ifndef ASSAY_HARNESS_CLUSTER_REFERENCE_MEMBERS_H
#define ASSAY_HARNESS_CLUSTER_REFERENCE_MEMBERS_H

#include <uv.h>

#include "base/base.h"
#include "master/rpc/tls.h"
#include "nemesis/nemesis.h"

struct members_client;

/* If the cluster supports membership changes, polls all running nodes for their member lists, and calls
 * `disagree` once if two lists for the same committed entry differ. `tls` is as in master_client_options. */
int members_open(uv_loop_t *loop, struct cluster *cluster, struct tls_context *tls,
                 void (*disagree)(void *context, const char *message), void *context,
                 struct members_client **client, struct error *error);
void members_ask(struct members_client *asker, size_t asked, const struct members_request *request,
                 members_callback *callback, void *callback_context);

/* Completes outstanding requests as unreachable, and calls `closed` when everything is released. */
void members_close(struct members_client *client, void (*closed)(void *context), void *context);

#endif
