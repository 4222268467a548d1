#!/usr/bin/env bash
# Tests --plan, --task and --gather (ci/lib/nightly_run/tasks.py) without a scheduler. In any order and with any repetitions, the
# gathered result must equal that of a single `assay sim` process.
#   tasks_test.sh BIN
set -uo pipefail
assay=$(realpath "$1/assay")
cd "$(dirname "$0")/../../.." || exit 1
scratch=$(mktemp -d "/tmp/assay tasks-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
failures=0
fail() { printf 'FAIL: %s\n' "$*" >&2; failures=$((failures + 1)); }

mkdir "$scratch/bin" "$scratch/legs"
export ASSAY_BIN=$scratch/bin ASSAY_LEGS=$scratch/legs
# If GATE is set, a task reports on one FIFO that it has started and then waits on another. `assay run` just prints $VERDICT.
cat >"$scratch/bin/assay" <<END
#!/usr/bin/env bash
[ -z "\${GATE-}" ] || { echo begun >"\$GATE.begun"; read -r _ <"\$GATE.go"; }
[ "\$1" != run ] || { echo "{\"verdict\":\"\$VERDICT\",\"sentence\":\"so it is\"}"; exit; }
exec ${assay@Q} "\$@"
END
chmod +x "$scratch/bin/assay"
mkfifo "$scratch/gate."{begun,go}

nightly() { # EXPECTED-CODE FLAGS…
  ci/nightly "${@:2}" --output "$out" >"$scratch/text" 2>&1
  local status=$?
  [ $status -eq "$1" ] || fail "ci/nightly ${*:2} exited with $status, expected $1: $(cat "$scratch/text")"
}
contains() { grep -qF -- "$2" "$1" || fail "${1##*/} does not contain '$2': $(cat "$1")"; }
# Adding 0 normalises the number, whose spelling jq 1.7 would otherwise keep.
comparable() { jq -cS "$1 | del(.jobs, .wall_seconds, .cpu_seconds, .simulated_seconds_per_core_second) | .simulated_seconds += 0"; }
seeds=(--seeds 3..25 --parts 3 --only 'seeds/*')
whole=$("$assay" sim --seeds 3..25 --json --store "$scratch/store" 2>/dev/null | comparable .)
equals_one_process() { [ "$(comparable .totals <"$out/results.jsonl")" = "$whole" ] || fail "$1: $(cat "$out/results.jsonl") is not $whole"; }

out=$scratch/here
nightly 0 "${seeds[@]}"
equals_one_process "on one machine"

out=$scratch/tasks
nightly 0 --plan "${seeds[@]}"
contains "$scratch/text" '[1,2,3]'
nightly 64 --plan --seeds 3..26 --only 'seeds/*'
nightly 64 --task 4
nightly 0 --task 3

# An attempt that is stopped or killed leaves no result, and a task without a result fails the run.
for signal in TERM KILL; do
  GATE=$scratch/gate ci/nightly --task 1 --output "$out" >"$scratch/text" 2>&1 &
  read -r _ <"$scratch/gate.begun"
  kill -$signal $!
  wait $! 2>/dev/null && fail "after $signal a task exited with 0"
done
nightly 3 --gather
contains "$out/summary.md" '3 jobs: 2 failed, 1 valid'
contains "$out/summary.md" 'task 1 has no result'

# Run one task twice concurrently and once more afterwards. Run another in a separate directory, as on a machine without shared files.
GATE=$scratch/gate ci/nightly --task 1 --output "$out" >/dev/null 2>&1 &
read -r _ <"$scratch/gate.begun"
nightly 0 --task 1
echo go >"$scratch/gate.go"
wait $! || fail "the second attempt of a task has failed"
nightly 0 --task 1
[ "$(find "$out/tasks/1" -name result.json | wc -l)" -eq 2 ] || fail "two attempts have not left two results: $(find "$out/tasks/1")"
mkdir "$scratch/elsewhere" "$out/tasks/2" "$out/tasks/2/half-seen"
: >"$out/tasks/2/half-seen/result.json"
cp "$out"/{plan.json,tasks.txt} "$scratch/elsewhere"
out=$scratch/elsewhere nightly 0 --task 2
cp -r "$scratch/elsewhere/tasks" "$out" && rm -r "$scratch/elsewhere"
cp "$out/tasks.txt" "$scratch/tasks.txt"
sed -i '$d' "$out/tasks.txt"
nightly 3 --gather
cp "$scratch/tasks.txt" "$out/tasks.txt"
nightly 0 --gather
equals_one_process "as tasks"
[ "$(xmllint --xpath 'string(/testsuites/@tests)' "$out/junit.xml")" = 1 ] || fail "junit.xml: $(cat "$out/junit.xml")"
contains "$out/logs/seeds-3..25-2-of-3.out" '"seeds":8'

# Of two attempts, the one that found a violation takes precedence even if it finishes later.
out=$scratch/violation
nightly 0 --plan --seed 1 --only 'run/*/1001'
VERDICT=invalid GATE=$scratch/gate ci/nightly --task 1 --output "$out" >/dev/null 2>&1 &
read -r _ <"$scratch/gate.begun"
VERDICT=valid nightly 0 --task 1
echo go >"$scratch/gate.go"
wait $!
nightly 1 --gather
contains "$out/summary.md" '1 job: 1 invalid'

if git rev-parse HEAD >/dev/null 2>&1; then
  out=$scratch/moved-on
  nightly 0 --plan "${seeds[@]}"
  sed -i 's/"commit": "/&f00/' "$out/plan.json"
  nightly 3 --task 1
  contains "$scratch/text" 'was planned at commit f00'
else
  echo "skipped: the check of the planned commit needs a Git checkout (to enable: git clone the repository)"
fi

# The parts must cover the range, with each seed exactly once.
RANDOM=1
for _ in $(seq 20); do
  first=$((RANDOM + 1)) count=$((RANDOM % 50 + 1)) parts=$((RANDOM % 12 + 1))
  cut=$(ci/nightly --list --seeds $first..$((first + count - 1)) --parts $parts --only 'seeds/*' | sed 's/.* //; s/\.\./ /' | xargs -L1 seq)
  [ "$cut" = "$(seq $first $((first + count - 1)))" ] || fail "$count seeds from $first in $parts parts are $cut"
done

[ $failures -eq 0 ] && echo ok
exit $((failures > 0))
