/* histories.h: the public header of histories/: the data structure of a history, and its readers and writers.
 *
 * A history records the requests and results of all clients. Each operation has an invocation and, unless it
 * never finished, a completion. On disk a history is JSON lines (histories/README.md). In memory it is one
 * `struct history`: the operations in invocation order, each with the positions of its invocation and
 * completion in the total order of events.
 *
 *   events      0:invoke A   1:invoke B   2:ok A   3:info B        ...
 *   operations  A {invoke 0, complete 2, ok}   B {invoke 1, complete 3, info}
 *
 * All text (paths, names, values) is stored in the history's arena, has a length and a terminating NUL, and
 * is valid until the history is freed. Equal texts are interned and have the same number, so users of a
 * history need not compare or hash them. */
#ifndef ASSAY_HISTORIES_H
#define ASSAY_HISTORIES_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/base.h"
#include "base/operations/models.h"
#include "base/operations/operation.h"
#include "histories/dialect/dialect.h"
#include "histories/dialect/warnings.h"
#include "histories/meaning/receipts.h"
#include "histories/read_budget.h"
#include "histories/time/clock.h"

/* These look up an operation kind or a result code by its name in a history. They return -1 for an unknown
 * name. */
int operation_kind_of(struct text name);
int answer_code_of(struct text name);

/* The `complete_event` of an operation that has no completion in the history. */
#define NO_EVENT UINT32_MAX

#define NO_NODE (-1)

/* What the system reported with a result. 0 means that it reported nothing. */
struct hints {
  uint64_t commit, term;
  /* What a call of a log had returned before it failed or timed out, as JSON. Its output is the error. */
  struct text partial;
};

/* One operation. Operations with equal arguments or results may share those structs. The calls of a history
 * also share them if only their values differ, so the `value` of a call must be read with operation_input()
 * and operation_output(). */
struct operation {
  const struct arguments *arguments;
  const struct answer *answer; /* Never NULL; for OUTCOME_INFO only its code is meaningful */
  enum outcome outcome : 2;    /* Also OUTCOME_INFO if no completion was recorded */
  bool was_failure : 1; /* It is ok with null, but was recorded as a fail with an error such as "not found" */
  bool may_be_result : 1; /* Its error is a result in another reading, so the time of its end matters. */
  bool is_final;          /* The recorder marked it as a read after the load */
  int32_t node;           /* The node that responded: its number, NO_NODE, or below that for another name */
  int64_t process;
  union {
    uint64_t op_id; /* Not for a call: the id that the client gave the operation (member "op"); 0 if none */
    struct {
      uint32_t input, output; /* For a call: the numbers of its values, or 0 if they are in the structs */
    } numbers;
  };
  int64_t invoke_time_ns, complete_time_ns;
  uint32_t invoke_event, complete_event; /* Positions in the order of all client events, dense from 0 */
  uint64_t invoke_index,
      complete_index;        /* The `index` members of the two lines, used in messages and certificates */
  const struct hints *hints; /* May be NULL */
};

/* The `arguments` of a call in a history point to this. */
struct call_arguments {
  struct arguments arguments;
  struct text *const *texts; /* The history's texts, by number */
};

static inline struct text operation_value(const struct operation *operation, uint32_t number,
                                          const struct text *own) {
  if (number == 0 || operation->arguments->kind != OPERATION_CALL)
    return *own;
  return (*((const struct call_arguments *)operation->arguments)->texts)[number];
}

/* These return the `value` of the arguments and of the result. */
static inline struct text operation_input(const struct operation *operation) {
  return operation_value(operation, operation->numbers.input, &operation->arguments->value);
}
static inline struct text operation_output(const struct operation *operation) {
  return operation_value(operation, operation->numbers.output, &operation->answer->value);
}

/* These return a copy of the arguments and of the result that includes the value. */
struct arguments operation_arguments(const struct operation *operation);
struct answer operation_answer(const struct operation *operation);

