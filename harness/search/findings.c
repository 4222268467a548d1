#include "harness/search/findings.h"

#include <stdlib.h>
#include <string.h>

#include "harness/document.h"

struct finding_key finding_key_of(const json_t *violation) {
  struct finding_key key = {class_name(violation)};
  const char *name;
  json_t *row;
  json_object_foreach(json_object_get(violation, "faults"), name, row) {
    if (document_integer(row, "installed", 0) > 0)
      key.kinds |= kinds_of_fault(name);
  }
  return key;
}

bool finding_depends_on_faults(const struct finding_key *key) {
  return !text_begins(text_of(key->class.text), text_of(CLASS_LOG));
}

static bool covers(const struct finding_key *key, const struct finding_key *other) {
  return classes_are_alike(key->class.text, other->class.text) &&
         (!finding_depends_on_faults(key) || kinds_include(other->kinds, key->kinds));
}

/* Prefers a known finding, and among those the one with the most kinds. */
static struct finding *find_leader(const struct findings *findings, const struct finding_key *key) {
  struct finding *best = NULL;
  for (struct finding *at = findings->first; at && (at->known || !best); at = at->next)
    if (at->leader == at && covers(&at->key, key) &&
        (!best || __builtin_popcount(at->key.kinds) > __builtin_popcount(best->key.kinds)))
      best = at;
  return best;
}

bool findings_cover(const struct findings *findings, const struct finding_key *key) {
  return find_leader(findings, key) != NULL;
}

/* Violations with fewer kinds lead, and among those the shrunk ones. */
#define PRECEDENCE_MAX 65
static int precedence_of(const struct finding *violation) {
  const int kinds = finding_depends_on_faults(&violation->key) ? __builtin_popcount(violation->key.kinds) : 0;
  return 2 * kinds + !document_boolean(violation->shrunk, "found", false);
}

void findings_regroup(struct findings *findings) {
  for (struct finding *at = findings->first; at; at = at->next) {
    at->leader = at->known ? at : NULL;
    at->runs = 0;
  }
  for (int precedence = 0; precedence <= PRECEDENCE_MAX; precedence++)
    for (struct finding *at = findings->first; at; at = at->next) {
      if (at->leader || precedence_of(at) != precedence)
        continue;
      at->leader = find_leader(findings, &at->key) ?: at;
      at->leader->runs++;
    }
}

struct finding *findings_add(struct findings *findings, struct finding entry) {
  struct finding **end = &findings->first;
  for (; *end; end = &(*end)->next)
    assert((*end)->known || !entry.known);
  *end = xmalloc(sizeof entry);
  **end = entry;
  findings_regroup(findings);
  return *end;
}

size_t findings_count_new(const struct findings *findings) {
  size_t count = 0;
  for (const struct finding *at = findings->first; at; at = at->next)
    count += finding_is_new(at);
  return count;
}

void findings_free(struct findings *findings) {
  while (findings->first) {
    struct finding *finding = findings->first;
    findings->first = finding->next;
    json_decref(finding->document);
    json_decref(finding->shrunk);
    free(finding->known);
    free(finding);
  }
}
