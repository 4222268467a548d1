#include "harness/run/runner/recovery_limit.h"

#include <sys/param.h>

#include "workloads/workloads.h"

/* A node that only retries or refuses needs less than this in half a period. */
#define BULK_BYTES (1 << 20)

/* How long a kind of sign may keep a recovery going, in periods. Dead nodes give the weaker signs too. */
#define SILENT_PERIODS 1.5 /* A start may wait for a lease or a session of its predecessor. */
#define ACTIVE_PERIODS 2.0 /* Endless elections also log new terms, and store them. */

static void credit(struct recovery_limit *limit, size_t node, const char *sign, double periods,
                   int64_t now_ns) {
  const int64_t latest_ns = limit->began_ns + (int64_t)(periods * (double)limit->period_ns);
  const int64_t until_ns = MIN(now_ns + limit->period_ns / 2, latest_ns);
  if (until_ns <= limit->until_ns)
    return;
  limit->until_ns = until_ns;
  limit->node = node;
  limit->sign = sign;
}

/* Returns true, and moves the mark, if the value is at least `step` above it. A mark never falls, so a value
 * that goes up and down counts once. */
static bool passes(int64_t *mark, int64_t value, int64_t step) {
  if (value < *mark + step)
    return false;
  *mark = value;
  return true;
}

/* Returns true if the node has read much that did not come from its network, such as the clients' requests.
 */
static bool loads(struct recovery_limit_node *node, const struct work *work) {
  const int64_t read_bytes = MAX(work->read_bytes - node->most_read_bytes, 0),
                received_bytes = work->received_bytes - node->received_bytes;
  node->most_read_bytes += read_bytes;
  node->received_bytes = work->received_bytes;
  node->loaded_bytes += MAX(read_bytes - received_bytes, 0);
  if (node->loaded_bytes < BULK_BYTES)
    return false;
  node->loaded_bytes = 0;
  return true;
}

void recovery_limit_note(struct recovery_limit *limit, const struct recovery_limit_look *look,
                         int64_t now_ns) {
  assert(look->node < CLUSTER_NODES_MAX && limit->period_ns > 0);
  struct recovery_limit_node *node = &limit->nodes[look->node];
  const struct work *work = &look->work;
  if (!node->is_known)
    *node =
        (struct recovery_limit_node){true, *work, work->file_bytes, work->read_bytes, work->received_bytes};
  if (passes(&node->marks.file_bytes, work->file_bytes, BULK_BYTES))
    credit(limit, look->node, "is still storing data", PROGRESS_PERIODS, now_ns);
  if (passes(&node->most_file_bytes, work->file_bytes, 1))
    credit(limit, look->node, "still writes to its files", ACTIVE_PERIODS, now_ns);
  if (!look->is_starting)
    return;
  /* Once its port is open, the clients' requests alone make a node allocate. */
  const bool grows = passes(&node->marks.memory_bytes, work->memory_bytes, BULK_BYTES) && look->is_closed;
  if (loads(node, work) || grows)
    credit(limit, look->node, "is still loading data", PROGRESS_PERIODS, now_ns);
  if (passes(&node->marks.log_steps, work->log_steps, 1))
    credit(limit, look->node, "is still starting, and logs its progress", PROGRESS_PERIODS, now_ns);
  if (passes(&node->marks.log_lines, work->log_lines, 1))
    credit(limit, look->node, "is still starting", ACTIVE_PERIODS, now_ns);
  credit(limit, look->node, "is still starting", SILENT_PERIODS, now_ns);
}