static inline uint64_t operation_commit(const struct operation *operation) {
  return operation->hints ? operation->hints->commit : 0;
}
static inline uint64_t operation_term(const struct operation *operation) {
  return operation->hints ? operation->hints->term : 0;
}

static inline struct text operation_partial(const struct operation *operation) {
  return operation->hints ? operation->hints->partial : (struct text){0};
}

/* One line of the process "nemesis". */
struct nemesis_event {
  int64_t time_ns;
  uint64_t index;
  bool start;       /* True for type "invoke" (about to happen); false for "info" (done or failed) */
  struct text f;    /* "start", "heal", "skip", … */
  struct text text; /* The `value` member as JSON text */
};

struct history_arena;

/* Specifies how calls identify their object if they have no "key" member. */
enum keys {
  KEYS_GUESSED,   /* Detect the format from all values */
  KEYS_IN_VALUES, /* Each value is [key, value] */
  KEYS_NONE       /* Values contain no keys */
};

extern const char *const keys_names[KEYS_NONE + 1];

/* The file formats. docs/reference/history-formats.md describes each. */
enum history_format {
  FORMAT_ANY,     /* Detect the format from the content */
  FORMAT_LINES,   /* Assay's own format: JSON lines */
  FORMAT_EDN,     /* Jepsen's history.edn: maps, or one vector of them */
  FORMAT_ELLE,    /* elle-cli's JSON objects, optionally in one array */
  FORMAT_LOG,     /* Jepsen's log ("… 3 :invoke :read nil"), tables, or other text with operations */
  FORMAT_ETCD,    /* operations.json of etcd's robustness tests */
  FORMAT_RECORDS, /* One record per operation, with two times, as in Porcupine and fastlin */
  FORMATS
};

/* What a verdict on a file of FORMAT_ETCD does not cover if it is read key by key. */
#define ETCD_UNCHECKED                                                                                       \
  "only values are checked, key by key: revisions, conditions and atomicity across keys are not"

enum candidate_kind {
  CANDIDATE_KEY,
  CANDIDATE_RESULT, /* The result of a write */
  CANDIDATE_ERROR,  /* An error that may be a result (dialect/errors.h) */
  CANDIDATE_NODE,
  CANDIDATE_PROCESS,
  CANDIDATE_UNRECORDED /* The missing "value" of a read, which was read as null but may be unknown */
};

/* A member that the reader did not use, but that may be a part of the operations. */
struct member_candidate {
  enum candidate_kind kind;
  struct text *values; /* Its value for each operation, as JSON; absent where it does not apply */
  bool is_likely;      /* True if it can contradict a pass too, because it hardly means anything else */
  const char *refusal; /* The message if the verdict depends on it */
  const struct member_candidate *next;
};

struct history {
  struct operation *operations; /* In invocation order */
  size_t count;
  uint32_t event_count; /* Number of client events: invocations and completions */
  uint32_t text_count;  /* The highest number of an interned text */
  struct nemesis_event *nemesis;
  size_t nemesis_count;
  /* Name of the model, from the header; "fs" by default. `data` is NULL for a history of objects that does
   * not name its model. */
  struct text model;
  enum keys keys;                 /* Where the keys of calls are, from the header or the read options */
  struct text header;             /* The original header line; absent if there was none */
  enum history_format format;     /* The format of the file that it was read from */
  struct conventions conventions; /* From the header and the read options */
  /* The reader's findings. A subset of the history has none. */
  struct warnings warnings;
  const char *objection; /* Why the history's model would misunderstand the operations, with a fix; or NULL */
  const struct member_candidate *candidates;
  const struct other_times *other_times; /* NULL if the order of the events is certain */
  /* The times and processes of records, if some of one process were taken to be concurrent; or NULL */
  const struct other_times *process_order;
  bool has_torn_result;      /* The incomplete last operation shows a result; see `takes_torn_end`. */
  uint32_t sessionless_line; /* The line of an operation whose process the reader made up, or 0 */
  uint32_t unordered_line;   /* The line of a drain or a transaction with an EDN set for a list, or 0 */
  bool lacks_invocations; /* The file has only completions of transactions; the reader made up the invocations
                           */
  struct history_clock clock;
  struct history_arena *arena;
};

