/* posix.h: the model posix (docs/reference/posix-model.md). An object is a set of names in fixed directories.
 *
 * What a name holds is its entry: ABSENT, DIRECTORY, or the atom of a file's contents, which never change. */
#ifndef ASSAY_CHECKER_OBJECTS_POSIX_POSIX_H
#define ASSAY_CHECKER_OBJECTS_POSIX_POSIX_H

#include "checker/objects/model.h"

#define ABSENT ATOM_NULL
#define DIRECTORY (UINT32_MAX - 1)
#define SOME_FILE (UINT32_MAX - 2)  /* What an lstat shows of a file */
#define SOME_ENTRY (UINT32_MAX - 3) /* What a readdir shows of a name that it lists */

/* ---- decode.c: the members of struct object_model with these names ---- */

const char *posix_decode(struct atoms *atoms, struct call *call);
const struct call *posix_find_misfit(const struct object_calls *part, const char **fault);

/* Returns the entry that a setup call gives to a name. */
uint32_t posix_initial_entry(const struct atoms *atoms, const struct call *setup, uint32_t name);

/* ---- posix.c ---- */

/* The name must occur in the calls that the state was prepared for. */
uint32_t posix_entry(const struct object_state *state, uint32_t name);

/* Returns the errors that apply to a call, as a bit set of enum posix_error. Any of them may be returned. */
unsigned posix_errors(const struct object_state *state, const struct call *call);

/* Returns true if the call's result shows that its first name was absent. */
bool posix_finds_nothing(const struct call *call);

/* ---- trace.c: the members of struct object_model with these names ---- */

uint32_t posix_find_origin(const struct object_calls *part, uint32_t reader);
void posix_trace(struct reason *reason, uint32_t culprit, const struct order *order, uint32_t earliest);

#endif
