/* model.c: chooses the model of a history, and explains why none fits. */
#include <inttypes.h>

#include "histories/jscan.h"
#include "histories/meaning/internal.h"

/* ---- Unsupported workloads ---- */

enum workload { TRANSACTIONS, MULTI_REGISTER, LISTS, COMMENTS, WORKLOAD_COUNT };

static const struct {
  const char *what, *instead;
  const char *models;    /* Model names in other tools, each between spaces */
  const char *functions; /* Functions that only this workload has */
} unsupported[WORKLOAD_COUNT] = {
    [TRANSACTIONS] =
        {"transactions in an unknown form",
         "record lists of steps such as [[\"r\", key, value], [\"w\", key, value]] (--model rw-register or list-append)",
         " txn ", " txn "},
    [MULTI_REGISTER] =
        {"accesses to several registers at once",
         "Knossos checks them (its model multi-register); for one key per operation, pass flags such as --member value.k=key",
         " multi-register ", " "},
    [LISTS] = {"appends to lists",
               "record them as transactions such as [[\"append\", key, element]] (--model list-append)",
               " append ", " "},
    [COMMENTS] = {"inserts that are read together", "elle-cli checks them (--model comments, sequential)",
                  " comments sequential ", " "},
};

/* Returns the unsupported workload that an operation belongs to, or WORKLOAD_COUNT if there is none. Its
 * function alone need be considered only once. */
static enum workload workload_of(const struct operation *operation, bool is_new_function) {
  const struct text argument = operation_input(operation);
  if (argument.data && *argument.data == '{' && is_called(operation, "read"))
    return MULTI_REGISTER;
  enum workload workload = is_new_function ? 0 : WORKLOAD_COUNT;
  while (workload < WORKLOAD_COUNT &&
         !has_word(unsupported[workload].functions, operation->arguments->function))
    workload++;
  return workload;
}

static int refuse(enum workload workload, const char *place, struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "%sthese operations are %s, which no model supports; %s", place,
                   unsupported[workload].what, unsupported[workload].instead);
}

/* ---- Workloads that are not meant to be linearizable ---- */

static const struct relaxed_workload {
  const char *names;    /* As for has_word() */
  const char *function; /* It identifies the workload too; may be NULL */
  enum model_id model;
  enum consistency_level level;
} relaxed[] = {
    {" broadcast g-set ", BROADCAST_FUNCTION, MODEL_SET, CONSISTENCY_EVENTUAL},
    {" g-counter pn-counter ", NULL, MODEL_COUNTER, CONSISTENCY_EVENTUAL},
    {" bank ", "transfer", MODEL_BANK, CONSISTENCY_BALANCES},
    {" unique-ids ", "generate", MODEL_UNIQUE_IDS, CONSISTENCY_UNIQUE_IDS},
    {" " LONG_FORK_NAME " ", NULL, MODEL_RW_REGISTER,
     CONSISTENCY_OF_TRANSACTIONS + ISOLATION_SNAPSHOT *TRANSACTION_ORDERS},
};

struct history history_as_intended(const struct history *history) {
  struct history intended = *history;
  enum consistency_level *level = &intended.conventions.consistency.level;
  size_t write = 0; /* These workloads have one function besides read. */
  while (write < history->count && history->operations[write].arguments->kind == OPERATION_CALL &&
         is_called(&history->operations[write], "read"))
    write++;
  for (const struct relaxed_workload *workload = relaxed; workload < relaxed + ARRAY_SIZE(relaxed);
       workload++) {
    const bool is_named = has_word(workload->names, history->model),
               may_fit = !history->model.data || model_named(history->model) == workload->model;
    if (is_named)
      intended.model = text_of(model_table[workload->model].name);
    if (is_named || (may_fit && workload->function && write < history->count &&
                     is_called(&history->operations[write], workload->function)))
      *level = *level ?: workload->level;
  }
  return intended;
}

/* ---- What the operations show ---- */

struct clues {
  bool only_reads, reads, reads_objects, reads_numbers, adds, appends;
  /* The first operation of each function. The list stops when it is longer than that of any model. */
  const struct operation *first_uses[MODEL_FUNCTIONS_MAX + 1];
  size_t function_count;
};

