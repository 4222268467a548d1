#include <criterion/criterion.h>
#include <string.h>

#include "harness/cluster/reference/members_record.h"

static struct members members_at(uint64_t index, bool committed, enum member_role third) {
  return (struct members){
      .index = index, .committed = committed, .member_roles = {MEMBER_ROLE_VOTER, MEMBER_ROLE_VOTER, third}};
}

static bool take(struct members_record *record, size_t node, struct members members, struct error *error) {
  return members_record_take(record, node, &members, error);
}

Test(members_record, a_committed_entry_has_one_member_list) {
  static struct members_record record;
  struct error error = {0};
  cr_assert(take(&record, 0, members_at(1, true, MEMBER_ROLE_VOTER), &error));
  cr_assert(take(&record, 1, members_at(1, true, MEMBER_ROLE_VOTER), &error));
  cr_assert(take(&record, 0, members_at(7, true, MEMBER_ROLE_STANDBY), &error),
            "another entry may have other members");
  cr_assert(take(&record, 2, members_at(1, false, MEMBER_ROLE_NONE), &error),
            "an uncommitted list is ignored");
  cr_assert(take(&record, 2, members_at(0, true, MEMBER_ROLE_NONE), &error),
            "a node without a member list is ignored");
  cr_assert(!take(&record, 2, members_at(7, true, MEMBER_ROLE_NONE), &error));
  cr_assert_str_eq(
      error.message,
      "nodes disagree about committed entry 7: n1 reports the members n1, n2, n3 (standby), but n3 "
      "reports n1, n2");
}

Test(members_record, forgets_old_entries) {
  static struct members_record record;
  struct error error = {0};
  for (uint64_t index = 1; index <= 3 * MEMBERS_RECORD_SIZE; index++)
    cr_assert(take(&record, 0, members_at(index, true, MEMBER_ROLE_VOTER), &error));
  cr_assert(take(&record, 1, members_at(1, true, MEMBER_ROLE_NONE), &error));
  cr_assert(!take(&record, 1, members_at(3 * MEMBERS_RECORD_SIZE, true, MEMBER_ROLE_NONE), &error));
}
