#include "harness/master/compare/compare.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/common/document.h"

#define NODES_MAX 64

struct reading {
  bool runs;          /* the run is in its main load phase */
  int64_t last_ns;    /* time of the previous event */
  int64_t missing_ns; /* Start time of the current period without a primary, or 0 while there is a primary. */
  /* Indexed by node number, from 1: true while that node reports itself as the primary. */
  bool leads[NODES_MAX];
  int64_t *gaps;
  size_t count, capacity;
  struct primary_gaps *result;
};

static size_t count_leaders(const struct reading *reading) {
  size_t leaders = 0;
  for (size_t i = 0; i < NODES_MAX; i++)
    leaders += reading->leads[i];
  return leaders;
}

static void end_gap(struct reading *reading, int64_t now_ns) {
  if (reading->missing_ns == 0 || !reading->runs)
    return;
  ARRAY_MAKE_ROOM(reading->gaps, reading->count, reading->capacity);
  reading->gaps[reading->count++] = now_ns - reading->missing_ns;
  reading->result->without_ns += now_ns - reading->missing_ns;
}

static void take(struct reading *reading, const json_t *event) {
  const char *kind = document_string(event, "event", "");
  const int64_t now_ns = document_integer(event, "time_ns", 0);
  if (reading->runs && count_leaders(reading) > 1)
    reading->result->two_ns += now_ns - reading->last_ns;
  reading->last_ns = now_ns;
  if (strcmp(kind, "phase") == 0) {
    if (reading->runs)
      end_gap(reading, now_ns);
    reading->runs = strcmp(document_string(event, "phase", ""), "running") == 0;
    if (reading->missing_ns != 0)
      reading->missing_ns = now_ns;
  } else if (strcmp(kind, "primary") == 0) {
    const bool is_there = json_is_string(json_object_get(event, "node"));
    if (is_there)
      end_gap(reading, now_ns);
    reading->missing_ns = is_there ? 0 : now_ns;
  } else if (strcmp(kind, "role") == 0) {
    const long node = strtol(document_string(event, "node", "n0") + 1, NULL, 10);
    if (node > 0 && node < NODES_MAX)
      reading->leads[node] = strcmp(document_string(event, "role", ""), "primary") == 0;
  }
}

int primary_gaps_read(const char *run, struct primary_gaps *gaps, struct error *error) {
  struct reading reading = {.result = gaps};
  char *path = path_join(run, "events.jsonl"), *line = NULL;
  size_t size = 0;
  FILE *file = fopen(path, "re");
  *gaps = (struct primary_gaps){0};
  if (!file) {
    const int status = error_set_errno(error, ERR_IO, "cannot read %s", path);
    free(path);
    return status;
  }
  while (getline(&line, &size, file) > 0) {
    json_t *event = json_loads(line, 0, NULL);
    take(&reading, event);
    json_decref(event);
  }
  if (reading.count > 0) {
    qsort(reading.gaps, reading.count, sizeof *reading.gaps, compare_int64);
    gaps->median_ns = reading.gaps[reading.count / 2];
    gaps->max_ns = reading.gaps[reading.count - 1];
  }
  fclose(file);
  free(line);
  free(path);
  free(reading.gaps);
  return 0;
}
