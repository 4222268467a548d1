#include "checker/objects/sessions/sessions.h"

#include <inttypes.h>
#include <stdlib.h>

#include "checker/objects/sessions/steps.h"

/* Returns what a call of the model key-value does that a register cannot, or NULL. */
static const char *find_misfit(const struct objects *objects, const struct object_calls *part, uint32_t at) {
  if (objects_function(objects, &part->calls[at]) == FUNCTION_APPEND)
    return "append";
  const uint32_t written = call_written(objects->model, part, at);
  return written != ATOM_NULL && atoms_text(part->atoms, written).size == 0
             ? "storing \"\", which reads like a missing key"
             : NULL;
}

int sessions_validate(const struct history *history, const struct objects *objects, struct error *error) {
  const struct consistency_text level = consistency_name(history->conventions.consistency);
  if (history->format == FORMAT_ETCD)
    return error_set(
        error, ERR_BAD_INPUT,
        "the level %s needs the order of each process, which is not read from etcd's reports; use --consistency stale:TIME",
        level.text);
  if (history->sessionless_line != 0)
    return error_set(
        error, ERR_BAD_INPUT,
        "line %" PRIu32
        ": the level %s needs the order of each process, but this operation has no process, or overlaps another one of its process; record one process per connection, or name its member with --member NAME=process",
        history->sessionless_line, level.text);
  for (const struct object_calls *part = objects->parts; part < objects->parts + objects->part_count; part++)
    for (uint32_t i = 0; objects->model->contents == CONTENTS_TEXT && i < part->count; i++) {
      const char *misfit = find_misfit(objects, part, i);
      if (misfit && i < part->given)
        return error_set(error, ERR_BAD_INPUT,
                         "the level %s does not support the initial value \"\"; omit it", level.text);
      if (misfit)
        return error_set(error, ERR_BAD_INPUT,
                         "index %" PRIu64 ": the level %s does not support %s; use --consistency stale:TIME",
                         history->operations[part->calls[i].operation].invoke_index, level.text, misfit);
    }
  return 0;
}

/* An order for a stronger level is also one for this level, and real time makes it much easier to find. */
static bool find_stronger_order(const struct object_model *model, struct object_calls *part,
                                struct session_steps steps, struct order_budget *budget,
                                struct order *order) {
  const int64_t deadline_ns = budget->deadline_ns, quarter_ns = (deadline_ns - time_running_ns()) / 4;
  budget->deadline_ns -= 3 * quarter_ns;
  bool is_found = order_find(model, part, budget, order) == ORDER_FOUND;
  if (!is_found && !steps.is_ordered) {
    steps.is_ordered = true;
    budget->deadline_ns += quarter_ns;
    is_found = steps_search(&steps, budget, order) == ORDER_FOUND;
  }
  budget->deadline_ns = deadline_ns;
  return is_found;
}

enum order_end sessions_order(const struct history *history, const struct object_model *model,
                              struct object_calls *part, struct order_budget *budget, struct order *order) {
  const struct session_steps steps = steps_make(model, part, history->conventions.consistency);
  *order = (struct order){0};
  enum order_end end = steps_order_chains(&steps, order);
  const bool is_direct = end != ORDER_BUDGET;
  if (!is_direct)
    end = find_stronger_order(model, part, steps, budget, order) ? ORDER_FOUND
                                                                 : steps_search(&steps, budget, order);
  order->is_direct = is_direct;
  order->stuck = part->given;
  free(steps.all);
  return end;
}
