/* pool.h: the faults from which a search draws, and how often each has taken effect. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_POOL_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_POOL_H

#include "harness/settings/settings.h"
#include "nemesis/schedule/fault.h"

#define MEMBER_CHANGES                                                                                       \
  "membership-add,membership-remove-one,membership-remove-primary,membership-replace,membership-wipe"

struct pool_fault {
  const struct fault *fault;
  struct words roles; /* The allowed suffixes, such as "@worker" or ""; empty if the fault is not allowed */
  uint64_t named_by;  /* Bit i is set if the user's word i names the fault or its family. */
  char *lack;         /* Why an allowed fault cannot be injected, or NULL */
  int64_t count;      /* Injections in conclusive runs */
  int64_t count_if_valid;                 /* Those in runs without a violation */
  int64_t conclusive_runs, doubtful_runs; /* The runs of the episodes with rounds in which it took effect */
  bool was_tested_before;                 /* By a search that only guides this one */
};

/* Has an entry for each fault of the catalogue. */
struct fault_pool {
  struct pool_fault faults[FAULTS_MAX];
  size_t count;
};

struct pool_subset {
  bool has[FAULTS_MAX];
  size_t count;
};

/* Allows the faults of --nemesis, or else those of the description, or else the mix `survivable`. */
void fault_pool_init(struct fault_pool *pool, const struct settings *settings);
void fault_pool_free(struct fault_pool *pool);

/* Returns the faults of a valid list that pass the test. A NULL list or test accepts every fault. */
struct pool_subset pool_select(const struct fault_pool *pool, const char *list,
                               bool (*test)(const struct pool_fault *));
void pool_subset_remove(struct pool_subset *subset, size_t index);
/* Returns the kinds (kinds.h) of the faults. */
unsigned pool_kinds(const struct fault_pool *pool, const struct pool_subset *subset);

bool pool_is_allowed(const struct pool_fault *entry);
bool pool_is_usable(const struct pool_fault *entry);
bool pool_is_lacking(const struct pool_fault *entry);
bool pool_is_missed(const struct pool_fault *entry); /* It is usable, but has not taken effect. */
bool pool_is_named(const struct pool_fault *entry);
bool pool_was_injected(const struct pool_fault *entry);

/* Returns the usable faults of each name that the user gave, and that has not taken effect yet. */
struct pool_subset pool_pending_named(const struct fault_pool *pool);

/* Appends the subset as a value of --nemesis, with the name of a family in place of all its faults. */
void pool_append_list(const struct fault_pool *pool, const struct pool_subset *subset, struct bytes *text);

/* Notes the faults that a run could not inject at all. Returns true if any of them was usable so far. */
bool pool_note_lacks(struct fault_pool *pool, const json_t *result);
/* Does the same for a list of faults. */
bool pool_note_lack(struct fault_pool *pool, const char *word, const char *reason);
/* Counts a run for each fault that took effect in it. */
void pool_count_run(struct fault_pool *pool, const json_t *result, bool is_conclusive);
/* Returns the name of a fault whose runs were mostly inconclusive, or NULL. It may break the system. */
const char *pool_doubtful_fault(const struct fault_pool *pool);
void pool_count(struct fault_pool *pool, const json_t *result, bool is_valid);

#endif
