#!/usr/bin/env bash
# A client that chooses its calls: gaps, the template, and the commands that repeat a run.
source "$(dirname "$0")/lib.sh"
needs python3 namespaces
cp -r "$(dirname "$0")/own_api" "$scratch/api"
cd "$scratch" || exit 1
export FILES=$scratch/files
mkdir "$FILES"
run() { "$assay" run --system ./api --time 2s --final 0s --clients 4 --client-processes 1 --rate 600 --floor 10 "$@"; }

BUG=ignores-final expect 3 'the question has "final"' run
# The last call of each client's load may begin after the final read has.
BUG=reads-nothing expect 2 'the client chose a final read for only [0-4] of' run
BUG=dies-at-final expect 3 'keeps exiting on "next" with "final"' run
BUG=never-pops expect 2 'no pop succeeded' run
BUG=never-pops expect 0 Linearizable run --allow call:pop
expect 2 'call:drop is required' run --require call:drop
expect 0 '' run --workload unique-ids --settle 1ms
expect 0 Linearizable run --workload register
expect 2 'no transfer was observed' run --workload bank --settle 1ms
BUG=lacks-money expect 1 'total of 9 instead of 10' run --workload bank --settle 1ms --stop-at-first
expect 0 'if reads may be' run --consistency stale:100ms
MODEL_BUG=crashes expect 3 "KeyError: 'planted'" run --online
expect 0 Linearizable "$assay" judge latest
BUG=misspells expect 2 'failed with "Not Found", which is not checked' run
BUG=reads-for-ever expect 3 'over 1000 steps' run

# A known class does not hide another.
search() { "$assay" run --system ./api --workload custom --for 12s --clients 4 --client-processes 1 --rate 600 --floor 10; }
mkdir api/known
echo '{"finding": 1, "class": "inconsistent responses: wrong value", "faults": []}' >api/known/value.json
BUG=alters expect 0 'Known finding.*wrong value' search
BUG=alters,loses expect 1 'inconsistent responses: lost object' search

expect 0 'API of its own' "$assay" system new notes --model custom
expect 0 'the model custom allows all' "$assay" system try ./notes
expect 0 Linearizable "$assay" run --system ./notes --time 8s --require call:delete,error:conflict
EARLY_CHECK=yes expect 1 'missed conflict' "$assay" run --system ./notes --time 60s --nemesis none --stop-at-first
failed=$(realpath store/latest)
jq -e '.seconds < 50' "$failed/result.json" >/dev/null || fail "--stop-at-first did not end the load"
expect 0 '' "$assay" pack "$failed" --output "$scratch/pack.tar.zst"
expect 1 'the same violation' "$assay" replay "$failed" --tries 1
cp -r notes careless
sed -i 's/^    if error:$/    if error or call["type"] == "info":/' careless/model.py
expect 1 'WRONG .*has the type info' "$assay" system try ./careless
sed -i 's/"ok": False/"ok": True, "state": request["state"]/' careless/model.py
expect 1 'WRONG .*a loss would not show' "$assay" system try ./careless
sed -i 's/state"\], request)/state"], request); request["state"].clear()/' notes/model.py
expect 1 'WRONG .*impossible|WRONG .*cannot be linearized' "$assay" system try ./notes
expect_nothing_left "after the runs"
finish
