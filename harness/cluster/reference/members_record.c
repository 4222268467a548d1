#include "harness/cluster/reference/members_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static void describe(const enum member_role *member_roles, char *out, size_t size) {
  size_t used = 0;
  out[0] = '\0';
  for (size_t i = 0; i < CLUSTER_NODES_MAX && used < size; i++)
    if (member_roles[i] != MEMBER_ROLE_NONE)
      used += (size_t)snprintf(out + used, size - used, "%sn%zu%s", used > 0 ? ", " : "", i + 1,
                               member_roles[i] == MEMBER_ROLE_STANDBY ? " (standby)" : "");
}

bool members_record_take(struct members_record *record, size_t node, const struct members *members,
                         struct error *error) {
  char first[160], second[160];
  if (!members->committed || members->index == 0)
    return true;
  const size_t kept = record->count < MEMBERS_RECORD_SIZE ? record->count : MEMBERS_RECORD_SIZE;
  for (size_t i = 0; i < kept; i++) {
    if (record->reports[i].index != members->index)
      continue;
    if (memcmp(record->reports[i].member_roles, members->member_roles, sizeof members->member_roles) == 0)
      return true;
    describe(record->reports[i].member_roles, first, sizeof first);
    describe(members->member_roles, second, sizeof second);
    error_set(error, ERR_CORRUPT,
              "nodes disagree about committed entry %" PRIu64
              ": n%zu reports the members %s, but n%zu reports %s",
              members->index, record->reports[i].node + 1, first, node + 1, second);
    return false;
  }
  const size_t at = record->count++ % MEMBERS_RECORD_SIZE;
  record->reports[at].index = members->index;
  record->reports[at].node = node;
  memcpy(record->reports[at].member_roles, members->member_roles, sizeof members->member_roles);
  return true;
}
