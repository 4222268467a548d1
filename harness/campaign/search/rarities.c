#include "harness/campaign/search/rarities.h"

#include <stdlib.h>
#include <string.h>

#include "harness/campaign/search/strategy.h"
#include "harness/common/document.h"
#include "harness/judge/assertions.h"
#include "harness/store/result.h"

#define RARE_ONE_IN 3  /* An assertion is rare if at most one in so many runs has reached it. */
#define SHARE_ONE_IN 3 /* The repetitions get at most this part of the load. */
#define RARITIES_MAX 1000

/* Returns the copy of a text that the settings may point to. */
static const char *copy_text(const struct bytes *from, struct bytes *to, const char *used) {
  *to = (struct bytes){0};
  if (!from->data || used != (const char *)from->data)
    return used;
  bytes_append_format(to, "%s", used);
  return (const char *)to->data;
}

static void copy_plan(const struct planned_run *from, struct planned_run *to) {
  const struct settings *settings = &from->settings;
  *to = *from;
  to->settings.nemesis = copy_text(&from->faults, &to->faults, settings->nemesis);
  to->settings.follow_ups = copy_text(&from->follow_ups, &to->follow_ups, settings->follow_ups);
  to->settings.rounds = copy_text(&from->rounds, &to->rounds, settings->rounds);
  to->settings.paces.items[0] = copy_text(&from->pace, &to->pace, settings->paces.items[0]);
}

void rarities_free(struct rarities *rarities) {
  for (size_t i = 0; i < rarities->count; i++) {
    free(rarities->items[i].name);
    planned_run_free(rarities->items[i].plan);
    free(rarities->items[i].plan);
  }
  free(rarities->items);
}

bool rarities_draw(const struct rarities *rarities, struct planned_run *run) {
  const struct rarity *rarest = NULL;
  for (size_t i = 0; i < rarities->count; i++)
    if (!rarest || rarities->items[i].tries < rarest->tries)
      rarest = &rarities->items[i];
  if (!rarest || RARE_ONE_IN * rarest->tries > rarities->runs ||
      SHARE_ONE_IN * rarities->repeated_ns >= rarities->load_ns)
    return false;
  copy_plan(rarest->plan, run);
  run->rarity = rarest->name;
  return true;
}

static struct rarity *rarity_named(struct rarities *rarities, const char *name) {
  for (size_t i = 0; i < rarities->count; i++)
    if (strcmp(rarities->items[i].name, name) == 0)
      return &rarities->items[i];
  if (rarities->count == RARITIES_MAX)
    return NULL;
  ARRAY_MAKE_ROOM(rarities->items, rarities->count, rarities->capacity);
  rarities->items[rarities->count] =
      (struct rarity){xstrdup(name), 0, xcalloc(1, sizeof(struct planned_run))};
  return &rarities->items[rarities->count++];
}

void rarities_record(struct rarities *rarities, const struct planned_run *run, const json_t *result) {
  bool has_missed_target = run->rarity != NULL;
  const json_t *row;
  size_t i;
  rarities->runs++;
  rarities->load_ns += run->settings.time_ns;
  const json_t *list = result_is_invalid(result) ? NULL : assertions_listed(result);
  json_array_foreach(list, i, row) {
    struct rarity *rarity = document_integer(row, "reached", 0) > 0
                                ? rarity_named(rarities, document_string(row, "name", ""))
                                : NULL;
    if (!rarity)
      continue;
    has_missed_target &= rarity->name != run->rarity;
    rarity->tries++;
    planned_run_free(rarity->plan);
    copy_plan(run, rarity->plan);
  }
  /* One that was reached by luck must not take all repetitions. */
  if (has_missed_target)
    rarity_named(rarities, run->rarity)->tries++;
}
