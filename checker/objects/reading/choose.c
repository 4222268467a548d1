#include "checker/objects/reading/choose.h"

#include <inttypes.h>
#include <stdlib.h>

#include "checker/checker.h"
#include "checker/objects/recognise.h"

const struct object_model *const object_models[OBJECT_MODEL_COUNT] = {
    [MODEL_REGISTER] = &register_model,
    [MODEL_CAS_REGISTER] = &cas_register_model,
    [MODEL_VERSIONED_REGISTER] = &versioned_register_model,
    [MODEL_KEY_VALUE] = &key_value_model,
    [MODEL_SET] = &set_model,
    [MODEL_QUEUE] = &queue_model,
    [MODEL_UNORDERED_QUEUE] = &unordered_queue_model,
    [MODEL_AT_LEAST_ONCE_QUEUE] = &at_least_once_queue_model,
    [MODEL_STACK] = &stack_model,
    [MODEL_LOCK] = &lock_model,
    [MODEL_MUTEX] = &mutex_model,
    [MODEL_COUNTER] = &counter_model,
    [MODEL_VERSIONED_KEY_VALUE] = &versioned_key_value_model,
    [MODEL_ETCD] = &etcd_model,
    [MODEL_S3] = &s3_model,
    [MODEL_POSIX] = &posix_model,
};

static bool suggests_model(const struct object_model *model, struct text name) {
  const int function = model_function(model->entry, name);
  return model->entry->is_guessable && function >= 0 &&
         !(model->drain_is_odd && function == (int)model->drain);
}

static void append_names(struct bytes *out, const struct function *functions) {
  for (; functions->name; functions++)
    bytes_append_format(out, "%s%s", functions[0].name, functions[1].name ? ", " : "");
}

int reject_function(const struct object_model *model, const struct operation *operation,
                    struct error *error) {
  struct bytes known = {0};
  append_names(&known, model->entry->functions);
  bytes_append_u8(&known, 0);
  const int result = error_set(
      error, ERR_BAD_INPUT,
      "index %" PRIu64
      ": the model %s has no function \"%.40s\"; its functions are %s; --function NAME=F reads a name as one of them",
      operation->invoke_index, model->entry->name, operation->arguments->function.data,
      (const char *)known.data);
  bytes_free(&known);
  return result;
}

static bool is_known(struct text function) {
  for (const struct object_model *const *model = object_models; model < object_models + OBJECT_MODEL_COUNT;
       model++)
    if ((*model)->entry->is_guessable && model_function((*model)->entry, function) >= 0)
      return true;
  return false;
}

/* Appends the distinct function names of the operations 0 to `count`, inclusive, as in: "enqueue", "dequeue"
 * and "push". */
static void append_function_names(struct bytes *out, const struct history *history, size_t count) {
  for (size_t i = 0; i <= count; i++) {
    const struct text function = history->operations[i].arguments->function;
    size_t first = 0;
    while (!text_equal(history->operations[first].arguments->function, function))
      first++;
    const char *separator = i == count ? " and " : ", ";
    if (first == i)
      bytes_append_format(out, "%s\"%s\"", i == 0 ? "" : separator, function.data);
  }
}

/* Returns the flags that give all functions of the history the model's names. They are empty if a function
 * has no synonym in the model. */
static struct bytes renames_for(const struct object_model *model, const struct history *history) {
  struct bytes flags = {0};
  struct text_table seen = {0};
  for (size_t i = 0; i < history->count; i++) {
    const struct text name = history->operations[i].arguments->function;
    const uint32_t count = seen.count;
    if (text_table_add(&seen, name) < count || model_function(model->entry, name) >= 0)
      continue;
    const struct function *function = model->entry->functions;
    while (function->name &&
           !has_word(function_forms[function_named(text_of(function->name))].synonyms, name))
      function++;
    if (!function->name) {
      bytes_free(&flags);
      break;
    }
    bytes_append_format(&flags, " --function %s=%s", name.data, function->name);
  }
  text_table_free(&seen);
  return flags;
}

