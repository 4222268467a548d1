#include "base/operations/models.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define MISMATCH "\"mismatch\""
#define EMPTY "\"empty\""
#define HELD "\"held\""
#define OF_REVISIONS "\"compacted\"", "\"future-revision\""
#define OF_NAMES "\"ENOENT\"", "\"EEXIST\"", "\"EISDIR\"", "\"ENOTDIR\"", "\"ENOTEMPTY\""

#define FUNCTIONS(...) ((const struct function[]){__VA_ARGS__, {0}})

static const struct function of_queues[] = {{"enqueue", EFFECT_BLIND},
                                            {"dequeue", EFFECT_ANY, {EMPTY}, .removes = true},
                                            {"drain", EFFECT_ANY, {EMPTY}, .removes = true},
                                            {0}};
static const struct function of_locks[] = {
    {"acquire", EFFECT_ANY, {HELD}}, {"release", EFFECT_ANY, {HELD}}, {"lapse", EFFECT_ANY, {HELD}}, {0}};
static const struct function of_logs[] = {
    {"append", EFFECT_ANY}, {"poll", EFFECT_NONE}, {"trim", EFFECT_ANY}, {0}};
static const struct function of_posix[] = {[POSIX_REPLACE] = {"replace", EFFECT_ANY, {OF_NAMES}},
                                           [POSIX_LINK] = {"link", EFFECT_ANY, {OF_NAMES}},
                                           [POSIX_CREATE] = {"create", EFFECT_ANY, {OF_NAMES}},
                                           [POSIX_MKDIR] = {"mkdir", EFFECT_ANY, {OF_NAMES}},
                                           [POSIX_RENAME] = {"rename", EFFECT_ANY, {OF_NAMES}},
                                           [POSIX_UNLINK] = {"unlink", EFFECT_ANY, {OF_NAMES, "\"EPERM\""}},
                                           [POSIX_RMDIR] = {"rmdir", EFFECT_ANY, {OF_NAMES}},
                                           [POSIX_READFILE] = {"readfile", EFFECT_NONE, {OF_NAMES}},
                                           [POSIX_LSTAT] = {"lstat", EFFECT_NONE, {OF_NAMES}},
                                           [POSIX_READDIR] = {"readdir", EFFECT_NONE},
                                           {0}};

