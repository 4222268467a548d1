#include "nemesis/schedule/rounds/round.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/containers/words.h"

#define DELAY_MAX_NS (10 * NS_PER_S)
#define POWER_LOSSES                                                                                         \
  "disk-power-loss-one,disk-power-loss-primary,disk-power-loss-minority,disk-power-loss-majority,"           \
  "disk-power-loss-all"
#define STOPS "stop-one,stop-primary,kill" /* The kills say how many nodes may stop. */

const struct round_word_entry round_words[ROUND_WORDS] = {
    [OUT_NONE] = {"none", ROUND_OUT, NO_WORD},
    [OUT_SAME] = {"same", ROUND_OUT, NO_WORD},
    [OUT_AHEAD] = {"ahead", ROUND_OUT, NO_WORD},
    [OUT_LEADER] = {"leader", ROUND_OUT, NO_WORD},
    [OUT_FOLLOWER] = {"follower", ROUND_OUT, NO_WORD},
    [OUT_RETURNED] = {"returned", ROUND_OUT, NO_WORD},
    [WHY_PARTITION] = {"partition", ROUND_WHY, WHY_PARTITION, "partition"},
    [WHY_PAUSE] = {"pause", ROUND_WHY, WHY_PAUSE, "pause"},
    [WHY_KILL] = {"kill", ROUND_WHY, WHY_KILL, "kill"},
    [WHY_STOP] = {"stop", ROUND_WHY, WHY_STOP, STOPS},
    [WHY_POWER_LOSS] = {"power-loss", ROUND_WHY, WHY_POWER_LOSS, POWER_LOSSES},
    [WIDTH_ONE] = {"one", ROUND_WIDTH, NO_WORD},
    [WIDTH_MOST] = {"most", ROUND_WIDTH, NO_WORD},
    [WIDTH_OVERLAP] = {"overlap", ROUND_WIDTH, NO_WORD},
    [BOUNCE_NONE] = {"+none", ROUND_BOUNCE, NO_WORD},
    [BOUNCE_KILL] = {"+kill", ROUND_BOUNCE, WHY_KILL, "kill"},
    [BOUNCE_STOP] = {"+stop", ROUND_BOUNCE, WHY_STOP, STOPS},
    [BOUNCE_POWER_LOSS] = {"+power-loss", ROUND_BOUNCE, WHY_POWER_LOSS, POWER_LOSSES},
    [BOUNCE_KILL_ALL] = {"+kill-all", ROUND_BOUNCE, WHY_KILL, "kill"},
    [BOUNCE_POWER_LOSS_ALL] = {"+power-loss-all", ROUND_BOUNCE, WHY_POWER_LOSS, POWER_LOSSES},
    [BOUNCE_KILL_POINT] = {"+kill-point", ROUND_BOUNCE, WHY_KILL, "kill,crash-point-kill-one"},
    [BOUNCE_POWER_POINT] = {"+power-point", ROUND_BOUNCE, WHY_POWER_LOSS,
                            POWER_LOSSES ",crash-point-power-one"},
    [END_WRITES] = {"writes", ROUND_END, NO_WORD},
    [END_NOW] = {"now", ROUND_END, NO_WORD},
    [END_ELECTED] = {"elected", ROUND_END, NO_WORD},
    [END_CAUGHT_UP] = {"caught-up", ROUND_END, NO_WORD},
    [END_SNAPSHOT] = {"snapshot", ROUND_END, NO_WORD},
};

/* ---- Parsing ---- */

static int parse_time(const char *text, int64_t *time_ns, struct error *error) {
  const struct flag flag = {"rounds", FLAG_DURATION, time_ns, .low = 1e6, .high = 86400e9};
  return flag_assign(&flag, text, error);
}

static int parse_delay(const char *setting, const char *text, int64_t *delay_ns, struct error *error) {
  const int status = parse_time(text, delay_ns, error);
  if (status == 0 && *delay_ns > DELAY_MAX_NS)
    return error_set(error, ERR_BAD_INPUT, "--rounds: '%s' is more than 10 s; give the unit, as in 300ms",
                     shortened(shown(setting), 60));
  return status;
}

