#!/usr/bin/env bash
# ci/tools/calibrate must be able to fail: it gets a table whose expectations are wrong in each possible way.
set -uo pipefail
scratch=$(mktemp -d "${TMPDIR:-/tmp}/assay-calibrate-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
failures=0
fail() { printf 'FAIL: %s\n%s\n' "$*" "$(cat "$scratch/output")" >&2; failures=1; }

calibrate() { # EXIT-CODE ARGUMENT...
  "${ASSAY_SOURCE:?}/ci/tools/calibrate" --cases "$scratch/cases" --keep "$scratch/kept" --seed 1 "${@:2}" >"$scratch/output" 2>&1
  local status=$?
  [ $status -eq "$1" ] || fail "ci/tools/calibrate ${*:2} exited with $status, not $1"
}
prints() { grep -qE -- "$1" "$scratch/output" || fail "the output does not match /$1/"; }

load='--nemesis none --time 1s --floor 10'
cat >"$scratch/cases" <<TABLE
alarm  | recorded | store | model=queue BUG=drop-items | $load | valid
weak   | recorded | store | | $load --floor 100000 | valid
missed | recorded | store | model=queue                | $load | invalid
reason | recorded | store | model=queue BUG=drop-items | $load | invalid violation=crash
found  | recorded | store | model=queue BUG=drop-items | $load | invalid violation=history ok>0 sentence~.
TABLE

calibrate 1 --correct
prints '^correct systems: 1 false alarms in 2 runs; 1 other failures, 1 vacuous$'
calibrate 1 --planted --record
prints 'missed +found 0 of 1 \(1 valid, 0 with another result\): too few$'
prints 'expected violation=crash, got "history"'
prints 'reason +found 0 of 1 \(0 valid, 1 with another result\): too few$'
prints 'found +found 1 of 1$'
kept=$(find "$scratch/kept" -mindepth 2 -maxdepth 2 -printf '%f\n' | sort | paste -sd' ')
[ "$kept" = 'alarm-1 missed-1 reason-2 weak-2' ] || fail "these runs were kept: $kept"

# Only the run with the expected result was recorded. A recording is judged by today's expectations, and only for its own case.
[ "$(ls "$scratch/recorded")" = found.tar.zst ] || fail "these runs were recorded: $(ls "$scratch/recorded")"
! grep -qaF -e "$scratch" -e "$ASSAY_SOURCE" <(zstd -dc "$scratch/recorded/found.tar.zst") || fail "the recording has local paths"
calibrate 0 --recorded --only found
calibrate 1 --recorded --only alarm
prints 'alarm.tar.zst is missing'
sed -i 's/sentence~\./sentence~^Linearizable/' "$scratch/cases"
calibrate 1 --recorded --only found
prints 'expected sentence~\^Linearizable'
sed -i 's/drop-items/crash/' "$scratch/cases"
calibrate 1 --recorded --only found
prints 'has changed since its recording'

calibrate 64 --only nothing
echo 'short | full | store' >>"$scratch/cases"
calibrate 64
prints 'cases:6: expected'
for regex in '(' 'lost|'; do
  echo "any | recorded | store | | $load | invalid anomaly~$regex" >"$scratch/cases"
  calibrate 64
done
exit $failures
