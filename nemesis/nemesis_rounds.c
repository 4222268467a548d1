/* nemesis_rounds.c: shows the cluster to the player of --rounds (schedule/rounds/player.h), and reports each
 * round. */
#include "nemesis/nemesis_internal.h"

#define POLL_NS (25 * NS_PER_MS)

int nemesis_prepare_rounds(struct nemesis *nemesis, const struct nemesis_options *options,
                           struct error *error) {
  const struct system_description *system = nemesis->cluster->system;
  const struct facts facts = nemesis_facts(nemesis);
  struct round_plan plan;
  const int status = round_plan_parse(options->rounds, &plan, error);
  if (status == 0)
    round_player_init(&nemesis->rounds, &plan, options->families, &facts, options->seed,
                      options->duration_ns ?: system_scale_ns(system, ROUND_WAIT_DEFAULT_NS),
                      system_scale_ns(system, NS_PER_S));
  return status;
}

static void emit_round(struct nemesis *nemesis, const struct played_round *round) {
  struct bytes text = {0};
  round_append(&round->round, &text);
  json_t *event = json_pack("{s:s, s:I, s:I, s:s, s:I}", "event", "round", "number",
                            (json_int_t)round->number, "listed", (json_int_t)round->listed, "round",
                            (const char *)text.data, "began_ns", (json_int_t)round->began_ns);
  if (round->is_cut_short)
    json_object_set_new(event, "cut_short", json_true());
  if (round->snapshot_ns > 0)
    json_object_set_new(event, "snapshot_ms", json_integer(round->snapshot_ns / NS_PER_MS + 1));
  nemesis_emit(nemesis, event);
  bytes_free(&text);
}

void nemesis_play_rounds(struct nemesis *nemesis) {
  struct round_player *player = &nemesis->rounds;
  const struct places *places = nemesis->cluster->places;
  if (!player->is_playing)
    return;
  struct round_view view = {nemesis_facts(nemesis)};
  for (size_t i = 0; i < view.facts.nodes; i++) {
    if (((player->behind & ~player->out) >> i & 1) && player->nodes[i].back_ns == 0)
      view.back |= (unsigned)nemesis_is_back(nemesis, i) << i;
    view.compactions[i] = places ? places->nodes[i].compactions : 0;
  }
  struct played_round ended;
  nemesis->rounds_due_ns = time_monotonic_ns() + POLL_NS;
  if (!round_player_turn(player, &nemesis->schedule, &view, time_monotonic_ns(), &ended))
    return;
  emit_round(nemesis, &ended);
  if (ended.listed == 0) /* A rest has no heal, which would do this. */
    nemesis_restart_dead(nemesis, NULL);
}

void nemesis_end_rounds(struct nemesis *nemesis) {
  struct played_round ended;
  if (round_player_end(&nemesis->rounds, time_monotonic_ns(), &ended))
    emit_round(nemesis, &ended);
}
