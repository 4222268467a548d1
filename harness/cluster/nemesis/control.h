/* control.h: the control socket of the nemesis of a cluster that `assay cluster up` started. The socket is in
 * STORE/cluster. A request is one line of JSON, and so is the response.
 *
 *   {"do": "start", "entry": {one entry of a schedule}}   {"ok": true, "number": 3}
 *   {"do": "heal", "number": 3}        (0: all faults)    {"ok": true}
 *   {"do": "status"}                                      {"ok": true, "faults": […], "nodes": […]}
 *   any request that fails                                {"ok": false, "error": "cause and fix"} */
#ifndef ASSAY_HARNESS_CLUSTER_NEMESIS_CONTROL_H
#define ASSAY_HARNESS_CLUSTER_NEMESIS_CONTROL_H

#include <jansson.h>
#include <uv.h>

#include "base/base.h"
#include "nemesis/nemesis.h"

struct control;

/* Starts listening on the control socket in `directory` (STORE/cluster). */
int control_open(uv_loop_t *loop, const char *directory, struct nemesis *nemesis, struct control **control,
                 struct error *error);
/* Stops listening. The loop must run once more to close the handles. `control` may be NULL. */
void control_close(struct control *control);

/* Sends a request and waits for the response, which the caller must json_decref(). Returns NULL with an error
 * if there is no response or it reports a failure. Takes ownership of `request`. */
json_t *control_call(const char *store, json_t *request, struct error *error);

#endif
