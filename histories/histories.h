/* histories.h: the public header of histories/: what a history is, how it is written and read.
 *
 * A history is what every client asked and was told: for each operation an invocation and, unless it never
 * came, a completion. On disk it is JSON lines (histories/README.md); in memory it is one `struct history`:
 * operations in the order of their invocations, each with the position of its invocation and completion in
 * the one total order of events.
 *
 *   events      0:invoke A   1:invoke B   2:ok A   3:info B        ...
 *   operations  A {invoke 0, complete 2, ok}   B {invoke 1, complete 3, info}
 *
 * All text (paths, names, values) lives in the history's arena, is NUL-terminated for convenience and carries
 * its length; it is freed with the history and not before. Equal paths, names and values are kept once and
 * have one number, so that who works on a history need not compare or hash them. */
#ifndef ASSAY_HISTORIES_H
#define ASSAY_HISTORIES_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/base.h"
#include "operations/operation.h"

/* By their names in a history; -1 when there is no such thing. */
int operation_kind_of(struct text name);
int answer_code_of(struct text name);

/* NO_EVENT as `complete_event`: the operation has no completion in the history. */
#define NO_EVENT UINT32_MAX

/* Operations that were asked or answered alike may share what says so. */
struct operation {
  const struct arguments *arguments;
  const struct answer *answer; /* never NULL; meaningless for OUTCOME_INFO but for its code */
  enum outcome outcome;        /* OUTCOME_INFO too when no completion was recorded */
  int32_t node;                /* who answered, -1 when absent */
  int64_t process;
  uint64_t op_id; /* 0: none given */
  int64_t invoke_time_ns, complete_time_ns;
  uint32_t invoke_event, complete_event; /* positions in the order of all client events, dense from 0 */
  uint64_t invoke_index,
      complete_index; /* the `index` members of the two lines: what people and certificates name */
  uint64_t commit;    /* hint of the system: commit index, 0 when absent */
  uint64_t term;      /* hint, 0 when absent */
};

/* One line of process "nemesis". */
struct nemesis_event {
  int64_t time_ns;
  uint64_t index;
  bool start;       /* type "invoke": about to be done; else "info": done, or failed as `text` says */
  struct text f;    /* "start", "heal", "skip", … */
  struct text text; /* the `value` member as JSON text */
};

struct history_arena;

/* Where calls say which of several objects they are about, when not in a member of its own. */
enum keys {
  KEYS_GUESSED,   /* as all values together tell */
  KEYS_IN_VALUES, /* each value is [key, value] */
  KEYS_NONE       /* nowhere: a value is what it looks like */
};

/* docs/histories.md tells what each looks like. */
enum history_format {
  FORMAT_ANY,   /* as the content says */
  FORMAT_LINES, /* ours: JSON lines */
  FORMAT_EDN,   /* Jepsen's history.edn: maps, or one vector of them */
  FORMAT_ELLE,  /* elle-cli's: JSON objects, in one array or not */
  FORMAT_LOG,   /* what Jepsen prints: "… 3 :invoke :read nil"; tables; other text with operations in it */
  FORMAT_ETCD,  /* operations.json of etcd's robustness tests */
  FORMATS
};

struct history {
  struct operation *operations; /* in the order of their invocations */
  size_t count;
  uint32_t event_count; /* client events: invocations and completions */
  uint32_t text_count;  /* the highest number that a text has */
  struct nemesis_event *nemesis;
  size_t nemesis_count;
  struct text model;          /* of the header; "fs" when there is none; absent: one of those with calls */
  enum keys keys;             /* of the header */
  struct text header;         /* the header line as it stood, absent when there was none */
  enum history_format format; /* of the file that it was read from */
  struct history_arena *arena;
};

/* ---- Building one in memory (tests, generators, the simulator, the minimiser) ---- */

struct history *history_new(void);
void history_free(struct history *history); /* NULL is fine */

/* Memory that lives as long as the history. */
void *history_allocate(struct history *history, size_t size);
/* The history's own text of these bytes, with its number; absent for NULL. */
struct text history_text(struct history *history, const char *data, size_t size);

/* Appends an invocation at the end of the order of events. `arguments` is copied deeply. Returns the
 * operation's position in `operations`. */
size_t history_invoke(struct history *history, int64_t process, uint64_t op_id,
                      const struct arguments *arguments, int64_t time_ns);

/* Appends the completion of operation `position`, which must be open. `answer` is copied deeply. */
void history_complete(struct history *history, size_t position, enum outcome outcome,
                      const struct answer *answer, int64_t time_ns);

/* False when the times tell the order of the events and nothing more: nobody recorded any. */
bool history_is_timed(const struct history *history);

/* What the operation at `position` was asked or answered, as its own that can be changed. */
struct arguments *history_change_arguments(struct history *history, size_t position);
struct answer *history_change_answer(struct history *history, size_t position);

/* Its invocations and completions, one after the other: 2 * position of the operation, + 1 for its
 * completion. The caller frees them. */
uint32_t *history_events(const struct history *history);

/* A new history with the operations whose position has keep[position] set, in the same relative order of
 * events, their invoke_index and complete_index kept. With weaken[position] set (may be NULL) the completion
 * is dropped, so the outcome is unknown, and the operation gets a process number of its own, for its process
 * may go on. */
struct history *history_subset(const struct history *history, const bool *keep, const bool *weaken);

/* ---- Reading ---- */

/* "any", "lines", "edn", "elle", "log", "etcd"; ERR_BAD_INPUT for another name. */
int format_parse(const char *name, enum history_format *format, struct error *error);

/* "in-values", "none"; ERR_BAD_INPUT for another word. */
int keys_parse(const char *name, enum keys *keys, struct error *error);