/* Suggests the shortest renaming that fits a model, or else lists the models. */
static void append_remedy(struct bytes *out, const struct history *history) {
  struct bytes best = {0};
  const char *name = NULL;
  for (const struct object_model *const *model = object_models; model < object_models + OBJECT_MODEL_COUNT;
       model++) {
    struct bytes flags = renames_for(*model, history);
    if (flags.size > 0 && (!name || flags.size < best.size)) {
      bytes_free(&best);
      best = flags;
      name = (*model)->entry->name;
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
  for (const struct object_model *const *model = object_models; model < object_models + OBJECT_MODEL_COUNT;
       model++) {
    if (!(*model)->entry->is_guessable || *model == &unordered_queue_model)
      continue;
    bytes_append_format(out, "%s%s (", model == object_models ? "" : ", ", (*model)->entry->name);
    append_names(out, (*model)->entry->functions);
    bytes_append_format(out, ")");
  }
  bytes_append_format(out, " and their variants; --function NAME=F renames a function, and NAME=" NAME_IGNORED
                           " drops it; --model-command runs a model of your own");
}

static bool has_all_functions(const struct model_entry *model, const struct history *history) {
  for (size_t i = 0; i < history->count; i++)
    if (model_function(model, history->operations[i].arguments->function) < 0)
      return false;
  return true;
}

/* Reports that no model has all functions of the operations 0 to `count`, inclusive. */
static int no_model(const struct history *history, size_t count, struct error *error) {
  const struct operation *operation = &history->operations[count];
  for (const struct model_entry *model = model_table; model < model_table + OBJECT_MODEL_COUNT; model++)
    if (model->runs && has_all_functions(model, history))
      return error_set(
          error, ERR_BAD_INPUT,
          "index %" PRIu64
          ": only the model %s has the function \"%s\", and it is never guessed; pass --model %s",
          operation->invoke_index, model->name, operation->arguments->function.data, model->name);
  struct bytes what = {0};
  for (size_t i = 0; i < history->count && what.size == 0; i++)
    if (!is_known(history->operations[i].arguments->function)) {
      operation = &history->operations[i];
      bytes_append_format(&what, "no model has the function \"%.40s\"", operation->arguments->function.data);
    }
  if (what.size == 0) {
    bytes_append_format(&what, "no model has all of ");
    append_function_names(&what, history, count);
  }
  append_remedy(&what, history);
  bytes_append_u8(&what, 0);
  const int result = error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s", operation->invoke_index,
                               (const char *)what.data);
  bytes_free(&what);
  return result;
}

static int guess_model(const struct history *history, const struct traits *traits,
                       const struct object_model **model, struct error *error) {
  if (reads_totals(history, traits)) {
    *model = &counter_model;
    return 0;
  }
  size_t furthest = 0;
  for (const struct object_model *const *known = object_models; known < object_models + OBJECT_MODEL_COUNT;
       known++) {
    size_t i = 0;
    while (i < traits->function_count &&
           suggests_model(*known, history->operations[traits->first_uses[i]].arguments->function))
      i++;
    *model = *known;
    if (i == traits->function_count)
      return 0;
    furthest = i > furthest ? i : furthest;
  }
  return no_model(history, traits->first_uses[furthest], error);
}

int choose_model(const struct history *history, const struct object_model **model, struct error *error) {
  if (text_equal(history->model, text_of(PROGRAM_MODEL_NAME)))
    return error_set(error, ERR_BAD_INPUT,
                     "this history needs a model of your own; pass its program with --model-command");
  if (history->model.data) {
    const enum model_id named = model_named(history->model);
    *model = named < OBJECT_MODEL_COUNT ? object_models[named] : NULL;
    const int result = *model ? 0 : reject_unsupported_model(history->model, error);
    return *model || result != 0
               ? result
               : error_set(error, ERR_BAD_INPUT, "unknown model \"%.40s\"; the models are %s",
                           history->model.data, model_names(false).text);
  }
  struct traits traits;
  const int result = traits_find(history, &traits, error) ?: guess_model(history, &traits, model, error);
  free(traits.first_uses);
  return result;
}
