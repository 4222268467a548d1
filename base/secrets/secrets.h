/* secrets.h: masks secrets in text (docs/reference/privacy.md). A set holds only short salted hashes, so that
 * another process can mask a secret that it was never given. */
#ifndef ASSAY_BASE_SECRETS_SECRETS_H
#define ASSAY_BASE_SECRETS_SECRETS_H

#include "base/base.h"
#include "base/secrets/recognise.h"

#define SECRET_SIZE_MAX 1024 /* A longer one counts as several. */
/* Names the file from which the processes of a run load their set. */
#define SECRETS_VARIABLE "ASSAY_FINGERPRINTS"

/* A password such as "timeout" or 123456 must not damage a history or a script, so each kind of text has its
 * scope. */
enum mask_scope {
  MASK_RESPONSE = 0,             /* Only secrets that no model could give a meaning */
  MASK_DATA = 1,                 /* Also those that look like a code, as "not-found" does */
  MASK_COMMAND = MASK_DATA | 2,  /* Also values with a label, or in a password's place */
  MASK_SCRIPT = MASK_DATA | 4,   /* Also ordinary words from the system's files */
  MASK_VALUES = MASK_SCRIPT | 8, /* Every secret of the set */
  MASK_LOG = MASK_VALUES | MASK_COMMAND,
  /* Adds to any scope the ordinary words that appear in a sentence, and so are neither a key nor a code. */
  MASK_SENTENCES = 16,
};

struct secrets {
  uint64_t salt;
  struct fingerprint *all; /* Sorted */
  size_t count, capacity;
  bool is_full;            /* secrets_add_logged() has passed over a value. */
  uint64_t heads[1 << 10]; /* A bit for the hash of each secret's first bytes */
};

/* Starts a set with the file at `path`, which may be NULL or missing, and this process's secret variables.
 * The set is usable even after an error. */
int secrets_open(struct secrets *secrets, const char *path, struct error *error);
void secrets_free(struct secrets *secrets);

/* Returns the set of this process, for its main thread. */
struct secrets *secrets_of_process(void);

void secrets_add_variable(struct secrets *secrets, struct text name, struct text value);

/* Adds the secrets that are recognised in one of the user's files. */
void secrets_add_recognised(struct secrets *secrets, struct text text, enum secret_source source);

/* Does so for a log or a history. Those may have a new token in each line, so the set takes a limited number.
 */
void secrets_add_logged(struct secrets *secrets, struct text text, enum secret_source source);

/* Writes a file that only its owner can read, or removes it if it would be empty. With `only_masked`, it
 * omits the secrets that were not masked since secrets_open(). */
int secrets_save(const struct secrets *secrets, const char *path, bool only_masked, struct error *error);

/* Overwrites the secrets in a text, and returns true if it had any. */
bool secrets_mask(struct secrets *secrets, void *text, size_t size, enum mask_scope scope);

/* Does so with the set of this process. */
bool mask_text(void *text, size_t size, enum mask_scope scope);

#endif
