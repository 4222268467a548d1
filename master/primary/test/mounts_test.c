/* Tests of mounts: invalid requests, failover during a load, unreadable directories and large ones.
 * primary_test.c checks the property that a mount is equivalent to a batch. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "master/namespace/entry_list.h"
#include "requests.h"

static void begin_with(size_t cache_size) {
  log_set_level(LOG_LEVEL_ERROR);
  cluster = fake_cluster_new(NULL, cache_size, 0);
  lead(0);
}

static void begin(void) {
  begin_with(0);
}

static void end(void) {
  fake_quiesce(cluster);
  for (size_t i = 0; i < FAKE_NODES; i++) {
    struct error error;
    cr_assert_eq(primary_audit(cluster->nodes[i].primary, &error), 0, "%s", error.message);
  }
  fake_cluster_free(cluster);
}

static struct fake_answer at(enum operation_kind kind, const char *path) {
  return ask_and_wait(cluster->leader, (struct request){.args.kind = kind, .args.path = text_of(path)});
}

/* Submits a request without waiting for the reply. */
static void begin_asking(enum operation_kind kind, const char *path, struct fake_answer *got) {
  ask(cluster->leader, (struct request){.args.kind = kind, .args.path = text_of(path)}, got);
}

static enum answer_code deleted(const char *path, bool recursive) {
  return ask_and_wait(cluster->leader, (struct request){.args.kind = OPERATION_DELETE,
                                                        .args.path = text_of(path),
                                                        .args.recursive = recursive})
      .status;
}

static struct fake_answer mounted(const char *path, const char *directory) {
  return ask_and_wait(cluster->leader, (struct request){.args.kind = OPERATION_MOUNT,
                                                        .args.path = text_of(path),
                                                        .args.destination = text_of(directory)});
}

static struct fake_answer renamed(const char *from, const char *to) {
  return ask_and_wait(cluster->leader, (struct request){.args.kind = OPERATION_RENAME,
                                                        .args.path = text_of(from),
                                                        .args.destination = text_of(to)});
}

TestSuite(mounts, .init = begin, .fini = end);

static void small_tree(void) {
  under_tree_add(&cluster->under, "/u/f", true, 7);
  under_tree_add(&cluster->under, "/u/d", false, 0);
  under_tree_add(&cluster->under, "/u/d/g", true, 8);
  under_tree_add(&cluster->under, "/v/h", true, 9);
}

Test(mounts, shows_the_content_of_the_under_store) {
  small_tree();
  const struct fake_answer mount = mounted("/m", "/u");
  cr_assert_eq(mount.status, ANSWER_OK);
  const struct fake_answer file = at(OPERATION_STAT, "/m/d/g"), directory = at(OPERATION_STAT, "/m");
  cr_assert(file.status == ANSWER_OK && file.length == 8 && file.version == 2);
  cr_assert_str_eq(file.source, "/u/d/g");
  cr_assert(file.creator == mount.creator && directory.creator == mount.creator);
  cr_assert(directory.version == 3 && directory.child_count == 2);
  cr_assert_eq(at(OPERATION_LIST, "/m").entry_count, 2);
  cr_assert_eq(at(OPERATION_MOUNTS, "").mount_count, 1);
  cr_assert_eq(at(OPERATION_STAT, "/m/nothing").status, ANSWER_NOT_FOUND);
}

