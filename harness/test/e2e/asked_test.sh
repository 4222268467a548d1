#!/usr/bin/env bash
# Tests that a run closes its gaps by itself, and reports those that remain. Each broken case has a correct twin.
source "$(dirname "$0")/lib.sh"
needs python3 namespaces
cp -r "$(dirname "$0")/asked" "$scratch/toy"
cp -rL "$ASSAY_BIN/../share/assay/examples/standby" "$scratch/standby"
cd "$scratch" || exit 1

describe() {
  printf '%s\n' 'start exec python3 -S toy.py serve' 'client exec python3 -S toy.py client' 'variables BUG' "$@" >toy/system
}
run() { "$assay" run --store "$store" --system ./toy --time 1s --final 200ms --clients 4 --client-processes 1 --rate 200 --floor 10 "$@"; }
holds() { expect 0 true jq -e "$1" "$store/latest/result.json"; }
brief=(--fault-interval 200ms --fault-duration 200ms)

# ---- Each name takes effect, however short the time ----
describe 'nodes 1'
expect 0 'going on: .*(kill|pause)' run --fault-interval 10s --fault-duration 200ms
holds '.overtime_ms > 0 and ([.faults[] | select(.installed > 0).family] | unique) == ["kill", "pause"]'
holds 'all(.situations[]; .name != "fault:partition")'

# The nodes never talk, so no packet meets a partition.
describe 'nodes 2' 'faults partition'
sed -i 's/^start /start OTHERS=127.0.0.1 /' toy/system
expect 2 'partition.* took effect' run "${brief[@]}"
holds '([.faults[].no_effect] | add) >= 3 and any(.findings[]; .kind == "gap")'

# ---- The keys of a description ----
describe 'nodes 2'
expect 2 'pass --allow fault:partition' run --provider host
holds '.refused and .operations == 0'
describe 'nodes 2' 'faults partition,pause' 'allow fault:partition' 'require failover'
expect 2 'failover is required' run --provider host "${brief[@]}"
expect 0 '' run --provider host "${brief[@]}" --require none
describe 'allow lost-data'
expect 64 "system:4: .*'lost-data'" run

# ---- A follower must rejoin ----
echo '{"schedule": 1, "faults": [{"fault": "kill-one", "targets": ["n2"], "at_ms": 700, "for_ms": 100}]}' >restart.json
describe 'nodes 2'
expect 0 '' run --schedule restart.json
holds 'any(.situations[]; .name == "rejoin" and .reached)'
BUG=stays-out expect 2 'n2 may be outside the cluster' run --schedule restart.json --live-within 3s
expect 0 '' "$assay" judge "$store/latest" --allow rejoin

# ---- Locks must survive a crash ----
describe 'nodes 1' 'model lock'
expect 0 '' run --nemesis kill-all "${brief[@]}"
# A busy client may show the loss too, which is a violation.
BUG=forgets run --nemesis kill-all "${brief[@]}" </dev/null >forgets.log 2>&1
holds '.verdict != "valid" and any(.findings[]; .code == "unchecked-locks" and .kind == "gap")'

# ---- A partition is held for a node that writes while it is cut off, even if no leader is known ----
sed -i /^questions/d standby/system
TAKEOVER=5 expect 1 'waiting for a failover' run --system ./standby --nemesis partition-one
TAKEOVER=inf expect 0 '' run --system ./standby --nemesis partition-one --hold-isolated 4s
holds '.evidence.awaited_failover_ms >= 4000'

expect_nothing_left "after the runs"
finish
