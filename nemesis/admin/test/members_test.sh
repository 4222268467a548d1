#!/usr/bin/env bash
# Tests changes of members through commands, on a system without the query `primary`.
source "$(dirname "$0")/lib.sh"
describe "shared-directory yes" "join exec $toy join new" "add-member $toy add" "remove-member $toy remove" \
  'peer $NAME' "action-time 2s"
entry() { echo "{\"fault\": \"membership-$1\", \"at_ms\": $2, \"for_ms\": 300, \"targets\": [\"$3\"]}"; }
members() { (cd "$latest/nodes/shared/data" && echo member-*); }

REMOVAL=lost expect 0 '' under "$(entry add 300 n4), $(entry remove-one 400 n2), $(entry replace 500 n1), $(entry wipe 600 n3)" --time 25s
holds '[.faults[].installed] == [1, 1, 1, 1] and .crashes.count == 0'
[ "$(members)" = "member-n1 member-n2 member-n3" ] || fail "the members are not restored: $(members)"
grep -q 'joining as new with n1 n2 n3 n4' "$latest/nodes/n1/log" || fail "n1 did not join beside the spare node"
grep -q 'joining as new with n1 n2 n3$' "$latest/nodes/n3/log" || fail "n3 was not replaced"

if have fuse; then
  loss='{"fault": "disk-power-loss-one", "at_ms": 3000, "for_ms": 100, "targets": ["n2"], "numbers": {"keeps": 0}}'
  expect 0 '' under "$(entry wipe 300 n2), $loss" --synced-start --time 9s
fi
REMOVAL=refused expect 2 '' under "$(entry wipe 300 n2)"
! grep -q joining "$latest/nodes/n2/log" || fail "a member was emptied"
REMOVAL=unconfirmed expect 3 'cannot restore the initial membership' under "$(entry remove-one 300 n2)" --live-within 3s
NEEDS_ALL=yes REMOVAL=unconfirmed expect 1 '' under "$(entry remove-one 1500 n2)" --live-within 3s
expect 2 'raise --nodes' run --nemesis membership-add --nodes 1

expect_nothing_left "after the runs"
finish
