#include "harness/store/schedule_rounds.h"

#include <string.h>
#include <sys/param.h>

#include "harness/common/document.h"

int64_t schedule_entry_end_ms(const json_t *entry) {
  return document_integer(entry, "at_ms", 0) + document_integer(entry, "for_ms", 0);
}

struct schedule_rounds schedule_rounds_of(const json_t *faults) {
  struct schedule_rounds rounds = {0};
  int64_t end_ms = 0;
  for (size_t i = 0; i < json_array_size(faults); i++) {
    const json_t *entry = json_array_get(faults, i);
    const int64_t number = document_integer(entry, "round", 0), at_ms = document_integer(entry, "at_ms", 0);
    end_ms = MAX(end_ms, schedule_entry_end_ms(entry));
    if (number == 0)
      continue;
    if (rounds.count == 0 || rounds.items[rounds.count - 1].number != number) {
      ARRAY_MAKE_ROOM(rounds.items, rounds.count, rounds.capacity);
      rounds.items[rounds.count++] = (struct schedule_round){number, i, .from_ms = at_ms};
    }
    rounds.items[rounds.count - 1].end = i + 1;
    rounds.items[rounds.count - 1].changed_ms = at_ms;
  }
  for (size_t i = 0; i < rounds.count; i++)
    rounds.items[i].to_ms = i + 1 < rounds.count ? rounds.items[i + 1].from_ms : end_ms;
  return rounds;
}

bool schedule_entry_lasts_into(const json_t *entry, const struct schedule_round *round) {
  return schedule_entry_end_ms(entry) >= MIN(round->changed_ms + ROUND_CHANGE_SLACK_MS, round->to_ms);
}

int64_t schedule_rounds_shorten(const struct schedule_rounds *rounds, const bool *keep, int64_t time_ms) {
  int64_t cut_ms = 0;
  for (size_t i = 0; i < rounds->count; i++) {
    const struct schedule_round *round = &rounds->items[i];
    if (memchr(keep + round->first, true, round->end - round->first))
      continue;
    /* A heal at the change stays as late as it was, so that it still follows the faults of the next round. */
    if (time_ms >= round->to_ms)
      cut_ms += round->to_ms - round->from_ms;
    else
      cut_ms += MAX(time_ms - round->from_ms - ROUND_CHANGE_SLACK_MS, 0);
  }
  return time_ms - cut_ms;
}
