/* print.c: formats operations and results as human-readable text. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "histories/lines/encode.h"
#include "histories/omissions.h"
#include "histories/transaction.h"

void text_print(struct bytes *out, struct text text) {
  struct bytes string = {0};
  encode_string(&string, text);
  bytes_append_shown(out, (const char *)string.data, string.size);
  bytes_free(&string);
}

/* A path is quoted only if it is empty or has a space, a quote or an unprintable character. */
void path_print(struct bytes *out, struct text path) {
  bool plain = path.size > 0 && is_printable(path.data, path.size);
  for (size_t i = 0; i < path.size; i++)
    plain &= path.data[i] != ' ' && path.data[i] != '"';
  if (plain)
    bytes_append(out, path.data, path.size);
  else
    text_print(out, path);
}

static void print_json(struct bytes *out, const char *before, struct text value) {
  if (!value.data)
    return;
  bytes_append(out, before, strlen(before));
  bytes_append_shown(out, value.data, value.size);
}

/* Returns false, and prints nothing, unless `value` is all or a part of `whole`. */
static bool print_part(struct bytes *out, const char *before, struct text value, struct text whole) {
  struct bytes marked = {0};
  const bool is_part = omissions_mark(&marked, value, whole);
  if (is_part)
    print_json(out, before, text_of_bytes(&marked));
  bytes_free(&marked);
  return is_part;
}

static void print_arguments(struct bytes *out, const struct arguments *arguments) {
  if (arguments->kind == OPERATION_CALL) { /* For example: cas [1,2] on "x" */
    bytes_append_shown(out, arguments->function.data, arguments->function.size);
    print_json(out, " ", arguments->value);
    print_json(out, " on ", arguments->key);
    return;
  }
  bytes_append_format(out, "%s ", operation_name(arguments->kind));
  if (arguments->kind == OPERATION_BATCH) {
    bytes_append_format(out, "[");
    for (size_t i = 0; i < arguments->item_count; i++) {
      bytes_append_format(out, i ? "; " : "");
      print_arguments(out, &arguments->items[i]);
    }
    bytes_append_format(out, "]");
    return;
  }
  if (arguments->kind == OPERATION_COMMIT_BLOCK) {
    bytes_append_format(out, "%" PRIu64 " length %" PRIu64, arguments->block, arguments->length);
    return;
  }
  path_print(out, arguments->path);
  if (operation_describe(arguments->kind)->required & HAS_DESTINATION) {
    bytes_append_format(out, " to ");
    path_print(out, arguments->destination);
  }
  if (arguments->kind == OPERATION_SET) {
    bytes_append_format(out, " to ");
    text_print(out, arguments->value);
  }
  if (arguments->has_if_version)
    bytes_append_format(out, " if version %" PRIu64, arguments->if_version);
  if (arguments->kind == OPERATION_COMPLETE)
    bytes_append_format(out, " length %" PRIu64, arguments->length);
  bytes_append_format(out, "%s%s%s%s", arguments->parents ? " with parents" : "",
                      arguments->exist_ok ? " if missing" : "", arguments->overwrite ? " overwriting" : "",
                      arguments->recursive ? " recursively" : "");
}

static void print_entries(struct bytes *out, const struct answer *answer) {
  bytes_append_format(out, "[");
  for (size_t i = 0; i < answer->entry_count; i++) {
    const struct list_entry *entry = &answer->entries[i];
    bytes_append_format(out, i ? ", " : "");
    path_print(out, entry->name);
    if (entry->has_kind)
      bytes_append_format(out, "%s", entry->kind == INODE_DIRECTORY ? "/" : "");
    if (entry->has_creator)
      bytes_append_format(out, " by %" PRIu64, entry->creator);
  }
  bytes_append_format(out, "]");
}

static void print_blocks(struct bytes *out, const struct answer *answer) {
  bytes_append_format(out, "[");
  for (size_t i = 0; i < answer->block_entry_count; i++) {
    const struct block_entry *block = &answer->blocks[i];
    bytes_append_format(out, "%s%" PRIu64, i ? ", " : "", block->block);
    if (block->committed)
      bytes_append_format(out, " length %" PRIu64, block->length);
    else
      bytes_append_format(out, " uncommitted");
  }
  bytes_append_format(out, "]");
}

/* Appends the separator before a detail of a result: a space before the first, and a comma before the
 * others. */
static void separate(struct bytes *out, bool *first) {
  bytes_append_format(out, *first ? " " : ", ");
  *first = false;
}

static void print_number(struct bytes *out, bool *first, const char *name, uint64_t value) {
  separate(out, first);
  bytes_append_format(out, "%s %" PRIu64, name, value);
}