static int refuse_word(const char *round, const char *word, struct error *error) {
  struct bytes known = {0};
  for (enum round_word i = 0; i < ROUND_WORDS; i++)
    bytes_append_format(&known, "%s, ", round_words[i].text);
  error_set(error, ERR_BAD_INPUT, "--rounds: unknown word '%s' in '%s'; expected %sor a time",
            shortened(shown(word), 30), shortened(shown(round), 60), (const char *)known.data);
  bytes_free(&known);
  return ERR_BAD_INPUT;
}

static int parse_word(const char *text, const char *word, struct round *round, struct error *error) {
  const bool is_time = word[0] >= '0' && word[0] <= '9';
  enum round_word found = 0;
  while (found < ROUND_WORDS && strcmp(round_words[found].text, word) != 0)
    found++;
  if (found == NO_WORD && !is_time)
    return refuse_word(text, word, error);
  const enum round_parameter parameter = is_time ? ROUND_END : round_words[found].parameter;
  if (round->of[parameter] != NO_WORD || (parameter == ROUND_END && round->for_ns > 0))
    return error_set(error, ERR_BAD_INPUT,
                     "--rounds: '%s' contradicts an earlier word in '%s'; separate rounds with commas",
                     shortened(shown(word), 30), shortened(shown(text), 60));
  round->of[parameter] = found;
  return is_time ? parse_time(word, &round->for_ns, error) : 0;
}

/* Returns what is wrong with the given words, or NULL. */
static const char *contradiction_of(const struct round *round) {
  if (round->of[ROUND_OUT] == NO_WORD)
    return "does not say who is out; begin it with none, same, ahead, leader, follower or returned";
  if (round_has_leaver(round) && round->of[ROUND_WHY] == NO_WORD)
    return "does not say why the node is out; add :partition, :pause, :kill, :stop or :power-loss";
  if (!round_has_leaver(round) && (round->of[ROUND_WHY] != NO_WORD || round->of[ROUND_WIDTH] != NO_WORD))
    return "takes no node out, so it has no cause or width; write a restart with a plus, as in none:+kill";
  if (round->of[ROUND_OUT] == OUT_NONE && round->of[ROUND_END] == END_SNAPSHOT)
    return "has no absent node that could need a snapshot; take one out, as in follower:partition:snapshot";
  return NULL;
}

static int parse_round(const char *text, struct round *round, struct error *error) {
  *round = (struct round){{NO_WORD, NO_WORD, NO_WORD, NO_WORD, NO_WORD}};
  char *copy = xstrdup(text), *state = NULL;
  int status = 0;
  for (char *word = strtok_r(copy, ": ", &state); word && status == 0; word = strtok_r(NULL, ": ", &state))
    status = parse_word(text, word, round, error);
  free(copy);
  if (status != 0)
    return status;
  if (contradiction_of(round))
    return error_set(error, ERR_BAD_INPUT, "--rounds: '%s' %s", shortened(shown(text), 60),
                     contradiction_of(round));
  if (round_has_leaver(round) && round->of[ROUND_WIDTH] == NO_WORD)
    round->of[ROUND_WIDTH] = WIDTH_ONE;
  if (round->of[ROUND_BOUNCE] == NO_WORD)
    round->of[ROUND_BOUNCE] = BOUNCE_NONE;
  if (round->of[ROUND_END] == NO_WORD && round->for_ns == 0)
    round->of[ROUND_END] = END_WRITES;
  return 0;
}

static int parse_setting(const char *text, struct round_plan *plan, struct error *error) {
  const char *value = strchr(text, '=') + 1;
  const struct text name = text_make(text, (size_t)(value - 1 - text));
  if (text_equal(name, text_of("slow-disks")))
    return parse_delay(text, value, &plan->disk_delay_ns, error);
  if (text_equal(name, text_of("slow-links")))
    return parse_delay(text, value, &plan->link_delay_ns, error);
  if (!text_equal(name, text_of("role")) || value[0] == '\0' || strlen(value) >= sizeof plan->role)
    return error_set(
        error, ERR_BAD_INPUT,
        "--rounds: '%s' is not a setting; expected slow-disks=TIME, slow-links=TIME or role=NAME",
        shortened(shown(text), 60));
  memcpy(plan->role, value, strlen(value) + 1);
  return 0;
}

