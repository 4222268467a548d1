/* masking.h: masks the secrets in the files of a run (docs/reference/privacy.md).
 *
 * Assay masks a system's text wherever it quotes it. The logs themselves are masked only after the verdict,
 * which therefore does not depend on the secrets. Until then, the run has their fingerprints. */
#ifndef ASSAY_HARNESS_STORE_PRIVACY_MASKING_H
#define ASSAY_HARNESS_STORE_PRIVACY_MASKING_H

#include "base/secrets/secrets.h"

#define MASKING_FULL_WARNING                                                                                 \
  "there are too many different secrets, so some are masked only where they are recognised"
#define MASKING_HISTORY_WARNING                                                                              \
  "the history had a secret; if that was an operation's value, a new check may give another verdict"

/* Adds the secrets that are recognised in a small text file of the user, or that it consists of. */
void masking_learn_file(struct secrets *secrets, const char *path);

/* Adds the secrets that are recognised in the open log or history, which may be compressed. */
void masking_learn_log(struct secrets *secrets, int fd, enum secret_source source);

/* Does so with the logs and the command line of a run. */
void masking_learn_logs(struct secrets *secrets, const char *run);

/* Like secrets_open(), with all that the run's directory knows. */
int masking_open(struct secrets *secrets, const char *run, struct error *error);

/* Makes that the set of this process, which is about to quote the run. */
int masking_adopt(const char *run, struct error *error);

/* Stores the set of this process for a new run, and for the processes that it will start. */
int masking_begin(const char *run, struct error *error);

/* Masks the logs and the copy of the system in place, and then drops the fingerprints that no file needs. */
void masking_finish(const char *run);

/* `path` is relative to the run. */
enum mask_scope masking_scope(const char *path);

/* Returns the scope of that file's copy in a pack, where a log may have added secrets that the run quoted. */
enum mask_scope masking_scope_of_copy(const char *path);

/* Writes the decompressed and masked content of the open file to `to`, unless that is -1. Damaged compressed
 * data ends the content, and only sets `error`. Returns 1 if it had a secret, 0 if not, or an error. */
int masking_copy(struct secrets *secrets, enum mask_scope scope, int from, int to, struct error *error);

#endif
