#!/usr/bin/env bash
# Tests the availability bounds in real runs. Leadership transfers stay within the bounds. A master that is paused without the
# harness's knowledge exceeds them.
source "$(dirname "$0")/lib.sh"
flags=(--provider host --rate 300 --clients 16 --floor 10 --final 0 --store "$store")

json=$("$assay" run "${flags[@]}" --time 4s --nemesis membership-transfer --fault-interval 300ms --fault-duration 100ms --seed 1 --verbose --json 2>"$scratch/text")
jq -e '.verdict == "valid" and (.calm | .required and .verdict != "broken" and .hand_overs > 0 and .judged + .excused > 0)' <<<"$json" >/dev/null ||
  fail "leadership transfers: $(cat "$scratch/text")"
grep -q '^availability without faults' "$scratch/text" || fail "the availability bounds are not printed: $(cat "$scratch/text")"

# Use one node, so that no election exempts the outage. The node stays paused until an operation has timed out.
"$assay" run "${flags[@]}" --time 4s --nodes 1 --nemesis none --request-timeout 500ms --availability require --availability-response 1h \
  --name stopped --json >"$scratch/json" 2>"$scratch/text" &
run=$!
if await_text "$store/stopped/2*/events.jsonl" '"running"' $run; then
  master=$(jq 'select(.event == "cluster").nodes[0].pid' "$store"/stopped/2*/events.jsonl)
  kill -STOP "$master"
  await_text "$store/stopped/2*/events.jsonl" '"healing"' $run
  kill -CONT "$master"
fi
wait $run
status=$?
[ $status -eq 1 ] || fail "a stopped master: exited with $status: $(cat "$scratch/text")"
jq -e '.violation == "calm" and .history_verdict == "valid" and .calm.broken[0].promise == "errors"' "$scratch/json" >/dev/null ||
  fail "a stopped master: $(cat "$scratch/json")"
grep -q 'ended unknown or refused' "$store/latest/report.html" || fail "the report does not name the exceeded bound"
expect 0 'invalid for another reason: An availability bound was exceeded' "$assay" explain latest --store "$store"
expect_nothing_left "after the runs"
finish