static struct text function_at(const struct clues *clues, size_t i) {
  assert(i < clues->function_count);
  return clues->first_uses[i]->arguments->function;
}

static bool is_number(struct text json) {
  return *json.data == '-' || (*json.data >= '0' && *json.data <= '9');
}

/* Returns the result of a successful read, and an absent text for any other operation. */
static struct text read_result(const struct operation *operation) {
  return operation->outcome == OUTCOME_OK && is_called(operation, "read") ? operation_output(operation)
                                                                          : (struct text){0};
}

/* Returns true if the function of the operation was not yet listed. */
static bool add_clues(struct clues *clues, const struct operation *operation) {
  const struct text result = read_result(operation);
  if (result.data) {
    clues->reads_objects |= *result.data == '{';
    clues->reads_numbers |= is_number(result);
  }
  for (size_t i = 0; i < clues->function_count; i++)
    if (text_equal(function_at(clues, i), operation->arguments->function))
      return false;
  if (clues->function_count < ARRAY_SIZE(clues->first_uses))
    clues->first_uses[clues->function_count++] = operation;
  clues->only_reads &= is_called(operation, "read");
  clues->reads |= is_called(operation, "read");
  clues->adds |= is_called(operation, "add");
  clues->appends |= is_called(operation, "append");
  return true;
}

/* Refuses a workload that no model supports, even if a model has its functions. */
static int find_clues(const struct history *history, struct clues *clues, struct error *error) {
  enum workload workload = WORKLOAD_COUNT;
  char place[40] = "";
  *clues = (struct clues){.only_reads = true};
  for (size_t i = 0; i < history->count; i++) {
    const bool is_new = add_clues(clues, &history->operations[i]);
    if (workload != WORKLOAD_COUNT)
      continue;
    workload = workload_of(&history->operations[i], is_new);
    if (workload != WORKLOAD_COUNT)
      snprintf(place, sizeof place, "index %" PRIu64 ": ", history->operations[i].invoke_index);
  }
  if (workload != WORKLOAD_COUNT)
    return refuse(workload, place, error);
  if (clues->only_reads && clues->reads_objects)
    return error_set(
        error, ERR_BAD_INPUT,
        "the history has only reads of objects; pass --model bank if they are balances, or --model register");
  return clues->appends && clues->reads ? refuse(LISTS, "", error) : 0;
}

static bool has_all_functions(const struct model_entry *model, const struct clues *clues) {
  for (size_t i = 0; i < clues->function_count; i++)
    if (model_function(model, function_at(clues, i)) < 0)
      return false;
  return true;
}

/* ---- Explaining why no model fits ---- */

static void append_names(struct bytes *out, const struct function *functions) {
  for (; functions->name; functions++)
    bytes_append_format(out, "%s%s", functions[0].name, functions[1].name ? ", " : "");
}

int meaning_refuse_function(const struct model_entry *model, const struct operation *operation,
                            struct error *error) {
  struct bytes known = {0};
  append_names(&known, model->functions);
  bytes_append_u8(&known, 0);
  const int result = error_set(
      error, ERR_BAD_INPUT,
      "index %" PRIu64
      ": the model %s has no function \"%s\"; its functions are %s; --function NAME=F reads a name as one of them",
      operation->invoke_index, model->name, shortened(operation->arguments->function.data, 40),
      (const char *)known.data);
  bytes_free(&known);
  return result;
}

static bool is_known(struct text function) {
  for (const struct model_entry *model = model_table; model < model_table + OBJECT_MODEL_COUNT; model++)
    if (model->is_guessable && model_function(model, function) >= 0)
      return true;
  return false;
}

/* Returns the flags that give all functions of the history the model's names. They are empty if a function
 * has no synonym in the model. */
static struct bytes renames_for(const struct model_entry *model, const struct clues *clues) {
  struct bytes flags = {0};
  for (size_t i = 0; i < clues->function_count; i++) {
    const struct text name = function_at(clues, i);
    if (model_function(model, name) >= 0)
      continue;
    const struct function *function = model->functions;
    while (function->name &&
           !has_word(function_forms[function_named(text_of(function->name))].synonyms, name))
      function++;
    if (!function->name) {
      bytes_free(&flags);
      break;
    }
    bytes_append_format(&flags, " --function %s=%s", name.data, function->name);
  }
  return flags;
}

