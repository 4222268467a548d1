/* checked.h: a recorded history with its verdict, for the commands that report more detail than `assay
 * check`. */
#ifndef ASSAY_HARNESS_CHECK_CHECKED_H
#define ASSAY_HARNESS_CHECK_CHECKED_H

#include <jansson.h>

#include "checker/checker.h"
#include "histories/histories.h"
#include "histories/history_flags.h"

struct checked {
  char *path;
  struct history *history;
  struct check_result result; /* The verdict; a counterexample in it is minimised */
};

/* Finds a history (store_history_find), reads it and checks it with `flags`. If `flags` is NULL, only the
 * history's own header applies. Returns 0, or EXIT_HARNESS after printing an error prefixed with
 * `program`. */
int checked_open(const char *program, const char *store, const char *argument,
                 const struct history_flags *flags, struct checked *checked);
void checked_close(struct checked *checked);

/* Appends what a verdict rests on, such as "; guessed model: register, 3 keys", if the user did not say it.
 */
void checked_append_basis(struct bytes *text, const struct history *history,
                          const struct check_result *result);
/* Adds the same to a JSON object, with the warnings. Returns `object`. */
json_t *checked_add_basis(json_t *object, const struct history *history, const struct check_result *result);

/* Returns the member `weaker` of a result: a new object, or JSON null. */
json_t *checked_weaker(const struct check_result *result);
/* For a result on transactions, adds the members `phenomenon`, `cycle`, `levels` and `strongest`. */
void checked_add_isolation(json_t *object, const struct check_result *result);

/* Like check_history(), but prefixes an error and the warnings with `path`, and adds the reader's warnings.
 * Uses the model command of `flags`, which may be NULL.
 */
int checked_decide(const char *path, const struct history_flags *flags, const struct history *history,
                   const struct check_options *options, struct check_result *result, struct error *error);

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

/* Changes a valid verdict to VERDICT_VACUOUS, with an explanation, if no operation succeeded and none failed
 * with an error that shows the state, such as "not-found" or "mismatch". Such a history has next to nothing
 * to check. */
void checked_demand_answers(const struct history *history, struct check_result *result);

/* Prints that no violation was found, for any verdict other than invalid. Unless the verdict is valid, the
 * explanation follows. */
void checked_print_good(const struct checked *checked);

/* Returns a new JSON array with the invocation index of each operation in the counterexample, or JSON null if
 * `counterexample` is NULL. */
json_t *checked_indexes(const struct history *counterexample);

/* Returns the path of the file `name` in the same directory as `path`. The caller frees it. */
char *checked_sibling_path(const char *path, const char *name);

/* Returns {"verdict", "sentence"} if `path` is the history of a stored run whose own result is not valid, or
 * NULL. The verdict is null if the harness failed. The caller json_decref()s the object. */
json_t *checked_run_objection(const char *path);

#endif
