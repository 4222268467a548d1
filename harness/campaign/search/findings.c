#include "harness/campaign/search/findings.h"

#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/judge/verdict/upgrade.h"
#include "harness/store/logs/errors.h"
#include "harness/store/logs/message.h"

unsigned kinds_of_result(const json_t *result) {
  unsigned kinds = 0;
  const char *name;
  json_t *row;
  json_object_foreach(json_object_get(result, "faults"), name, row) {
    /* An operator's work may fail because it has broken the node. */
    if (document_integer(row, "installed", 0) + document_integer(row, "failed", 0) > 0)
      kinds |= kinds_of_fault(name);
  }
  return kinds;
}

struct finding_key finding_key_of(const json_t *violation) {
  struct finding_key key = {class_name(violation), kinds_of_result(violation), violation};
  json_t *suspect = crash_points_suspect(violation, key.class.text);
  if (finding_depends_on_faults(&key) && !document_boolean(suspect, "guessed", false))
    key.crash = suspect;
  if (key.crash)
    key.kinds = kinds_of_fault(document_string(key.crash, "fault", ""));
  if (strcmp(key.class.text, CLASS_RESTART) == 0)
    snprintf(key.failure.text, sizeof key.failure.text, "%s",
             document_string(violation, RESTART_FAILURE, ""));
  return key;
}

bool finding_depends_on_faults(const struct finding_key *key) {
  return !class_message(key->class.text);
}

/* A violation without a place may come from any crash point of its run, or from a kill that met the place by
 * chance. */
static bool covers_place(const struct finding_key *own, const struct finding_key *key) {
  const bool has_failures = *own->failure.text && *key->failure.text;
  if (has_failures && strcmp(own->failure.text, key->failure.text) != 0)
    return false;
  if (!own->crash)
    return true;
  if (key->crash)
    return crashes_are_neighbours(own->crash, key->crash);
  const json_t *crashes = json_object_get(json_object_get(key->result, CRASH_POINTS), "crashes");
  for (size_t i = 0; i < json_array_size(crashes); i++)
    if (crashes_are_neighbours(own->crash, json_array_get(crashes, i)))
      return true;
  return has_failures || text_begins(text_of(own->class.text), text_of(CLASS_PANIC));
}

/* A panic is a failed restart if it happens to last until the end of its run. A known one without a place
 * must not hide that worse outcome. */
static bool is_same_exit(const struct finding_key *panic, const struct finding_key *restart) {
  return text_begins(text_of(panic->class.text), text_of(CLASS_PANIC ": ")) &&
         strcmp(panic->class.text + strlen(CLASS_PANIC ": "), restart->failure.text) == 0;
}

/* A summary does not list the crashes of a run, so its finding without a place may come from any. */
static bool may_share_place(const struct finding *finding, const struct finding_key *key) {
  return finding->is_imported && !key->result && !key->crash &&
         kinds_include(key->kinds, finding->key.kinds) &&
         strcmp(finding->key.failure.text, key->failure.text) == 0;
}

/* A bug that gives inconsistent responses gives only stale reads in some runs. The reverse would let a known
 * stale read hide worse. */
static bool includes_class(const char *own, const char *class) {
  return strcmp(own, class) == 0 ||
         (strcmp(own, usual_classes[CHECK_HISTORY]) == 0 && strcmp(class, CLASS_STALE) == 0);
}

static bool matches(const struct finding *finding, const struct finding_key *key) {
  const char *own = class_message(finding->key.class.text), *message = class_message(key->class.text);
  /* A partition is only one way to a place. */
  const unsigned kinds = finding->key.kinds & (finding->key.crash ? kinds_named("power-loss") : ~0u);
  if (includes_class(finding->key.class.text, key->class.text) ||
      ((finding->key.crash || !finding->known) &&
       (is_same_exit(&finding->key, key) || is_same_exit(key, &finding->key))))
    return message || (kinds_include(key->kinds, kinds) && covers_place(&finding->key, key)) ||
           may_share_place(finding, key);
  if (!finding->known || !own || !message)
    return false;
  return upgrade_finding_matches(finding->document, own, key->result, message);
}

