/* invariants.h: decides the levels that judge each read by itself and need no order of the operations
 * (docs/reference/invariants.md): eventual for sets and counters, bounds for counters, and those of banks and
 * ids. */
#ifndef ASSAY_CHECKER_OBJECTS_INVARIANTS_INVARIANTS_H
#define ASSAY_CHECKER_OBJECTS_INVARIANTS_INVARIANTS_H

#include "checker/anomaly/anomaly.h"
#include "checker/objects/decision.h"
#include "checker/objects/explain/explain.h"
#include "checker/objects/invariants/finals.h"
#include "checker/objects/models/counter.h"

/* The caller sets the first three members. */
struct invariant_check {
  const struct history *history;
  struct objects *objects;
  const struct order_budget *budget;
  struct final_reads finals;
  struct read_counts counts;
  uint32_t keys_without_final;       /* They passed the level eventual without a final read. */
  bool omits_reader;                 /* See final_reads_omit_reader(). */
  struct set_element *elements;      /* Indexed by atom, and zeroed between two objects */
  total bank_total;                  /* Of the last bank */
  bool infers_total;                 /* A bank has no initial value */
  const struct call *first_balances; /* The first read of a bank, or NULL */
  bool has_changed_balances;         /* Two reads of one key differ. */
  struct warnings warnings;          /* What a pass does not cover */
  struct error malformed;            /* The first value of a wrong form */
};

/* Decides all objects. Unlike a search, it can have the verdict VERDICT_VACUOUS. Returns ERR_BAD_INPUT if the
 * level is not defined for one of the calls. */
int invariants_decide(struct invariant_check *check, struct decision *decision, struct error *error);

/* Stores the counts, the sentence and the warnings in a result that has the decision's verdict. Call it
 * before any object is checked again. */
void invariants_report(const struct invariant_check *check, struct check_result *result);

struct part_verdict {
  enum verdict verdict;
  enum anomaly anomaly;
};

/* Checks one object after invariants_decide(). If it is invalid and `reason` is not NULL, also explains why.
 */
struct part_verdict invariants_check_part(struct invariant_check *check, const struct object_calls *part,
                                          struct reason *reason);

void invariant_check_free(struct invariant_check *check);

/* ---- For the files of this folder ---- */

struct part_verdict check_set_elements(struct invariant_check *check, const struct object_calls *part,
                                       struct reason *reason);
struct part_verdict check_counter_reads(struct invariant_check *check, const struct object_calls *part,
                                        struct reason *reason);
struct part_verdict check_bank_reads(struct invariant_check *check, const struct object_calls *part,
                                     struct reason *reason);
struct part_verdict check_unique_ids(struct invariant_check *check, const struct object_calls *part,
                                     struct reason *reason);

/* Each text is reported once, for the first call that it applies to. */
void invariants_warn(struct invariant_check *check, enum warning_code code, const struct call *call,
                     const char *text);
void invariants_refuse(struct invariant_check *check, const struct call *call, const char *fault);

static inline enum consistency_level invariants_level(const struct invariant_check *check) {
  return check->history->conventions.consistency.level;
}

#endif