/* ---- Building a history in memory (tests, generators, the simulator, the minimiser) ---- */

struct history *history_new(void);
void history_free(struct history *history); /* Accepts NULL */

/* Allocates memory that lives as long as the history. */
void *history_allocate(struct history *history, size_t size);
/* Interns these bytes and returns the history's copy with its number. Returns an absent text for NULL. */
struct text history_text(struct history *history, const char *data, size_t size);
/* Returns the interned texts, indexed by number from 1. The array is valid until a text is added. */
const struct text *history_texts(const struct history *history);

/* Appends an invocation at the end of the order of events. `arguments` is copied deeply. Returns the
 * operation's position in `operations`. */
size_t history_invoke(struct history *history, int64_t process, uint64_t op_id,
                      const struct arguments *arguments, int64_t time_ns);

/* Appends the completion of operation `position`, which must be open. `answer` is copied deeply. */
void history_complete(struct history *history, size_t position, enum outcome outcome,
                      const struct answer *answer, int64_t time_ns);

/* Adds another reading. `values` must live as long as the history, and `refusal` is copied. */
void history_add_candidate(struct history *history, enum candidate_kind kind, struct text *values,
                           bool is_likely, const char *refusal);
/* Returns a copy of the history in the reading of a candidate. */
struct history *history_with_candidate(const struct history *history,
                                       const struct member_candidate *candidate);

/* Sets the hints of one of the history's operations. They are copied deeply. */
void history_set_hints(struct history *history, struct operation *operation, struct hints hints);

/* Returns the family of the model that the history names, or else the one that its operations suggest. */
enum model_family history_family(const struct history *history);
/* Returns a shallow copy with the model and the default level of a workload that is not meant to be
 * linearizable, such as a bank or Maelstrom's broadcast. Other histories stay as they are. */
struct history history_as_intended(const struct history *history);
/* Returns a member of the header as JSON, or an absent text. */
struct text history_header_member(const struct history *history, const char *name);
/* Returns the header's member "initial" in the same way. */
struct text history_initial(const struct history *history);
/* Returns the first operation that is marked as final, or NULL. */
const struct operation *history_first_final(const struct history *history);
/* Returns the time from the first invocation to the last. */
int64_t history_span_ns(const struct history *history);

/* These replace the arguments or the result of the operation at `position` with an unshared copy, and return
 * that copy for modification. */
struct arguments *history_change_arguments(struct history *history, size_t position);
struct answer *history_change_answer(struct history *history, size_t position);

/* Returns the events in order. Each is 2 * the position of its operation, plus 1 for a completion. The caller
 * frees the array. */
uint32_t *history_events(const struct history *history);

/* Returns a new history of the operations with keep[position] set. Their relative order of events,
 * invoke_index and complete_index are preserved. If weaken[position] is set (`weaken` may be NULL), the
 * completion is dropped, which makes the outcome unknown; the operation then gets a new process number,
 * because its process may continue. */
struct history *history_subset(const struct history *history, const bool *keep, const bool *weaken);
/* Returns the subset with all operations. */
struct history *history_copy(const struct history *history);

/* ---- Reading ---- */

/* Parses "any", "lines", "edn", "elle", "log", "etcd" or "records". Returns ERR_BAD_INPUT for any other name.
 */
int format_parse(const char *name, enum history_format *format, struct error *error);

/* Parses "in-values" or "none". Returns ERR_BAD_INPUT for any other name. */
int keys_parse(const char *name, enum keys *keys, struct error *error);

