/* facts.h: what all results of an etcd history say about its calls of unknown outcome.
 *
 * Revisions order the answered calls, so a search branches only where a revision is missing. An outage leaves
 * hundreds of candidates for it. These facts rule out most of them, and make the others interchangeable. */
#ifndef ASSAY_CHECKER_OBJECTS_ETCD_FACTS_H
#define ASSAY_CHECKER_OBJECTS_ETCD_FACTS_H

#include "checker/objects/model.h"
#include "histories/values/etcd_operation.h"

/* A key that a result showed, as it was at `revision` or later. */
struct etcd_observation {
  const struct etcd_pair *pair;
  int64_t revision;
};

struct etcd_facts {
  struct text *keys; /* Every key that may exist, in byte order */
  int64_t *leases;   /* Every lease that may exist */
  uint32_t key_count, key_capacity, lease_count, lease_capacity;
  struct key_table key_slots;   /* From the number of a key's text to its index in `keys` */
  struct key_table lease_slots; /* From a lease to its index in `leases` */
  bool observes_compaction;     /* Some range or compaction failed. */
  /* The rest is private. */
  int64_t last_revision;
  struct key_table claimed;    /* Revisions that an answered call created */
  struct key_table mentioned;  /* Mod revisions in results and conditions */
  struct key_table lease_uses; /* For each lease, the last event at which its absence may matter */
  struct hash_table values;
  struct etcd_observation *by_key, *by_mod;
  size_t observation_count, observation_capacity;
};

struct etcd_facts *etcd_facts_new(const struct object_calls *part);
void etcd_facts_free(struct etcd_facts *facts);

int etcd_key_order(struct text a, struct text b);
bool etcd_may_write(const struct etcd_operation *operation);
/* Returns true if the result of a successful call shows that it created its revision. */
bool etcd_surely_wrote(const struct etcd_operation *operation);

/* These return 0 for a value or mod revision that no call looks at, and otherwise a number that identifies
 * it. */
uint32_t etcd_visible_value(const struct etcd_facts *facts, struct text key, struct text value);
int64_t etcd_visible_revision(const struct etcd_facts *facts, int64_t mod_revision);

/* Returns true if an order may need a call of unknown outcome to create this revision. */
bool etcd_revision_is_open(const struct etcd_facts *facts, int64_t revision);
/* Returns false if the results show that this revision did not give the key this value. An absent one
 * deletes. */
bool etcd_allows_write(const struct etcd_facts *facts, int64_t revision, struct text key, struct text value);
/* Returns a key that was seen with this mod revision, or NULL. */
const struct etcd_pair *etcd_written_at(const struct etcd_facts *facts, int64_t revision);
/* Returns true if a put may depend on the lease being gone after this event. */
bool etcd_lease_is_used_after(const struct etcd_facts *facts, int64_t lease, uint32_t event);

#endif
