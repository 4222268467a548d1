#include "nemesis/schedule/crash/place.h"

#include <stdio.h>
#include <string.h>

#define OCCURRENCE_MAX 1000000

bool crash_moment_matches(const struct crash_moment *moment, const struct crash_place *place) {
  return strcmp(moment->place.call, place->call) == 0 &&
         (moment->follows_any || strcmp(moment->place.after, place->after) == 0) &&
         (moment->is_in_any_phase || moment->place.is_recovering == place->is_recovering);
}

static bool is_call(const char *text) {
  static const char *const verbs[] = {"create", "write", "resize", "sync", "rename", "remove"};
  for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
    if (call_has_verb(text, verbs[i]))
      return strlen(text) < CALL_TEXT_SIZE;
  return false;
}

int crash_moment_read(const json_t *value, struct crash_moment *moment, struct error *error) {
  const char *call = json_string_value(value), *after = NULL;
  int recovering = -1, early = 0;
  json_int_t occurrence = 1;
  json_error_t cause;
  if (!call && json_unpack_ex((json_t *)value, &cause, JSON_STRICT, "{s:s, s?s, s?b, s?b, s?I}", "call",
                              &call, "after", &after, "recovering", &recovering, "early", &early,
                              "occurrence", &occurrence) != 0)
    return error_set(
        error, ERR_BAD_INPUT,
        "place must be a call, or an object with call and optionally after, recovering, early and occurrence (%s)",
        shown(cause.text));
  if (!is_call(call) || (after && *after && !is_call(after)))
    return error_set(
        error, ERR_BAD_INPUT,
        "a call in place must be create, write, resize, sync, rename or remove, and a path as a run lists it, such as \"sync log-*\"");
  if (occurrence < 1 || occurrence > OCCURRENCE_MAX)
    return error_set(error, ERR_BAD_INPUT, "place.occurrence must be from 1 to %d", OCCURRENCE_MAX);
  *moment = (struct crash_moment){.place = crash_place_of(value),
                                  .follows_any = !after,
                                  .is_in_any_phase = recovering < 0,
                                  .is_early = early,
                                  .occurrence = (int)occurrence};
  snprintf(moment->place.call, sizeof moment->place.call, "%s", call);
  return 0;
}

json_t *crash_moment_json(const struct crash_moment *moment) {
  return json_pack("{s:s, s:s*, s:o*, s:o*, s:o*}", "call", moment->place.call, "after",
                   moment->follows_any ? NULL : moment->place.after, "recovering",
                   moment->is_in_any_phase ? NULL : json_boolean(moment->place.is_recovering), "early",
                   moment->is_early ? json_true() : NULL, "occurrence",
                   moment->occurrence > 1 ? json_integer(moment->occurrence) : NULL);
}

struct crash_place crash_place_of(const json_t *object) {
  struct crash_place place = {.is_recovering = json_is_true(json_object_get(object, "recovering"))};
  snprintf(place.call, sizeof place.call, "%s", json_string_value(json_object_get(object, "call")) ?: "");
  snprintf(place.after, sizeof place.after, "%s", json_string_value(json_object_get(object, "after")) ?: "");
  return place;
}

struct place_text crash_place_text(const json_t *object) {
  const struct crash_place place = crash_place_of(object);
  struct place_text words;
  snprintf(words.text, sizeof words.text, "\"%s%s%s\"%s", place.call, *place.after ? "\" after \"" : "",
           place.after, place.is_recovering ? " while recovering" : "");
  return words;
}
