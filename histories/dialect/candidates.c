/* candidates.c: the other readings that the reader finds, and the histories that they give. */
#include "histories/arena.h"
#include "histories/dialect/errors.h"
#include "histories/foreign/recorders.h"

void history_add_candidate(struct history *history, enum candidate_kind kind, struct text *values,
                           bool is_likely, const char *refusal) {
  struct member_candidate *candidate = history_allocate(history, sizeof *candidate);
  *candidate = (struct member_candidate){kind, values, is_likely,
                                         history_copy_text(history, refusal, strlen(refusal)).data,
                                         history->candidates};
  history->candidates = candidate;
}

static void extend_key(struct history *history, size_t position, struct text part) {
  const struct text own = history->operations[position].arguments->key;
  struct bytes key = {0};
  if (own.data)
    bytes_append_format(&key, "[%s,%s]", part.data, own.data);
  else
    bytes_append(&key, part.data, part.size);
  history_change_arguments(history, position)->key = history_text(history, (const char *)key.data, key.size);
  bytes_free(&key);
}

struct history *history_with_candidate(const struct history *history,
                                       const struct member_candidate *candidate) {
  struct history *other = history_copy(history);
  if (candidate->kind != CANDIDATE_PROCESS)
    other->sessionless_line = history->sessionless_line;
  for (size_t i = 0; i < history->count; i++) {
    const struct text value = candidate->values[i];
    if (!value.data)
      continue;
    switch (candidate->kind) {
    case CANDIDATE_KEY:
      extend_key(other, i, value);
      break;
    case CANDIDATE_RESULT:
      history_change_answer(other, i)->value =
          spells_null(value) ? (struct text){0} : history_text(other, value.data, value.size);
      break;
    case CANDIDATE_ERROR:
      errors_take_result(other, i, value);
      break;
    case CANDIDATE_NODE:
      other->operations[i].node = recorded_node(other, value);
      break;
    case CANDIDATE_PROCESS: /* The processes that the reader made up are not negative. */
      other->operations[i].process = -1 - (int64_t)history_text(other, value.data, value.size).number;
      break;
    case CANDIDATE_UNRECORDED:
      history_change_answer(other, i)->code = ANSWER_OTHER;
      other->operations[i].outcome = OUTCOME_INFO;
      break;
    }
  }
  return other;
}