/* Options for reading. A zero member means that the setting is taken from the file or detected. */
struct read_options {
  enum history_format format;
  const char *model;          /* Overrides the header's model */
  enum keys keys;             /* Overrides the header's "keys" */
  size_t threads;             /* Number of reader threads; 0 means one per processor if the file is large */
  struct read_budget *budget; /* If it runs out, reading fails with ERR_BUDGET; NULL for no limits */
  struct dialect dialect;
  enum time_unit time_unit;     /* Overrides the header's "time_unit" */
  enum time_unit duration_unit; /* Of plain durations, if the user named it separately */
  bool merges_by_time;          /* Order the lines by their times */
  bool splits_etcd;             /* Read FORMAT_ETCD key by key, unless `model` is etcd */
};

/* Reads a history in UTF-8, optionally compressed with gzip or zstd. A `count` of 0 means a valid
 * history without operations; a file in which nothing is recognised is an error.
 *
 * Malformed input gives ERR_BAD_INPUT with "FILE:LINE: problem; fix", or "FILE: …" if the file is not a
 * history at all. An unreadable file gives ERR_IO or ERR_NOT_FOUND. The reader checks that the JSON is well
 * formed, times are in order, operations and types are known, arguments and results are well formed, each
 * completion has an open invocation of its process, and no process invokes while it has an open operation or,
 * in a file-system history, after an info.
 *
 * A last line that has no newline and does not parse is a torn tail. It is dropped with a warning. The
 * history has all warnings, and `warning`, unless it is NULL, gets the last one with a non-zero code.
 * time/event_times.h describes how the events get their order. */
int history_read(const char *path, struct history **history, struct error *warning, struct error *error);
int history_read_as(const char *path, const struct read_options *options, struct history **history,
                    struct error *warning, struct error *error);

/* Like history_read(), from uncompressed data in memory. `name` is used in messages. */
int history_parse(const char *name, const char *data, size_t size, struct history **history,
                  struct error *warning, struct error *error);

/* Parses the operations of one batch, one per line, in the format of a history: {"f": …, "value": {…}}. The
 * batch will be executed, so unknown members are errors. `history` gets one operation, the batch. Errors are
 * as for history_read(). */
int history_parse_batch(const char *name, const char *data, size_t size, struct history **history,
                        struct error *error);

/* Parses a file system's result for the operation `args`. `json` is the completion's `value` if the outcome
 * is ok, and otherwise its `error`; it is absent for null, and must be followed by a readable byte. Entries
 * are sorted by name. An error code that contradicts the outcome is replaced: a fail with a code such as
 * "timeout" becomes ANSWER_REFUSED, and an info with a code such as "not-found" becomes ANSWER_OTHER. The
 * texts and lists of `answer` live as long as `memory`. Returns ERR_BAD_INPUT with the name of a malformed
 * member and the problem. */
int answer_parse(struct text json, enum outcome outcome, const struct arguments *args, struct history *memory,
                 struct answer *answer, struct error *error);

/* ---- Writing ---- */

/* Appends the arguments of a file system's operation as JSON: the `value` of its invocation. */
void arguments_encode(struct bytes *out, const struct arguments *arguments);

/* A streaming writer. Each line is passed to the kernel in one write() before the call returns. Lines are
 * numbered from 0 in `index`. Not thread-safe. */
struct history_writer;

/* Creates or truncates `path` and writes the header line. `header` is a JSON object with additional members
 * for the header, or NULL. */
int history_writer_open(const char *path, const char *model, const char *header,
                        struct history_writer **writer, struct error *error);
/* These functions return ERR_NO_SPACE or ERR_IO if the line was not written completely. All later writes then
 * fail too. */
int history_write_invoke(struct history_writer *writer, int64_t process, uint64_t op_id,
                         const struct arguments *arguments, int64_t time_ns, struct error *error);
int history_write_complete(struct history_writer *writer, int64_t process, uint64_t op_id,
                           enum outcome outcome, enum operation_kind kind, const struct answer *answer,
                           int64_t time_ns, int32_t node, uint64_t term, uint64_t commit,
                           struct error *error);
