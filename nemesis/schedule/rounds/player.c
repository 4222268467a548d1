#include "nemesis/schedule/rounds/player.h"

#include <math.h>
#include <sys/param.h>

#include "nemesis/schedule/rounds/change.h"

/* The first compaction after a node has left may drop only entries that it has. */
#define COMPACTIONS_FOR_SNAPSHOT 2
#define SNAPSHOT_WAIT_FACTOR 4 /* While writes succeed, a round waits so much longer for a snapshot. */
#define REST_WAIT_SECONDS 30   /* A rest waits as long for service as a random fault does. */

void round_player_init(struct round_player *player, const struct round_plan *plan, const char *list,
                       const struct facts *facts, uint64_t seed, int64_t wait_ns, int64_t second_ns) {
  assert(plan->count > 0 && wait_ns > 0 && second_ns > 0);
  *player = (struct round_player){.plan = *plan,
                                  .limits = round_limits_of(list, plan->role, facts),
                                  .wait_ns = wait_ns,
                                  .second_ns = second_ns};
  random_seed(&player->random, seed ^ 0x726f756e6473);
}

/* The time before the first round is like one without faults, so that there is data to lose. */
void round_player_begin(struct round_player *player, struct schedule *schedule, int64_t now_ns) {
  player->is_playing = true;
  player->current = (struct played_round){.round = round_of_rest(), .began_ns = now_ns};
  player->current.round.of[ROUND_END] = END_WRITES;
  round_change_schedule_background(player, schedule, now_ns);
}

/* A write at a node that is cut off says nothing about the majority. */
void round_player_note_write(struct round_player *player, size_t node, int64_t invoked_ns) {
  if (player->changed_ns == 0 || invoked_ns <= player->changed_ns)
    return;
  player->writers |= 1u << node;
  if (!(player->cut_off >> node & 1))
    player->write_ns = MAX(player->write_ns, invoked_ns);
}

/* ---- Events ---- */

static bool is_changing(const struct schedule *schedule) {
  for (size_t i = 0; i < schedule->script.count; i++)
    if (!schedule->script.entries[i].done && schedule->script.entries[i].round != 0)
      return true;
  for (const struct present *at = schedule->present; at < schedule->present + schedule->present_count; at++)
    if (at->plan.round != 0 && (at->plan.is_bounce || at->heal_ns != NEVER))
      return true;
  return false;
}

/* No system says when a node has caught up. It counts as such once it has answered for a second, and a write
 * has succeeded in that time. */
static void note_returns(struct round_player *player, const struct round_view *view, int64_t now_ns) {
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    int64_t *back_ns = &player->nodes[i].back_ns;
    if (!((player->behind & ~player->out) >> i & 1))
      continue;
    if (*back_ns == 0 && (view->back >> i & 1))
      *back_ns = now_ns;
    if (*back_ns == 0 || player->write_ns <= *back_ns || now_ns - *back_ns < player->second_ns)
      continue;
    player->behind &= ~(1u << i);
    player->crashed &= ~(1u << i);
    player->unpowered &= ~(1u << i);
  }
}

/* The reference master reports the range of its log. Of other systems, only the compactions are visible. */
static bool needs_snapshot(const struct round_player *player, const struct round_view *view) {
  const struct facts *facts = &view->facts;
  const uint64_t first_index = facts->primary >= 0 ? facts->node[facts->primary].first_index : 0;
  bool is_dropped = false, have_compacted = player->out != 0;
  for (size_t i = 0; i < facts->nodes; i++)
    if (player->out >> i & 1)
      is_dropped |= facts->node[i].last_index + 1 < first_index;
    else if (player->limits.members >> i & 1)
      have_compacted &= view->compactions[i] - player->nodes[i].compactions >= COMPACTIONS_FOR_SNAPSHOT;
  return first_index > 0 ? is_dropped : have_compacted;
}

static bool has_event_come(const struct round_player *player, const struct round_view *view, int64_t now_ns) {
  const struct facts *facts = &view->facts;
  const struct round *round = &player->current.round;
  const bool has_written = player->write_ns > player->changed_ns;
  switch (round->of[ROUND_END]) {
  case END_NOW:
    return true;
  case END_ELECTED:
    return has_written || (facts->primary >= 0 && !((player->out | player->bounced) >> facts->primary & 1));
  case END_WRITES:
    return has_written;
  case END_CAUGHT_UP:
    return has_written && (player->behind & ~player->out) == 0;
  case END_SNAPSHOT:
    return player->current.snapshot_ns > 0;
  default:
    return now_ns - player->changed_ns >= round->for_ns;
  }
}

/* The window of a bug may be milliseconds or a second long. After the first write, clients also need time to
 * read what the last majority wrote. */
static int64_t draw_linger_ns(struct round_player *player) {
  const enum round_word end = player->current.round.of[ROUND_END];
  const bool is_brief = end == END_NOW || end == END_ELECTED;
  const double low = is_brief ? 0.005 : 0.1, high = is_brief ? 0.25 : 0.6;
  return (int64_t)((double)player->second_ns * low * pow(high / low, random_unit(&player->random)));
}

