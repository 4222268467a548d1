/* Tests edge cases of the traffic between peers, such as size limits, old terms, peers that lost entries,
 * snapshot transfers, and a journal that fails while it handles a frame. */
#include <stdio.h>

#include "master/raft/wal_format.h"
#include "scenarios.h"

TestSuite(peers, .init = fixture_new, .fini = fixture_free);

static void fail_journal(void) {
  driver_fail(fixture_driver(), &(struct error){ERR_IO, "its end"});
}

/* Follows node 2, with an uncommitted entry 4 that makes this node a standby. */
static void follow_as_standby(void) {
  follow();
  fixture_deliver_append(2, APPEND(.term = 3, AFTER(3, 2)), "s3");
}

/* -- Outgoing frames ------------------------------------------------------------------------------------- */

static void send_chunk_of(uint64_t file, size_t frame_size) {
  static unsigned char data[SNAPSHOT_CHUNK];
  struct bytes head = {0};
  wire_encode(&head, FIXTURE_CLUSTER, &(struct wire_message){WIRE_CHUNK}, NULL);
  const struct wire_message message = {WIRE_CHUNK, .chunk = {7, file, 0, data, frame_size - head.size}};
  driver_send_payload(fixture_driver(), 2, &message, (struct iovec[]){{0}, {data, message.chunk.size}}, 2);
  bytes_free(&head);
}

Test(peers, a_frame_is_held_for_the_term_only_if_all_of_it_fits) {
  follow();
  fixture.disk_waits = true;
  fixture_deliver_append(3, APPEND(.term = 4, AFTER(3, 2)), "");
  const struct bytes *held = &fixture_driver()->held;
  while (fixture.limits.held_bytes - held->size >= SNAPSHOT_CHUNK)
    send_chunk_of(1, SNAPSHOT_CHUNK);
  send_chunk_of(2, fixture.limits.held_bytes - held->size + 1);
  send_chunk_of(3, fixture.limits.held_bytes - held->size);
  EXPECT_COUNT(0, "to 2");
  fixture.disk_waits = false;
  fixture_run(0);
  EXPECT_COUNT(0, "to 2: file 2");
  EXPECT_COUNT(1, "to 2: file 3");
}

/* -- a peer that has lost entries -- */

Test(peers, an_acknowledgement_of_an_earlier_term_does_not_make_up_for_rejections) {
  lead();
  fixture_deliver_result(3, 0, 11);
  for (size_t times = 1; times <= SHORTFALLS_FOR_SNAPSHOT; times++) {
    fixture_deliver(3, (struct wire_message){WIRE_APPEND_RESULT, .raft.append_entries_result = {
                                                                     .term = 1, .last_log_index = 11}});
    fixture_deliver_result(3, 11, 4);
    fixture_run(50);
    EXPECT_COUNT(times == SHORTFALLS_FOR_SNAPSHOT, "its disk was lost");
  }
}

Test(peers, a_peer_that_has_lost_entries_still_counts_as_alive) {
  lead();
  fixture.acknowledging = 0;
  for (int heartbeats = 0; heartbeats < 20; heartbeats++) {
    fixture_deliver_result(2, 11, 4);
    fixture_run(50);
  }
  cr_assert_eq(JOURNAL(status).role, JOURNAL_LEADER, "%s", fixture_transcript());
}

Test(peers, a_peer_that_loses_its_only_entry_while_it_is_probed_gets_it_again) {
  lead();
  fixture_deliver_result(3, 0, 1);
  fixture_deliver_result(3, 11, 1);
  fixture_clear();
  fixture_deliver_result(3, 1, 0);
  EXPECT_TRANSCRIPT("to 3: append term 2, 1/1 after 0/0, commit 11\n");
}

/* -- Incoming entries ------------------------------------------------------------------------------------ */

static void cut_whole_log(void) {
  fixture.limits.trailing_bytes = 1;
  cut();
  cr_assert_eq(JOURNAL(status).first_index, JOURNAL(status).last_index + 1);
}

Test(peers, a_frame_that_contradicts_the_last_entry_of_the_snapshot_is_fatal) {
  follow();
  cut_whole_log();
  fixture_deliver_append(2, APPEND(.term = 3, AFTER(3, 3)), "3");
  EXPECT_COUNT(1, "fatal: raft stopped");
}