bool finding_lacks_power_loss(const struct finding *finding, const struct finding_key *key) {
  const unsigned power_loss = kinds_named("power-loss");
  return (finding->key.kinds & power_loss) == kinds_named("kill") && kinds_include(key->kinds, power_loss) &&
         finding_depends_on_faults(key) && !(finding->key.crash && key->crash) &&
         !(*finding->key.failure.text && *key->failure.text) &&
         !text_begins(text_of(key->class.text), text_of(CLASS_PANIC));
}

/* A power loss kills too, but a loss under it is often another bug: a missing sync. */
static bool covers(const struct finding *finding, const struct finding_key *key) {
  if (!matches(finding, key))
    return false;
  if (!finding_lacks_power_loss(finding, key))
    return true;
  return finding->known ? finding->needs_no_power_loss : strcmp(key->class.text, CLASS_LOST) != 0;
}

const struct finding *findings_await_kills(const struct findings *findings, const struct finding_key *key) {
  for (const struct finding *at = findings->first; at && at->known; at = at->next)
    if (matches(at, key) && !covers(at, key))
      return at;
  return NULL;
}

/* Prefers a known finding, and among those the one with the most kinds. */
struct finding *findings_cover(const struct findings *findings, const struct finding_key *key) {
  struct finding *best = NULL;
  for (struct finding *at = findings->first; at && (at->known || !best); at = at->next)
    if (at->leader == at && !(at->known && at->is_imported) && covers(at, key) &&
        (!best || __builtin_popcount(at->key.kinds) > __builtin_popcount(best->key.kinds)))
      best = at;
  return best;
}

void finding_absorb(struct finding *finding, const struct finding_key *key) {
  const char *message = class_message(key->class.text);
  if (!finding->known || !message)
    return;
  finding->messages = finding->messages ?: json_object();
  if (!json_object_get(finding->messages, message))
    json_object_set(finding->messages, message, json_object_get(key->result, "sentence"));
}

/* Violations with fewer kinds lead, and among those the ones whose run is at hand, and then the shrunk ones.
 */
#define PRECEDENCE_MAX 131
static int precedence_of(const struct finding *violation) {
  const int kinds = finding_depends_on_faults(&violation->key) ? __builtin_popcount(violation->key.kinds) : 0;
  return 4 * kinds + 2 * violation->is_imported + !document_boolean(violation->shrunk, "found", false);
}

void findings_regroup(struct findings *findings) {
  for (struct finding *at = findings->first; at; at = at->next) {
    at->leader = at->known ? at : NULL;
    at->runs = at->known ? at->weight : 0;
    at->needs_no_power_loss = false;
    for (const struct finding *other = at; at->known && other; other = other->next)
      at->needs_no_power_loss |=
          !other->known && matches(at, &other->key) && !finding_lacks_power_loss(at, &other->key);
  }
  for (int precedence = 0; precedence <= PRECEDENCE_MAX; precedence++)
    for (struct finding *at = findings->first; at; at = at->next) {
      if (at->leader || precedence_of(at) != precedence)
        continue;
      at->leader = findings_cover(findings, &at->key) ?: at;
      at->leader->runs += at->is_imported ? at->weight : 1;
    }
}

struct finding *findings_add(struct findings *findings, struct finding entry) {
  struct finding **end = &findings->first;
  for (; *end; end = &(*end)->next)
    assert((*end)->known || !entry.known);
  *end = xmalloc(sizeof entry);
  **end = entry;
  json_incref(entry.key.crash);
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
    json_decref(finding->injected);
    json_decref(finding->rounds);
    json_decref(finding->key.crash);
    json_decref(finding->messages);
    free(finding->known);
    free(finding);
  }
}
