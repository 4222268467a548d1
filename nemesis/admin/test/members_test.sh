#!/usr/bin/env bash
# Tests changes of members through commands, on a system without the query `primary`.
source "$(dirname "$0")/lib.sh"
describe_members
members() { tail -n 1 "$latest/logs/commands.log"; }

REMOVAL=lost expect 0 '' under "$(entry membership-add 300 n4), $(entry membership-remove-one 400 n2), $(entry membership-replace 500 n1), $(entry membership-wipe 600 n3)" --time 25s
holds '[.faults[].installed] == [1, 1, 1, 1] and .crashes.count == 0 and count("rejoin") == 3'
[ "$(members)" = "member-n1 member-n2 member-n3" ] || fail "the members are not restored: $(members)"
grep -q 'joining as new with n1 n2 n3 n4' "$latest/nodes/n1/log" || fail "n1 did not join beside the spare node"
grep -q 'joining as new with n1 n2 n3$' "$latest/nodes/n3/log" || fail "n3 was not replaced"

if have fuse; then
  loss='{"fault": "disk-power-loss-one", "at_ms": 3000, "for_ms": 100, "targets": ["n2"], "numbers": {"keeps": 0}, "optional": true}'
  expect 0 '' under "$(entry membership-wipe 300 n2), $loss" --synced-start --time 9s
fi
EXITS_EARLY=yes expect 0 '' under '{"fault": "membership-remove-one", "at_ms": 300}' # It is healed after the load.
[ "$(grep -c 'not been added' "$latest"/nodes/*/log | awk -F: '{ sum += $2 } END { print sum }')" -lt 10 ] || fail "a node was restarted in a loop"
LEADER=n1 expect 2 '' under "$(entry membership-wipe 300 n2)" --require rejoin
holds 'count("fault") == 1 and count("rejoin") == 0'
REMOVAL=refused expect 2 '' under "$(entry membership-wipe 300 n2)"
! grep -q joining "$latest/nodes/n2/log" || fail "a member was emptied"
expect 2 'raise --nodes' run --nemesis membership-add --nodes 1
sed -i 's/^start exec/start DATA=. exec/' toy/system
expect 2 'already empty' under "$(entry membership-wipe 300 n2)"

expect_nothing_left "after the runs"
finish
