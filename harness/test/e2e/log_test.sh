#!/usr/bin/env bash
# Tests the verdicts on the template's log behind a client that distorts its responses, and on a store with only single steps.
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib.sh"
needs python3
cd "$scratch" || exit 1
export TMPDIR=$scratch

for model in log at-least-once-log list-append; do
  expect 0 '' "$assay" system new "$model" --model "$model"
  cp "$here/distort.py" "$model"
  sed -i 's/answer = perform(server, operation)/answer = __import__("distort").perform(perform, server, operation)/' "$model/client.py"
done
run() { "$assay" run --system "./$1" --nemesis none --time 2s --final 0s --clients 6 --client-processes 1 --rate 300 --floor 10 \
  --request-timeout 500ms --store "$store" "${@:2}"; }

BUG=lag expect 0 '^A correct log' run log
# The history must not show a loss at any moment of that wait.
history=$(ls "$store"/log/*/history.jsonl* | head -n 1)
"$assay" export --format lines "$history" >lag.jsonl 2>/dev/null
waited=$(awk '/"final":true/ { began = 1 } began && /"type":"ok"/ && !/"final":true/ { line = NR } END { print line }' lag.jsonl)
[ -n "$waited" ] || fail "the final read did not wait"
head -n "${waited:-0}" lag.jsonl >cut.jsonl
"$assay" check cut.jsonl >cut.log 2>&1
[ $? -ne 1 ] || fail "a delay counts as a loss: $(cat cut.log)"
BUG=stuck expect 1 'Not a correct log: divergence' run log
# The other nodes have every entry, even if some of their polls fail.
BUG=stuck FLAKY=yes run log </dev/null >flaky.log 2>&1 && fail "a stuck replica passes"
! grep -E '^Lost|read lacks' flaky.log || fail "a stuck replica counts as a loss"
BUG='tail' expect 1 '^Lost data.*lost write' run log
BUG=repeat expect 1 'poll that goes back' run log
BUG=repeat expect 0 '^A correct log' run at-least-once-log
BUG=repeat expect 1 '^WRONG .*poll' "$assay" system try ./log --nodes 1
BUG=no-offset expect 3 'must return its offset' run log

expect 0 'runs will not use it' "$assay" system try ./list-append
expect 0 'txn:mixed is unsupported' run list-append --verbose
BUG=cold expect 1 '^Lost data' run list-append
expect_nothing_left "after the runs"
finish
