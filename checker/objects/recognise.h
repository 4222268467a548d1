/* recognise.h: infers from the values of a history which object each call refers to, which format the values
 * have, and whether the workload is one that no model supports. */
#ifndef ASSAY_CHECKER_OBJECTS_RECOGNISE_H
#define ASSAY_CHECKER_OBJECTS_RECOGNISE_H

#include "checker/objects/model.h"

/* The format of a history's values. */
struct form {
  bool keys_in_values; /* Each value is [key, value], as with Jepsen's independent objects */
  bool versioned;      /* Each value (after the key) is [version, value], as in Jepsen's etcd tests */
};

/* Determines the format from the history's `keys` setting or from all of its values. Returns ERR_BAD_INPUT if
 * the values are ambiguous. */
int recognise_form(const struct history *history, const struct object_model *model, struct atoms *atoms,
                   struct form *form, struct error *error);

/* The key, argument and result of an operation. The key and the version are split off the argument. */
struct call_content {
  struct text key, input, output;
};

/* Splits an operation into key, argument and result. `function` is the call's function, or NULL if the model
 * accepts any. Returns ERR_BAD_INPUT if the result has a different key than the invocation. */
int split_call(const struct form *form, const struct operation *operation, const struct object_model *model,
               const struct function *function, struct atoms *atoms, struct call_content *content,
               struct error *error);

/* Features of a history's functions and values that identify its workload. */
struct traits {
  bool only_reads, reads, reads_objects, reads_numbers, adds, appends;
  size_t *first_uses; /* The position of the first operation of each function */
  size_t function_count, capacity;
};

/* Returns ERR_BAD_INPUT, and names a tool to use instead, if the operations belong to a workload that no
 * model supports, even if a model looks similar: transactions, bank transfers, and so on. The caller frees
 * `first_uses` in either case. */
int traits_find(const struct history *history, struct traits *traits, struct error *error);

/* Returns true if `add` and `read` are those of a counter, and not of a set. */
bool reads_totals(const struct history *history, const struct traits *traits);

/* Returns ERR_BAD_INPUT, and names a tool to use instead, if `name` is another tool's model for an
 * unsupported workload. Returns 0 otherwise. */
int reject_unsupported_model(struct text name, struct error *error);

#endif