const struct model_entry model_table[MODEL_COUNT] = {
    [MODEL_REGISTER] = {"register",
                        FUNCTIONS({"read", EFFECT_NONE}, {"write", EFFECT_OVERWRITE},
                                  {"delete", EFFECT_OVERWRITE}),
                        .kind = OBJECT_REGISTER, .is_guessable = true, .runs = true, .is_register = true,
                        .final_reads = {"read"}},
    [MODEL_CAS_REGISTER] = {"cas-register",
                            FUNCTIONS({"read", EFFECT_NONE}, {"write", EFFECT_OVERWRITE},
                                      {"delete", EFFECT_OVERWRITE},
                                      {"cas", EFFECT_ANY, {MISMATCH, KEY_DOES_NOT_EXIST}}),
                            .kind = OBJECT_REGISTER, .is_guessable = true, .runs = true, .is_register = true,
                            .final_reads = {"read"}},
    /* A write is not EFFECT_OVERWRITE here, because the version still counts an overwritten change. */
    [MODEL_VERSIONED_REGISTER] = {"versioned-register",
                                  FUNCTIONS({"read", EFFECT_NONE}, {"write", EFFECT_ANY},
                                            {"cas", EFFECT_ANY, {MISMATCH}}),
                                  .kind = OBJECT_REGISTER, .has_versions = true},
    [MODEL_KEY_VALUE] = {"key-value",
                         FUNCTIONS({"get", EFFECT_NONE}, {"put", EFFECT_OVERWRITE}, {"append", EFFECT_BLIND},
                                   {"delete", EFFECT_OVERWRITE}, {"exists", EFFECT_NONE},
                                   {"cas", EFFECT_ANY, {MISMATCH, KEY_DOES_NOT_EXIST}}),
                         .kind = OBJECT_KEY, .is_guessable = true, .runs = true, .is_register = true,
                         .final_reads = {"get", "exists"}},
    [MODEL_SET] = {"set",
                   FUNCTIONS({"add", EFFECT_BLIND, .alias = BROADCAST_FUNCTION}, {"remove", EFFECT_BLIND},
                             {"contains", EFFECT_NONE}, {"read", EFFECT_NONE}),
                   .kind = OBJECT_SET, .alias = "set-full", .is_guessable = true, .runs = true,
                   .final_reads = {"read", "contains"}},
    [MODEL_QUEUE] = {"queue", of_queues, .kind = OBJECT_ITEMS, .order = ITEMS_FIFO, .alias = "fifo-queue",
                     .is_guessable = true, .runs = true, .final_reads = {"dequeue"}},
    [MODEL_UNORDERED_QUEUE] = {"unordered-queue", of_queues, .kind = OBJECT_ITEMS, .is_guessable = true,
                               .runs = true, .final_reads = {"dequeue"}},
    [MODEL_AT_LEAST_ONCE_QUEUE] = {"at-least-once-queue", of_queues, .kind = OBJECT_ITEMS, .redelivers = true,
                                   .runs = true, .final_reads = {"dequeue"}},
    [MODEL_STACK] = {"stack",
                     FUNCTIONS({"push", EFFECT_BLIND}, {"pop", EFFECT_ANY, {EMPTY}, .removes = true}),
                     .kind = OBJECT_ITEMS, .order = ITEMS_LIFO, .is_guessable = true, .runs = true,
                     .final_reads = {"pop"}},
    [MODEL_LOCK] = {"lock", of_locks, .kind = OBJECT_LOCK, .is_guessable = true, .runs = true},
    [MODEL_MUTEX] = {"mutex", of_locks, .kind = OBJECT_LOCK, .is_ownerless = true},
    [MODEL_COUNTER] = {"counter",
                       FUNCTIONS({"read", EFFECT_NONE}, {"add", EFFECT_BLIND}, {"incr", EFFECT_BLIND},
                                 {"decr", EFFECT_BLIND}),
                       .kind = OBJECT_COUNTER, .returns_numbers = true, .is_guessable = true, .runs = true,
                       .final_reads = {"read"}},
    [MODEL_VERSIONED_KEY_VALUE] = {"versioned-key-value",
                                   FUNCTIONS({"get", EFFECT_NONE}, {"put", EFFECT_ANY},
                                             {"cas", EFFECT_ANY, {MISMATCH, "\"ErrVersion\""}},
                                             {"delete", EFFECT_ANY, {MISMATCH}}),
                                   .kind = OBJECT_KEY, .returns_numbers = true, .runs = true,
                                   .final_reads = {"get"}},
    [MODEL_ETCD] = {"etcd",
                    FUNCTIONS({"range", EFFECT_NONE, {OF_REVISIONS}}, {"txn", EFFECT_ANY},
                              {"grant", EFFECT_ANY}, {"revoke", EFFECT_ANY},
                              {"compact", EFFECT_ANY, {OF_REVISIONS}}),
                    .is_one_object = true},
    [MODEL_S3] = {"s3",
                  FUNCTIONS({"get", EFFECT_NONE}, {"put", EFFECT_OVERWRITE}, {"delete", EFFECT_OVERWRITE},
                            {"cas", EFFECT_ANY, {MISMATCH}}, {"head", EFFECT_NONE}, {"list", EFFECT_NONE}),
                  .kind = OBJECT_KEY, .needs_bursts = true, .runs = true, .is_register = true,
                  .final_reads = {"get", "head"}},
    [MODEL_POSIX] = {"posix", of_posix, .kind = OBJECT_DIRECTORY, .runs = true,
                     .final_reads = {"readfile", "lstat"}},
    [MODEL_BANK] = {"bank", FUNCTIONS({"read", EFFECT_NONE}, {"transfer", EFFECT_BLIND}), .kind = OBJECT_BANK,
                    .is_guessable = true, .own_level = CONSISTENCY_BALANCES},
    [MODEL_UNIQUE_IDS] = {"unique-ids", FUNCTIONS({"generate", EFFECT_ANY}), .kind = OBJECT_IDS,
                          .spans_keys = true, .is_guessable = true, .is_one_object = true,
                          .own_level = CONSISTENCY_UNIQUE_IDS},
    [MODEL_LIST_APPEND] = {"list-append", FUNCTIONS({"txn", EFFECT_ANY}), .alias = "txn-list-append",
                           .family = TRANSACTION_FAMILY, .runs = true, .final_reads = {"txn"}},
    [MODEL_RW_REGISTER] = {"rw-register", FUNCTIONS({"txn", EFFECT_ANY}), .alias = "txn-rw-register",
                           .family = TRANSACTION_FAMILY, .runs = true, .final_reads = {"txn"}},
    [MODEL_LOG] = {"log", of_logs, .alias = "kafka", .family = LOG_FAMILY, .runs = true,
                   .final_reads = {"poll"}},
    [MODEL_AT_LEAST_ONCE_LOG] = {"at-least-once-log", of_logs, .family = LOG_FAMILY, .runs = true,
                                 .redelivers = true, .final_reads = {"poll"}},
    [MODEL_CHANGE_STREAM] = {"change-stream",
                             FUNCTIONS({"put", EFFECT_ANY}, {"poll", EFFECT_NONE}, {"trim", EFFECT_ANY},
                                       {"delete", EFFECT_ANY}),
                             .family = LOG_FAMILY, .runs = true, .has_subscriptions = true,
                             .final_reads = {"poll"}},
};