/* All zero: whatever the file says. */
struct read_options {
  enum history_format format;
  const char *model; /* instead of the header's */
  enum keys keys;    /* the same */
  size_t threads;    /* that read at once; 0: as many as there are processors, if the file is large */
};

/* Reads a history, compressed by gzip or zstd or not, in UTF-8 or UTF-16. When `count` is 0 it was read and
 * nobody asked anything: a file in which nothing is recognised is a defect. Every defect is ERR_BAD_INPUT
 * (unreadable file: ERR_IO, ERR_NOT_FOUND) with "FILE:LINE: what is wrong; what to do" ("FILE: …" when it is
 * no history at all). Checks: JSON well-formed, times in order, known operations and types, well-formed
 * arguments and answers, a completion for an open invocation of its process, no invocation by a process that
 * is still open or ended in info. A last line without a newline that does not parse is a torn tail: it is
 * dropped and, when `warning` is given, said there (`warning->code` non-zero). Histories in other programs'
 * formats stand in the order of their lines: their times are moved into it. */
int history_read(const char *path, struct history **history, struct error *warning, struct error *error);
int history_read_as(const char *path, const struct read_options *options, struct history **history,
                    struct error *warning, struct error *error);

/* As history_read, from memory, not compressed; `name` stands in messages. */
int history_parse(const char *name, const char *data, size_t size, struct history **history,
                  struct error *warning, struct error *error);

/* Reads the operations of one batch, one a line, as they stand in a history's: {"f": …, "value": {…}}. What
 * is written there is done, so members that mean nothing are defects. `history` gets one operation, the
 * batch. ERR_BAD_INPUT as history_read(). */
int history_parse_batch(const char *name, const char *data, size_t size, struct history **history,
                        struct error *error);

/* Reads what a file system answered to `asked`, by itself: `json` is the `value` of a completion whose
 * outcome is ok, else its `error`; absent for null. One readable byte follows it. Entries are put into the
 * order of their names. A fail whose code is not certain becomes ANSWER_REFUSED, an info whose code is
 * certain ANSWER_OTHER. The texts and lists of `answer` live as long as `memory`. ERR_BAD_INPUT with the
 * member and what is wrong with it. */
int answer_parse(struct text json, enum outcome outcome, const struct arguments *asked,
                 struct history *memory, struct answer *answer, struct error *error);

/* ---- Writing ---- */

/* Appends the arguments of a file system's operation as JSON: the `value` of its invocation. */
void arguments_encode(struct bytes *out, const struct arguments *arguments);

/* A streaming writer: every line is in the kernel's hands (one write) before the call returns. Lines carry
 * `index` dense from 0. Not thread-safe. */
struct history_writer;

/* Creates or truncates `path` and writes the header line. `header` is a JSON object with further members for
 * it, or NULL. */
int history_writer_open(const char *path, const char *model, const char *header,
                        struct history_writer **writer, struct error *error);
/* Each returns ERR_NO_SPACE or ERR_IO when the line could not be written whole; the writer then stays failed.
 */
int history_write_invoke(struct history_writer *writer, int64_t process, uint64_t op_id,
                         const struct arguments *arguments, int64_t time_ns, struct error *error);
int history_write_complete(struct history_writer *writer, int64_t process, uint64_t op_id,
                           enum outcome outcome, enum operation_kind kind, const struct answer *answer,
                           int64_t time_ns, int32_t node, uint64_t term, uint64_t commit,
                           struct error *error);
/* The same of a call (OPERATION_CALL): `arguments` are those of its invocation. */
int history_write_answered_call(struct history_writer *writer, int64_t process,
                                const struct arguments *arguments, enum outcome outcome,
                                const struct answer *answer, int64_t time_ns, int32_t node,
                                struct error *error);
/* `value` is JSON text, or NULL. `start`: type "invoke", else "info". */
int history_write_nemesis(struct history_writer *writer, bool start, const char *f, const char *value,
                          int64_t time_ns, struct error *error);
int history_writer_close(struct history_writer *writer, struct error *error);

/* A whole history as JSON lines, indexes as they stand in it (counterexamples, tests). */
int history_save(const struct history *history, const char *path, struct error *error);

/* The same in another format: FORMAT_LINES, FORMAT_EDN or FORMAT_ELLE. */
int history_export(const struct history *history, enum history_format format, const char *path,
                   struct error *error);

/* Merges histories that several processes wrote into one, ordered by time (an invocation before a completion
 * at equal times), with dense new indexes; streams, so memory does not grow with the size. Inputs must be
 * ordered themselves; torn tails are dropped. `header` as in history_writer_open. */
int history_merge(const char *const *inputs, size_t input_count, const char *output, const char *header,
                  struct error *error);

/* Whether a call of this function answers what the object holds, so that an answer of null tells something.
 */
bool function_answers(struct text function);

/* "stat /a/b -> ok file, creator 17, version 3": one line for people into `out`, NUL-terminated, truncated to
 * fit. */
void operation_print(const struct operation *operation, char *out, size_t size);
void result_print(const struct operation *operation, char *out,
                  size_t size); /* what stands behind the arrow */
/* Appends such a line for each operation, "  [1] index 6  enqueue 5 -> ok 5", and how many are left out when
 * there are more than `most`, with `more` behind that: where they are to be had. */
void history_print(const struct history *history, size_t most, const char *more, struct bytes *out);
void arguments_print(const struct arguments *arguments, char *out, size_t size);
void answer_print(enum operation_kind kind, const struct answer *answer, char *out, size_t size);
/* Appends a path or a value as these lines have them: nothing in it acts on a terminal. A value stands in
 * quotes, a path where it would be hard to read without. */
void path_print(struct bytes *out, struct text path);
void text_print(struct bytes *out, struct text text);

#endif