Test(mounts, refuses_invalid_requests) {
  small_tree();
  cr_assert_eq(at(OPERATION_MKDIR, "/p").status, ANSWER_OK);
  cr_assert_eq(mounted("/", "/u").status, ANSWER_INVALID);
  cr_assert_eq(mounted("/m", "u").status, ANSWER_INVALID);
  cr_assert_eq(mounted("/m", "/").status, ANSWER_INVALID);
  cr_assert_eq(mounted("/x/m", "/u").status, ANSWER_NOT_FOUND);
  cr_assert_eq(mounted("/p", "/u").status, ANSWER_EXISTS);
  cr_assert_eq(mounted("/p/m", "/u").status, ANSWER_OK);
  cr_assert(mounted("/p/m/n", "/v").status == ANSWER_INVALID, "a mount below a mount");
  cr_assert(mounted("/n", "/u/d").status == ANSWER_INVALID, "a directory that is mounted already");
  cr_assert_eq(mounted("/n", "/v").status, ANSWER_OK);
  cr_assert_eq(at(OPERATION_UNMOUNT, "/p").status, ANSWER_NOT_FOUND);
  for (int recursive = 0; recursive < 2; recursive++)
    cr_assert(deleted("/p/m", recursive) == ANSWER_INVALID && deleted("/p", recursive) == ANSWER_INVALID);
  cr_assert(renamed("/p/m", "/q").status == ANSWER_INVALID, "a mount point cannot be renamed");
  cr_assert(renamed("/p", "/q").status == ANSWER_INVALID, "an ancestor of a mount point cannot be renamed");
  cr_assert(renamed("/p/m/f", "/n/f").status == ANSWER_INVALID, "a file cannot be moved between mounts");
  cr_assert(renamed("/p/m/f", "/f").status == ANSWER_INVALID, "a file cannot be moved out of a mount");
  cr_assert_eq(renamed("/p/m/f", "/p/m/d/f").status, ANSWER_OK);
  const struct fake_answer moved = at(OPERATION_STAT, "/p/m/d/f");
  cr_assert_str_eq(moved.source, "/u/f", "a rename does not change the source path");
  cr_assert_eq(at(OPERATION_UNMOUNT, "/p/m").status, ANSWER_OK);
  cr_assert_not(at(OPERATION_EXISTS, "/p/m/d/f").exists);
  cr_assert_eq(renamed("/p", "/q").status, ANSWER_OK);
}

Test(mounts, deleted_names_are_not_loaded_again) {
  small_tree();
  mounted("/m", "/u");
  cr_assert_eq(at(OPERATION_DELETE, "/m/f").status, ANSWER_OK);
  cr_assert_eq(deleted("/m/d", true), ANSWER_OK);
  cr_assert_eq(at(OPERATION_LIST, "/m").entry_count, 0);
  cr_assert_eq(at(OPERATION_STAT, "/m").version, 5, "two children were added and two removed");
  fake_lead(cluster, 1, 0, false);
  cr_assert_eq(at(OPERATION_LIST, "/m").entry_count, 0);
}

Test(mounts, a_retry_gets_the_first_answer) {
  small_tree();
  const struct request mount = {.args.kind = OPERATION_MOUNT,
                                .op_id = UINT64_C(7) << 32 | 1,
                                .args.path = text_of("/m"),
                                .args.destination = text_of("/u")};
  cr_assert_eq(ask_and_wait(cluster->leader, mount).creator, mount.op_id);
  fake_lead(cluster, 2, 0, false);
  fake_quiesce(cluster);
  cr_assert(ask_and_wait(cluster->leader, mount).status == ANSWER_OK &&
            ask_and_wait(cluster->leader, mount).creator == mount.op_id);
  const struct request unmount = {
      .args.kind = OPERATION_UNMOUNT, .op_id = UINT64_C(7) << 32 | 2, .args.path = text_of("/m")};
  cr_assert_eq(ask_and_wait(cluster->leader, unmount).status, ANSWER_OK);
  cr_assert_eq(ask_and_wait(cluster->leader, unmount).status, ANSWER_OK);
}

