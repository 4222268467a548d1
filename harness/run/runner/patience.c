#include "harness/run/runner/patience.h"

#include <sys/param.h>

#include "workloads/workloads.h"

/* A node that only retries or refuses needs less than this in half a period. */
#define BULK_BYTES (1 << 20)

/* How long a kind of sign may keep a recovery going, in periods. Dead nodes give the weaker signs too. */
#define SILENT_PERIODS 1.5 /* A start may wait for a lease or a session of its predecessor. */
#define ACTIVE_PERIODS 2.0 /* Endless elections also log new terms, and store them. */

static void credit(struct patience *patience, size_t node, const char *sign, double periods, int64_t now_ns) {
  const int64_t limit_ns = patience->began_ns + (int64_t)(periods * (double)patience->period_ns);
  const int64_t until_ns = MIN(now_ns + patience->period_ns / 2, limit_ns);
  if (until_ns <= patience->until_ns)
    return;
  patience->until_ns = until_ns;
  patience->node = node;
  patience->sign = sign;
}

/* Returns true, and moves the mark, if the value is at least `step` above it. A mark never falls, so a value
 * that goes up and down counts once. */
static bool passes(int64_t *mark, int64_t value, int64_t step) {
  if (value < *mark + step)
    return false;
  *mark = value;
  return true;
}

void patience_note(struct patience *patience, const struct patience_look *look, int64_t now_ns) {
  assert(look->node < CLUSTER_NODES_MAX && patience->period_ns > 0);
  struct patience_node *node = &patience->nodes[look->node];
  const struct work *work = &look->work;
  if (!node->is_known)
    *node = (struct patience_node){true, *work, work->file_bytes};
  const bool stores_much = passes(&node->marks.file_bytes, work->file_bytes, BULK_BYTES),
             stores = passes(&node->most_file_bytes, work->file_bytes, 1),
             moves = passes(&node->marks.moved_bytes, work->moved_bytes, BULK_BYTES),
             grows = passes(&node->marks.memory_bytes, work->memory_bytes, BULK_BYTES),
             logs = passes(&node->marks.log_lines, work->log_lines, 1);
  /* Once its port is open, the clients' requests alone make a node read, allocate and log. */
  const bool is_loading = look->is_starting && look->is_closed;
  if (is_loading && (moves || grows))
    credit(patience, look->node, "is still loading data", PROGRESS_PERIODS, now_ns);
  if (stores)
    credit(patience, look->node, "is still storing data", stores_much ? PROGRESS_PERIODS : ACTIVE_PERIODS,
           now_ns);
  if (look->is_starting && logs)
    credit(patience, look->node, "is still starting, and logs new lines",
           is_loading ? PROGRESS_PERIODS : ACTIVE_PERIODS, now_ns);
  if (look->is_starting)
    credit(patience, look->node, "is still starting", SILENT_PERIODS, now_ns);
}
