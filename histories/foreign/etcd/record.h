/* record.h: one operation of etcd's operations.json, and its two translations. */
#ifndef ASSAY_HISTORIES_FOREIGN_ETCD_RECORD_H
#define ASSAY_HISTORIES_FOREIGN_ETCD_RECORD_H

#include "histories/foreign/etcd/calls.h"

enum {
  ETCD_RANGE,
  ETCD_TXN,
  ETCD_ERROR,
  ETCD_CLIENT_ERROR,
  ETCD_REVISION,
  ETCD_PERSISTED,
  ETCD_PERSISTED_REVISION,
  ETCD_MEMBERS
};

/* The texts are JSON, and absent if they are missing or null. */
struct etcd_record {
  struct text client, input;
  struct text request[ETCD_TXN + 1], response[ETCD_MEMBERS];
};

struct etcd {
  struct etcd_calls calls; /* Has the interval and the place of the current record */
  struct bytes value;
  char hash[16];
  bool records_mod_revisions, records_versions; /* Older recorders do not. */
  /* What etcd_add_whole() found */
  int64_t lowest_revision; /* 0 if there is none */
  int64_t unknown_count;
  bool lacks_revision;
};

/* whole.c: adds one call of the model etcd. */
void etcd_add_whole(struct etcd *etcd, const struct etcd_record *record);
/* by_key.c: adds a call of the model key-value for each key, all with the same interval. */
void etcd_add_by_key(struct etcd *etcd, const struct etcd_record *record);

/* Looks up several members of a JSON object, which may be absent. */
void etcd_members(struct text object, const struct text *names, size_t count, struct text *found);
struct text etcd_member(struct text object, const char *name);
int64_t etcd_number(struct text span); /* 0 for anything else */
/* Returns true for a non-empty JSON string. etcd treats absent, null and "" alike. */
bool etcd_is_given(struct text string);
bool etcd_is_true(struct text span);
struct text etcd_list(struct text list); /* An empty list for anything else */
/* Returns an object's value, valid until the next call. etcd records a long value in full when a transaction
 * writes it but as a hash when it is read, so long values are hashed here. */
struct text etcd_value(struct etcd *etcd, struct text object);

#endif