Test(mounts, persisted_applies_only_to_the_right_file) {
  small_tree();
  mounted("/m", "/u");
  const struct fake_answer file = at(OPERATION_CREATE, "/m/new");
  struct request note = {.args.kind = OPERATION_PERSISTED,
                         .args.path = text_of("/m/new"),
                         .args.destination = text_of("/u/new")};
  note.args.creator = file.creator;
  cr_assert(ask_and_wait(cluster->leader, note).status == ANSWER_INVALID, "the file is not completed");
  at(OPERATION_COMPLETE, "/m/new");
  const struct fake_answer completed = at(OPERATION_STAT, "/m/new");
  cr_assert_str_eq(completed.source, "");
  note.args.creator++;
  cr_assert(ask_and_wait(cluster->leader, note).status == ANSWER_NOT_FOUND, "the creator does not match");
  note.args.creator--;
  note.args.destination = text_of("/v/new");
  cr_assert(ask_and_wait(cluster->leader, note).status == ANSWER_INVALID,
            "the destination is outside the mount's directory");
  note.args.destination = text_of("/u/new");
  cr_assert_eq(ask_and_wait(cluster->leader, note).status, ANSWER_OK);
  const struct fake_answer persisted = at(OPERATION_STAT, "/m/new");
  cr_assert_str_eq(persisted.source, "/u/new");
  cr_assert_eq(at(OPERATION_STAT, "/m/new").version, 2, "persisting must not change the version");
}

Test(mounts, an_unreadable_directory_is_refused_with_a_message) {
  small_tree();
  cr_assert_eq(mounted("/m", "/u").status, ANSWER_OK);
  log_set_level(LOG_LEVEL_ERROR);
  cluster->under_fails = 1;
  const struct fake_answer read = at(OPERATION_STAT, "/m/f"), change = at(OPERATION_CREATE, "/m/new");
  cr_assert(read.status == ANSWER_OVERLOADED && read.has_message);
  cr_assert(change.status == ANSWER_OVERLOADED && change.has_message);
  cluster->under_fails = 0;
  cr_assert_eq(at(OPERATION_STAT, "/m/f").status, ANSWER_OK);
  cr_assert(at(OPERATION_STAT, "/m/new").status == ANSWER_NOT_FOUND, "the refused operation had no effect");
}

Test(mounts, a_hung_file_system_times_out) {
  small_tree();
  mounted("/m", "/u");
  cluster->under_hangs = true;
  struct fake_answer read = {0};
  begin_asking(OPERATION_STAT, "/m/f", &read);
  fake_quiesce(cluster);
  cr_assert(read.answers == 0, "the read is still waiting");
  cr_assert(at(OPERATION_MKDIR, "/else").status == ANSWER_OK, "other requests are not blocked");
  cluster->now_ns += 60 * NS_PER_S;
  fake_quiesce(cluster);
  cr_assert(read.answers == 1 && read.status == ANSWER_OVERLOADED && read.has_message);
  cluster->under_hangs = false;
  cr_assert_eq(at(OPERATION_STAT, "/m/f").status, ANSWER_OK);
}

#define MANY 20000

static void many_names(void) {
  under_tree_add(&cluster->under, "/u/d", false, 0);
  for (int i = 0; i < MANY; i++) {
    char path[32];
    snprintf(path, sizeof path, "/u/file-%06d", i);
    under_tree_add(&cluster->under, path, true, (uint64_t)i);
  }
}

/* Advances the cluster by one step, without advancing time, so that the load makes some progress. */
static void move(void) {
  fake_settle(cluster);
  cluster->commit = cluster->count;
  for (size_t i = 0; i < FAKE_NODES; i++) {
    while (fake_deliver(&cluster->nodes[i]))
      continue;
    fake_confirm(&cluster->nodes[i]);
  }
}

Test(mounts, other_requests_proceed_while_a_large_directory_is_loaded) {
  end();
  begin_with(1 << 20);
  many_names();
  mounted("/m", "/u");
  struct fake_answer list = {0}, other = {0};
  size_t others = 0, entries = cluster->count;
  begin_asking(OPERATION_LIST, "/m", &list);
  while (list.answers == 0) {
    char path[32];
    snprintf(path, sizeof path, "/other-%zu", others);
    begin_asking(OPERATION_MKDIR, path, &other);
    for (int turns = 0; other.answers == 0; turns++) {
      cr_assert_lt(turns, 50);
      move();
    }
    cr_assert_eq(other.status, ANSWER_OK);
    others++;
    cr_assert_lt(others, 100000u);
  }
  cr_assert(list.status == ANSWER_OK && list.entry_count == MANY + 1);
  cr_assert_gt(others, 5u, "the directory was loaded in a single step");
  for (; entries < cluster->count; entries++)
    cr_assert_lt(cluster->entries[entries].data.size, 300u << 10, "an entry stays small");
  cr_assert_eq(at(OPERATION_STAT, "/m").child_count, MANY + 1);
}

