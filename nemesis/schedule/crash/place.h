/* place.h: names a step of a journal by the file operation that it makes (docs/reference/crash-points.md). */
#ifndef ASSAY_NEMESIS_SCHEDULE_CRASH_PLACE_H
#define ASSAY_NEMESIS_SCHEDULE_CRASH_PLACE_H

#include <jansson.h>

#include "base/base.h"

#define CRASH_POINT "crash-point" /* The name of the family */
#define FIRST_PLACE "first_place" /* The member that names the crash before a recovery */
#define CALL_TEXT_SIZE 176

struct crash_place {
  char call[CALL_TEXT_SIZE];  /* Such as "rename state.tmp -> state" */
  char after[CALL_TEXT_SIZE]; /* The related call before it, or "" */
  bool is_recovering;
};

static inline bool call_has_verb(const char *call, const char *verb) {
  return strncmp(call, verb, strlen(verb)) == 0 && call[strlen(verb)] == ' ';
}

/* The moment of a crash. It is unspecified if `place.call` is empty. */
struct crash_moment {
  struct crash_place place;
  bool follows_any, is_in_any_phase; /* `after` or `is_recovering` need not match. */
  bool is_early;                     /* The call has no effect. */
  int occurrence;                    /* Counts the matching calls, from 1. */
};

bool crash_moment_matches(const struct crash_moment *moment, const struct crash_place *place);

/* Reads the member "place" of a schedule's entry. Returns ERR_BAD_INPUT with the fix. */
int crash_moment_read(const json_t *value, struct crash_moment *moment, struct error *error);
json_t *crash_moment_json(const struct crash_moment *moment);

/* Returns the place of any object with the members of a moment. */
struct crash_place crash_place_of(const json_t *object);

/* For example: "sync log" after "write log" while recovering */
struct place_text {
  char text[2 * CALL_TEXT_SIZE + 32];
};
struct place_text crash_place_text(const json_t *object);

#endif
