/* Reads that a standby answers: what must be there before it does, and what becomes of those it cannot
 * answer. That the answers are right is held against the oracle in primary_test.c. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "asks.h"
#include "master/namespace/batch.h"

static void begin(void) {
  cluster = fake_cluster_new(NULL, 0, 0);
}

static void end(void) {
  fake_cluster_free(cluster);
}

static void create(size_t node, const char *path, uint32_t client, struct fake_answer *got) {
  ask(node,
      (struct request){.asked.kind = OPERATION_CREATE,
                       .asked.path = text_of(path),
                       .op_id = (uint64_t)client << 32 | 1,
                       .any = true},
      got);
}

static void look(size_t node, const char *path, struct fake_answer *got) {
  ask(node, (struct request){.asked.kind = OPERATION_STAT, .asked.path = text_of(path), .any = true}, got);
}

/* Committed, and applied where it leads, but not at the others. */
static void have_at_leader_only(const char *path, uint32_t client) {
  struct fake_answer got;
  create(0, path, client, &got);
  fake_settle(cluster);
  cluster->commit = cluster->count;
  while (fake_deliver(&cluster->nodes[0]))
    fake_settle(cluster);
  cr_assert_eq(got.status, ANSWER_OK);
}

static void confirm(size_t node) {
  fake_settle(cluster);
  fake_confirm(&cluster->nodes[node]);
  fake_settle(cluster);
}

TestSuite(standby_reads, .init = begin, .fini = end);

Test(standby_reads, only_what_allows_it_is_answered) {
  struct fake_answer any, bound, change, workers;
  lead(0);
  look(1, "/", &any);
  ask(1, (struct request){.asked.kind = OPERATION_STAT, .asked.path = text_of("/")}, &bound);
  create(1, "/f", 1, &change);
  ask(1, (struct request){.asked.kind = OPERATION_WORKERS, .any = true}, &workers);
  fake_settle(cluster);
  cr_assert(workers.answered && workers.status == ANSWER_NOT_PRIMARY, "of workers a standby knows nothing");
  cr_assert(!any.answered, "not before the leader has confirmed");
  cr_assert(bound.answered && change.answered);
  cr_assert(bound.status == ANSWER_NOT_PRIMARY && change.status == ANSWER_NOT_PRIMARY);
  confirm(1);
  cr_assert(any.answered && any.status == ANSWER_OK);
  cr_assert_eq(any.commit, cluster->nodes[1].applied);
  cr_assert_eq(primary_statistics(cluster->nodes[1].primary)->standby_reads, 1);
  cr_assert_eq(primary_statistics(cluster->nodes[0].primary)->standby_reads, 0);
}

Test(standby_reads, wait_until_the_read_index_is_applied) {
  struct fake_answer read;
  lead(0);
  have_at_leader_only("/f", 1);
  look(1, "/f", &read);
  confirm(1);
  cr_assert(!read.answered, "what it has is older than what was acknowledged");
  while (fake_deliver(&cluster->nodes[1]))
    fake_settle(cluster);
  cr_assert(read.answered && read.status == ANSWER_OK);
  cr_assert_geq(read.commit, cluster->commit);
}

Test(standby_reads, are_refused_where_nobody_confirms) {
  struct fake_answer read;
  look(1, "/", &read);
  confirm(1);
  cr_assert(read.answered && read.status == ANSWER_NOT_PRIMARY, "nobody leads");
  lead(0);
  look(1, "/", &read);
  fake_settle(cluster);
  fake_lead(cluster, 2, 0, false);
  confirm(1);
  cr_assert(read.answered && read.status == ANSWER_NOT_PRIMARY, "another one leads by now");
}

/* A read at node 1 has its index, and waits for an entry that only the leader has. */
static void wait_for_entry(struct fake_answer *read) {
  lead(0);
  have_at_leader_only("/f", 1);
  look(1, "/f", read);
  confirm(1);
  cr_assert(!read->answered);
}

Test(standby_reads, wait_no_longer_when_the_leader_is_lost) {
  struct fake_answer read;
  wait_for_entry(&read);
  const struct state_machine *removed = cluster->nodes[1].machine;
  removed->role(removed->context, JOURNAL_FOLLOWER, cluster->term, 0);
  fake_settle(cluster);
  cr_assert(read.answered && read.status == ANSWER_NOT_PRIMARY);
}

Test(standby_reads, those_that_come_later_need_a_round_of_their_own) {
  struct fake_answer early, late;
  lead(0);
  look(1, "/f", &early);
  fake_settle(cluster);
  have_at_leader_only("/f", 1);
  look(1, "/f", &late);
  fake_settle(cluster);
  cr_assert_eq(cluster->nodes[1].confirm_count, 2);
  fake_quiesce(cluster);
  cr_assert_eq(late.status, ANSWER_OK);
  cr_assert(early.status == ANSWER_OK || early.status == ANSWER_NOT_FOUND);
}

Test(standby_reads, a_snapshot_brings_what_they_wait_for) {
  struct fake_answer read;
  wait_for_entry(&read);
  fake_transfer(&cluster->nodes[0], &cluster->nodes[1], SNAPSHOT_CHUNK);
  cr_assert_eq(cluster->nodes[1].applied, cluster->commit);
  fake_settle(cluster);
  cr_assert(read.answered && read.status == ANSWER_OK);
}

Test(standby_reads, cold_rows_are_fetched) {
  struct fake_answer read;
  fake_cluster_free(cluster);
  cluster = fake_cluster_new(NULL, 1, 1);
  lead(0);
  have_at_leader_only("/f", 1);
  fake_quiesce(cluster);
  fake_crash(&cluster->nodes[1]);
  look(1, "/f", &read);
  fake_settle(cluster);
  cr_assert(!read.answered);
  fake_quiesce(cluster);
  cr_assert(read.answered && read.status == ANSWER_OK);
  cr_assert_gt(primary_tables_statistics(cluster->nodes[1].primary).misses, 0);
}