/* The first byte decides most comparisons, of which every operation causes hundreds. */
static bool is_spelled(struct text text, const char *word) {
  return word && text.size > 0 && *text.data == *word && text_equal(text, text_of(word));
}

enum model_id model_named(struct text name) {
  if (is_spelled(name, LONG_FORK_NAME))
    return MODEL_RW_REGISTER;
  enum model_id model = 0;
  while (model < MODEL_COUNT && !is_spelled(name, model_table[model].name) &&
         !is_spelled(name, model_table[model].alias))
    model++;
  return model;
}

const struct model_entry *model_traits(struct text name) {
  static const struct model_entry file_system = {.family = FILE_SYSTEM_FAMILY},
                                  other = {.family = OBJECT_FAMILY},
                                  program = {PROGRAM_MODEL_NAME, .family = OBJECT_FAMILY, .spans_keys = true};
  if (is_spelled(name, PROGRAM_MODEL_NAME))
    return &program;
  if (is_spelled(name, "fs"))
    return &file_system;
  const enum model_id model = model_named(name);
  return model < MODEL_COUNT ? &model_table[model] : &other;
}

bool model_is_chosen(const char *name) {
  const struct model_entry *model = model_traits(text_of(name));
  return model->name && !model->runs;
}

int model_function(const struct model_entry *model, struct text name) {
  for (int i = 0; model->functions && model->functions[i].name; i++)
    if (is_spelled(name, model->functions[i].name) || is_spelled(name, model->functions[i].alias))
      return i;
  return -1;
}

int function_error(const struct function *function, struct text error) {
  for (int i = 0; i < FUNCTION_ERRORS_MAX; i++)
    if (is_spelled(error, function->errors[i]))
      return i;
  return -1;
}

bool model_checks_error(const struct model_entry *model, struct text function, struct text error) {
  const int index = model_function(model, function);
  return index >= 0 && function_error(&model->functions[index], error) >= 0;
}

bool any_model_checks_error(struct text function, struct text error) {
  for (enum model_id model = 0; model < MODEL_COUNT; model++)
    if (model_checks_error(&model_table[model], function, error))
      return true;
  return false;
}

static bool is_spelled_in_any_case(struct text text, const char *word) {
  return word && text.size > 0 && tolower((unsigned char)*text.data) == tolower((unsigned char)*word) &&
         strlen(word) == text.size && strncasecmp(word, text.data, text.size) == 0;
}

bool is_model_error(struct text error) {
  for (enum model_id model = 0; model < MODEL_COUNT && error.data; model++)
    for (const struct function *known = model_table[model].functions; known->name; known++)
      for (size_t i = 0; i < FUNCTION_ERRORS_MAX; i++)
        if (model_table[model].kind != OBJECT_DIRECTORY && is_spelled_in_any_case(error, known->errors[i]))
          return true;
  return false;
}

bool function_answers(struct text function) {
  for (enum model_id model = 0; model < MODEL_COUNT; model++)
    for (const struct function *known = model_table[model].functions; known->name; known++)
      if (is_spelled_in_any_case(function, known->name))
        return known->effect == EFFECT_NONE || known->removes;
  return false;
}

struct model_names model_names(bool only_runnable) {
  struct model_names names;
  struct bytes text = {0};
  bytes_append_format(&text, "fs");
  for (const struct model_entry *model = model_table; model < model_table + MODEL_COUNT; model++) {
    if (model->runs || !only_runnable)
      bytes_append_format(&text, ", %s", model->name);
    if (model->alias && !only_runnable)
      bytes_append_format(&text, " (or %s)", model->alias);
  }
  if (!only_runnable)
    bytes_append_format(&text, ", " LONG_FORK_NAME);
  assert(text.size < sizeof names.text);
  snprintf(names.text, sizeof names.text, "%s", (const char *)text.data);
  bytes_free(&text);
  return names;
}