Test(peers, a_full_disk_takes_a_frame_whose_new_entries_just_fit) {
  static const unsigned char data[FIXTURE_SEGMENT_SIZE];
  follow();
  const struct wal *wal = fixture_driver()->wal;
  fixture.no_new_files = true;
  fixture_deliver_append(2, APPEND(.term = 3, AFTER(3, 2)), "3");
  while (wal_has_space(wal, 1000))
    fixture_deliver_append(2, APPEND(.term = 3, AFTER(JOURNAL(status).last_index, 3)), "33333333");
  const uint64_t last = JOURNAL(status).last_index;
  fixture_deliver_append(2, APPEND(.term = 3, AFTER(last, 3), .leader_commit = last), "");
  cut_whole_log();
  uint32_t fits = 0;
  while (wal_has_space(wal, wal_record_size(fits + 1)))
    fits++;
  cr_assert_gt(fits, 0);
  for (uint32_t size = fits + 1; size >= fits; size--) {
    struct wal_entry known = {.term = 3, .checksum = checksum("command", 7), .size = 7, .type = RAFT_COMMAND},
                     added = {
                         .term = 3, .checksum = checksum(data, size), .size = size, .type = RAFT_COMMAND};
    known.data = (const unsigned char *)"command";
    added.data = data;
    const struct raft_append_entries append = {.term = 3, AFTER(last - 1, 3), .n_entries = 2};
    fixture_deliver_entries(2, (struct wire_message){WIRE_APPEND, .raft.append_entries = append},
                            (struct wal_entry *[]){&known, &added});
    cr_assert_eq(JOURNAL(status).last_index, last + (size == fits));
  }
}

/* Settling the earlier change reports the leader to the state machine again, before the frame itself is
 * stepped. */
Test(peers, a_journal_that_fails_while_it_settles_a_change_takes_nothing_of_the_frame) {
  static const char *const frames[] = {"v3", "v3s3"};
  for (size_t i = 0; i < ARRAY_SIZE(frames); i++, reset_fixture()) {
    follow_as_standby();
    fixture_run(1800);
    cr_assert_eq(JOURNAL(status).leader, 0);
    during("follower of term 3, leader 2", fail_journal);
    fixture_deliver_append(2, APPEND(.term = 3, AFTER(4, 3)), frames[i]);
    EXPECT_COUNT(1, "fatal");
    cr_assert_eq(JOURNAL(status).last_index, 4);
  }
}

/* -- How a standby tracks its leader --------------------------------------------------------------------- */

static bool grants_pre_vote(void) {
  VOTE(3, .term = 4, LOG(4, 3), .pre_vote = true);
  return fixture_count("pre-vote granted") > 0;
}

Test(peers, a_manifest_counts_as_leader_contact_unless_its_term_is_stale) {
  follow_as_standby();
  fixture_run(300);
  deliver_manifest(2, 7, 2, 50, 2);
  cr_assert(grants_pre_vote());
  deliver_manifest(2, 7, 3, 3, 2); /* a snapshot that the node does not need */
  cr_assert(!grants_pre_vote());
}

Test(peers, leader_contact_counts_however_early_the_clock_is) {
  fixture.now_ns = 1;
  follow_as_standby();
  cr_assert(!grants_pre_vote());
}

Test(peers, a_standby_that_fails_while_it_adopts_the_term_does_not_vote) {
  follow_as_standby();
  during("follower of term 4", fail_journal);
  VOTE(3, .term = 4, LOG(4, 3), .disrupt_leader = true);
  EXPECT_COUNT(1, "fatal");
  EXPECT_COUNT(0, "granted");
  cr_assert_eq(wal_vote(fixture_driver()->wal), 0);
}

/* -- snapshots -- */

Test(peers, a_leader_does_not_answer_a_manifest) {
  lead();
  for (uint64_t term = 1; term <= 3; term++)
    deliver_manifest(3, 7, term, 50, 1);
  EXPECT_TRANSCRIPT("");
}

