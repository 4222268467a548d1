/* findings.h: groups the violations of a search (docs/reference/search.md).
 *
 * A finding is a class of violation with the kinds of faults that cause it. It covers a violation of that
 * class in any run that had those kinds. Shrinking removes kinds, so the groups are computed again after each
 * change. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_FINDINGS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_FINDINGS_H

#include "harness/judge/class.h"
#include "harness/judge/kinds.h"
#include "harness/judge/places/places.h"
#include "harness/store/logs/message.h"

struct finding_key {
  struct class_name class;
  unsigned kinds;
  const json_t *result;       /* That of a violation; may be NULL */
  json_t *crash;              /* The crash point that causes it, or NULL. A finding owns a reference. */
  struct log_message failure; /* What a node that cannot restart has logged, or "" */
};

#define EPISODE_SHRINKING "shrinking" /* The `episode` of a violation that a try of shrinking found */

/* A violation in a run, or a known finding. */
struct finding {
  struct finding_key key;
  char *known;              /* The path of the file of a known finding; NULL for a violation */
  json_t *document;         /* The contents of that file, or the run's result as class_split() returns it */
  size_t rank;              /* Among the violations of its run; 0 for the worst */
  json_t *shrunk;           /* The result of shrinking; NULL if that was not tried */
  json_t *rounds;           /* The lines that describe its rounds, or NULL */
  json_t *injected;         /* For a shrunk one, the number of entries of each fault that remain */
  struct finding *leader;   /* The entry that stands for its group; may be itself */
  int64_t runs;             /* For a leader, the number of violations in the group */
  bool needs_no_power_loss; /* For a known finding: it has covered a violation without a power loss. */
  const char *episode;      /* For a violation: the title of its run, and when that ended in the search */
  int64_t found_ns;
  json_t *messages; /* For a known log error, the different messages that it absorbed */
  /* It comes from another summary. Its document is then its row there, which stands for `weight` violations.
   * Such a known finding covers nothing, because each shard has applied its own. */
  bool is_imported;
  int64_t weight;
  struct finding *next;
};

/* The known findings come first. */
struct findings {
  struct finding *first;
};

/* Takes ownership of the members of `entry`, and returns the stored one. */
struct finding *findings_add(struct findings *findings, struct finding entry);
void findings_free(struct findings *findings);

/* Returns the kinds of the faults that a run has had. */
unsigned kinds_of_result(const json_t *result);
struct finding_key finding_key_of(const json_t *violation);
/* Returns the finding that covers a violation, or NULL. */
struct finding *findings_cover(const struct findings *findings, const struct finding_key *key);

/* Returns true if the finding was seen under kills and the violation under a power loss, which may have done
 * more, and no place or message shows that they have the same cause. */
bool finding_lacks_power_loss(const struct finding *finding, const struct finding_key *key);

/* Returns a known finding that would cover the violation once it has recurred without a power loss, or NULL.
 */
const struct finding *findings_await_kills(const struct findings *findings, const struct finding_key *key);

/* Lists the message of a violation in the known log error that covers it. Does nothing for other findings. */
void finding_absorb(struct finding *finding, const struct finding_key *key);

/* Call this after a key has changed. */
void findings_regroup(struct findings *findings);

static inline bool finding_is_new(const struct finding *finding) {
  return finding->leader == finding && !finding->known;
}
size_t findings_count_new(const struct findings *findings);

/* Returns false for a log error: its message identifies it under any fault, and it hides no other violation.
 */
bool finding_depends_on_faults(const struct finding_key *key);

/* ---- Known findings (known.c) ---- */

/* Adds the files *.json of a directory. Returns ERR_BAD_INPUT if it or one of them cannot be read. */
int known_load(struct findings *findings, const char *directory, struct error *error);

/* Returns the contents of the file that marks a violation as known. */
json_t *known_document(const struct finding *violation);

#endif
