/* system_copy.h: copies a system's description and the files that it uses into a run.
 *
 * The copy is made by the run and not by `assay pack`, because the folder may change later, and because a
 * received run could name any folder. A folder may be a whole repository, so only the files that the
 * description mentions, directly or through another file, are copied (docs/reference/reproduction.md). */
#ifndef ASSAY_HARNESS_STORE_SYSTEM_COPY_H
#define ASSAY_HARNESS_STORE_SYSTEM_COPY_H

#include <stdbool.h>
#include <stdint.h>

/* A file of the run that maps each mentioned file which was not copied to the reason. */
#define SYSTEM_OMITTED_FILE "system-omitted.json"

/* `folder` is a real path. The first call copies the small files. A second one, with `large`, adds the
 * others, such as a compiled client. A failure does not affect the run. */
void system_copy(const char *folder, const char *run, bool large);

/* Returns a checksum of those files, without the directory `ignored`, which may be NULL. Of one that would be
 * omitted, only the name counts, and the size and time if it is too large. */
uint64_t system_digest(const char *folder, const char *ignored);

#endif
