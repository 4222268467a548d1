/* junit_cases.c: the cases of `assay sim --junit`: one for each seed that failed or stayed undecided, and one
 * for all seeds that passed. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/master/sim/sim.h"

/* Limit on individual cases, so that a bug that fails every seed does not produce a report too large for CI
 * servers. */
#define OWN_CASES_MAX 1000

static void append_line(struct bytes *text, const char *label, const char *value) {
  if (value && value[0] != '\0')
    bytes_append_format(text, "%-8s %s\n", label, value);
}

/* Appends the name of a case: "plan FILE" if a plan file is being run, else "seed N". A plan is named by its
 * file because the plans of a guided search can share a seed. */
static void append_name(struct bytes *name, const struct sim_settings *settings, uint64_t seed) {
  if (settings->plan_path)
    bytes_append_format(name, "plan %s", settings->plan_path);
  else
    bytes_append_format(name, "seed %" PRIu64, seed);
}

void sim_junit_add_failure(const struct sim_settings *settings, const json_t *failure,
                           const char *explanation) {
  if (!settings->junit || junit_case_count(settings->junit) >= OWN_CASES_MAX)
    return;
  const char *invariant = document_string(failure, "invariant", "");
  const bool undecided = strcmp(document_string(failure, "kind", ""), "unknown") == 0;
  struct bytes name = {0}, message = {0}, details = {0};
  append_name(&name, settings, (uint64_t)document_integer(failure, "seed", 0));
  bytes_append_format(&message, "%s%s%s at %.3f s: %s", document_string(failure, "kind", ""),
                      invariant[0] ? " " : "", invariant, document_number(failure, "at_seconds", 0),
                      document_string(failure, "text", ""));
  bytes_append_format(&details, "%s\n", explanation);
  append_line(&details, "note", document_string(failure, "note", NULL));
  append_line(&details, "saved", document_string(failure, "trace", NULL));
  append_line(&details, "again", document_string(failure, "command", NULL));
  junit_add(settings->junit, &(struct junit_case){.name = (const char *)name.data,
                                                  .verdict = undecided ? "unknown" : "invalid",
                                                  .message = (const char *)message.data,
                                                  .details = (const char *)details.data});
  bytes_free(&name);
  bytes_free(&message);
  bytes_free(&details);
}

/* Returns the totals as the command prints them, or NULL. The caller frees the text. */
static char *totals_text(const struct pool_totals *totals, const char *unit) {
  char *text = NULL;
  size_t size;
  FILE *out = open_memstream(&text, &size);
  if (out) {
    sim_totals_print(out, totals, unit);
    fclose(out);
  }
  return text;
}

/* Adds one case for the failures that have no case of their own, if there are any. */
static void add_unlisted(const struct sim_settings *settings, const struct pool_totals *totals,
                         const char *unit, const char *details) {
  const uint64_t found = totals->failed + totals->unknown, listed = junit_case_count(settings->junit);
  if (found <= listed)
    return;
  char name[40], message[120];
  snprintf(name, sizeof name, "more failing %ss", unit);
  snprintf(message, sizeof message, "Further %ss that failed or stayed undecided: %" PRIu64 ".", unit,
           found - listed);
  junit_add(settings->junit, &(struct junit_case){.name = name,
                                                  .verdict = totals->failed > 0 ? "invalid" : "unknown",
                                                  .message = message,
                                                  .details = details});
}

void sim_junit_add_totals(const struct sim_settings *settings, const struct pool_totals *totals,
                          const char *unit, bool incomplete) {
  if (!settings->junit)
    return;
  const uint64_t passed = totals->seeds - totals->failed - totals->unknown;
  char name[40], message[160], *details = totals_text(totals, unit);
  add_unlisted(settings, totals, unit, details);
  const char *verdict = "valid", *remark = "";
  if (incomplete) {
    verdict = "unknown";
    remark = " The command stopped before it had run all of them.";
  } else if (totals->ok == 0) {
    verdict = "vacuous";
    remark = " No operation succeeded.";
  }
  snprintf(name, sizeof name, "%ss without a violation", unit);
  snprintf(message, sizeof message, "No violation in %" PRIu64 " %s%s.%s", passed, unit,
           passed == 1 ? "" : "s", remark);
  if (passed > 0 || incomplete || totals->seeds == 0)
    junit_add(settings->junit, &(struct junit_case){.name = name,
                                                    .verdict = verdict,
                                                    .message = message,
                                                    .details = details,
                                                    .seconds = (double)totals->wall_ns / 1e9});
  free(details);
}
