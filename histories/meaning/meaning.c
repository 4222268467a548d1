#include "histories/transaction.h"

enum model_family history_family(const struct history *history) {
  if (history->model.data)
    return model_traits(history->model)->family;
  return history_has_lists(history) ? TRANSACTION_FAMILY : OBJECT_FAMILY;
}
