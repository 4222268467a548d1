/* version.c: explains violations of a versioned register: a version that goes backwards, is created twice or
 * has two values. */
#include <stdlib.h>

#include "checker/objects/explain/explain.h"

/* A version that a call reported. */
struct version_report {
  uint32_t version, call;
  uint32_t value; /* Atom of the value; ATOM_NULL if it was not reported */
  bool made;      /* True if the call created the version rather than just read it */
  /* True if the call is a cas that replaced this version; `value` is then its expected value */
  bool replaced;
};

static bool read_report(const struct reason *reason, uint32_t at, struct version_report *report) {
  const struct call *call = &reason->part->calls[at];
  const struct atoms *atoms = reason->part->atoms;
  const struct value *answer = call->operation == NO_OPERATION ? &call->input : &call->output;
  if (call->outcome != OUTCOME_OK || atoms_length(atoms, *answer) != 2 ||
      !read_version(atoms, atoms_items(atoms, *answer)[0], &report->version))
    return false;
  report->call = at;
  report->replaced = false;
  report->made = !reason_is(reason, at, "read");
  if (report->made && call->operation != NO_OPERATION)
    report->value = reason_is(reason, at, "cas") ? atoms_items(atoms, call->input)[1] : call->input.atom;
  else
    report->value = atoms_items(atoms, *answer)[1];
  return true;
}

bool version_found(const struct object_calls *part, uint32_t at, uint32_t *version) {
  const struct call *call = &part->calls[at];
  const struct value *pair = at < part->given ? &call->input : &call->output;
  const bool writes = call->effect != EFFECT_NONE;
  if (atoms_length(part->atoms, *pair) != 2 ||
      !read_version(part->atoms, atoms_items(part->atoms, *pair)[0], version) || *version < writes)
    return false;
  *version -= writes;
  return true;
}

/* Adds a report for the version that each cas replaced. Returns the new number of reports. */
static uint32_t add_replaced(const struct reason *reason, struct version_report *reports, uint32_t count) {
  const struct object_calls *part = reason->part;
  uint32_t all = count;
  for (const struct version_report *made = reports; made < reports + count; made++)
    if (made->version > 0 && reason_is(reason, made->call, "cas"))
      reports[all++] =
          (struct version_report){.version = made->version - 1,
                                  .call = made->call,
                                  .value = atoms_items(part->atoms, part->calls[made->call].input)[0],
                                  .replaced = true};
  return all;
}

static int compare_versions(const void *a, const void *b) {
  const struct version_report *x = a, *y = b;
  return COMPARE(x->version, y->version) ?: COMPARE(x->call, y->call);
}

static int compare_completions(const void *a, const void *b, void *calls) {
  const struct call *of = calls;
  return COMPARE(of[((const struct version_report *)a)->call].complete,
                 of[((const struct version_report *)b)->call].complete);
}

/* Two reports that contradict each other. `second` completed later. */
struct version_pair {
  struct version_report first, second;
  uint32_t complete; /* Completion of `second`; NO_EVENT if no pair was found */
};

static void keep_first(const struct reason *reason, struct version_pair *pair, struct version_report a,
                       struct version_report b) {
  const uint32_t x = reason->part->calls[a.call].complete, y = reason->part->calls[b.call].complete;
  const uint32_t complete = x > y ? x : y;
  if (complete < pair->complete)
    *pair = x < y ? (struct version_pair){a, b, complete} : (struct version_pair){b, a, complete};
}

static bool differ(const struct version_report *a, const struct version_report *b) {
  return (a->made && b->made) || (a->value != ATOM_NULL && b->value != ATOM_NULL && a->value != b->value);
}

/* Finds two conflicting reports of one version. The first report that created the version and the first that
 * has a value are compared with all others. */
static struct version_pair find_different(const struct reason *reason, struct version_report *reports,
                                          uint32_t count) {
  struct version_pair pair = {.complete = NO_EVENT};
  qsort(reports, count, sizeof *reports, compare_versions);
  for (uint32_t first = 0, made = 0, valued = 0, i = 0; i < count; i++) {
    if (reports[i].version != reports[first].version)
      first = made = valued = i;
    made = reports[made].made ? made : i;
    valued = reports[valued].value != ATOM_NULL ? valued : i;
    if (made != i && differ(&reports[made], &reports[i]))
      keep_first(reason, &pair, reports[made], reports[i]);
    if (valued != i && differ(&reports[valued], &reports[i]))
      keep_first(reason, &pair, reports[valued], reports[i]);
  }
  return pair;
}

