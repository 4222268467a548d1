/* assay/check.h: a library that checks whether a history is linearizable.
 *
 * A history records the operations that clients invoked on an object and the results that they received. It
 * is linearizable if each operation can be assigned a point between its invocation and its completion such
 * that executing the operations in that order gives the recorded results. Record a history as it happens, or
 * read one from a file:
 *
 *     struct assay_history *history = assay_history_new("cas-register");
 *     assay_invoke(history, 1, NULL, "write", "5");
 *     assay_invoke(history, 2, NULL, "read", NULL);
 *     assay_complete(history, 2, ASSAY_OK, "5");
 *     struct assay_result result;
 *     if (assay_check(history, NULL, NULL, &result) == 0 && result.verdict == ASSAY_INVALID)
 *       puts(result.explanation);
 *     assay_result_free(&result);
 *     assay_history_free(history);
 *
 * docs/reference/history-formats.md describes the built-in models, such as "register", "key-value" and
 * "counter", and the supported file formats. You can also define your own model. Values are JSON texts.
 *
 * A test suite can record into a file with assay_history_record(), from any number of threads, and get the
 * verdict from assay_close().
 *
 * Memory: the caller owns what a function returns, and releases it with the function named in its
 * description. Strings passed in are copied. If memory runs out, the process exits.
 *
 * Threads: any number of threads may call assay_invoke() and assay_complete() on one history at the same
 * time. Several threads may also check a history while no thread modifies it. All other calls on a history
 * must not overlap. Reading a large file uses internal threads, which finish before the function returns.
 *
 * Apart from running out of memory, the functions do not print or exit, and they do not touch signals or the
 * locale. */
#ifndef ASSAY_CHECK_H
#define ASSAY_CHECK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct assay_history;

enum assay_outcome {
  ASSAY_OK,
  ASSAY_FAIL, /* the operation did not and will not take effect */
  ASSAY_INFO, /* unknown: the operation may have taken effect, or may do so later */
};

/* Creates an empty history. If `model` is NULL, it is inferred from the operation names. Free the history
 * with assay_history_free(). */
struct assay_history *assay_history_new(const char *model);

/* Reads a history from a file in any supported format, optionally compressed with gzip or zstd. If `model` is
 * NULL, the file's own model is used. On failure, returns NULL and writes the location and cause to `message`
 * (`size` bytes; may be NULL). */
struct assay_history *assay_history_read(const char *path, const char *model, char *message, size_t size);

void assay_history_free(struct assay_history *history); /* accepts NULL */

/* Records that client `process` invokes `function`, after all events recorded so far. Call it before sending
 * the request, and call assay_complete() after receiving the response. `key` selects one of several objects,
 * or is NULL if there is only one. `key` and `value` are JSON or NULL. Operations are numbered from 0 in the
 * order of these calls. A process may have one open operation at a time. In a file system history, it must
 * not invoke another after one ended with ASSAY_INFO. */
void assay_invoke(struct assay_history *history, int64_t process, const char *key, const char *function,
                  const char *value);

/* Records that the open operation of client `process` completes. `value` is the result, or the error if the
 * operation failed, as JSON or NULL. The built-in models also check the result of a write if it is true,
 * false or a previous value (docs/reference/other-recorders.md); pass NULL to prevent that. */
void assay_complete(struct assay_history *history, int64_t process, enum assay_outcome outcome,
                    const char *value);

/* Sets the initial value of every object in the history, as JSON: for example 0 for a register, or [1,2] for
 * a set or queue (see docs/reference/history-formats.md). NULL uses the initial value in the history's file,
 * if any. */
void assay_initial(struct assay_history *history, const char *value);

/* ---- Recording a test ---- */

/* Creates an empty history that is recorded to the file `path`, overwriting it. Events use no memory: each is
 * timestamped and written with write(2) before the recording call returns. `assay check`, `explain` and
 * `report` also accept the file. On failure, returns NULL and writes the cause to `message` (`size` bytes;
 * may be NULL). assay_invoke() and assay_complete() ignore a NULL history, and assay_close() reports it as an
 * error. */
struct assay_history *assay_history_record(const char *path, const char *model, char *message, size_t size);

/* Checks any history as assay_check() does, and frees it. Returns 0 if it is linearizable, 1 if it is not, 2
 * if the verdict is unknown or the history shows too little, and 3 if it cannot be checked, for example
 * because calls were out of order or the disk was full. Unless `report` is NULL, it receives a text with the
 * verdict and any contradicting operations, which the caller must free(). To discard a history without
 * checking it, call assay_history_free() instead. */
int assay_close(struct assay_history *history, char **report);

/* -- Custom models --------------------------------------------------------------------------------------- */

struct assay_call {
  const char *function;
  int64_t process;
  const char *input;  /* JSON text, or NULL */
  const char *output; /* JSON text, or NULL; also NULL if the outcome is unknown */
  bool known;         /* if false, the operation may have returned any result */
};

/* The sequential specification of an object. A state is a plain byte array that starts as all zeros. Two
 * states are equal if their bytes are equal. */
struct assay_model {
  size_t state_size;
  /* Returns true if the call can return this output in `state`, and updates `state`. Must be deterministic.
   * Failed calls are not passed to it. */
  bool (*step)(void *state, const struct assay_call *call);
};

/* Declares that `function` never changes the state of a custom model; a change that step() makes in it is
 * ignored. Checks become faster, and the operations of an invalid result are then the first impossible one
 * and a few around it. They contradict each other in a state that the earlier operations can leave. */
void assay_mark_read(struct assay_history *history, const char *function);

/* ---- Checking ---- */

enum assay_verdict { ASSAY_VALID, ASSAY_INVALID, ASSAY_UNKNOWN };

struct assay_options {
  double seconds;  /* time limit, after which the verdict is unknown; 0 for 60 s */
  uint64_t memory; /* memory limit in bytes; 0 for half of the machine's memory */
};

struct assay_result {
  enum assay_verdict verdict;
  /* Operation numbers, counted from 0 in invocation order. If the history is valid, they form a
   * linearization, and operations that are missing did not take effect. If it is invalid, they are a set of
   * operations that contradict each other, kept small if possible. */
  size_t *operations;
  size_t count;
  char *explanation; /* why the verdict is not valid, or NULL; "index 3" means operation number 3 */
  char *error;       /* why the history cannot be checked at all, or NULL */
};

/* Checks a history. Returns 0 for every verdict, or -1 if the history cannot be checked, with the reason in
 * `result->error`. A NULL `model` selects the history's own model, and NULL `options` the defaults. In both
 * cases, free the result with assay_result_free(). */
int assay_check(const struct assay_history *history, const struct assay_model *model,
                const struct assay_options *options, struct assay_result *result);
void assay_result_free(struct assay_result *result);

#ifdef __cplusplus
}
#endif

#endif
