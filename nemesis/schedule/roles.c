/* roles.c: faults that are aimed at one role of a cluster, as in "kill@worker". */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/schedule/fault.h"

int facts_find_role(const struct facts *facts, const char *name) {
  for (size_t i = 0; i < facts->roles.count; i++)
    if (strcmp(facts->roles.names[i], name) == 0)
      return (int)i;
  return -1;
}

bool facts_allow_role(const struct facts *facts, size_t role) {
  return !facts->role || facts_find_role(facts, facts->role) == (int)role;
}

size_t facts_role_size(const struct facts *facts, size_t role) {
  size_t size = 0;
  for (size_t i = 0; i < facts->nodes; i++)
    size += facts->roles.of[i] == role;
  return size;
}

bool facts_have_minority(const struct facts *facts) {
  for (size_t role = 0; role == 0 || role < facts->roles.count; role++)
    if (facts_allow_role(facts, role) && facts_role_size(facts, role) >= 3)
      return true;
  return false;
}

int facts_next_leader(const struct facts *facts, size_t from, const bool *among) {
  for (size_t i = 0; i < facts->nodes; i++) {
    const size_t node = (from + i) % facts->nodes;
    if (among[node] && facts->free[node] && facts->node[node].known && facts->node[node].primary &&
        facts_allow_role(facts, facts->roles.of[node]))
      return (int)node;
  }
  return -1;
}

void facts_set_role(struct facts *facts, const char *role) {
  facts->role = role;
  if (role && facts->has_shards && facts->primary >= 0)
    facts->primary = facts_next_leader(facts, (size_t)facts->primary, facts->free);
}

struct facts facts_within_role(const struct facts *facts, size_t role) {
  struct facts within = *facts;
  for (size_t i = 0; i < facts->nodes; i++)
    within.free[i] = facts->free[i] && facts->roles.of[i] == role;
  if (facts->primary >= 0 && facts->roles.of[facts->primary] != role)
    within.primary = -1;
  return within;
}

static void refuse_unknown(const struct facts *facts, struct error *error) {
  struct bytes names = {0};
  for (size_t i = 0; i < facts->roles.count; i++)
    bytes_append_format(&names, "%s%s", i == 0 ? "its roles are " : ", ", facts->roles.names[i]);
  error_set(error, ERR_UNSUPPORTED, "the system has no role '%s': %s", shortened(facts->role, 40),
            names.data ? (const char *)names.data : "its description has no line 'role NAME'");
  bytes_free(&names);
}

bool role_unsuitable(const struct fault *fault, const struct facts *facts, struct error *error) {
  const int role = facts_find_role(facts, facts->role);
  if (role < 0) {
    refuse_unknown(facts, error);
    return true;
  }
  if (fault->at_primary && !facts->roles.serves[role]) {
    error_set(error, ERR_UNSUPPORTED, "the role %s does not serve clients, so it has no primary",
              facts->role);
    return true;
  }
  if ((fault->needs & CAPABILITY_BIT(CAN_SHAPE_CLIENTS)) && !facts->roles.serves[role]) {
    error_set(error, ERR_UNSUPPORTED, "the role %s does not serve clients", facts->role);
    return true;
  }
  /* The other end of a link may be a node of any role. */
  const size_t size = facts_role_size(facts, (size_t)role),
               needed = fault_touches_only_links(fault) && fault->nodes_min == 2 ? 1 : fault->nodes_min;
  if (size >= needed)
    return false;
  error_set(error, ERR_UNSUPPORTED, "the fault needs %zu nodes but the role %s has %zu", needed, facts->role,
            size);
  return true;
}

/* -- Fault lists ----------------------------------------------------------------------------------------- */

static bool suits(const struct fault *fault, const struct facts *facts, const char *role, struct error *why) {
  struct facts aimed = *facts;
  aimed.role = role;
  return !role_unsuitable(fault, &aimed, why);
}

static bool selects(const char *word, const struct fault *fault) {
  const struct fault *faults[FAULTS_MAX];
  size_t count;
  catalogue_select(word, faults, &count, NULL);
  for (size_t i = 0; i < count; i++)
    if (faults[i] == fault)
      return true;
  return false;
}

bool catalogue_pick_role(const char *list, const struct fault *fault, const struct facts *facts,
                         uint64_t draw, char role[ROLE_NAME_SIZE]) {
  role[0] = '\0';
  if (!strchr(list, '@'))
    return true;
  char *copy = xstrdup(list), *state = NULL;
  struct random random;
  uint64_t seen = 0;
  random_seed(&random, draw);
  for (const char *word = strtok_r(copy, ", ", &state); word; word = strtok_r(NULL, ", ", &state)) {
    const char *at = strchr(word, '@');
    /* In a list with other words, "swarm" selects no faults by itself. */
    if (strcmp(word, "swarm") == 0 || !selects(word, fault) || (at && !suits(fault, facts, at + 1, NULL)))
      continue;
    if (random_below(&random, ++seen) == 0)
      snprintf(role, ROLE_NAME_SIZE, "%s", at ? at + 1 : "");
  }
  free(copy);
  return seen > 0;
}

void catalogue_drop_unsuited(const char *list, const struct facts *facts, const struct fault **faults,
                             size_t *count) {
  char role[ROLE_NAME_SIZE];
  size_t kept = 0;
  for (size_t i = 0; i < *count; i++)
    if (catalogue_pick_role(list, faults[i], facts, 0, role))
      faults[kept++] = faults[i];
  *count = kept;
}

int catalogue_check_roles(const char *list, const struct facts *facts, struct error *error) {
  char *copy = xstrdup(list), *state = NULL;
  int status = 0;
  for (const char *word = strtok_r(copy, ", ", &state); word && status == 0;
       word = strtok_r(NULL, ", ", &state)) {
    const struct fault *faults[FAULTS_MAX];
    const char *at = strchr(word, '@');
    struct error why = {0};
    size_t count, i = 0;
    if (!at || catalogue_select(word, faults, &count, NULL) != 0)
      continue;
    while (i < count && !suits(faults[i], facts, at + 1, &why))
      i++;
    if (i == count)
      status = error_set(error, ERR_BAD_INPUT, "%s: %s", shortened(word, 80), why.message);
  }
  free(copy);
  return status;
}