int round_plan_parse(const char *text, struct round_plan *plan, struct error *error) {
  struct words items = words_of_lists((const char *const[]){text, NULL});
  int status = 0;
  *plan = (struct round_plan){0};
  for (size_t i = 0; i < items.count && status == 0; i++)
    if (strchr(items.items[i], '='))
      status = parse_setting(items.items[i], plan, error);
    else if (plan->count == ROUNDS_MAX)
      status = error_set(error, ERR_BAD_INPUT, "--rounds: more than %d rounds; use several runs", ROUNDS_MAX);
    else
      status = parse_round(items.items[i], &plan->rounds[plan->count++], error);
  words_free(&items);
  if (status == 0 && plan->count == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "--rounds has no round; list some, as in ahead:partition,leader:kill");
  return status;
}

/* ---- Printing ---- */

static void append_time(const char *prefix, int64_t time_ns, struct bytes *text) {
  if (time_ns % NS_PER_S == 0)
    bytes_append_format(text, "%s%" PRId64 "s", prefix, time_ns / NS_PER_S);
  else
    bytes_append_format(text, "%s%" PRId64 "ms", prefix, time_ns / NS_PER_MS);
}

void round_append(const struct round *round, struct bytes *text) {
  for (enum round_parameter i = 0; i < ROUND_PARAMETERS; i++) {
    const enum round_word word = round->of[i];
    if (word != NO_WORD && word != WIDTH_ONE && word != BOUNCE_NONE && word != END_WRITES)
      bytes_append_format(text, "%s%s", i == ROUND_OUT ? "" : ":", round_words[word].text);
  }
  if (round->of[ROUND_END] == NO_WORD)
    append_time(":", round->for_ns, text);
}

void round_plan_append(const struct round_plan *plan, struct bytes *text) {
  for (size_t i = 0; i < plan->count; i++) {
    bytes_append_format(text, "%s", i > 0 ? "," : "");
    round_append(&plan->rounds[i], text);
  }
  if (plan->disk_delay_ns > 0)
    append_time(",slow-disks=", plan->disk_delay_ns, text);
  if (plan->link_delay_ns > 0)
    append_time(",slow-links=", plan->link_delay_ns, text);
  if (plan->role[0])
    bytes_append_format(text, ",role=%s", plan->role);
}

void round_plan_append_faults(const struct round_plan *plan, struct bytes *text) {
  const char *lists[2 * ROUNDS_MAX + 3] = {NULL};
  size_t count = 0;
  for (const struct round *round = plan->rounds; round < plan->rounds + plan->count; round++) {
    if (round_has_leaver(round))
      lists[count++] = round_words[round->of[ROUND_WHY]].faults;
    if (round->of[ROUND_BOUNCE] != BOUNCE_NONE)
      lists[count++] = round_words[round->of[ROUND_BOUNCE]].faults;
  }
  if (plan->disk_delay_ns > 0)
    lists[count++] = ROUND_SLOW_DISKS;
  if (plan->link_delay_ns > 0)
    lists[count++] = ROUND_SLOW_LINKS;
  struct words names = words_of_lists(lists), appended = {0};
  for (size_t i = 0; i < names.count; i++) {
    if (words_have(&appended, names.items[i]))
      continue;
    bytes_append_format(text, "%s%s", appended.count > 0 ? "," : "", names.items[i]);
    words_add(&appended, "%s", names.items[i]);
  }
  bytes_append_format(text, "%s", appended.count == 0 ? "none" : "");
  words_free(&appended);
  words_free(&names);
}

bool round_plan_awaits_snapshots(const struct round_plan *plan) {
  for (const struct round *round = plan->rounds; round < plan->rounds + plan->count; round++)
    if (round->of[ROUND_END] == END_SNAPSHOT || round->for_ns > 0)
      return true;
  return false;
}
