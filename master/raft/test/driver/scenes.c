#include "scenes.h"

struct error refusal;

struct driver *lone_driver(void) {
  return CONTAINER_OF(lone.journal, struct driver, interface);
}

void begin_anew(void) {
  lone_free();
  lone_new();
}

void during(const char *line, void (*then)(void)) {
  lone.when = line;
  lone.then = then;
}

void take_turn(void) {
  LONE(durable_moved);
  lone_run(0);
}

void fill_disk(uint64_t size) {
  lone.no_new_files = true;
  while (wal_has_room(lone_driver()->wal, size))
    lone_append(1, 500);
  lone_forget();
}

void lead_voters(unsigned voters) {
  static const uint64_t members[] = {1, 2, 3, 4, 5, 6, 7};
  lone.options.members = members;
  lone.options.member_count = voters;
  lone.acknowledging = ~0u;
  lone_start();
  while (voters > 1 && lone_count("pre-vote") == 0)
    lone_run(1);
  for (int pre_vote = 1; pre_vote >= 0; pre_vote--)
    for (uint64_t peer = 2; peer <= voters; peer++)
      lone_hear(peer, (struct wire_message){WIRE_VOTE_RESULT,
                                            .raft.request_vote_result = {.term = 2,
                                                                         .vote_granted = true,
                                                                         .pre_vote = pre_vote,
                                                                         .capacity = UINT16_MAX}});
  lone_run(0);
  lone_append(10, 100);
  cr_assert_eq(LONE(status).commit_index, 11, "%s", lone_transcript());
  lone_forget();
}

void cut(void) {
  lone_make_durable();
  LONE(cut);
  lone_run(0);
}

void lead(void) {
  lone.acknowledging = NODE(2);
  lone_start();
  lone_elect();
  lone_append(10, 100);
  cr_assert_eq(LONE(status).commit_index, 11, "%s", lone_transcript());
  lone_forget();
}

void depose(void) {
  const struct journal_status status = LONE(status);
  lone_hear_append(
      3, (struct raft_append_entries){.term = status.term + 1, .prev_log_index = 1, .prev_log_term = 1}, "");
}

int change(enum journal_change_kind kind, uint64_t id, const char *address) {
  const int status = LONE(change, &(struct journal_change){kind, id, address}, lone_changed, NULL, &refusal);
  lone_run(0);
  return status;
}

int transfer(uint64_t id) {
  const int status = LONE(transfer, id, lone_changed, NULL, &refusal);
  lone_run(0);
  return status;
}

void lead_and_offer(void) {
  lone.options.snapshot_trailing = 2;
  lone.limits.follower_entries = 2;
  lead();
  cut();
  for (int i = 0; i < 4 && lone_count("snapshot_open") == 0; i++) {
    lone_hear_result(3, 0, 1);
    lone_run(50);
  }
  TOLD(1, "snapshot_open");
}

void want(uint64_t file, uint64_t offset, uint64_t end_file, bool again) {
  lone_forget();
  lone_hear(3, (struct wire_message){WIRE_PIECES, .pieces = {lone.transfer, file, offset, end_file, again}});
}

void follow(void) {
  lone_start();
  lone_hear_append(2, APPEND(.term = 3, .prev_log_index = 1, .prev_log_term = 1, .leader_commit = 3), "22");
  TOLD(1, "applies 3/2, 7 bytes\n");
  lone_forget();
}

void hear_vote(uint64_t peer, struct raft_request_vote vote) {
  lone_forget();
  vote.candidate_id = peer;
  lone_hear(peer, (struct wire_message){WIRE_VOTE, .raft.request_vote = vote});
}

void hear_read_reply(uint64_t peer, uint64_t round, uint64_t term, uint64_t index, uint64_t index_term) {
  lone_hear(peer, (struct wire_message){WIRE_READ_REPLY, .read = {round, term, index, index_term}});
}

uint64_t confirm(void) {
  LONE(confirm, lone_confirmed, NULL);
  lone_run(0);
  return lone.round;
}

void hear_manifest_as(int role, uint64_t peer, uint64_t transfer, uint64_t term, uint64_t index,
                      uint64_t index_term) {
  struct bytes members = lone_members(role);
  lone_hear(peer, (struct wire_message){WIRE_MANIFEST,
                                        .manifest = {transfer, term, index, index_term,
                                                     role == RAFT_VOTER ? 1 : 40, members.data, members.size,
                                                     lone.snapshot_files, lone.file_count}});
  bytes_free(&members);
}

void hear_manifest(uint64_t peer, uint64_t transfer, uint64_t term, uint64_t index, uint64_t index_term) {
  hear_manifest_as(RAFT_VOTER, peer, transfer, term, index, index_term);
}

void offer(uint64_t transfer) {
  hear_manifest(2, transfer, 3, 50, 3);
}

void hear_piece(uint64_t peer, uint64_t transfer, uint64_t file, uint64_t offset, size_t size) {
  static const unsigned char data[30];
  lone_hear(peer, (struct wire_message){WIRE_PIECE, .piece = {transfer, file, offset, data, size}});
}

void hear_all_pieces(uint64_t transfer) {
  hear_piece(2, transfer, 1, 0, 24);
  hear_piece(2, transfer, 1, 24, 1);
  hear_piece(2, transfer, 3, 0, 10);
}

enum journal_member_role own_role(void) {
  struct journal_membership membership;
  LONE(membership, &membership);
  return membership.members[0].role;
}