Test(mounts, failover_in_the_middle_of_loading) {
  for (size_t cache = 0; cache < 2; cache++) {
    end();
    begin_with(cache);
    many_names();
    mounted("/m", "/u");
    struct fake_answer first = {0};
    const uint64_t before = primary_status(cluster->nodes[0].primary).inodes;
    begin_asking(OPERATION_LIST, "/m", &first);
    while (primary_status(cluster->nodes[0].primary).inodes < before + 2000)
      move();
    cr_assert_eq(first.answers, 0, "a partially loaded directory is not visible");
    /* Fail over and lose half of the uncommitted entries. */
    fake_settle(cluster);
    fake_lead(cluster, 1, (cluster->count - cluster->commit) / 2, false);
    fake_quiesce(cluster);
    cr_assert(first.answers == 1 && first.status == ANSWER_NOT_PRIMARY);
    const struct fake_answer stat = at(OPERATION_STAT, "/m");
    cr_assert(stat.child_count == MANY + 1 && stat.version == MANY + 2, "%zu children, version %zu",
              (size_t)stat.child_count, (size_t)stat.version);
    cr_assert_eq(at(OPERATION_LIST, "/m").entry_count, MANY + 1);
    cr_assert_eq(at(OPERATION_UNMOUNT, "/m").status, ANSWER_OK);
    fake_quiesce(cluster);
    cr_assert_eq(primary_status(cluster->nodes[1].primary).inodes, 1, "all of it is reclaimed");
  }
}

Test(mounts, unmount_in_the_middle_of_loading) {
  many_names();
  mounted("/m", "/u");
  struct fake_answer read = {0};
  begin_asking(OPERATION_STAT, "/m/d", &read);
  while (primary_status(cluster->nodes[0].primary).inodes < 3000)
    move();
  cr_assert_eq(at(OPERATION_UNMOUNT, "/m").status, ANSWER_OK);
  fake_quiesce(cluster);
  cr_assert(read.answers == 1 && read.status == ANSWER_NOT_FOUND);
  cr_assert_eq(primary_status(cluster->nodes[0].primary).inodes, 1);
}

Test(mounts, names_that_the_journal_refused_are_loaded_again) {
  many_names();
  mounted("/m", "/u");
  struct fake_answer read = {0};
  begin_asking(OPERATION_STAT, "/m", &read);
  while (primary_status(cluster->nodes[0].primary).inodes < 3000)
    move();
  cluster->nodes[0].append_status = ERR_NO_SPACE;
  fake_quiesce(cluster);
  cr_assert(read.answers == 1 && read.status == ANSWER_OVERLOADED);
  cluster->nodes[0].append_status = 0;
  cr_assert_eq(at(OPERATION_STAT, "/m").child_count, MANY + 1);
  cr_assert_eq(at(OPERATION_LIST, "/m").entry_count, MANY + 1);
}

Test(mounts, invalid_names_are_skipped) {
  log_set_level(LOG_LEVEL_ERROR);
  char lengthy[300] = "/u/";
  memset(lengthy + 3, 'x', 256);
  under_tree_add(&cluster->under, lengthy, true, 1);
  under_tree_add(&cluster->under, "/u/\xff\xfe", true, 1);
  under_tree_add(&cluster->under, "/u/f", true, 1);
  mounted("/m", "/u");
  cr_assert_eq(at(OPERATION_LIST, "/m").entry_count, 1);
  cr_assert_eq(at(OPERATION_STAT, "/m").version, 2);
}
