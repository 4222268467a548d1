#include "checker/refute/refute.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "checker/checker.h"

#define LINE_BYTES 400
#define OTHERS_MAX 8 /* that are told by name */
#define CORE_WORDS ", but no order explains that"

static const struct operation *operation_of(const struct problem *problem, uint32_t step) {
  return &problem->history->operations[problem->steps[step].operation];
}

void explain_name(struct bytes *text, const struct problem *problem, uint32_t step) {
  char line[LINE_BYTES];
  const struct operation *operation = operation_of(problem, step);
  arguments_print(operation->arguments, line, sizeof line);
  bytes_append_format(text, "%s (index %" PRIu64 ")", line, operation->invoke_index);
}

void explain_answer(struct bytes *text, const struct problem *problem, uint32_t step) {
  char line[LINE_BYTES];
  const struct operation *operation = operation_of(problem, step);
  answer_print(operation->arguments->kind, operation->answer, line, sizeof line);
  bytes_append_format(text, "%s", line);
}

void explain_path(struct bytes *text, const struct problem *problem, uint32_t path) {
  uint32_t way[64];
  uint32_t depth = 0;
  for (; path != NONE && path != PATH_ROOT && depth < ARRAY_SIZE(way); path = problem->paths[path].parent) {
    way[depth++] = path;
  }
  struct bytes whole = {0};
  if (depth == 0) {
    bytes_append_format(&whole, "/");
  }
  while (depth > 0) {
    struct text name = problem->names.texts[problem->paths[way[--depth]].name];
    bytes_append_format(&whole, "/%.*s", (int)name.size, name.data);
  }
  path_print(text, text_make((const char *)whole.data, whole.size));
  bytes_free(&whole);
}

static bool is_listed(const uint32_t *steps, uint32_t count, uint32_t step) {
  uint32_t i = 0;
  while (i < count && steps[i] != step) {
    i++;
  }
  return i < count;
}

/* " with a, b and c"; `number` counts from 1. */
static void add_to_list(struct bytes *text, const struct problem *problem, uint32_t step, uint32_t number,
                        uint32_t count) {
  bytes_append_format(text, number == 1 ? " with " : number < count ? ", " : " and ");
  explain_name(text, problem, step);
}

void explain_others(struct bytes *text, const struct problem *problem, const uint32_t *told, uint32_t count) {
  const uint32_t others = problem->step_count - count;
  if (others > OTHERS_MAX) {
    bytes_append_format(text, " with the %u others", others);
    return;
  }
  uint32_t named = 0;
  for (uint32_t i = 0; i < problem->step_count; i++) {
    if (!is_listed(told, count, i)) {
      add_to_list(text, problem, i, ++named, others);
    }
  }
}

char *explain_impossible_answer(const struct problem *problem, uint32_t step) {
  const struct step *whole = &problem->steps[step];
  uint32_t i = 0;
  while (i < whole->action_count && !whole->actions[i].expected.impossible) {
    i++;
  }
  if (i == whole->action_count) {
    return NULL;
  }
  const enum operation_kind kind = whole->actions[i].kind;
  struct bytes text = {0};
  explain_name(&text, problem, step);
  bytes_append_format(&text, " answered ");
  explain_answer(&text, problem, step);
  bytes_append_format(&text, ", which cannot be whatever happened: %s",
                      kind == OPERATION_SET    ? "a set raises the version that it asks for by one"
                      : kind == OPERATION_LIST ? "a list shows each name once, in byte order"
                                               : "no inode has so many");
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}

char *explain_core(const struct problem *problem, const uint32_t *steps, uint32_t count, uint32_t culprit) {
  struct bytes text = {0};
  explain_name(&text, problem, culprit);
  bytes_append_format(&text, " answered ");
  explain_answer(&text, problem, culprit);
  bytes_append_format(&text, CORE_WORDS "%s", count > 1 ? " together" : "");
  if (count - 1 > OTHERS_MAX) {
    bytes_append_format(&text, " with the %u other answers", count - 1);
  }
  for (uint32_t i = 0, named = 0; i < count && count - 1 <= OTHERS_MAX; i++) {
    if (steps[i] != culprit) {
      add_to_list(&text, problem, steps[i], ++named, count - 1);
    }
  }
  bytes_append_format(
      &text, ", whichever of the history's other mutations took effect, those of unknown outcome too");
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}

bool explanation_is_of_core(const char *explanation) {
  return strstr(explanation, CORE_WORDS) != NULL;
}

static void add_maker(struct bytes *text, const struct problem *problem, uint32_t maker, uint32_t step) {
  if (maker == NONE) {
    return;
  }
  bytes_append_format(text, ", which ");
  explain_name(text, problem, maker);
  const struct operation *made = operation_of(problem, maker), *seen = operation_of(problem, step);
  bool before = made->complete_event != NO_EVENT && made->outcome == OUTCOME_OK &&
                made->complete_event < seen->invoke_event;
  bytes_append_format(text, before ? " made and which returned before it began" : " made");
}

static bool is_child(const struct problem *problem, const struct step *list, uint32_t path) {
  return list->actions[0].kind == OPERATION_LIST && path != PATH_ROOT &&
         problem->paths[path].parent == list->actions[0].path;
}