/* A long round goes on while any node writes, because the others fall behind a leader that is cut off too. */
static bool has_timed_out(const struct round_player *player, int64_t now_ns) {
  const struct played_round *current = &player->current;
  const bool is_filling = current->round.of[ROUND_END] == END_SNAPSHOT && player->writers != 0;
  const int64_t wait_ns =
      player->out == 0 ? MAX(player->wait_ns, REST_WAIT_SECONDS * player->second_ns) : player->wait_ns;
  if (current->round.for_ns > 0 && player->writers != 0)
    return false;
  return now_ns - player->changed_ns >= (is_filling ? SNAPSHOT_WAIT_FACTOR : 1) * wait_ns;
}

/* ---- Changes ---- */

static struct played_round finished_round(const struct round_player *player, int64_t now_ns) {
  struct played_round ended = player->current;
  if (player->due_ns == 0) {
    ended.is_cut_short = true;
    ended.round.of[ROUND_END] = NO_WORD;
    ended.round.for_ns = MAX(now_ns - ended.began_ns, NS_PER_MS);
  }
  return ended;
}

static void begin_round(struct round_player *player, const struct round_change *change, size_t listed,
                        struct schedule *schedule, const struct round_view *view, int64_t now_ns) {
  const uint64_t number = player->current.number + 1;
  player->current = (struct played_round){number, listed, change->round, .began_ns = now_ns};
  round_change_schedule(player, change, schedule, &view->facts, now_ns);
  player->changed_ns = player->due_ns = 0;
  player->writers = 0;
  player->out = change->leaving | change->staying;
  player->bounced = change->bounced;
  player->behind |= player->out | change->bounced;
  player->crashed = change->crashed;
  player->unpowered = change->unpowered;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    if ((player->out | change->bounced) >> i & 1) {
      /* A node that restarts has missed less than one that is out. */
      player->nodes[i].hit_round = 2 * number + (player->out >> i & 1);
      player->nodes[i].back_ns = 0;
    }
    if (change->leaving >> i & 1)
      player->nodes[i].left_round = number;
    if (change->leaving != 0)
      player->nodes[i].compactions = view->compactions[i];
  }
}

static bool is_survivable(const struct round_player *player, const struct round_change *change) {
  const unsigned cut_off = (player->cut_off & change->staying) |
                           (change->round.of[ROUND_WHY] == WHY_PARTITION ? change->leaving : 0);
  return round_limits_allow_crashes(&player->limits, round_count(change->crashed),
                                    round_count(change->unpowered)) &&
         round_count(cut_off) <= round_limit_of(&player->limits, WHY_PARTITION);
}

/* Returns false if the current round must go on, so that crashed nodes catch up. */
static bool begin_next(struct round_player *player, struct schedule *schedule, const struct round_view *view,
                       int64_t now_ns) {
  const struct round rest = round_of_rest(), *planned = &player->plan.rounds[player->next];
  /* The check of the plan does not know what this machine lacks. */
  const bool is_possible = !round_obstacle(&player->limits, planned);
  struct round_change change = round_change_choose(player, is_possible ? planned : &rest, &view->facts);
  if (player->due_ns != 0 && is_possible && is_survivable(player, &change)) {
    begin_round(player, &change, player->next + 1, schedule, view, now_ns);
    player->next = (player->next + 1) % player->plan.count;
    return true;
  }
  if (player->due_ns != 0 && (player->crashed & ~player->out) != 0 && !has_timed_out(player, now_ns)) {
    if (player->current.round.for_ns == 0)
      player->current.round.of[ROUND_END] = END_CAUGHT_UP;
    return false;
  }
  /* The absent node may be the only one that can lead, so a long round is repeated without another. */
  if (player->due_ns == 0 && player->current.round.for_ns > 0 && player->current.listed > 0)
    player->next = player->current.listed - 1;
  else if (!is_possible)
    player->next = (player->next + 1) % player->plan.count;
  change = round_change_choose(player, &rest, &view->facts);
  begin_round(player, &change, 0, schedule, view, now_ns);
  return true;
}

bool round_player_turn(struct round_player *player, struct schedule *schedule, const struct round_view *view,
                       int64_t now_ns, struct played_round *ended) {
  if (!player->is_playing || (player->changed_ns == 0 && is_changing(schedule)))
    return false;
  if (player->changed_ns == 0)
    player->changed_ns = now_ns;
  note_returns(player, view, now_ns);
  if (player->current.snapshot_ns == 0 && needs_snapshot(player, view))
    player->current.snapshot_ns = MAX(now_ns - player->current.began_ns, 1);
  if (player->due_ns == 0 && has_event_come(player, view, now_ns))
    player->due_ns = now_ns + draw_linger_ns(player);
  if (player->due_ns != 0 ? now_ns < player->due_ns : !has_timed_out(player, now_ns))
    return false;
  *ended = finished_round(player, now_ns);
  return begin_next(player, schedule, view, now_ns) && ended->number > 0;
}

bool round_player_end(struct round_player *player, int64_t now_ns, struct played_round *ended) {
  const bool has_round = player->is_playing && player->current.number > 0;
  player->is_playing = false;
  *ended = finished_round(player, now_ns);
  return has_round;
}
