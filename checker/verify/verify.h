/* verify.h: checks that a certificate proves a history linearizable.
 *
 * A certificate lists operations by the `index` of their invocations, in an order that it claims is a
 * linearization. The claim holds if:
 *   - the list has every operation that certainly happened (ok) or whose error observed the state (fail),
 *     and no operation twice;
 *   - the order respects real time: no operation precedes one that completed before it was invoked;
 *   - executing the operations in that order on the specification gives every recorded result.
 * An operation of unknown outcome may be listed, and then takes effect at that position, or omitted. An
 * operation that certainly had no effect and observed nothing (fail, unchecked) may also be omitted; it is
 * never executed.
 *
 * A weaker level relaxes the second condition (precedence.h), and the level writes does not need the reads.
 * The level comes from the history, never from the certificate.
 *
 * A certificate does not say what a dequeue of unknown outcome removed from an unordered queue: it may be any
 * item that was present, or none.
 *
 * A drain of a queue takes several steps, because other calls may use the queue meanwhile. "17+" is a
 * non-final step of the drain with index 17: it removes the next item or, if the drain does not report its
 * items, starts removing arbitrary ones. "17" removes the rest and finds the queue empty. Every step must
 * respect real time.
 *
 * Under snapshot isolation, "17+" begins the transaction with index 17 and "17" commits it (transactions.h).
 */
#ifndef ASSAY_CHECKER_VERIFY_VERIFY_H
#define ASSAY_CHECKER_VERIFY_VERIFY_H

#include "histories/histories.h"

struct verification {
  bool accepted;
  uint64_t executed; /* Number of operations that were executed */
  /* If refused: the number of the offending line in the certificate, or 0 if no single line is at fault */
  uint64_t line;
  uint64_t index;     /* If refused: the index of the invocation concerned */
  char message[1200]; /* If refused: the human-readable reason */
  const char *model;  /* Name of the model that was used; static storage */
  bool keys_in_values;
  struct consistency consistency; /* The level that was verified */
};

/* Verifies a certificate. `text` is its content, and `name` its name for messages. Returns 0 whether it is
 * accepted or refused, ERR_BAD_INPUT if it is not a list of indexes, or ERR_UNSUPPORTED if the operations or
 * the initial value fit no model. */
int verify_certificate(const struct history *history, const char *name, struct text text,
                       struct verification *verification, struct error *error);

/* Like verify_certificate(), with the objects' initial value as valid JSON. If `initial` is NULL, the value
 * comes from the history's header, or the objects start empty. */
int verify_certificate_from(const struct history *history, const char *initial, const char *name,
                            struct text text, struct verification *verification, struct error *error);

#endif