/* Suggests the shortest renaming that fits a model, or else lists the models. */
static void append_remedy(struct bytes *out, const struct clues *clues) {
  struct bytes best = {0};
  const char *name = NULL;
  for (const struct model_entry *model = model_table; model < model_table + OBJECT_MODEL_COUNT; model++) {
    struct bytes flags = renames_for(model, clues);
    if (flags.size > 0 && (!name || flags.size < best.size)) {
      bytes_free(&best);
      best = flags;
      name = model->name;
    } else {
      bytes_free(&flags);
    }
  }
  if (name) {
    bytes_append_format(out, "; for the model %s, pass%s", name, (const char *)best.data);
    bytes_free(&best);
    return;
  }
  bytes_append_format(out, "; the models are ");
  for (const struct model_entry *model = model_table; model < model_table + OBJECT_MODEL_COUNT; model++) {
    if (!model->is_guessable || (model > model_table && model->functions == model[-1].functions))
      continue;
    bytes_append_format(out, "%s%s (", model == model_table ? "" : ", ", model->name);
    append_names(out, model->functions);
    bytes_append_format(out, ")");
  }
  bytes_append_format(out, " and their variants; --function NAME=F renames a function, and NAME=" NAME_IGNORED
                           " drops it; --model-command runs a model of your own");
}

/* Reports that no model has the functions 0 to `last` of the clues. */
static int no_model(const struct history *history, const struct clues *clues, size_t last,
                    struct error *error) {
  const struct operation *operation = clues->first_uses[last];
  for (const struct model_entry *model = model_table; model < model_table + OBJECT_MODEL_COUNT; model++)
    if (model->runs && has_all_functions(model, clues))
      return error_set(
          error, ERR_BAD_INPUT,
          "index %" PRIu64
          ": only the model %s has the function \"%s\", and it is never guessed; pass --model %s",
          operation->invoke_index, model->name, operation->arguments->function.data, model->name);
  struct bytes what = {0};
  for (size_t i = 0; i < history->count && what.size == 0; i++)
    if (!is_known(history->operations[i].arguments->function)) {
      operation = &history->operations[i];
      bytes_append_format(&what, "no model has the function \"%s\"",
                          shortened(operation->arguments->function.data, 40));
    }
  if (what.size == 0) {
    bytes_append_format(&what, "no model has all of ");
    for (size_t i = 0; i <= last; i++) {
      const char *separator = i == last ? " and " : ", ";
      bytes_append_format(&what, "%s\"%s\"", i == 0 ? "" : separator, function_at(clues, i).data);
    }
  }
  append_remedy(&what, clues);
  bytes_append_u8(&what, 0);
  const int result = error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s", operation->invoke_index,
                               (const char *)what.data);
  bytes_free(&what);
  return result;
}

/* ---- Counter or set: both have add and read ---- */

bool reads_keyed_totals(const struct history *history, bool allows_bare) {
  bool has_total = false;
  for (size_t i = 0; i < history->count && history->keys != KEYS_NONE; i++) {
    const struct operation *operation = &history->operations[i];
    struct text key = operation_input(operation), value, read_key;
    const bool is_pair = split_pair(key, &key, &value);
    if ((!is_pair && !(allows_bare && is_called(operation, "read"))) ||
        (allows_bare && operation->arguments->key.data))
      return false;
    if (!read_result(operation).data)
      continue;
    const bool names_key = is_pair || jscan_items(key, &key, 1) > 0 || !spells_null(key);
    if (!split_pair(read_result(operation), &read_key, &value) ||
        (names_key && !canonical_equal(key, read_key)) || *value.data == '[')
      return false;
    has_total |= (allows_bare ? is_number(value) : !spells_null(value)) &&
                 (names_key || history->keys == KEYS_IN_VALUES);
  }
  return has_total;
}

/* Returns true if each [key, total] may also be a set without its key, because both items were added to that
 * key. */
