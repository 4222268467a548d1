#!/usr/bin/env bash
# Tests etcd under its actions, changes of members and an upgrade, and compares Assay's counts with etcd's logs.
source "$(dirname "$0")/../../harness/test/e2e/lib.sh"
setup_list=etcd needs namespaces etcd

valid() { # FLAG…
  result=$("$assay" run --system etcd --rate 500 --seed 1 --store "$store" --json "$@" 2>"$scratch/errors")
  [ "$(field "$result" verdict)" = valid ] || fail "$*: $result $(cat "$scratch/errors")"
}
logged() { cat "$store"/latest/nodes/*/log | grep -oiE "$1" | "${@:2}" | wc -l; }

"$assay" system try etcd >"$scratch/try.log" 2>&1 || fail "the trial failed: $(cat "$scratch/try.log")"
! grep warning "$scratch/try.log" || fail "the trial warns about a description that can change its members"

valid --nemesis action --time 15s --require fault:action-compact,fault:action-defragment
[ "$(logged 'finished scheduled compaction' cat)" -gt 0 ] || fail "etcd logged no compaction"
[ "$(logged 'finished defragmenting' cat)" -gt 0 ] || fail "etcd logged no defragmentation"

# A removed member panics if a request races with its removal: https://github.com/etcd-io/etcd/issues/21966.
valid --nemesis membership-remove-one,membership-remove-primary,membership-replace,membership-wipe,kill --time 60s \
  --require fault:membership --allow panic
changes=$(field "$result" 'situations[] | select(.name == "fault:membership").count')
[ "$(logged 'removed member [0-9a-f]+|removed-remote-peer-id":"[0-9a-f]+' sort -u)" -ge "$changes" ] ||
  fail "etcd logged fewer than $changes removals"

command -v micromamba >/dev/null || skip "micromamba is not installed" "install it from conda-forge"
micromamba create -y -q -p "$scratch/old" -c conda-forge etcd=3.4.16 || fail "cannot install etcd 3.4.16"
valid --nemesis upgrade,kill,partition --time 40s --old ETCD="$scratch/old/bin/etcd"
for log in "$store"/latest/nodes/n?/log; do
  versions=$(grep -oiE 'etcd.version[": ]+3[.][0-9]+[.][0-9]+' "$log" | grep -oE '[0-9.]+$' | uniq | paste -sd' ')
  [ "$versions" = "3.4.16 $(etcd --version | sed -n 's/^etcd Version: //p')" ] || fail "$log shows the versions $versions"
done
finish
