/* origin.h: distinguishes the runs that this user made here from runs that came from elsewhere.
 *
 * A run's directory holds a mark: an HMAC-SHA256 of the directory's real path and of its test.json, under a
 * secret key of the user. The sender of a run cannot compute the mark. It also stops matching when the run is
 * moved or test.json is edited. */
#ifndef ASSAY_HARNESS_STORE_ORIGIN_H
#define ASSAY_HARNESS_STORE_ORIGIN_H

#include <jansson.h>

#include "base/base.h"

/* Writes test.json and the mark into the new run at the real path `run`. Creates the key on first use. If no
 * key can be stored, the run gets no mark, which is not an error. */
int origin_write_parameters(const char *run, json_t *parameters, struct error *error);

/* Returns true if the run at the real path `run` has the mark that belongs to `parameters`. */
bool origin_is_local(const char *run, const json_t *parameters);

#endif