/* Writes the completion of a call (OPERATION_CALL). `arguments` are those of its invocation. */
int history_write_answered_call(struct history_writer *writer, int64_t process,
                                const struct arguments *arguments, enum outcome outcome,
                                const struct answer *answer, int64_t time_ns, int32_t node,
                                struct error *error);
/* Sets whether later completions of calls are marked as those of final reads. */
void history_writer_mark_final(struct history_writer *writer, bool is_final);
/* Adds a partial result (struct hints) to the next completion of a call. It must be valid until then. */
void history_writer_add_partial(struct history_writer *writer, struct text partial);
/* Writes a nemesis event of type "invoke" if `start` is true, and "info" otherwise. `value` is JSON text or
 * NULL. */
int history_write_nemesis(struct history_writer *writer, bool start, const char *f, const char *value,
                          int64_t time_ns, struct error *error);
int history_writer_close(struct history_writer *writer, struct error *error);

/* Puts the history's model, keys and conventions into its header, so that a saved copy needs no flags.
 * `initial` is JSON or absent. */
void history_rewrite_header(struct history *history, struct text initial);

/* Writes a whole history as JSON lines, preserving its indexes (for counterexamples and tests). */
int history_save(const struct history *history, const char *path, struct error *error);

/* Like history_save(), in FORMAT_LINES, FORMAT_EDN or FORMAT_ELLE. */
int history_export(const struct history *history, enum history_format format, const char *path,
                   struct error *error);

/* Merges the histories of several processes by time, with invocations before completions at equal times, and
 * renumbers the indexes. It streams, so memory use is constant. Each input must be in order; torn tails are
 * dropped. `header` is as in history_writer_open(). */
int history_merge(const char *const *inputs, size_t input_count, const char *output, const char *header,
                  struct error *error);

/* Returns true if the result of a completed operation reveals something about the state: the operation
 * succeeded, or it failed because of the state, as with "not-found" or a compare-and-set's "mismatch". */
bool operation_observes_state(const struct operation *operation);

/* Formats an operation as one line, such as "stat /a/b -> ok file, creator 17, version 3". The text in `out`
 * is NUL-terminated and truncated to fit. */
void operation_print(const struct operation *operation, char *out, size_t size);
/* Does so for an operation of a counterexample, and marks the elements that its result has only in `whole`.
 * That may be NULL. */
void operation_print_part(const struct operation *operation, const struct history *whole, char *out,
                          size_t size);
/* Returns the operation of the history from which one of a counterexample was copied, or NULL. */
const struct operation *history_original_of(const struct history *history, const struct operation *operation);
void result_print(const struct operation *operation, char *out,
                  size_t size); /* Formats only the result, which operation_print() puts after the arrow */
struct operation_label {
  char text[24];
};
/* Returns the name of the operation at a position of a counterexample: "[1]" for the first, or "T1" for a
 * transaction, where brackets mean a list. */
struct operation_label operation_label(bool is_transaction, size_t position);
struct operation_label history_label(const struct history *counterexample, size_t position);
/* Appends a line such as "  [1] index 6  enqueue 5 -> ok 5" for each of the first `most` operations. If there
 * are more, appends their number followed by `more`, a hint on where to find them. */
void history_print(const struct history *history, size_t most, const char *more, struct bytes *out);
void arguments_print(const struct arguments *arguments, char *out, size_t size);
void answer_print(enum operation_kind kind, const struct answer *answer, char *out, size_t size);
/* Append a path or a value, escaped so that it is safe to print on a terminal. A value is always quoted; a
 * path only if it would be hard to read otherwise. */
void path_print(struct bytes *out, struct text path);
void text_print(struct bytes *out, struct text text);

/* The beginning of a name or value, escaped for a message. */
struct excerpt {
  char text[64];
};
struct excerpt excerpt_of(struct text text); /* An absent text gives "null" */
/* Writes an excerpt of another size, including the NUL. */
void excerpt_copy(struct text text, char *out, size_t size);

#endif