static void print_answer(struct bytes *out, const struct answer *answer);

static void print_lists(struct bytes *out, bool *first, const struct answer *answer) {
  if (answer->seen & SEEN_ENTRIES) {
    separate(out, first);
    print_entries(out, answer);
  }
  if (answer->seen & SEEN_BLOCKS) {
    separate(out, first);
    print_blocks(out, answer);
  }
  if (answer->seen & SEEN_ANSWERS) {
    separate(out, first);
    bytes_append_format(out, "[");
    for (size_t i = 0; i < answer->item_count; i++) {
      bytes_append_format(out, i ? "; " : "");
      print_answer(out, &answer->items[i]);
    }
    bytes_append_format(out, "]");
  }
}

static void print_members(struct bytes *out, const struct answer *answer) {
  const unsigned seen = answer->seen;
  bool first = true;
  if (seen & SEEN_KIND) {
    separate(out, &first);
    bytes_append_format(out, "%s", answer->inode_kind == INODE_FILE ? "file" : "directory");
  }
  if (seen & SEEN_CREATOR)
    print_number(out, &first, "creator", answer->creator);
  if (seen & SEEN_VERSION)
    print_number(out, &first, "version", answer->version);
  if (seen & SEEN_VALUE) {
    separate(out, &first);
    bytes_append_format(out, "value ");
    text_print(out, answer->value);
  }
  if (seen & SEEN_COMPLETED && answer->completed) {
    separate(out, &first);
    bytes_append_format(out, "completed");
  }
  if (seen & SEEN_LENGTH && (answer->length || answer->completed))
    print_number(out, &first, "length", answer->length);
  if (seen & SEEN_BLOCK_COUNT && answer->block_count)
    print_number(out, &first, "blocks", answer->block_count);
  if (seen & SEEN_CHILD_COUNT && answer->child_count)
    print_number(out, &first, "children", answer->child_count);
  if (seen & SEEN_EXISTS) {
    separate(out, &first);
    bytes_append_format(out, "%s", answer->exists ? "true" : "false");
  }
  if (seen & SEEN_BLOCK)
    print_number(out, &first, "block", answer->block);
  if (seen & SEEN_AT)
    print_number(out, &first, "at", answer->at);
  print_lists(out, &first, answer);
}

static void print_answer(struct bytes *out, const struct answer *answer) {
  bytes_append_format(out, "%s", answer_name(answer->code));
  print_members(out, answer);
}

/* Copies the text to `out` and frees it. */
static void copy_out(struct bytes *text, char *out, size_t size) {
  text_copy(out, size, text_of_bytes(text));
  bytes_free(text);
}

void arguments_print(const struct arguments *arguments, char *out, size_t size) {
  struct bytes text = {0};
  print_arguments(&text, arguments);
  copy_out(&text, out, size);
}

void answer_print(enum operation_kind kind, const struct answer *answer, char *out, size_t size) {
  (void)kind; /* The members that are present determine the output. */
  struct bytes text = {0};
  print_answer(&text, answer);
  copy_out(&text, out, size);
}

/* Appends a call's result, such as: ok 5, ok null, fail "mismatch". */
/* `original` is the call in the whole history, or NULL. */
static void print_call_result(struct bytes *out, const struct operation *call,
                              const struct operation *original) {
  static const char *const outcomes[] = {
      [OUTCOME_OK] = "ok", [OUTCOME_FAIL] = "fail", [OUTCOME_INFO] = "unknown"};
  bytes_append_format(out, "%s", outcomes[call->outcome]);
  if (!original || !print_part(out, " ", operation_output(call), operation_output(original)))
    print_json(out, " ", operation_output(call));
  if (call->outcome == OUTCOME_OK && !operation_output(call).data && call_answers(call->arguments))
    bytes_append_format(out, " null");
}

static void print_result(struct bytes *out, const struct operation *operation) {
  if (operation->arguments->kind == OPERATION_CALL) {
    print_call_result(out, operation, NULL);
    return;
  }
  if (operation->outcome == OUTCOME_FAIL)
    bytes_append_format(out, "fail ");
  if (operation->outcome != OUTCOME_INFO)
    print_answer(out, operation->answer);
  else if (operation->complete_event == NO_EVENT || operation->answer->code == ANSWER_OTHER)
    bytes_append_format(out, "unknown");
  else
    bytes_append_format(out, "unknown (%s)", answer_name(operation->answer->code));
}

void result_print(const struct operation *operation, char *out, size_t size) {
  struct bytes text = {0};
  print_result(&text, operation);
  copy_out(&text, out, size);
}

