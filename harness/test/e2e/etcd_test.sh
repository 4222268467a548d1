#!/usr/bin/env bash
# Tests Debian's etcd with Assay's built-in client. etcd must stay linearizable under the faults that it is designed to
# tolerate.
source "$(dirname "$0")/lib.sh"
needs etcd namespaces

expect 0 'n[0-9] +reports being the primary' "$assay" system try etcd
# Prints the digest of a new member that has stored one value.
digest() { # NAME VALUE
  unshare --map-root-user --net bash -c 'ip link set lo up
    etcd --name "$1" --data-dir "$3/$1" --initial-cluster-token "$1" >"$3/$1.log" 2>&1 &
    ask() { HOST=127.0.0.1 PORT=2379 TIMEOUT=10 "$0" system client etcd; }
    for _ in {1..100}; do grep -q "ready to serve" "$3/$1.log" && break; sleep 0.1; done
    echo "{\"f\":\"write\",\"key\":\"k\",\"value\":$2}" | ask >>"$3/$1.log"
    echo "{\"f\":\"digest\"}" | ask | jq -r .value
    kill $!; wait' "$assay" "$@" "$scratch"
}
first=$(digest a 1)
[[ $first == *'at revision 2' && $first == "$(digest b 1)" ]] || fail "the digest '$first' depends on more than the data"
[ "$first" != "$(digest c 2)" ] || fail "the digest does not depend on the data"

valid() { # NEMESIS NODES FAULT
  local result
  result=$("$assay" run --system "${system:-etcd}" --nodes "$2" --nemesis "$1" --time 20s --seed 1 --store "$store" --json 2>"$scratch/errors")
  [ "$(field "$result" verdict)" = valid ] || fail "$1: $result $(cat "$scratch/errors")"
  grep -q "\"fault\":\"$3" "$(field "$result" run)/events.jsonl" || fail "$3 was never injected"
  [ "$(field "$result" per_operation.cas.ok)" -gt 10 ] || fail "too few successful cas operations: $result"
}
valid partition,pause,kill 3 partition
if have fuse; then
  valid disk-power-loss-all,disk-slow-all 1 disk-power-loss-all
fi
# Without compactions and snapshots, the watches of every version deliver each change.
expect 0 '^A correct log' "$assay" run --system etcd --workload change-stream --leave-out trim --rate 2000 --time 20s --seed 1 \
  --nemesis partition,kill,link-clients-delay,link-clients-cut --store "$store"
# A compaction ends a watch that begins before it.
expect 0 'Trimmed: [1-9]' "$assay" run --system etcd --workload change-stream --leave-out delete --rate 2000 --time 3s \
  --nemesis none --store "$store"

# etcd supports no snapshot faults, and cannot demote a member.
swarm=("$assay" run --system etcd --seed 61 --time 3s --final 200ms --store "$store")
expect 0 'with [0-9]+ membership fault' "${swarm[@]}" --nemesis snapshot,membership-demote,membership-transfer,swarm
expect 2 'the cluster was not started' "${swarm[@]}" --nemesis snapshot,swarm
expect 0 'with [0-9]+ clock fault' "${swarm[@]}" --nemesis clock-jump-forward,swarm
expect 0 'with [0-9]+ clock fault' "$assay" run --system examples/toy --nodes 1 --nemesis clock-jump-forward,swarm --time 3s \
  --final 200ms --clients 2 --floor 1 --store "$store"
system=$scratch/versioned
mkdir "$system"
sed 's/cas-register/versioned-key-value/' "$(dirname "$0")/../../../systems/etcd/system" >"$system/system"
echo 'clock shim' >>"$system/system"
expect 2 'do not read the injected clock' "${swarm[@]}" --system "$system" --nemesis clock,swarm
expect 0 'get "k1" -> ok \[2,8\]' "$assay" system try "$system"
valid partition,pause,kill 3 partition
expect_nothing_left "after the runs"
finish
