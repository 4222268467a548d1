/* reports.c: workers, as far as they can be wronged: each node is asked, now and then and for itself until
 * all heals, which of the blocks that clients were told of do not exist.
 *
 * A block that does not exist never will again, so a worker removes what it is told is gone. Whoever says so
 * must be right: a report that begins after that answer must be told the same, by whichever node it asks. A
 * node that was deposed and does not know it names blocks that were added after it. */
#include <inttypes.h>
#include <stdlib.h>

#include "master/client/client.h"
#include "simulator/client.h"
#include "simulator/cluster_internal.h"

#define BLOCKS_MAX 200 /* known at one time: the latest */
#define BETWEEN_NS (100 * NS_PER_MS)

struct known {
  uint64_t block;
  uint64_t gone_at; /* the report whose answer said so, by when it came; 0: none */
  size_t gone_by;
};

struct asker {
  struct reports *all;
  size_t node;
  struct master_client *client;
  struct random random;
  uint64_t begun_at;
  uint64_t held[BLOCKS_MAX];
  size_t count;
};

/* An event that finds nobody when the reports are gone. */
struct report_call {
  struct asker *asker;
  struct report_call *previous, *next;
};

struct reports {
  struct sim_cluster *cluster;
  struct known blocks[BLOCKS_MAX];
  size_t count, oldest;
  uint64_t checked_index; /* the last at which an answer was held against the entries */
  uint64_t moment;        /* counts what begins and what comes */
  struct asker askers[SIMULATOR_NODES_MAX];
  struct report_call *calls;
  bool ended;
};

static void ask_later(struct asker *asker);

static void check_answer(struct asker *asker, const struct reply *reply) {
  struct reports *all = asker->all;
  const bool of_latest =
      reply->commit > all->checked_index && reply->commit == rows_index(all->cluster->rows);
  if (of_latest)
    all->checked_index = reply->commit;
  for (size_t i = 0; i < all->count; i++) {
    struct known *known = &all->blocks[i];
    bool asked = false, gone = false;
    for (size_t j = 0; j < asker->count; j++)
      asked |= asker->held[j] == known->block;
    for (size_t j = 0; j < reply->gone_count; j++)
      gone |= reply->gone[j] == known->block;
    if (asked && !gone && known->gone_at != 0 && known->gone_at < asker->begun_at)
      cluster_violate(all->cluster, EVIDENCE_INVARIANT, "gone-for-good",
                      "n%zu says that block %" PRIu64 " exists, n%zu had said that it does not: a worker has "
                      "removed it",
                      asker->node + 1, known->block, known->gone_by + 1);
    if (asked && of_latest && gone == rows_have_block(all->cluster->rows, known->block))
      cluster_note(all->cluster, "gone-for-good",
                   "n%zu says that block %" PRIu64 " %s at index %" PRIu64
                   ", but the entries make it otherwise",
                   asker->node + 1, known->block, gone ? "is gone" : "exists", reply->commit);
    if (gone && known->gone_at == 0) {
      known->gone_at = all->moment;
      known->gone_by = asker->node;
    }
  }
}

static void answered(void *context, const struct reply *reply) {
  struct asker *asker = context;
  if (asker->all->ended)
    return;
  asker->all->moment++;
  if (reply->outcome == OUTCOME_OK)
    check_answer(asker, reply);
  ask_later(asker);
}

static void ask(struct asker *asker) {
  struct reports *all = asker->all;
  if (all->cluster->healed)
    return;
  if (all->count == 0) {
    ask_later(asker);
    return;
  }
  asker->count = all->count;
  for (size_t i = 0; i < all->count; i++)
    asker->held[i] = all->blocks[i].block;
  asker->begun_at = ++all->moment;
  const struct request request = {.asked.kind = OPERATION_WORKER_REPORT,
                                  .report = {.worker = 1, .held = asker->held, .held_count = asker->count}};
  master_client_submit(asker->client, &request, answered, asker);
}

static void on_time(void *owner, bool happens) {
  struct report_call call = *(struct report_call *)owner;
  if (call.previous)
    call.previous->next = call.next;
  else if (call.asker)
    call.asker->all->calls = call.next;
  if (call.next)
    call.next->previous = call.previous;
  free(owner);
  if (happens && call.asker)
    ask(call.asker);
}

static void ask_later(struct asker *asker) {
  struct reports *all = asker->all;
  struct report_call *call = xmalloc(sizeof *call);
  *call = (struct report_call){.asker = asker, .next = all->calls};
  if (call->next)
    call->next->previous = call;
  all->calls = call;
  const int64_t delay_ns = 1 + (int64_t)random_exponential(&asker->random, (double)BETWEEN_NS);
  sim_at(all->cluster->world, sim_now_ns(all->cluster->world) + delay_ns, on_time, call);
}

void reports_learn(struct reports *all, uint64_t block) {
  struct known *known = &all->blocks[all->oldest];
  *known = (struct known){.block = block};
  all->oldest = (all->oldest + 1) % BLOCKS_MAX;
  if (all->count < BLOCKS_MAX)
    all->count++;
}

struct reports *reports_new(struct sim_cluster *cluster) {
  struct reports *all = xcalloc(1, sizeof *all);
  all->cluster = cluster;
  for (size_t i = 0; i < cluster->plan->nodes; i++) {
    struct asker *asker = &all->askers[i];
    const struct sim_client_options options = {
        .number = cluster->plan->clients + 1 + i, .first = i, .only_first = true};
    asker->all = all;
    asker->node = i;
    asker->client = sim_client_open(cluster, &options);
    sim_stream(cluster->world, "report", i, &asker->random);
    ask_later(asker);
  }
  return all;
}

void reports_free(struct reports *all) {
  if (!all)
    return;
  all->ended = true;
  for (struct report_call *call = all->calls, *next; call; call = next) {
    next = call->next;
    *call = (struct report_call){0};
  }
  for (size_t i = 0; i < all->cluster->plan->nodes; i++)
    master_client_close(all->askers[i].client, NULL, NULL);
  free(all);
}
