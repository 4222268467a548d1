/* judgement.h: the findings of a run's checks, and the verdict and sentence that follow from them
 * (docs/reference/verdicts-and-results.md). As with Jepsen's `compose`, every check keeps its result. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_JUDGEMENT_H
#define ASSAY_HARNESS_JUDGE_VERDICT_JUDGEMENT_H

#include "harness/settings/strict.h"
#include "harness/store/result.h"

#define SENTENCE_MAX 200 /* In bytes */
#define VACUOUS_PREFIX "Vacuous: "

/* Statuses are ordered from the most severe to the least. */
enum entry_status { IS_VIOLATED, IS_UNDECIDED, IS_UNEXERCISED, IS_CAVEAT, IS_HELD, STATUSES };

enum check {
  CHECK_HARNESS,
  CHECK_COMPLETION,
  CHECK_HISTORY,
  CHECK_DATA,
  CHECK_FINAL_READ,
  CHECK_REPLICAS,
  CHECK_IDS,
  CHECK_MEMBERS,
  CHECK_LEADERS,
  CHECK_LIVENESS,
  CHECK_CRASH,
  CHECK_LOG,
  CHECK_CALM,
  CHECK_PROBE,
  CHECK_FEATURE,
  CHECK_SITUATIONS,
  CHECK_ASSERTION,
  CHECKS
};

extern const char *const status_names[STATUSES], *const check_names[CHECKS];
/* The class of a check's violations, unless the check names a more exact one. */
extern const char *const usual_classes[CHECKS];
#define CLASS_LOST "lost data"
#define CLASS_STALE "stale read"
#define CLASS_UNEXPECTED "unexpected data"
#define CLASS_RESTART "failed restart"
#define CLASS_PANIC "panic after restart"
#define CLASS_OTHER_PANIC "panic"
#define CLASS_ERASED_LOG "erased log"
#define CLASS_CLIENT_EXIT "client exit"
#define CLASS_LOG "log error: " /* The message follows. */

/* The code of a violation that awaits a run at the true rate, and of the note that it did not recur there */
#define CODE_FAST_TIME "fast-time"

/* The member of a result that says whether other runs may have slowed a system that did not recover. */
#define RECOVERY_CROWDED "recovery_crowded"
/* Likewise: replicas that differed have had their time without other runs. */
#define COMPARED_ALONE "compared_alone"

struct class_name {
  char text[300];
};
/* Returns the message of a log error, and NULL for another class. */
const char *class_message(const char *class);

struct entry {
  enum check check;
  enum entry_status status;
  bool is_essential;                  /* It is a gap that makes the run vacuous. */
  bool is_advice;                     /* It only says how to make the test stronger. */
  struct class_name class;            /* The same in all runs with this finding */
  const struct warning_kind *warning; /* Its code, or NULL */
  char *text, *detail;                /* One sentence, and further ones or "" */
};

struct judgement {
  struct entry *entries;
  size_t count, capacity;
  enum check check; /* That of the next entries */
};

#define FOR_EACH_ENTRY(name, judgement)                                                                      \
  for (struct entry * (name) = (judgement)->entries;                                                         \
       (name) && (name) < (judgement)->entries + (judgement)->count; (name)++)

/* Adds an entry without text, and returns it until the next call. A NULL `class` is that of the check. */
struct entry *judgement_add(struct judgement *judgement, enum entry_status status, const char *class);
void judgement_copy(struct judgement *judgement, const struct entry *entry);
void judgement_free(struct judgement *judgement);

/* entry_say() begins a sentence, which goes into the detail if there is a text. entry_append() continues it.
 * Both return the entry. */
struct entry *entry_say(struct entry *entry, const char *format, ...) __attribute__((format(printf, 2, 3)));
struct entry *entry_append(struct entry *entry, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
#define add_violation(judgement, class, ...)                                                                 \
  entry_say(judgement_add(judgement, IS_VIOLATED, class), __VA_ARGS__)
#define add_doubt(judgement, class, ...) entry_say(judgement_add(judgement, IS_UNDECIDED, class), __VA_ARGS__)
#define add_gap(judgement, class, ...) entry_say(judgement_add(judgement, IS_UNEXERCISED, class), __VA_ARGS__)
#define add_caveat(judgement, class, ...) entry_say(judgement_add(judgement, IS_CAVEAT, class), __VA_ARGS__)

/* Makes a violation undecided. `cause` completes "Unknown, because". */
void entry_withdraw(struct entry *entry, const char *code, const char *cause);

/* Returns the first such entry, or NULL. */
struct entry *judgement_find(const struct judgement *judgement, enum check check, enum entry_status status);

/* Returns whether the entry is a violation, a gap or a note. It must not be a check that held. */
enum line_kind entry_kind(const struct entry *entry);
/* Returns the best verdict that a run with the entry can have. */
enum run_class entry_verdict(const struct entry *entry);
/* Returns the entry that decides the verdict: the first of the worst. A pass needs a history that held, so
 * the result may be NULL. */
struct entry *judgement_lead(const struct judgement *judgement);

/* Gives each caveat the kind of its code, so that it may become a gap or a violation. */
void judgement_apply_codes(struct judgement *judgement, const struct strictness *strict);

/* Returns the lead's text as one line, with a mention of the other findings. */
struct sentence {
  char text[SENTENCE_MAX + 1];
  bool is_cut; /* It lacks the end of that text, or its line breaks. */
};
struct sentence judgement_sentence(const struct judgement *judgement);

/* Sets the members "findings", "verdict", "violation" and "sentence" of a result, and frees the judgement. */
void judgement_conclude(struct judgement *judgement, json_t *result);

#endif