Test(peers, a_manifest_that_contradicts_an_applied_entry_is_fatal) {
  for (uint64_t index = 2; index <= 3; index++)
    for (uint64_t term = 1; term <= 3; term += 2, reset_fixture()) {
      char expected[200];
      snprintf(
          expected, sizeof expected,
          "fatal: node 2 offers a snapshot whose entry %d has term %d, but this node "
          "applied an entry of term 2 there; this node's log contradicts what its cluster has committed\n",
          (int)index, (int)term);
      follow();
      deliver_manifest(2, 7, 3, index, term);
      EXPECT_TRANSCRIPT(expected);
    }
}

Test(peers, a_manifest_up_to_its_own_snapshot_is_answered_whatever_its_term) {
  follow();
  offer(7);
  deliver_all_chunks(7);
  fixture_clear();
  deliver_manifest(2, 8, 3, 49, 3);
  deliver_manifest(2, 9, 3, 50, 2);
  EXPECT_TRANSCRIPT("to 2: appended up to 49, term 3\nto 2: appended up to 50, term 3\n");
}

Test(peers, no_chunk_is_taken_past_the_missing_range) {
  follow();
  fixture.kept[2] = 1; /* the empty file already exists, as in a real store */
  offer(7);
  cr_assert_eq(fixture.sent[WIRE_CHUNK_REQUEST].chunk_request.end_file, 2);
  fixture.state_waits = true;
  fixture_clear();
  deliver_chunk(2, 7, 1, 0, 25);
  deliver_chunk(2, 7, 3, 0, 10);
  EXPECT_TRANSCRIPT("receive_write\n");
}

Test(peers, a_journal_that_has_failed_gives_up_its_reception) {
  follow();
  fixture.state_waits = true;
  offer(7);
  fail_journal();
  fixture.state_waits = false;
  fixture_run(0);
  cr_assert(!JOURNAL(status).snapshots.installing);
}

Test(peers, a_failed_journal_does_not_warn_of_a_failed_snapshot_preparation) {
  follow();
  fixture.waiting_state_call = fixture.failing_state_call = "receive_prepare";
  offer(7);
  deliver_all_chunks(7);
  EXPECT_COUNT(1, "receive_prepare");
  fixture_stop();
  EXPECT_COUNT(0, "warns");
}

Test(peers, a_failed_journal_does_not_warn_of_a_failed_chunk_read) {
  lead_and_offer();
  fixture.waiting_state_call = fixture.failing_state_call = "snapshot_read";
  want(1, 0, FIXTURE_FILES, false);
  fail_journal();
  fixture.state_waits = false;
  fixture_run(0);
  EXPECT_TRANSCRIPT("snapshot_read\nfatal: its end\n");
}

Test(peers, a_snapshot_that_fails_to_open_is_begun_and_not_taken) {
  fixture.failing_state_call = "snapshot_open";
  lead_and_offer();
  const struct journal_snapshots snapshots = JOURNAL(status).snapshots;
  cr_assert(snapshots.begun == 1 && snapshots.taken == 0 && !snapshots.taking && !snapshots.sending);
}

Test(peers, a_leader_without_snapshot_transfers_does_not_consider_compaction_when_deposed) {
  lead();
  const unsigned asked = fixture.state_asked;
  depose();
  fixture_run(0);
  cr_assert_eq(fixture.state_asked, asked);
}

/* -- Frames for observers -------------------------------------------------------------------------------- */

Test(peers, an_acknowledgement_promises_its_entries_in_any_term) {
  struct bytes frame = {0};
  const struct raft_append_entries_result result = {.term = UINT64_MAX, .last_log_index = 6};
  wire_encode(&frame, FIXTURE_CLUSTER,
              &(struct wire_message){WIRE_APPEND_RESULT, .raft.append_entries_result = result}, NULL);
  const struct raft_promise word = raft_frame_promise(frame.data, frame.size);
  cr_assert(word.term == UINT64_MAX && word.stored == 6 && !word.votes);
  bytes_free(&frame);
}

Test(peers, only_a_valid_frame_in_a_segment_is_a_write_of_the_log) {
  struct raft_write write;
  fixture_start();
  fixture_stop();
  struct bytes *segment = fixture_file(RAFT_JOURNAL_FIRST_FILE);
  cr_assert(raft_write_read(RAFT_JOURNAL_FIRST_FILE, segment, &write) && write.opens);
  cr_assert(!raft_write_read("rows", segment, &write));
  segment->data[0] ^= 1;
  cr_assert(!raft_write_read(RAFT_JOURNAL_FIRST_FILE, segment, &write));
}
