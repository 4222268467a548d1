/* cells.c: translates registers, their versions and sets into cells. */
#include <stdlib.h>

#include "checker/objects/collections/collections.h"
#include "checker/objects/naming/naming.h"

static struct diagnosis duplicate_of(const struct naming *naming, uint32_t value) {
  const struct object_calls *part = naming->part;
  struct diagnosis diagnosis = {.anomaly = ANOMALY_DUPLICATE_WRITE};
  for (uint32_t i = part->given;
       i < part->count && part->calls[i].invoke < part->calls[naming->blamed].complete; i++)
    if (!naming->shown[i] && part->calls[i].outcome != OUTCOME_FAIL &&
        call_written(naming->reason->model, part, i) == value)
      diagnosis_remark(&diagnosis, REMARK_SOURCE, reason_operation(naming->reason, i));
  return diagnosis;
}

/* ---- Registers ---- */

/* Returns true if the value has a single write, which reported an earlier version than `version`. */
static bool was_written_earlier(const struct naming *naming, uint32_t value, uint32_t version) {
  uint32_t writes = 0, replaced;
  bool is_earlier = false;
  for (uint32_t i = 0; i < naming->part->count; i++)
    if (call_written(naming->reason->model, naming->part, i) == value) {
      writes++;
      is_earlier = version_found(naming->part, i, &replaced) && replaced + 1 < version;
    }
  return writes == 1 && is_earlier;
}

/* `observations` are those of the value, and are overwritten. */
static struct diagnosis diagnose_version(const struct naming *naming, struct observation *observations) {
  const struct object_calls *part = naming->part;
  uint32_t limit, version;
  if (!version_found(part, naming->blamed, &limit))
    return (struct diagnosis){0};
  uint32_t writes = 0; /* Including the failed ones */
  for (uint32_t i = 0; i < part->count && part->calls[i].invoke < part->calls[naming->blamed].complete; i++)
    writes += i != naming->blamed && (observations[i].written != NOT_ANY || call_is_void(&part->calls[i]));
  if (part->given == 0 && limit > writes &&
      was_written_earlier(naming, observations[naming->blamed].seen, limit))
    return duplicate_of(naming, observations[naming->blamed].seen);
  for (uint32_t i = 0; i < part->count; i++) {
    observations[i] = call_observation(part, i);
    if (version_found(part, i, &version))
      observe_version(&observations[i], version, part->calls[i].effect != EFFECT_NONE, limit);
    if (i < part->given)
      observations[i].seen = NOT_ANY;
  }
  struct diagnosis diagnosis = naming_diagnose(naming, observations, 2, NULL);
  diagnosis.remark_count = 0; /* The cell does not tell the later versions apart. */
  return diagnosis;
}

struct diagnosis diagnose_value(const struct naming *naming) {
  struct observation *observations = xmalloc(naming->part->count * sizeof *observations);
  struct diagnosis best = observe_values(naming->reason, observations)
                              ? naming_diagnose(naming, observations, naming->part->atoms->count, NULL)
                              : diagnose_text(naming);
  if (naming->reason->model->entry->has_versions)
    diagnosis_prefer(&best, diagnose_version(naming, observations));
  free(observations);
  return best;
}

/* ---- Sets ---- */

static uint32_t times_listed(const struct object_calls *part, const struct call *read, uint32_t element) {
  uint32_t times = 0;
  for (uint32_t i = 0; i < atoms_length(part->atoms, read->output); i++)
    times += atoms_items(part->atoms, read->output)[i] == element;
  return times;
}

static struct observation observe_element(const struct object_calls *part, uint32_t at, uint32_t element) {
  const struct call *call = &part->calls[at];
  struct observation observation = call_observation(part, at);
  const bool is_ok = call->outcome == OUTCOME_OK, adds = call->function == SET_ADD;
  if (call->function == SET_READ && is_ok)
    observation.seen = times_listed(part, call, element) > 0;
  if (call->function == SET_READ || call->input.atom != element)
    return observation;
  const struct text result = atoms_json(part->atoms, call->output.atom);
  if (call->function == SET_CONTAINS) {
    observation.seen = is_ok && spells_flag(result) ? *result.data == 't' : NOT_ANY;
  } else if (call_report(call) == REPORT_UNCHANGED) {
    observation.seen = adds;
  } else {
    observation.seen = call_report(call) == REPORT_CHANGED ? !adds : NOT_ANY;
    observation.written = adds;
  }
  return observation;
}

static struct diagnosis diagnose_element(const void *context, uint32_t element) {
  const struct naming *naming = context;
  const struct object_calls *part = naming->part;
  if (part->calls[naming->blamed].function == SET_READ &&
      times_listed(part, &part->calls[naming->blamed], element) > 1)
    return duplicate_of(naming, element);
  struct observation *observations = xmalloc(part->count * sizeof *observations);
  for (uint32_t i = 0; i < part->count; i++)
    observations[i] = observe_element(part, i, element);
  const struct diagnosis diagnosis = naming_diagnose(naming, observations, 2, NULL);
  free(observations);
  return diagnosis;
}

struct diagnosis diagnose_set(const struct naming *naming) {
  return naming_try_values(naming, diagnose_element, naming);
}