Test(standby_reads, outlive_the_change_to_primary) {
  struct fake_answer confirmed, asked;
  lead(0);
  have_at_leader_only("/f", 1);
  look(1, "/f", &confirmed);
  confirm(1);
  look(1, "/f", &asked);
  fake_settle(cluster);
  fake_lead(cluster, 1, 0, false);
  cr_assert(!confirmed.answered);
  fake_quiesce(cluster);
  cr_assert(confirmed.answered && confirmed.status == ANSWER_OK, "it was confirmed, and is applied now");
  cr_assert(asked.answered && asked.status == ANSWER_NOT_PRIMARY, "whom it asked leads no longer");
}

Test(standby_reads, an_end_answers_everything) {
  struct fake_answer waiting, unconfirmed;
  lead(0);
  have_at_leader_only("/f", 1);
  look(1, "/f", &waiting);
  confirm(1);
  look(1, "/", &unconfirmed);
  fake_crash(&cluster->nodes[1]);
  cr_assert(waiting.answered && waiting.status == ANSWER_UNAVAILABLE);
  cr_assert(unconfirmed.answered && unconfirmed.status == ANSWER_UNAVAILABLE);
}

/* -- directories that are listed in pieces -- */

/* No other node has a turn meanwhile. */
static void do_at_leader_only(struct arguments asked) {
  struct fake_answer got;
  ask(0, (struct request){.asked = asked}, &got);
  while (!got.answered) {
    fake_run(&cluster->nodes[0]);
    cluster->commit = cluster->count;
    fake_deliver(&cluster->nodes[0]);
  }
  cr_assert_eq(got.status, ANSWER_OK);
}

static void fill_at_leader_only(const char *directory, int files) {
  for (int i = 0; i < files; i++) {
    char path[32];
    snprintf(path, sizeof path, "%s/f%d", directory, i);
    do_at_leader_only((struct arguments){.kind = OPERATION_CREATE, .path = text_of(path), .parents = true});
  }
}

/* Node 1 has listed some of the 200 names of /d, of which it takes two in a turn. */
static void begin_listing(struct fake_answer *read) {
  fake_listing_piece = 2;
  end();
  begin();
  lead(0);
  fill_at_leader_only("/d", 200);
  fill_at_leader_only("/other", 5);
  fake_quiesce(cluster);
  ask(1, (struct request){.asked.kind = OPERATION_LIST, .asked.path = TEXT("/d"), .any = true}, read);
  fake_settle(cluster);
  fake_confirm(&cluster->nodes[1]);
  for (int turns = 0; turns < 3; turns++)
    fake_run(&cluster->nodes[1]);
  cr_assert(!read->answered);
}

Test(standby_reads, a_listing_begins_anew_when_a_snapshot_is_installed) {
  struct fake_answer read;
  begin_listing(&read);
  do_at_leader_only((struct arguments){.kind = OPERATION_CREATE, .path = TEXT("/d/a")});
  struct fake_node *standby = &cluster->nodes[1];
  cr_assert_eq(standby->deferred_count, 1);
  const struct fake_deferred turn = standby->deferred[--standby->deferred_count]; /* waits for the snapshot */
  fake_transfer(&cluster->nodes[0], standby, SNAPSHOT_CHUNK);
  cr_assert(!read.answered);
  turn.run(turn.owner);
  fake_settle(cluster);
  cr_assert(read.status == ANSWER_OK && read.entry_count == 201);
}

Test(standby_reads, a_listing_is_of_the_directory_that_has_the_name_at_its_end) {
  struct fake_answer read;
  begin_listing(&read);
  do_at_leader_only(
      (struct arguments){.kind = OPERATION_RENAME, .path = TEXT("/d"), .destination = TEXT("/old")});
  do_at_leader_only(
      (struct arguments){.kind = OPERATION_RENAME, .path = TEXT("/other"), .destination = TEXT("/d")});
  cr_assert(fake_deliver(&cluster->nodes[1]) && fake_deliver(&cluster->nodes[1]));
  fake_settle(cluster);
  cr_assert(read.status == ANSWER_OK && read.entry_count == 5);
}

static void count_fatal(void *context, const struct error *error) {
  cr_assert_eq(error->code, ERR_CORRUPT);
  ++*(unsigned *)context;
}

/* Whether it is listed at once or in pieces. */
Test(standby_reads, a_directory_that_lacks_a_name_is_fatal_and_not_listed) {
  for (fake_listing_piece = 2; fake_listing_piece <= 20; fake_listing_piece *= 10) {
    struct fake_answer read;
    struct bytes entry = {0};
    unsigned fatal = 0;
    end();
    begin();
    lead(0);
    fill_at_leader_only("", 5);
    fake_quiesce(cluster);
    struct fake_node *standby = &cluster->nodes[1];
    const struct row_key key = edge_key(ROOT_INODE, text_of("f3"));
    batch_begin(&entry, &(struct batch_header){.term = cluster->term});
    batch_append(&entry, &(struct batch_row){ROW_DELETE, TABLE_EDGES, key_text(&key)});
    standby->machine->committed(standby->machine->context, standby->applied + 1, cluster->term, entry.data,
                                entry.size, NULL);
    bytes_free(&entry);
    primary_on_fatal(standby->primary, count_fatal, &fatal);
    ask(1, (struct request){.asked.kind = OPERATION_LIST, .asked.path = TEXT("/"), .any = true}, &read);
    confirm(1);
    cr_assert_eq(fatal, 1);
    fake_crash(standby);
    cr_assert_eq(read.status, ANSWER_UNAVAILABLE);
  }
}