static void add_need(struct bytes *text, const struct problem *problem, const struct obstacle *obstacle) {
  const struct step *step = &problem->steps[obstacle->step];
  const struct expectation *expected = &step->actions[0].expected;
  uint32_t path = obstacle->guard.path;
  switch (obstacle->guard.kind) {
  case GUARD_PRESENT:
    bytes_append_format(text, is_child(problem, step, path) ? "it shows " : "it needs ");
    explain_path(text, problem, path);
    bytes_append_format(text, is_child(problem, step, path) ? ", which is not there"
                                                            : " to exist, and it does not");
    return;
  case GUARD_ABSENT:
    bytes_append_format(text, is_child(problem, step, path) ? "it lacks " : "it needs that there is no ");
    explain_path(text, problem, path);
    add_maker(text, problem, obstacle->maker, obstacle->step);
    return;
  case GUARD_PLACE:
  case GUARD_INODE:
    if (!step->batch && (expected->seen & SEEN_VERSION) && obstacle->version > 0) {
      uint64_t before = operation_is_mutation(step->actions[0].kind) && expected->code == ANSWER_OK;
      bytes_append_format(text, "it needs ");
      explain_path(text, problem, path);
      bytes_append_format(text, " at version %" PRIu64 ", which is at version %" PRIu64,
                          expected->version - before, obstacle->version);
      if (expected->version - before == obstacle->version) {
        bytes_append_format(text, " with other contents");
      }
      return;
    }
    bytes_append_format(text, "it needs ");
    explain_path(text, problem, path);
    bytes_append_format(text, " to be as it is not");
    add_maker(text, problem, obstacle->maker, obstacle->step);
    return;
  case GUARD_PLACED:
    bytes_append_format(text, "it shows the effect of ");
    explain_name(text, problem, obstacle->guard.step);
    bytes_append_format(text, ", which cannot take place before");
    return;
  case GUARD_NEVER:
    bytes_append_format(text, "no state that can still come gives that answer");
    return;
  case GUARD_FOOTPRINT:
    bytes_append_format(text, "no order of the others brings about the state it needs");
    return;
  }
}

static void add_objection(struct bytes *text, const struct problem *problem,
                          const struct obstacle *obstacle) {
  const struct objection *objection = &obstacle->objection;
  bytes_append_format(text, "placing ");
  explain_name(text, problem, obstacle->step);
  switch (objection->kind) {
  case OBJECTION_LEAVES:
    bytes_append_format(text, " leaves version %" PRIu64 " behind, which ", objection->version);
    break;
  case OBJECTION_FAR:
  case OBJECTION_DIFFERS:
    bytes_append_format(text, " makes version %" PRIu64 " another than ", objection->version);
    break;
  case OBJECTION_ENDS:
    bytes_append_format(text, " takes away what ");
    break;
  }
  explain_name(text, problem, objection->observer);
  bool later = operation_of(problem, objection->observer)->invoke_event >
               operation_of(problem, obstacle->step)->complete_event;
  bool mutation = problem->steps[objection->observer].role != ROLE_OBSERVATION;
  bytes_append_format(text, mutation ? " answered"
                            : later  ? ", which began after it returned, shows"
                                     : " shows");
}

static void add_impossible(struct bytes *text, const struct problem *problem, uint32_t step,
                           uint32_t witness) {
  explain_name(text, problem, step);
  bytes_append_format(text, " answered ");
  explain_answer(text, problem, step);
  if (witness == NONE && problem->step_count == 1) {
    bytes_append_format(text, ": no operation that began before it returned can have made what it shows");
    return;
  }
  if (witness == NONE) {
    bytes_append_format(text, ": no order");
    explain_others(text, problem, &step, 1);
    bytes_append_format(text, " brings about what it shows");
    return;
  }
  const struct operation *x = operation_of(problem, step), *y = operation_of(problem, witness);
  bool before = y->complete_event < x->invoke_event, after = x->complete_event < y->invoke_event;
  bytes_append_format(text, ", but ");
  explain_name(text, problem, witness);
  bytes_append_format(text, before  ? ", which returned before it began, had answered "
                            : after ? ", which began after it returned, answered "
                                    : " answered ");
  explain_answer(text, problem, witness);
  bytes_append_format(text, ": each version of an inode is made once, looks one way, and does not come back");
  const uint32_t told[] = {step, witness};
  if (problem->step_count > ARRAY_SIZE(told)) {
    bytes_append_format(text, "; no order");
    explain_others(text, problem, told, ARRAY_SIZE(told));
    bytes_append_format(text, " changes that");
  }
}

char *explain(const struct problem *problem, const struct search_result *result) {
  struct bytes text = {0};
  assert(result->stuck != NONE);
  if (problem->facts->impossible != NONE) {
    add_impossible(&text, problem, problem->facts->impossible, problem->facts->witness);
  } else {
    explain_name(&text, problem, result->stuck);
    bytes_append_format(&text, " answered ");
    explain_answer(&text, problem, result->stuck);
    bytes_append_format(&text, " and has no place in any order");
    explain_others(&text, problem, &result->stuck, 1);
    for (uint32_t i = 0; i < result->obstacle_count; i++) {
      const struct obstacle *obstacle = &result->obstacles[i];
      bytes_append_format(&text, i == 0 ? ": " : "; or ");
      if (obstacle->doomed) {
        add_objection(&text, problem, obstacle);
      } else {
        add_need(&text, problem, obstacle);
      }
    }
  }
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}
