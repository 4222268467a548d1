/* questions.c: what a history cannot tell is asked of a cluster at rest, one request at a time, by a client
 * of its own. Nobody else changes anything then, so each answer follows from those before it. A request
 * that ends unknown or refused ends the questions, and is no violation. */
#include <inttypes.h>

#include "simulator/client.h"
#include "simulator/requests/mounted.h"
#include "simulator/trials/trials.h"

#define STEP_NS (20 * NS_PER_MS)
#define NUMBERS_MOST 64 /* of clients: to look at more takes too many rounds */

struct questioner {
  struct simulation *simulation;
  struct master_client *client;
  uint64_t op_id;     /* the last one */
  bool over;          /* the run is */
  bool waiting, lost; /* for an answer; one did not come */
  /* of the last answer */
  struct answer answer; /* its numbers */
  uint32_t first_client;
  struct text sought; /* as the source of a file, or the place of a mount */
  size_t found;       /* … so often */
};

static void answered(void *context, const struct reply *reply) {
  struct questioner *questioner = context;
  questioner->waiting = false;
  questioner->lost |= reply->outcome != OUTCOME_OK && !answer_is_observation(reply->answer.code);
  questioner->answer = reply->answer;
  questioner->first_client = reply->first_client;
  questioner->found = reply->source.size > 0 && text_equal(reply->source, questioner->sought);
  for (size_t i = 0; i < reply->mount_count; i++)
    questioner->found += text_equal(reply->mounts[i].path, questioner->sought);
}

/* False: there is no answer. */
static bool await_answer(struct questioner *questioner) {
  for (questioner->waiting = true; questioner->waiting && !questioner->over;)
    questioner->over = !wait_for(questioner->simulation, STEP_NS);
  return !questioner->over && !questioner->lost;
}

static bool take_number(struct questioner *questioner) {
  master_client_reserve(questioner->client, 1, answered, questioner);
  const bool has = await_answer(questioner);
  questioner->op_id = (uint64_t)questioner->first_client << 32;
  return has;
}

static bool ask(struct questioner *questioner, struct arguments asked) {
  if (questioner->over || questioner->lost)
    return false;
  const struct request request = {.op_id = operation_is_mutation(asked.kind) ? ++questioner->op_id : 0,
                                  .asked = asked};
  master_client_submit(questioner->client, &request, answered, questioner);
  return await_answer(questioner);
}

/* -- mounts-as-told -- */

static void demand(const struct questioner *questioner, bool holds, struct text path, const char *otherwise) {
  if (!holds)
    cluster_note(questioner->simulation->cluster, "mounts-as-told", "%.*s %s", (int)path.size, path.data,
                 otherwise);
}

static void persist(struct questioner *questioner, struct text path, struct text copy) {
  const struct arguments stat = {.kind = OPERATION_STAT, .path = path};
  questioner->sought = copy;
  if (!ask(questioner, stat) || questioner->answer.code != ANSWER_OK ||
      questioner->answer.inode_kind != INODE_FILE)
    return;
  const bool completed = questioner->answer.completed;
  struct arguments persisted = {.kind = OPERATION_PERSISTED,
                                .path = path,
                                .destination = copy,
                                .creator = questioner->answer.creator + 1};
  if (ask(questioner, persisted))
    demand(questioner, questioner->answer.code == ANSWER_NOT_FOUND, path, "takes the copy of another file");
  persisted.creator--;
  if (ask(questioner, persisted))
    demand(questioner, (questioner->answer.code == ANSWER_OK) == completed, path,
           completed ? "cannot be persisted" : "is persisted before it is complete");
  if (ask(questioner, stat))
    demand(questioner, questioner->found == completed, path, "has another source than it was persisted at");
}

static void ask_of_mounts(struct questioner *questioner) {
  for (size_t i = 0; i < MOUNTS; i++) {
    const struct mounted_sample sample = mounted_sample(questioner->simulation->cluster->mounted, i);
    if (!ask(questioner, (struct arguments){.kind = OPERATION_STAT, .path = sample.place}))
      return;
    const bool there = questioner->answer.code == ANSWER_OK;
    questioner->sought = sample.place;
    if (ask(questioner, (struct arguments){.kind = OPERATION_MOUNTS}))
      demand(questioner, questioner->found == there, sample.place,
             there ? "is not listed once among the mounts" : "is listed among the mounts, and is none");
    persist(questioner, sample.file, sample.copy);
  }
}

/* -- forgotten-in-time -- */

/* A primary looks for idle clients when it is asked for a change: at one of them at least, or it fetches what
 * it needs for that. A new primary has not counted the time since the last entry, and begins anew. */
static void await_forgetting(struct questioner *questioner) {
  struct simulation *simulation = questioner->simulation;
  struct sim_cluster *cluster = simulation->cluster;
  const uint64_t elections = invariants_elections(cluster->invariants), numbers = questioner->op_id >> 32;
  if (numbers > NUMBERS_MOST)
    return;
  questioner->over = !wait_for(simulation, ((int64_t)cluster->limits.client_idle_s + 2) * NS_PER_S);
  if (questioner->over || !take_number(questioner))
    return;
  for (uint64_t round = 0; rows_first_client(cluster->rows) <= numbers; round++) {
    if (round > 3 * (questioner->op_id >> 32)) {
      cluster_note(cluster, "forgotten-in-time",
                   "client %" PRIu32 " has long been idle, and is not forgotten",
                   rows_first_client(cluster->rows));
      return;
    }
    questioner->over = !wait_for(simulation, (int64_t)cluster->limits.expire_ms * NS_PER_MS);
    if (!ask(questioner, (struct arguments){.kind = OPERATION_DELETE, .path = text_of("/never made")}) ||
        invariants_elections(cluster->invariants) != elections)
      return;
  }
}

bool answer_last_questions(struct simulation *simulation) {
  struct sim_cluster *cluster = simulation->cluster;
  const struct plan *plan = simulation->plan;
  if (cluster_members_are_fixed(cluster) || (!cluster->mounted && plan->limits.client_idle_s == 0))
    return true;
  /* Until nothing that was asked before is under way. */
  if (!wait_for(simulation, plan->request_timeout_ns + sim_latest_message_ns(plan)))
    return false;
  struct questioner questioner = {
      .simulation = simulation,
      .client = sim_client_open(cluster, &(struct sim_client_options){.number = plan->clients})};
  if (take_number(&questioner) && cluster->mounted)
    ask_of_mounts(&questioner);
  if (!questioner.over && !questioner.lost && plan->limits.client_idle_s != 0)
    await_forgetting(&questioner);
  cluster->closes_client = true;
  master_client_close(questioner.client, NULL, NULL);
  cluster->closes_client = false;
  return !questioner.over && become_live(simulation) && become_tidy(simulation);
}
