#!/usr/bin/env bash
# Tests the diagnostics of failed runs: stack traces of a hung master, and the core dump of a crashed one or the reason why
# there is none.
source "$(dirname "$0")/lib.sh"

start() { # NAME FLAGS…
  local name=$1
  shift
  "$assay" run --clients 8 --rate 500 --name "$name" --store "$store" --nemesis none --final 500ms "$@" >"$scratch/$name" 2>&1 &
  pid=$!
  await_text "$store/$name/*/events.jsonl" '"phase":"running"' "$pid" || { cat "$scratch/$name" >&2; finish; }
  run=$(readlink -f "$store/latest")
}
master() { pgrep -f -- "--id $1 --data $run/nodes/n$1/data"; } # N: prints the pid of node N in the test's pid namespace

# Pause a node without the knowledge of the nemesis.
start hung --time 3s --live-within 2s
kill -STOP "$(master 2)"
wait "$pid"
status=$?
[ $status -eq 1 ] || fail "a run with a hung node exited with $status: $(tail -n 20 "$scratch/hung")"
[ "$(jq -r .violation "$run/result.json")" = liveness ] || fail "the violation is $(jq -r .violation "$run/result.json")"
stacks=$run/logs/stacks-n2.txt
grep -qs 'T (stopped)' "$stacks" || fail "$stacks does not show that n2 was stopped: $(cat "$stacks")"
grep -qs 'waiting for the cluster to recover' "$stacks" || fail "$stacks does not name the phase of the run"
if have eu-stack; then
  grep -qs ' uv_run' "$stacks" || fail "no call stack of n2: $(cat "$stacks")"
fi
grep -q '^logs/stacks-n2.txt' "$run/diagnostics.txt" || fail "not in diagnostics.txt: $(cat "$run/diagnostics.txt")"
grep -q 'diagnostics.txt' "$scratch/hung" || fail "the summary does not name diagnostics.txt"
grep -q '^kernel.log: ' "$run/diagnostics.txt" || fail "diagnostics.txt does not mention kernel.log"
[ -e "$run/kernel.log" ] || fail "kernel.log is missing"
expect_nothing_left "after a node that hung"

start crashed --time 60s
kill -ABRT "$(master 3)"
wait "$pid"
status=$?
[ $status -eq 1 ] && grep -q '^Crash: n3 exited (signal 6' "$scratch/crashed" || fail "a run with a crashed node exited with $status: $(tail -n 20 "$scratch/crashed")"
cores=("$run"/nodes/n3/*core*)
if [ -e "${cores[0]}" ]; then
  grep -q "^${cores[0]#"$run/"}: core dump of .*gdb .*assay-master" "$run/diagnostics.txt" || fail "diagnostics.txt does not list the core dump: $(cat "$run/diagnostics.txt")"
else
  grep -q "^cores: not saved in the run's directory: ." "$run/diagnostics.txt" || fail "there is no core dump, and diagnostics.txt gives no reason: $(cat "$run/diagnostics.txt")"
fi
expect_nothing_left "after a node that crashed"

# A valid run leaves no diagnostics.
"$assay" run --clients 8 --rate 500 --name good --store "$store" --nemesis none --time 1s --final 0 >"$scratch/good" 2>&1 ||
  fail "a run without faults failed: $(cat "$scratch/good")"
run=$(readlink -f "$store/latest")
for file in diagnostics.txt kernel.log logs/stacks-n1.txt nodes/n1/core; do
  [ ! -e "$run/$file" ] || fail "a valid run left $file"
done
finish
