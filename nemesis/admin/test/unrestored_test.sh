#!/usr/bin/env bash
# Tests that a node whose removal is never confirmed is not blamed, unless the whole cluster has stopped serving.
source "$(dirname "$0")/lib.sh"
describe_members

REMOVAL=unconfirmed expect 3 'cannot restore the initial membership' under "$(entry membership-remove-one 300 n2)" --live-within 3s --rate 100 --floor 20
NEEDS_ALL=yes REMOVAL=unconfirmed expect 1 '' under "$(entry membership-remove-one 1500 n2)" --live-within 3s --rate 100 --floor 20

expect_nothing_left "after the runs"
finish