/* Finds a call that reported an older version than a call that completed before it began. */
static struct version_pair find_older(const struct reason *reason, struct version_report *reports,
                                      uint32_t count) {
  const struct call *calls = reason->part->calls;
  struct version_pair pair = {.complete = NO_EVENT};
  /* For each prefix in completion order: the report of the newest version */
  uint32_t *newest = xmalloc((count + (size_t)1) * sizeof *newest);
  qsort_r(reports, count, sizeof *reports, compare_completions, reason->part->calls);
  for (uint32_t i = 0; i < count && pair.complete == NO_EVENT; i++) {
    const uint32_t earlier =
        COUNT_WHILE(j, i, calls[reports[j].call].complete < calls[reports[i].call].invoke);
    if (earlier > 0) {
      const struct version_report *before = &reports[newest[earlier - 1]];
      if (reports[i].version < before->version || (reports[i].made && reports[i].version == before->version))
        keep_first(reason, &pair, *before, reports[i]);
    }
    newest[i] = i > 0 && reports[newest[i - 1]].version >= reports[i].version ? newest[i - 1] : i;
  }
  free(newest);
  return pair;
}

/* Returns the highest version possible at the event: the initial version plus the number of changes invoked
 * before it. `changes` has that sum for each prefix of the calls. */
static uint64_t newest_before(const struct object_calls *part, const uint64_t *changes, uint32_t event) {
  const uint32_t begun = COUNT_WHILE(i, part->count, part->calls[i].invoke < event);
  return begun > 0 ? changes[begun - 1] : 0;
}

/* Returns the index of the first report whose version is higher than the writes invoked so far allow, or that
 * claims to create version 0. Returns NONE if there is none. `reports` must be in completion order. */
static uint32_t find_impossible(const struct reason *reason, const struct version_report *reports,
                                uint32_t count) {
  const struct object_calls *part = reason->part;
  uint64_t *changes = xmalloc((part->count + (size_t)1) * sizeof *changes), newest = 0;
  uint32_t found = 0;
  for (uint32_t i = 0; i < part->count; i++) {
    struct version_report first;
    if (part->calls[i].operation == NO_OPERATION)
      newest = read_report(reason, i, &first) ? first.version : 0;
    else
      newest += part->calls[i].outcome != OUTCOME_FAIL && !reason_is(reason, i, "read");
    changes[i] = newest;
  }
  while (found < count &&
         (reports[found].version != 0 || !reports[found].made ||
          part->calls[reports[found].call].operation == NO_OPERATION) &&
         reports[found].version <= newest_before(part, changes, part->calls[reports[found].call].complete))
    found++;
  free(changes);
  return found < count ? found : NONE;
}

static void append_version(struct reason *reason, const struct version_report *report) {
  const char *verb = "returned";
  if (report->made)
    verb = "made";
  else if (report->replaced)
    verb = "replaced";
  reason_append(reason, " %s version %u", verb, report->version);
}

static void describe(struct reason *reason, const struct version_pair *pair, bool older) {
  reason_name_contradicted(reason, pair->second.call);
  append_version(reason, &pair->second);
  if (!older && pair->second.value != ATOM_NULL) {
    reason_append(reason, " of ");
    reason_value(reason, pair->second.value);
  }
  reason_append(reason, older ? ", but before it began, " : ", but ");
  reason_name(reason, pair->first.call);
  reason_append(reason, " had");
  append_version(reason, &pair->first);
  if (!older && pair->first.value != ATOM_NULL) {
    reason_append(reason, " of ");
    reason_value(reason, pair->first.value);
  }
}

bool explain_version(struct reason *reason) {
  const struct object_calls *part = reason->part;
  struct version_report *reports = xmalloc((2 * (size_t)part->count + 1) * sizeof *reports);
  uint32_t count = 0;
  for (uint32_t i = 0; i < part->count; i++)
    count += read_report(reason, i, &reports[count]);
  const struct version_pair older = find_older(reason, reports, count);
  const uint32_t found = find_impossible(reason, reports, count);
  const struct version_report impossible = found == NONE ? (struct version_report){0} : reports[found];
  const struct version_pair different = find_different(reason, reports, add_replaced(reason, reports, count));
  free(reports);
  if (older.complete != NO_EVENT || different.complete != NO_EVENT) {
    const bool is_older = older.complete <= different.complete;
    describe(reason, is_older ? &older : &different, is_older);
    return true;
  }
  /* Prefer a contradiction among the values to an impossible version. In the few calls of another reason's
   * counterexample, almost any version exceeds the number of writes. */
  if ((found == NONE || count > 1) && explain_value(reason))
    return true;
  if (found == NONE)
    return false;
  reason_name_contradicted(reason, impossible.call);
  append_version(reason, &impossible);
  reason_append(reason, impossible.version == 0 ? ", which is the initial version"
                                                : ", but there had not been that many writes");
  return true;
}