static bool may_list_elements(const struct history *history) {
  const struct operation *end = history->operations + history->count;
  struct value_set adds = {0}, own_keys = {0};
  struct text key, value;
  bool may = true;
  for (const struct operation *at = history->operations; at < end; at++)
    if (is_called(at, "add") && split_pair(operation_input(at), &key, &value)) {
      if (canonical_equal(key, value))
        value_set_add(&own_keys, key);
      else
        value_set_add(&adds, operation_input(at));
    }
  for (const struct operation *at = history->operations; at < end && may; at++)
    if (split_pair(read_result(at), &key, &value) && !spells_null(value))
      may = value_set_has(&own_keys, key) && value_set_has(&adds, read_result(at));
  value_set_free(&own_keys);
  value_set_free(&adds);
  return may;
}

static bool adds_integers(const struct history *history) {
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    struct text key, value;
    if (is_called(at, "add") && split_pair(operation_input(at), &key, &value)) {
      struct jscan json = jscan_make(value.data, value.size);
      if (!jscan_signed(&json, &(int64_t){0}))
        return false;
    }
  }
  return true;
}

static void guess_counter_or_set(const struct history *history, const struct clues *clues,
                                 struct meaning *meaning) {
  const struct model_entry *counter = &model_table[MODEL_COUNTER], *set = &model_table[MODEL_SET];
  if (clues->reads_numbers) {
    meaning->model = counter;
    return;
  }
  const bool has_pairs = reads_keyed_totals(history, false);
  if (!has_pairs && !reads_keyed_totals(history, true))
    return;
  const bool may_be_set = has_all_functions(set, clues) && may_list_elements(history);
  if ((may_be_set || !has_pairs) && !(has_all_functions(counter, clues) && adds_integers(history)))
    return;
  meaning->may_be_set = may_be_set;
  meaning->model = counter;
}

/* ---- Choosing ---- */

/* A queue with a drain is taken to be unordered, as in Jepsen. */
static bool suggests_model(const struct model_entry *model, struct text function) {
  return model->is_guessable && model_function(model, function) >= 0 &&
         !(model->order == ITEMS_FIFO && function_named(function) == FUNCTION_DRAIN);
}

static int guess_model(const struct history *history, struct meaning *meaning, struct error *error) {
  struct clues clues;
  const int status = find_clues(history, &clues, error);
  size_t furthest = 0;
  for (enum model_id id = 0; id < OBJECT_MODEL_COUNT && !meaning->model; id++) {
    size_t i = 0;
    while (i < clues.function_count && suggests_model(&model_table[id], function_at(&clues, i)))
      i++;
    if (i == clues.function_count)
      meaning->model = &model_table[id];
    furthest = i > furthest ? i : furthest;
  }
  const enum consistency_level level = history->conventions.consistency.level;
  if (clues.only_reads && level == CONSISTENCY_EVENTUAL)
    meaning->model = &model_table[clues.reads_numbers ? MODEL_COUNTER : MODEL_SET];
  if (clues.adds)
    guess_counter_or_set(history, &clues, meaning);
  if (level == CONSISTENCY_BOUNDS && has_all_functions(&model_table[MODEL_COUNTER], &clues))
    meaning->model = &model_table[MODEL_COUNTER];
  return status != 0 || meaning->model ? status : no_model(history, &clues, furthest, error);
}

int settle_model(const struct history *history, struct meaning *meaning, struct error *error) {
  if (!history->model.data)
    return guess_model(history, meaning, error);
  const enum model_id named = model_named(history->model);
  if (named < OBJECT_MODEL_COUNT) {
    meaning->model = &model_table[named];
    return 0;
  }
  if (model_is_program(history->model))
    return error_set(error, ERR_BAD_INPUT,
                     "this history needs a model of your own; pass its program with --model-command");
  for (enum workload workload = 0; workload < WORKLOAD_COUNT; workload++)
    if (has_word(unsupported[workload].models, history->model))
      return refuse(workload, "", error);
  return error_set(error, ERR_BAD_INPUT, "unknown model \"%s\"; the models are %s",
                   shortened(history->model.data, 40), model_names(false).text);
}
