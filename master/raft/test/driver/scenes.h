/* scenes.h: where tests of the lone node begin, and what they commonly do to it. */
#ifndef ASSAY_MASTER_RAFT_TEST_DRIVER_SCENES_H
#define ASSAY_MASTER_RAFT_TEST_DRIVER_SCENES_H

#include "master/raft/driver.h"
#include "master/raft/test/lone_node.h"

#define NODE(id) (1u << (id))
#define APPEND(...) ((struct raft_append_entries){__VA_ARGS__})
#define AFTER(index, of_term) .prev_log_index = (index), .prev_log_term = (of_term)
#define LOG(index, of_term) .last_log_index = (index), .last_log_term = (of_term)
#define VOTE(peer, ...) hear_vote(peer, (struct raft_request_vote){__VA_ARGS__})
#define REFUSED(call, code, words)                                                                           \
  cr_assert((call) == (code) && strstr(refusal.message, words), "%s: %s", #call, refusal.message)
/* The transcript is this and no more; it is forgotten then. */
#define TOLD_ONLY(text)                                                                                      \
  do {                                                                                                       \
    cr_assert_str_eq(lone_transcript(), text, "not only:\n%sbut:\n%s", text, lone_transcript());             \
    lone_forget();                                                                                           \
  } while (0)

struct driver *lone_driver(void);
void begin_anew(void);
/* Has `then` called from inside the next call that tells a line which begins so. */
void during(const char *line, void (*then)(void));
/* A turn that nothing else asked for. */
void take_turn(void);
void cut(void);
/* The disk takes no new file, and entries are appended until `size` bytes have no room. */
void fill_disk(uint64_t size);

/* -- as leader -- */

/* Leads in term 2 with entries up to 11 committed; node 2 acknowledges everything, node 3 was never heard. */
void lead(void);
/* The same of so many voters, who all acknowledge everything. */
void lead_voters(unsigned voters);
/* Node 3 leads in the next term. */
void depose(void);
/* Return what the journal does, with its error in `refusal`. */
int change(enum journal_change_kind kind, uint64_t id, const char *address);
int transfer(uint64_t id);
extern struct error refusal;
/* Node 3 turns out to need a snapshot, which is of index 11. */
void lead_and_offer(void);
/* It asks for pieces; what was told before is forgotten. */
void want(uint64_t file, uint64_t offset, uint64_t end_file, bool again);

/* -- as follower -- */

/* Node 2 leads in term 3; the log has the members, then entries 2 and 3 of term 2, which are committed. */
void follow(void);
/* What was told before is forgotten. */
void hear_vote(uint64_t peer, struct raft_request_vote vote);
void hear_read_reply(uint64_t peer, uint64_t round, uint64_t term, uint64_t index, uint64_t index_term);
/* Returns the round of the last query. */
uint64_t confirm(void);
/* Of a snapshot whose members, which stand at index 1 or, where they are others than at first, at 40, give
 * this node that role. */
void hear_manifest_as(int role, uint64_t peer, uint64_t transfer, uint64_t term, uint64_t index,
                      uint64_t index_term);
void hear_manifest(uint64_t peer, uint64_t transfer, uint64_t term, uint64_t index, uint64_t index_term);
/* Node 2 offers the snapshot of 50/3. */
void offer(uint64_t transfer);
void hear_piece(uint64_t peer, uint64_t transfer, uint64_t file, uint64_t offset, size_t size);
void hear_all_pieces(uint64_t transfer);
enum journal_member_role own_role(void);

#endif
