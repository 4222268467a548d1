/* transaction.h: reads transactions in Elle's format (Kingsbury and Alvaro, "Elle: inferring isolation
 * anomalies from experimental observations", VLDB 2020).
 *
 *   invocation   [["r", 7, null],   ["append", 7, 3]]
 *   completion   [["r", 7, [1, 2]], ["append", 7, 3]]
 *
 * On registers, a step is ["w", 7, 3] or ["r", 7, 3].
 *
 * It holds no semantics: the checker and the verifier each implement those on their own. */
#ifndef ASSAY_HISTORIES_TRANSACTION_H
#define ASSAY_HISTORIES_TRANSACTION_H

#include "histories/histories.h"

#define TRANSACTION_FUNCTION "txn"

/* The texts are JSON, and point into the operation's value. */
struct transaction_step {
  bool is_write; /* To a list or a register */
  bool replaces; /* A write to a register */
  bool is_short; /* A read without a third item, such as ["r", 7] */
  struct text key;
  struct text value; /* What was written or read. Absent for null, and for a read without result */
};

/* A zeroed struct is empty. It can be filled repeatedly, and the caller frees `steps`. */
struct transaction {
  struct transaction_step *steps;
  size_t count, capacity;
};

/* Returns true if a value is a transaction on lists or registers, or a pair of a key and a transaction. */
bool is_transaction(struct text json);

/* Returns true for a call whose value is a transaction, or that is called like one and has a list or no
 * value. */
bool operation_is_transaction(const struct operation *operation);

/* Returns the model of a history of transactions: the one that it names, or else the one of its first write.
 */
enum model_id history_transaction_model(const struct history *history);

/* Returns ERR_BAD_INPUT if the history's level is not one of transactions, or needs processes or invocations
 * that the file lacks, or if a set stands for a list. The default is the strongest level that the file
 * allows.
 */
int history_isolation(const struct history *history, struct consistency *level, struct error *error);
/* Returns true if the file has the information that this order needs. */
bool history_records_order(const struct history *history, enum transaction_order order);

/* Parses the value of an invocation, or with `has_results` that of an ok. `json` must be valid JSON. Returns
 * NULL, or a static description of the problem. */
const char *transaction_parse(struct text json, bool has_results, struct transaction *transaction);
/* Like transaction_parse() for an ok, whose steps must be those of the invocation's value `input`. */
const char *transaction_parse_result(struct text input, struct text output, struct transaction *transaction);

/* Returns the steps of a fail or an info: of the values of its invocation and its completion, the one that
 * has all appends of the other. Returns an absent text if neither does. */
struct text transaction_attempted(struct text invoked, struct text completed);

/* Reads the steps of an operation. Only the reads of an ok have results. Returns ERR_BAD_INPUT with the index
 * of the operation. */
int transaction_read(const struct operation *operation, struct transaction *transaction, struct error *error);

/* Returns NULL, or a static description of a step that the model does not have. */
const char *transaction_misfit(const struct transaction *transaction, enum model_id model);
/* Like transaction_read(), but also refuses such a step. */
int transaction_read_as(const struct operation *operation, enum model_id model,
                        struct transaction *transaction, struct error *error);

const char *transaction_step_name(const struct transaction_step *step);
/* Appends the steps as JSON. Without `has_results`, each read has null. */
void transaction_encode(const struct transaction *transaction, bool has_results, struct bytes *out);

#endif
