/* checked.h: reads and decides a recorded history, in the same way for every command. */
#ifndef ASSAY_HARNESS_CHECK_CHECKED_H
#define ASSAY_HARNESS_CHECK_CHECKED_H

#include <jansson.h>

#include "harness/check/check_flags.h"
#include "harness/check/outcomes.h"

struct checked {
  char *path;
  struct history *history;
  struct check_result result; /* The verdict; a counterexample in it is minimised */
  struct outcomes outcomes;
  json_t *situations; /* After situations_judge_recorded(); otherwise NULL */
  json_t *run;        /* result.json if the history is that of a run, or NULL */
  const char *loss;   /* For the history of a run: losses_title() of its final read */
  bool is_about_run;  /* The user named a run that has a verdict, and not its history file. */
  double read_seconds;
  bool is_unread; /* A budget ran out while reading, so the verdict is unknown and `history` is empty */
};

/* Reads and decides a file within the budgets, and prints its warnings prefixed with `program`. Returns 0 for
 * every verdict. `argument` is what the user named. Call checked_close() even after an error. */
int checked_read(const char *program, const char *argument, const char *path, const struct check_flags *flags,
                 struct checked *checked, struct error *error);
/* Takes the parsed flags, finds a history (store_history_find) and calls checked_read(). Returns
 * ERR_BAD_INPUT only for wrong flags, as command_run() expects. Call history_flags_free() in either case. */
int checked_open(const char *program, const char *store, const char *argument, struct check_flags *flags,
                 struct checked *checked, struct error *error);
/* Gives a file that was not read the verdict unknown. */
void checked_give_up(struct checked *checked, const struct check_flags *flags, const char *reason);
/* Replaces the verdict valid. */
void checked_make_vacuous(struct check_result *result, const char *reason);
void checked_close(struct checked *checked);

/* Appends what a verdict rests on, such as "; guessed model: register, 3 keys", if the user did not say it.
 */
void checked_append_basis(struct bytes *text, const struct history *history,
                          const struct check_result *result);
/* Adds the same to a JSON object, with the warnings. Returns `object`. */
json_t *checked_add_basis(json_t *object, const struct history *history, const struct check_result *result);

/* Returns the member `weaker` of a result: a new object, or JSON null. */
json_t *checked_weaker(const struct check_result *result);
/* Adds the member "invariants" at the levels that have it. */
void checked_add_counts(json_t *object, const struct check_result *result);
/* For a result on transactions, adds the members `phenomenon`, `cycle`, `levels` and `strongest`. A user's
 * model may give the first of them. */
void checked_add_isolation(json_t *object, const struct check_result *result);

/* Tracks the etcd client files that were checked one by one, in order to warn the user. Each client of an
 * etcd test writes one file, and only all of them together form a history. */
struct etcd_client_files {
  size_t count;
  char *folder;    /* The test's folder, which contains the clients' folders; NULL if unknown */
  bool has_others; /* True if the folder has the files of other clients too */
};

/* Records the file if it is in etcd's format. */
void etcd_client_files_add(struct etcd_client_files *clients, const char *path,
                           const struct history *history);
/* Prints a hint on joining the files to standard error if several were checked or the test's folder has
 * several. Frees the contents of `clients`. */
void etcd_client_files_end(struct etcd_client_files *clients, const char *program);

/* Prints any verdict other than invalid. Unless the verdict is valid, the
 * explanation follows. */
void checked_print_good(const struct checked *checked);

/* Returns a new JSON array with the invocation index of each operation in the counterexample, or JSON null if
 * `counterexample` is NULL. */
json_t *checked_indexes(const struct history *counterexample);

/* Returns the path of the file `name` in the same directory as `path`. The caller frees it. */
char *checked_sibling_path(const char *path, const char *name);

/* Returns the member "other_classes" of a result, or NULL if the survey has only the result's own. */
json_t *checked_other_classes(const struct check_result *result);

#endif
