#!/usr/bin/env bash
# The simulator on a build with deliberate defects: it finds, saves and shrinks a defect, and the saved plan reproduces it.
source "$(dirname "$0")/lib.sh"
needs bugs
sim() { "$assay" sim "$@" --store "$store"; }

# A defect is found, reported and saved, and the shrunk plan reproduces it.
expect 64 'unknown defect' "$assay" sim --seed 1 --bug nonsense
output=$(sim --seeds 1..500 --bug no-parent-lock --stop-at-first --shrink-runs 60 --json 2>/dev/null </dev/null)
[ $? -eq 1 ] || fail "no-parent-lock was not found: $output"
found=$(head -n 1 <<<"$output")
directory=$(field "$found" trace)
for name in plan.json shrunk.json history.jsonl events.jsonl trace.txt sequence.svg result.json; do
  [ -s "$directory/$name" ] || fail "no $name in $directory"
done
[ "$(field "$(tail -n 1 <<<"$output")" failed)" = 1 ] || fail "totals: $output"
expect 1 "$(field "$found" kind)" sim --plan "$(field "$found" plan)" --bug no-parent-lock --no-shrink
expect 1 "again    .*/assay'? sim --plan" sim --plan "$directory/shrunk.json" --bug no-parent-lock --sequence "$scratch/s.svg" --until 99999999
expect 1 "$(field "$found" kind)" sim --seed "$(field "$found" seed)" --bug no-parent-lock --no-shrink
again=$(sim --seeds 1..500 --bug no-parent-lock --stop-at-first --no-shrink --jobs 3 --json 2>/dev/null </dev/null | head -n 1)
[ "$(field "$again" seed)" = "$(field "$found" seed)" ] || fail "--jobs 3 reports a different first seed: $again"

# If the violation is in the history, the saved counterexample is invalid on its own.
output=$(sim --seeds 1..500 --bug info-as-fail --stop-at-first --no-shrink --json 2>/dev/null </dev/null | head -n 1)
[ "$(field "$output" kind)" = history ] || fail "info-as-fail: $output"
expect 1 'invalid' "$assay" check "$(field "$output" trace)/counterexample.jsonl"

# The saved events explain only the full history, not the shrunk one. They also do not make the directory count as a run.
output=$(sim --seeds 1..500 --bug local-reads --faults partition-stalled --stop-at-first --shrink-runs 5 --json 2>/dev/null </dev/null | head -n 1)
directory=$(field "$output" trace)
expect 1 'fault +partition-stalled n[0-9]' "$assay" explain "$directory/history.jsonl"
! "$assay" explain "$directory/shrunk.jsonl" | grep -q partition-stalled || fail "the shrunk history is explained with the events of the full one"
! "$assay" list --store "$store" 2>&1 | grep -q local-reads || fail "a seed is listed as a run"

# The simulator output in docs/master/simulate.md matches the real output, except for the timing.
tour=$(awk '/^\$ .*assay sim / { shown = 1 } shown && /^```$/ { exit } shown' "$(dirname "$0")/../../../docs/master/simulate.md")
read -ra command < <(head -n 1 <<<"$tour")
printed=$("$assay" "${command[@]:2}" --store "$store" 2>/dev/null </dev/null | sed -E "s|$store/|store/|; s|'?$assay_regex'? |${command[1]} |")
difference=$(diff <(tail -n +2 <<<"$tour" | grep -v '^time') <(grep -v '^time' <<<"$printed")) ||
  fail "docs/master/simulate.md differs from the real output: $difference"

expect 0 '1 of 1 defects found' "$assay" bugs --bug early-ack --ranges 2 --seeds 100 --store "$store"
# The counterexample of seed 10038 is an unsatisfiable core, which gives a different reason when it is checked alone.
expect 0 '1 of 1 defects found' "$assay" bugs --bug rename-early-free --ranges 2 --seeds 10037 --store "$store"
# The reason of seed 6 names an unacknowledged rename, which only the whole history proves to be the source of a file.
expect 0 '1 of 1 defects found' "$assay" bugs --bug dirty-reads --ranges 1 --store "$store"
expect 64 'simulator, processes or both' "$assay" bugs --where moon
expect 64 'unknown defect' "$assay" bugs --bug nonsense
finish
