#!/usr/bin/env bash
# A client that chooses its calls, with a model of its own: verdicts, stored runs, and programs that fail.
source "$(dirname "$0")/lib.sh"
needs python3 namespaces
cp -r "$(dirname "$0")/own_api" "$scratch/api"
cd "$scratch" || exit 1
export FILES=$scratch/files
run() {
  rm -rf "$FILES" && mkdir "$FILES"
  "$assay" run --system ./api --time 1s --final 0s --clients 4 --client-processes 1 --rate 600 --floor 10 "$@"
}
result() { jq -e "$1" store/latest/result.json >/dev/null || fail "the result is not $1: $(jq -c . store/latest/result.json)"; }

OFFSET=7 expect 0 'the model checked the final read of' run --availability require --availability-response 1m \
  --require call:Get,call:txn,error:not-found
result '.final_read.items >= 2 and .final_read.unread == 0'
expect 0 Linearizable "$assay" judge latest # The model needs the run's OFFSET.
MODEL_BUG=lenient expect 2 'without any write, so a loss would not show' "$assay" judge latest

# Only the final read of the cold keys at one node shows the loss, and the other violation does not hide it.
BUG=loses,alters expect 1 'The model rejects it.*: it holds <[0-9]+>' run
result '[.findings[] | select(.status == "violated") | .class] | sort ==
  ["inconsistent responses: lost object", "inconsistent responses: wrong value"]'
expect 1 'Also on [0-9]+ keys?: rejected call' "$assay" explain latest
expect 1 'Get "[0-9a-f]+" on' "$assay" check store/latest/counterexample.jsonl
grep -q 'it holds &lt;' store/latest/report.html || fail "the report lacks the model's reason"

# A run from elsewhere starts nothing without --trust, and then uses its own copy of the model.
cp -rL store/latest received
rm "$FILES/model-started"
for command in check explain shrink; do
  expect 3 'add --trust' "$assay" $command received
done
expect 64 'add --trust' "$assay" judge received
expect 0 report.html "$assay" report received
[ ! -e "$FILES/model-started" ] || fail "a run from elsewhere started its model"
mv api moved
expect 1 'rejected call' "$assay" judge received --trust
expect 1 'rejected call' "$assay" explain received --trust
mv moved api

BUG=malformed expect 3 'answered "next" with \{"function": "txn"\}' run
MODEL_BUG=crashes expect 3 "KeyError: 'planted'" run
MODEL_BUG=chats expect 3 "the model answered 'hello'" "$assay" judge latest
expect 0 Linearizable "$assay" judge latest
result '.verdict == "valid"'

# Ids must differ across keys too.
BUG=ids-by-key expect 1 'duplicate id' run --workload unique-ids --settle 1ms

describe() { mkdir -p wrong && printf 'start sleep 9\nclient cat\n%b\n' "$1" >wrong/system && "$assay" run --system ./wrong "${@:2}"; }
expect 64 'system:4: model-command is for the model custom' describe 'model set\nmodel-command cat'
expect 64 'the model custom needs the key model-command' describe 'model set custom'
expect 64 'the model bank needs the key bank-total' describe 'model bank'
expect 64 'nothing would check the final read' describe 'model-command cat' --consistency writes
expect 64 'the client chooses the calls' describe 'model-command cat' --leave-out drop
expect 3 'model-command: the model ended without answering' describe 'model-command exit 1'
expect_nothing_left "after the runs"
finish
