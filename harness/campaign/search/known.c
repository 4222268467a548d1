/* known.c: reads and writes the files that mark findings as known. */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/formats/formats.h"
#include "harness/campaign/search/findings.h"
#include "harness/common/document.h"
#include "harness/store/store.h"

/* Only a log error needs the second format. */
json_t *known_document(const struct finding *violation) {
  const struct finding_key *key = &violation->key;
  return json_pack("{s:i, s:o, s:o, s:O*, s:O*, s:s*, s:s, s:s}", "finding",
                   class_message(key->class.text) ? stored_number(STORED_FINDING) : 1, "class",
                   document_text(key->class.text), "faults", kinds_json(key->kinds), "place",
                   json_object_get(key->crash, "place"), "preceding",
                   json_object_get(key->crash, "preceding"), "failure",
                   *key->failure.text ? key->failure.text : NULL, "note", "", "command",
                   document_string(violation->document, "command", ""));
}

/* A mistake must not widen a finding, so "faults" is required. */
static int read_key(const char *path, json_t *document, struct finding_key *key, struct error *error) {
  const char *class = "", *failure = "", *text;
  json_t *faults = NULL, *place = NULL, *preceding;
  json_error_t cause;
  json_int_t version = 0;
  if (json_unpack_ex(document, &cause, JSON_STRICT, "{s:I, s:s, s:o, s?s, s?s, s?s, s?o, s?o}", "finding",
                     &version, "class", &class, "faults", &faults, "note", &text, "command", &text, "failure",
                     &failure, "place", &place, "preceding", &preceding) != 0)
    return error_set(
        error, ERR_BAD_INPUT,
        "%s is not a finding (%s): copy the finding.json that a search names (docs/reference/search.md)",
        path, cause.text);
  if (version != 1 && !(version == 2 && class_message(class)))
    return error_set(error, ERR_BAD_INPUT, "%s: \"finding\" is not 1, or 2 for a log error: correct it",
                     path);
  if (!class_exists(class) || strlen(class) >= sizeof key->class.text)
    return error_set(error, ERR_BAD_INPUT,
                     "%s: unknown class '%s': use one that a search prints, such as lost data", path,
                     shortened(class, 100));
  snprintf(key->class.text, sizeof key->class.text, "%s", class);
  snprintf(key->failure.text, sizeof key->failure.text, "%s", failure);
  struct crash_moment moment;
  struct error why = {0};
  if (place && crash_moment_read(place, &moment, &why) != 0)
    return error_set(error, ERR_BAD_INPUT, "%s: %s", path, why.message);
  if (place) {
    json_object_set_new(document, "place", crash_moment_json(&moment));
    key->crash = document;
  }
  bool is_valid = json_is_array(faults);
  for (size_t i = 0; i < json_array_size(faults); i++) {
    const unsigned kinds = kinds_named(json_string_value(json_array_get(faults, i)) ?: "");
    is_valid &= kinds != 0;
    key->kinds |= kinds;
  }
  if (!is_valid)
    return error_set(error, ERR_BAD_INPUT, "%s: \"faults\" must be an array with only these kinds: kill, %s",
                     path, kinds_text(~0u).text);
  return 0;
}

static int load_file(struct findings *findings, const char *path, struct error *error) {
  struct finding known = {.document = document_read(path, error)};
  if (!known.document || stored_upgrade(STORED_FINDING, path, known.document, error) != 0 ||
      read_key(path, known.document, &known.key, error) != 0) {
    json_decref(known.document);
    return ERR_BAD_INPUT;
  }
  known.known = xstrdup(path);
  findings_add(findings, known);
  return 0;
}

int known_load(struct findings *findings, const char *directory, struct error *error) {
  struct words paths = {0};
  if (directory_list(directory, alphasort, &paths) != 0)
    return error_set_errno(error, ERR_BAD_INPUT, "cannot read the directory of known findings %s", directory);
  int status = 0;
  for (size_t i = 0; i < paths.count && status == 0; i++)
    if (fnmatch("*.json", basename(paths.items[i]), FNM_PERIOD | FNM_CASEFOLD) == 0)
      status = load_file(findings, paths.items[i], error);
  words_free(&paths);
  return status;
}
