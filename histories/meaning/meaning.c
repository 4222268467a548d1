#include <stdlib.h>

#include "histories/meaning/internal.h"
#include "histories/transaction.h"
#include "histories/values/log_call.h"

enum model_family history_family(const struct history *history) {
  if (history->model.data)
    return model_traits(history->model)->family;
  if (history_suggests_log(history))
    return LOG_FAMILY;
  for (size_t i = 0; i < history->count; i++)
    if (operation_is_transaction(&history->operations[i]))
      return TRANSACTION_FAMILY;
  return OBJECT_FAMILY;
}

int meaning_settle(const struct history *history, const struct model_entry *model, struct text initial,
                   struct meaning *meaning, struct error *error) {
  *meaning =
      (struct meaning){.model = model, .readings = xcalloc(history->count + 1, sizeof *meaning->readings)};
  int status = model ? 0 : settle_model(history, meaning, error);
  assert(status != 0 || meaning->model);
  if (!meaning->model)
    return status;
  assert(family_of(meaning->model)->has_meaning);
  if (status == 0 && history->objection && meaning->model->functions)
    status = error_set(error, ERR_BAD_INPUT, "%s", history->objection);
  /* The first refusal keeps its message. */
  if (settle_form(history, meaning, status == 0 ? error : NULL) != 0)
    status = ERR_BAD_INPUT;
  if (settle_results(history, initial, meaning, status == 0 ? error : NULL) != 0)
    status = ERR_BAD_INPUT;
  if (settle_tokens(history, meaning, status == 0 ? error : NULL) != 0)
    status = ERR_BAD_INPUT;
  return status;
}

void meaning_free(struct meaning *meaning) {
  free(meaning->readings);
  *meaning = (struct meaning){0};
}

static uint64_t sum_of(struct value_set *set, struct text json) {
  bytes_clear(&set->canonical);
  canonical_append(json.data ? json : text_of("null"), &set->canonical);
  return checksum(set->canonical.data, set->canonical.size);
}

void value_set_add(struct value_set *set, struct text json) {
  hash_table_add(&set->sums, sizeof(uint64_t), sum_of(set, json));
}

bool value_set_has(struct value_set *set, struct text json) {
  return hash_table_find(&set->sums, sizeof(uint64_t), sum_of(set, json)) != NULL;
}

void value_set_free(struct value_set *set) {
  hash_table_free(&set->sums, sizeof(uint64_t));
  bytes_free(&set->canonical);
}
