#!/usr/bin/env bash
# Tests the weaker levels in runs of a store whose reads lag, and in the commands that read their histories.
source "$(dirname "$0")/lib.sh"
needs python3
cp -r "$(dirname "$0")/lagging" "$scratch"
cd "$scratch" || exit 1
export LAG=0.3
briefly=(--system ./lagging --time 1s --final 0s --nemesis none --clients 4 --rate 1000 --floor 10 --seed 1 --store "$store")
verify=$(dirname "$assay")/assay-verify

# Without the wait, the final read would count the last writes as lost.
expect 0 'Consistent at stale:400ms' "$assay" run "${briefly[@]}" --consistency stale:400ms --online --no-compress --junit junit.xml
run=$store/latest
[ "$(jq -r '.consistency + " " + .online.verdict' "$run/result.json")" = 'stale:400ms valid' ] || fail "$(cat "$run/result.json")"
for file in junit.xml "$run/report.html"; do
  grep -q 'Consistent at stale:400ms' "$file" || fail "$file does not name the level"
done
expect 0 'valid.*consistency: stale:400ms' "$assay" check "$run"
expect 0 'accepted.*stale:400ms' "$verify" "$run/history.jsonl" "$run/certificate"
expect 1 'refused' "$verify" --consistency stale:1ms "$run/history.jsonl" "$run/certificate"
expect 1 'Not linearizable. Writes are; reads were up to [0-9]+ ms stale' "$assay" check --consistency linearizable --weaker-budget 1m "$run"
expect 1 'invalid' "$assay" check --consistency stale:1ms --counterexample small.jsonl "$run"
expect 1 'invalid.*consistency: stale:1ms' "$assay" check small.jsonl
expect 0 'check the result with --consistency stale:1ms' "$assay" export small.jsonl --output small.edn
expect 3 'the model declares none' "$assay" check small.jsonl --model-command "echo '{\"initial\":0}'; cat"

# Each key is in use for less than the bound, and the lag ends before the final read.
expect 1 'Not consistent at stale:200ms' env HEALS=400 "$assay" run "${briefly[@]}" --operations-per-set 20 --consistency stale:200ms

printf 'consistency ordered-sequential\nsettle 400ms\n' >>lagging/system
expect 0 'Ordered-sequential .keys checked separately' env SESSIONS=yes "$assay" run "${briefly[@]}"
expect 1 'Not ordered-sequential' "$assay" run "${briefly[@]}"

# Blind writes leave the loss to the reads, and at the level writes to the final read alone.
sed -i 's/cas-register/register/' lagging/system
expect 0 'Consistent in writes alone' "$assay" run "${briefly[@]}" --consistency writes
for level in stale:400ms writes ordered-sequential sequential; do
  expect 1 'final read lacks [1-9][0-9 ]* of' env SESSIONS=yes LOSES=yes "$assay" run "${briefly[@]}" --operations-per-set 20 --consistency $level
done

expect 64 "unknown level 'causal'" "$assay" run "${briefly[@]}" --consistency causal
expect 64 'shorter than the bound' "$assay" run "${briefly[@]}" --consistency stale:2s --settle 1s
expect 64 'or s3, not fs' "$assay" run --consistency sequential --store "$store"
sed -i 's/register/queue/' lagging/system
expect 64 'system:7: .*the model queue has none' "$assay" run "${briefly[@]}"
printf '{"f":"write","value":1,"call":%d,"return":%d}\n' 1 2 3 4 >records.jsonl
expect 3 'needs clock times' "$assay" check --consistency stale:1s records.jsonl
expect 3 'line 1: .* has no process' "$assay" check --consistency sequential records.jsonl
sed -i '1s/stale:1ms/strong/' small.jsonl
expect 3 "small.jsonl:1: .*unknown level 'strong'" "$assay" check small.jsonl
expect_nothing_left "after the runs"
finish
