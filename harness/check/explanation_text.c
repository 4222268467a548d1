/* explanation_text.c: formats the times, nodes and events of an explanation as text. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"

#define BEFORE_LOAD " before the load"

/* Operations that test whether the nodes are ready precede time 0. */
static bool is_before_load(int64_t at_ns) {
  return at_ns <= -NS_PER_MS / 2;
}

const char *explanation_time(int64_t at_ns, char out[EXPLANATION_TIME_SIZE]) {
  if (at_ns > 0 && at_ns < 10 * NS_PER_MS)
    duration_text(at_ns, out);
  else
    snprintf(out, EXPLANATION_TIME_SIZE, "%.3f s%s", fabs((double)at_ns) / 1e9,
             is_before_load(at_ns) ? BEFORE_LOAD : "");
  return out;
}

const char *explanation_time_cell(int64_t at_ns, char out[EXPLANATION_TIME_SIZE]) {
  return is_before_load(at_ns) ? TIME_OF_START_UP : explanation_time(at_ns, out);
}

const char *explanation_span(int64_t from_ns, int64_t to_ns, char out[EXPLANATION_TIME_SIZE]) {
  char to[EXPLANATION_TIME_SIZE];
  explanation_time(from_ns, out);
  explanation_time(to_ns, to);
  if (from_ns == 0 && to_ns > 0 && to_ns < 10 * NS_PER_MS) /* The end is not in seconds. */
    snprintf(out, EXPLANATION_TIME_SIZE, "0");
  const size_t used =
      strlen(out) - (is_before_load(from_ns) && is_before_load(to_ns) ? strlen(BEFORE_LOAD) : 0);
  if (strcmp(out, to) != 0)
    snprintf(out + used, EXPLANATION_TIME_SIZE - used, " to %.32s", to);
  return out;
}

struct wall_time explanation_wall_time(const struct timeline *timeline, int64_t time_ns) {
  struct wall_time wall = {"", ""};
  if (!timeline || timeline->wall_clock.unix_ns == 0)
    return wall;
  const int offset = (int)timeline->wall_clock.utc_offset_seconds;
  const int64_t unix_ms =
      (int64_t)(((__int128_t)time_ns - timeline->wall_clock.time_ns + timeline->wall_clock.unix_ns) /
                NS_PER_MS);
  const time_t seconds = unix_ms / 1000 + offset;
  struct tm local;
  char date[16], zone[16] = "Z";
  if (unix_ms < 0 || !gmtime_r(&seconds, &local) || strftime(date, sizeof date, "%F", &local) == 0)
    return wall;
  if (offset != 0)
    snprintf(zone, sizeof zone, "%c%02d:%02d", offset < 0 ? '-' : '+', abs(offset) / 3600,
             abs(offset) / 60 % 60);
  snprintf(wall.of_day, sizeof wall.of_day, "%02d:%02d:%02d.%03d", local.tm_hour, local.tm_min, local.tm_sec,
           (int)(unix_ms % 1000));
  snprintf(wall.full, sizeof wall.full, "%sT%s%s", date, wall.of_day, zone);
  return wall;
}

const char *explanation_place(int64_t node, uint64_t term, char out[EXPLANATION_TIME_SIZE]) {
  const int used = snprintf(out, EXPLANATION_TIME_SIZE, "n%" PRId64, node);
  if (term != 0)
    snprintf(out + used, EXPLANATION_TIME_SIZE - (size_t)used, ", term %" PRIu64, term);
  return out;
}

void explanation_print_events(FILE *out, const json_t *explanation, const struct history *counterexample) {
  size_t i;
  const json_t *event;
  const int64_t left_out = document_integer(explanation, "left_out", 0);
  if (left_out > 0)
    fprintf(out, "  … %" PRId64 " earlier %s\n", left_out,
            left_out == 1 ? "fault or election" : "faults and elections");
  json_array_foreach(json_object_get(explanation, "events"), i, event) {
    char time[EXPLANATION_TIME_SIZE];
    const char *kind = document_string(event, "event", "");
    const int64_t node = document_integer(event, "node", -1), term = document_integer(event, "term", 0);
    if (strcmp(kind, "invoke") == 0)
      continue;
    const char *wall = strchr(document_string(event, "wall_time", ""), 'T');
    fprintf(out, "%12s  ", explanation_time_cell(document_integer(event, "at_ns", 0), time));
    if (wall)
      fprintf(out, "%s  ", shown(wall + 1));
    fprintf(out, "%-8s", shown(kind));
    if (counterexample && strcmp(kind, "answer") == 0)
      fprintf(out, "%s ",
              history_label(counterexample, (size_t)document_integer(event, "operation", 1) - 1).text);
    fprintf(out, "%s", shown(document_string(event, "text", "")));
    if (strcmp(kind, "answer") == 0 && node >= 0)
      fprintf(out, "  (%s)", explanation_place(node, (uint64_t)term, time));
    fputc('\n', out);
  }
}
