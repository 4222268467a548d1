#include "harness/report/serve/masked.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/settings/settings.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/privacy/private.h"
#include "harness/store/searches.h"
#include "harness/store/store.h"

/* Returns the directory of the enclosing run, or NULL. The caller frees it. */
static char *run_of(const struct place *place) {
  if (!place || place->run_size == 0)
    return NULL;
  struct place run = *place;
  run.path[run.run_size] = '\0';
  return place_on_disk(&run);
}

static int open_secrets(struct secrets *secrets, const char *run) {
  return run ? masking_open(secrets, run, NULL) : secrets_open(secrets, NULL, NULL);
}

static int replace_by_copy(struct place *file, struct secrets *secrets, enum mask_scope scope,
                           struct error *error) {
  FILE *copy = tmpfile();
  if (!copy)
    return error_set_errno(error, ERR_IO, "The server cannot create a masked copy of this file");
  int status = masking_copy(secrets, scope, file->fd, fileno(copy), error);
  if (status >= 0 && (dup3(fileno(copy), file->fd, O_CLOEXEC) < 0 || fstat(file->fd, &file->info) != 0))
    status = error_set_errno(error, ERR_IO, "The server cannot use its masked copy of this file");
  fclose(copy);
  return status;
}

/* A directory of CI artifacts can hold any file, such as a script. Returns false for a file in a run, and for
 * the kinds that Assay writes elsewhere. */
static bool is_foreign(const struct place *file) {
  return file->run_size == 0 && !searches_is_summary_name(place_name(file)) &&
         fnmatch("*.@(jsonl|edn|log|html|svg|gz|zst)", place_name(file), FNM_EXTMATCH) != 0;
}

int masked_file(struct place *file, bool may_decompress, struct error *error) {
  if (privacy_file_has_key(file->fd))
    return error_set(error, ERR_UNSUPPORTED, "This file contains a private key and is not served.");
  if (privacy_file_is_dump(file->fd))
    return error_set(error, ERR_UNSUPPORTED, "This file is a memory dump and is not served.");
  if (is_foreign(file) && privacy_name_suggests_secret(place_name(file)))
    return error_set(error, ERR_UNSUPPORTED, "The name of this file suggests a secret, so it is not served.");
  enum mask_scope scope = masking_scope(place_in_run(file));
  if (scope == MASK_DATA && is_foreign(file))
    scope = MASK_LOG;
  char *run = run_of(file);
  json_t *test = run ? document_read_in(run, "test.json", NULL) : NULL;
  struct secrets secrets;
  int status = open_secrets(&secrets, run);
  if (scope == MASK_DATA && settings_say_masked(test))
    status = 0; /* A history is large, and was masked when it was recorded. */
  else if (status != 0)
    status = error_set(error, ERR_UNSUPPORTED,
                       "Only the account that made this run can mask the secrets in this file.");
  else if (scope == MASK_LOG && run && store_run_is_running(run))
    status = 1; /* It could get a secret after the search. */
  else
    status = masking_copy(&secrets, scope, file->fd, -1, error);
  if (status == 1 && !may_decompress && packed_file_is_compressed(file->fd))
    status = error_set(error, ERR_UNSUPPORTED, "This compressed file contains a secret and is not served.");
  if (status == 1)
    status = replace_by_copy(file, &secrets, scope, error);
  secrets_free(&secrets);
  json_decref(test);
  free(run);
  return status < 0 ? status : 0;
}

void masked_page(const struct place *place, struct bytes *page) {
  char *run = run_of(place);
  struct secrets secrets;
  open_secrets(&secrets, run);
  secrets_mask(&secrets, page->data, page->size, MASK_DATA);
  secrets_free(&secrets);
  free(run);
}
