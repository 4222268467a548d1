/* transfer.h: leadership transfer for a described system. It sends the "transfer" query through the system's
 * client, and counts the transfer as done when another node reports being the primary.
 *
 * The nemesis sees this as the only membership operation that such a system supports (struct
 * members_interface). */
#ifndef ASSAY_HARNESS_CLUSTER_DESCRIBED_TRANSFER_H
#define ASSAY_HARNESS_CLUSTER_DESCRIBED_TRANSFER_H

#include <uv.h>

#include "nemesis/nemesis.h"
#include "systems/description.h"

struct leader_transfer;

/* `addresses` are those of the initial members. All arguments must outlive the returned object. */
struct leader_transfer *transfer_open(uv_loop_t *loop, const struct system_description *system,
                                      struct cluster *cluster, const char *const *addresses);
void transfer_ask(struct leader_transfer *transfer, size_t node, const struct members_request *request,
                  members_callback *callback, void *callback_context);

/* Reports the current primary, or -1 if there is none. Call it periodically even if nothing changed, because
 * it also checks the timeout. */
void transfer_note_primary(struct leader_transfer *transfer, int primary);

/* Returns true while a transfer is in progress. The caller should then poll the primary more often. */
bool transfer_is_waiting(const struct leader_transfer *transfer);

/* Fails any transfer in progress and frees `transfer`, which may be NULL. */
void transfer_close(struct leader_transfer *transfer);

#endif
