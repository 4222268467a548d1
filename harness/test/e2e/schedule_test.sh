#!/usr/bin/env bash
# Tests schedule files: faults triggered by time and by events, recording, replay, and invalid schedules.
source "$(dirname "$0")/lib.sh"
needs namespaces

cat >"$scratch/scripted.json" <<'JSON'
{"schedule": 1, "nodes": 3, "faults": [
  {"fault": "kill-one", "on": {"operation": 200}, "for_ms": 600, "targets": "primary"},
  {"fault": "partition-one", "on": {"election": 1}, "after_ms": 50, "for_ms": 500, "targets": "primary"},
  {"fault": "pause-one", "at_ms": 4500, "for_ms": 300, "targets": ["n3"], "_note": "a comment"}]}
JSON
faults='[.faults[].fault] | sort | join(" ")'
json=$("$assay" run --time 6 --clients 8 --rate 500 --client-processes 1 --seed 1 --schedule "$scratch/scripted.json" --store "$store" --json 2>/dev/null)
[ "$(field "$json" verdict)" = valid ] || fail "the run: $json"
run=$(field "$json" run)
[ "$(jq -r "$faults" "$run/schedule.json")" = "kill-one partition-one pause-one" ] ||
  fail "recorded: $(jq -c "$faults" "$run/schedule.json")"
jq -e '.faults[0]._seen | .operation >= 200 and .election == 0' "$run/schedule.json" >/dev/null ||
  fail "the first fault started before operation 200"
jq -e '.faults[1].on.election >= 1' "$run/schedule.json" >/dev/null || fail "the second fault started before its election"
# The third fault is triggered by time and pauses the named node.
jq -e '.faults[2] | .targets == ["n3"] and .at_ms >= 4500 and .at_ms < 6000' "$run/schedule.json" >/dev/null ||
  fail "wrong time or target of the third fault: $(jq -c '.faults[2]' "$run/schedule.json")"

expect 0 'Linearizable' "$assay" replay "$run" --store "$store"
again=$(readlink -f "$store/latest")
[ "$(jq -r "$faults" "$again/schedule.json")" = "kill-one partition-one pause-one" ] ||
  fail "replayed: $(jq -c "$faults" "$again/schedule.json")"
expect 0 'invalid in 0 of 2 tries' "$assay" replay "$run" --tries 2 --store "$store"
expect 2 'not reproduced' "$assay" shrink "$run" --schedule --tries 1 --time-budget 15s --store "$store"

# A scripted fault whose trigger never occurs, or that the provider does not support, makes the run vacuous.
cat >"$scratch/missed.json" <<'JSON'
{"schedule": 1, "faults": [
  {"fault": "kill-one", "at_ms": 500, "for_ms": 300},
  {"fault": "pause-one", "at_ms": 900, "for_ms": 300, "optional": true},
  {"fault": "kill-all", "on": {"election": 40}}]}
JSON
expect 2 'took effect: kill-all \(it was waiting for election 40' "$assay" run --time 3 --clients 8 --rate 500 --schedule "$scratch/missed.json" --store "$store"
expect 2 "But the run itself is vacuous: .*kill-all" "$assay" check latest --store "$store"
run=$(readlink -f "$store/latest")
jq -e '.faults_owed[0] | .fault == "kill-all" and .entry == 3' "$run/result.json" >/dev/null || fail "result.json does not name the missed fault"
jq -e '._recorded.absent[0].fault == "kill-all"' "$run/schedule.json" >/dev/null || fail "schedule.json does not name the missed fault"
jq -e '.told_faults | length == 3' "$run/test.json" >/dev/null || fail "test.json does not contain the scripted faults"
expect 0 'Linearizable' "$assay" replay "$run" --store "$store"
sed -i 's/"election": 40/"term": 1/; s/kill-all/partition-one/' "$scratch/missed.json"
expect 2 'partition-one \(entry 3 of the schedule\): the host provider' "$assay" run --provider host --time 3 --clients 8 --rate 500 --schedule "$scratch/missed.json" --store "$store"
expect 2 'invalid in 0 of 1 tries; 1 of them were inconclusive' "$assay" replay latest --tries 2 --schedule "$scratch/missed.json" --store "$store"

# A simulator plan can be used as a schedule.
expect 0 'Linearizable' "$assay" run --time 6 --clients 8 --rate 500 --schedule "$(dirname "$0")/../../../simulator/corpus/local-reads.json" --store "$store"
jq -e '[.faults[].fault] == ["partition-stalled", "partition-stalled"]' "$store/latest/schedule.json" >/dev/null ||
  fail "the plan's faults were not injected: $(jq -c .faults "$store/latest/schedule.json")"

expect 64 'is not a run' "$assay" replay nowhere --store "$store"
expect 64 'for 3 nodes' "$assay" run --nodes 5 --schedule "$scratch/scripted.json" --store "$store"
expect 64 'cannot open' "$assay" run --schedule "$scratch/none.json" --store "$store"
echo '{"schedule": 1, "faults": [{"fault": "kill-one"}]}' >"$scratch/wrong.json"
expect 64 'wrong.json: fault 1: the entry needs a time \(at_ms\)' "$assay" run --schedule "$scratch/wrong.json" --store "$store"
expect 64 'invalid pace' "$assay" run --fault-every kill --store "$store"
expect_nothing_left "at the end"
finish
