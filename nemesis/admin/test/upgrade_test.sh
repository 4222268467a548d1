#!/usr/bin/env bash
# Tests the verdicts of rolling upgrades.
source "$(dirname "$0")/lib.sh"
builds() { grep -o 'serving as [a-z]*' "$latest/nodes/$1/log" | cut -d' ' -f3 | uniq | paste -sd' '; }
expect_upgraded() {
  for node in "$@"; do [ "$(builds "$node")" = "old new" ] || fail "$node ran the builds '$(builds "$node")'"; done
}

describe "shared-directory yes"
expect 0 '' run --old BUILD=old --nemesis upgrade,kill-one --time 10s --fault-interval 300ms --fault-duration 300ms --require mixed-write
holds 'count("upgrade") == 3 and count("old-read") > 0 and count("fault:kill-one") > 0'
expect_upgraded n1 n2 n3
expect 0 '' "$assay" replay "$latest" --store "$store"
expect_upgraded n1 n2 n3
expect 0 '' under '{"fault": "upgrade", "at_ms": 1000, "targets": ["n2"]}' --old BUILD=old # The others follow after the load.
expect_upgraded n1 n2 n3
expect 0 '' under '{"fault": "old-build", "at_ms": 300, "for_ms": 1500, "targets": ["n2"]}' --old BUILD=old
[ "$(builds n1), $(builds n2)" = "new, new old new" ] || fail "old-build did not begin with the current build"

describe "nodes 1" "action-time 1s"
upgrade() { run --nemesis upgrade --time 3s "$@"; }
expect 0 '' upgrade --old BUILD=old
BUILD=forgetful expect 1 '' upgrade --old BUILD=old
holds '.final_read.lost > 0'
BUILD=broken expect 1 'cannot restart' upgrade --old BUILD=old --live-within 3s
expect 3 '' upgrade --old BUILD=broken
expect 2 'same program' upgrade --old BUILT=/opt/old
expect 2 'no old build' upgrade
expect 0 'warning: --old does not apply' run --nemesis none --old BUILD=old

expect_nothing_left "after the runs"
finish