/* Prints what a step has read. `*next` is the first step of `whole` that it can be a part of. */
static void print_read(struct bytes *out, const struct transaction_step *step,
                       const struct transaction *whole, size_t *next) {
  while (step->value.data && *next < whole->count) {
    const struct transaction_step *original = &whole->steps[(*next)++];
    if (!original->is_write && text_equal(original->key, step->key) &&
        print_part(out, " = ", step->value, original->value))
      return;
  }
  print_json(out, " = ", step->value.data ? step->value : text_of("null"));
}

/* Appends a transaction, such as: read 7 = [1,2]; append 3 to 7 -> ok. Returns false for any other operation.
 */
static bool print_transaction(struct bytes *out, const struct operation *operation,
                              const struct operation *original) {
  struct transaction transaction = {0}, whole = {0};
  size_t next = 0;
  const bool is_one = operation->arguments->kind == OPERATION_CALL &&
                      is_transaction(operation_input(operation)) &&
                      transaction_read(operation, &transaction, NULL) == 0;
  if (is_one && original && transaction_read(original, &whole, NULL) != 0)
    whole.count = 0;
  for (size_t i = 0; is_one && i < transaction.count; i++) {
    const struct transaction_step *step = &transaction.steps[i];
    bytes_append_format(out, "%s", i > 0 ? "; " : "");
    if (step->is_write)
      print_json(out, step->replaces ? "write " : "append ", step->value);
    print_json(out, step->is_write ? " to " : "read ", step->key);
    if (!step->is_write && operation->outcome == OUTCOME_OK)
      print_read(out, step, &whole, &next);
  }
  if (is_one)
    bytes_append_format(out, " -> %s", operation->outcome == OUTCOME_OK ? "ok" : "");
  if (is_one && operation->outcome != OUTCOME_OK)
    print_call_result(out, operation, NULL);
  free(whole.steps);
  free(transaction.steps);
  return is_one;
}

static int compare_indexes(const void *index, const void *operation) {
  return COMPARE(*(const uint64_t *)index, ((const struct operation *)operation)->invoke_index);
}

const struct operation *history_original_of(const struct history *history,
                                            const struct operation *operation) {
  if (!history || history->count == 0)
    return NULL;
  const struct operation *found = bsearch(&operation->invoke_index, history->operations, history->count,
                                          sizeof *history->operations, compare_indexes);
  for (size_t i = 0; !found && i < history->count; i++) /* indexes in other formats may be unsorted */
    if (history->operations[i].invoke_index == operation->invoke_index)
      found = &history->operations[i];
  return found;
}

void operation_print_part(const struct operation *operation, const struct history *whole, char *out,
                          size_t size) {
  struct bytes text = {0};
  const struct arguments arguments = operation_arguments(operation);
  const bool is_call = arguments.kind == OPERATION_CALL;
  const struct operation *original = is_call ? history_original_of(whole, operation) : NULL;
  if (original &&
      original->arguments->kind != OPERATION_CALL) /* The files of a run may not belong together. */
    original = NULL;
  if (!print_transaction(&text, operation, original)) {
    print_arguments(&text, &arguments);
    bytes_append_format(&text, " -> ");
    if (is_call)
      print_call_result(&text, operation, original);
    else
      print_result(&text, operation);
  }
  copy_out(&text, out, size);
}

void operation_print(const struct operation *operation, char *out, size_t size) {
  operation_print_part(operation, NULL, out, size);
}

struct operation_label operation_label(bool is_transaction, size_t position) {
  struct operation_label label;
  snprintf(label.text, sizeof label.text, is_transaction ? "T%zu" : "[%zu]", position + 1);
  return label;
}

struct operation_label history_label(const struct history *counterexample, size_t position) {
  return operation_label(family_of(model_traits(counterexample->model))->has_steps, position);
}

void history_print(const struct history *history, size_t most, const char *more, struct bytes *out) {
  for (size_t i = 0; i < history->count && i < most; i++) {
    char text[600];
    operation_print(&history->operations[i], text, sizeof text);
    bytes_append_format(out, "  %s index %" PRIu64 "  %s\n", history_label(history, i).text,
                        history->operations[i].invoke_index, text);
  }
  if (history->count > most)
    bytes_append_format(out, "  … and %zu more%s\n", history->count - most, more);
}

void excerpt_copy(struct text text, char *out, size_t size) {
  struct bytes escaped = {0};
  bytes_reserve(&escaped, 1);
  bytes_append_shown(&escaped, text.data, text.size < 2 * size ? text.size : 2 * size);
  copy_out(&escaped, out, size);
}

struct excerpt excerpt_of(struct text text) {
  struct excerpt excerpt = {"null"};
  if (text.data)
    excerpt_copy(text, excerpt.text, sizeof excerpt.text);
  return excerpt;
}
