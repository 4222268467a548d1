/* damage.h: records the damaged files and listings that the client of a mount reports.
 *
 * A write of unknown outcome may have stopped halfway, on any file system. Damage to its file is therefore no
 * violation. A reader can report it before the writer's error arrives, so its completion is postponed until
 * the writes that were open have ended. A later completion never creates a violation. */
#ifndef ASSAY_WORKLOADS_OBJECTS_DAMAGE_H
#define ASSAY_WORKLOADS_OBJECTS_DAMAGE_H

#include "workloads/process.h"

/* Takes note of any reply. Returns true if it was stored in `session->postponed`. */
bool damage_postpone(struct client_session *session, const struct reply *reply);

/* Returns a session whose postponed reply must now be completed, or NULL. */
struct client_session *damage_take_due(struct client_process *process);

/* Changes a reply to what the history gets. `memory` may hold its new value. */
void damage_adjust_reply(const struct client_session *session, struct reply *reply, struct bytes *memory);

/* The model posix has no result for a wrong listing. So a synthetic process reads it as a corrupt file, under
 * a key of its own. */
int damage_record_listing(struct client_session *session, const struct reply *reply, struct error *error);

#endif
