#!/usr/bin/env bash
# Tests that a run passes a lock with fencing tokens, and finds a counter that a crash resets and an old token that releases.
source "$(dirname "$0")/lib.sh"
needs python3 namespaces
cp -r "$(dirname "$0")/tokens" "$scratch/tokens"
cd "$scratch" || exit 1
echo '{"schedule": 1, "nodes": 1, "faults": [{"fault": "kill", "targets": ["n1"], "at_ms": 1000, "for_ms": 50}]}' >kill.json
run=(timeout --foreground -s KILL 100 "$assay" run --system ./tokens --store "$store" --clients 4 --rate 300 --floor 10
  --time 3s --final 200ms)

expect 0 '' "${run[@]}" --schedule kill.json
history_of "$store/latest" >history.jsonl
expect 0 '' jq -es 'any(.f == "release" and .error == "held")' history.jsonl
expect 0 'using the model lock' "$ASSAY_BIN/assay-verify" history.jsonl "$store/latest/certificate"

DEFECT=forgets expect 1 'had already returned the (same|greater) token' "${run[@]}" --schedule kill.json
DEFECT=trusts expect 1 'succeeded with the old token' "${run[@]}" --nemesis none --time 2s
DEFECT=wraps expect 0 'not taken for a fencing token' "${run[@]}" --nemesis none --time 1s

expect_nothing_left "at the end"
finish
