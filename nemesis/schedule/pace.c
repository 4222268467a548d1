/* pace.c: faults that are injected at their own interval, outside the normal rotation, as in "kill=20s". */
#include "nemesis/schedule/planner.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct pace {
  char faults[200];
  int64_t every_ns;
  const struct fault *selected[FAULTS_MAX];
  size_t selected_count;
  struct random random;
  int64_t at_ns; /* The time of its last entry */
};

/* Parses a duration in the syntax of the flags: "20s", "500ms", "2m". A bare number is in seconds. */
static int parse_time(const char *text, int64_t *time_ns) {
  static const struct {
    const char *unit;
    int64_t ns;
  } units[] = {
      {"", NS_PER_S}, {"s", NS_PER_S}, {"ms", NS_PER_MS}, {"m", 60 * NS_PER_S}, {"h", 3600 * NS_PER_S}};
  char *end;
  const double number = strtod(text, &end);
  for (size_t i = 0; end != text && i < ARRAY_SIZE(units); i++)
    if (strcmp(end, units[i].unit) == 0 && number * (double)units[i].ns >= (double)(10 * NS_PER_MS) &&
        number * (double)units[i].ns <= (double)(86400 * NS_PER_S)) {
      *time_ns = (int64_t)(number * (double)units[i].ns);
      return 0;
    }
  return ERR_BAD_INPUT;
}

static int parse(const char *text, struct pace *pace, struct error *error) {
  const char *equals = strrchr(text, '=');
  const size_t length = equals ? (size_t)(equals - text) : 0;
  if (length == 0 || length >= sizeof pace->faults || parse_time(equals + 1, &pace->every_ns) != 0)
    return error_set(error, ERR_BAD_INPUT,
                     "invalid pace '%s': expected FAULTS=TIME, such as kill=20s, with a time "
                     "from 10ms to 24h",
                     shortened(text, 80));
  memcpy(pace->faults, text, length);
  pace->faults[length] = '\0';
  return fault_list_check(pace->faults, error);
}

int fault_pace_check(const char *text, struct error *error) {
  struct pace pace = {0};
  return parse(text, &pace, error);
}

static void plan_next(const struct paces *paces, struct pace *pace, struct script *script) {
  struct random *random = &pace->random;
  assert(pace->selected_count > 0);
  pace->at_ns += planner_around(random, pace->every_ns);
  const struct fault *fault = pace->selected[random_below(random, pace->selected_count)];
  int64_t for_ns = planner_around(random, paces->duration_ns > 0 ? paces->duration_ns : DURATION_DEFAULT_NS);
  if (for_ns < fault->duration_min_ns)
    for_ns = fault->duration_min_ns;
  struct planned_fault entry = {.fault = fault,
                                .at_ns = pace->at_ns,
                                .for_ns = for_ns,
                                .primary = -1,
                                .draw = random_next(random),
                                .is_paced = true};
  catalogue_pick_role(pace->faults, fault, &paces->facts, entry.draw, entry.role);
  script_add(script, &entry, 0);
}

static void remove_paced_faults(const struct pace *pace, const struct fault **faults, size_t *count) {
  size_t kept = 0;
  for (size_t i = 0; i < *count; i++) {
    bool taken = false;
    for (size_t k = 0; k < pace->selected_count; k++)
      taken = taken || pace->selected[k] == faults[i];
    if (!taken)
      faults[kept++] = faults[i];
  }
  *count = kept;
}

struct paces paces_begin(const char *const *texts, uint64_t seed, int64_t duration_ns,
                         const struct facts *facts, const struct fault **faults, size_t *count,
                         struct script *script) {
  size_t text_count = 0;
  while (texts && texts[text_count])
    text_count++;
  const struct paces paces = {text_count > 0 ? xcalloc(text_count, sizeof *paces.all) : nullptr, text_count,
                              duration_ns, *facts};
  struct random random;
  random_seed(&random, seed ^ 0x70616365);
  for (size_t i = 0; i < text_count; i++) {
    struct pace *pace = &paces.all[i];
    pace->random = random_split(&random);
    const int status = parse(texts[i], pace, NULL);
    assert(status == 0); /* The caller has already validated the pace. */
    catalogue_select(pace->faults, pace->selected, &pace->selected_count, NULL);
    remove_paced_faults(pace, faults, count);
    catalogue_drop_unsuited(pace->faults, facts, pace->selected, &pace->selected_count);
    if (pace->selected_count > 0)
      plan_next(&paces, pace, script);
  }
  return paces;
}

void paces_continue(struct paces *paces, struct script *script, int64_t now_ns) {
  const int64_t elapsed_ns = now_ns - script->began_ns;
  for (size_t i = 0; i < paces->count; i++) {
    struct pace *pace = &paces->all[i];
    while (pace->selected_count > 0 && pace->at_ns <= elapsed_ns) {
      /* A pace that has fallen behind does not catch up, because its faults would then overlap. */
      pace->at_ns = MAX(pace->at_ns, elapsed_ns - pace->every_ns / 2);
      plan_next(paces, pace, script);
    }
  }
}

void paces_free(struct paces *paces) {
  free(paces->all);
  *paces = (struct paces){};
}
