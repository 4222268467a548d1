#!/usr/bin/env bash
# Tests commands that start runs: shrinking a schedule (down to no faults), stopping on a single signal without losing results,
# and writing to a closed output.
source "$(dirname "$0")/lib.sh"

# replay and shrink execute the `assay` in their own directory. This stub replaces it: it reports a violation if the schedule
# matches a pattern, or waits for SIGTERM. It prefers builtins, because it runs many times.
mkdir "$scratch/bin"
cp "$assay" "$scratch/bin/again"
cat >"$scratch/bin/assay" <<'END'
#!/usr/bin/env bash
here=${0%/bin/*}
while [ "$1" != --schedule ]; do shift; done
schedule=$(<"$2")
print_result() { echo "{\"verdict\":\"$1\",\"run\":\"made-up\",\"interrupted\":$2}"; exit "$3"; }
[[ $schedule == *'"at_ms"'* ]] && echo faults >>"$here/runs" || echo none >>"$here/runs"
mapfile -t runs <"$here/runs"
if [ ${#runs[@]} -eq "$(<"$here/waits")" ]; then
  trap 'echo signalled >>"$here/signalled"; kill $!; print_result unknown true 2' TERM
  sleep 60 &
  echo yes >"$here/waiting"
  wait
fi
[[ $schedule == $(<"$here/bad") ]] && print_result invalid false 1
print_result valid false 0
END
chmod +x "$scratch/bin/assay"
run=$store/made/up
mkdir -p "$run"
echo '{"name":"made","time_ns":9000000000,"arguments":["assay","run","--time","9s"]}' >"$run/test.json"
jq -n '{schedule: 1, nodes: 3, faults: [("kill-one", "pause-one", "partition-one", "stop-one", "kill-all") |
  {fault: ., at_ms: 1000, for_ms: 100}]}' >"$run/schedule.json"
prepare() { # PATTERN [NUMBER]: schedules that match PATTERN fail, and run NUMBER waits for SIGTERM
  rm -f "$scratch"/{runs,signalled,waiting}
  echo "$1" >"$scratch/bad"
  echo "${2:-0}" >"$scratch/waits"
}
again() { "$scratch/bin/again" "$@" --store "$store"; }

# The smallest schedule is the empty one.
prepare '*'
expect 0 'fails without any fault \(6 runs\)' again shrink "$run" --schedule
[ "$(jq '.faults | length' "$run/schedule-shrunk.json")" = 0 ] || fail "the shrunk schedule still has faults"
prepare '*pause-one*stop-one*'
expect 0 '2 of 5 faults are enough' again shrink "$run" --schedule --tries 1
[ "$(head -n 1 "$scratch/runs")" = none ] || fail "the first run was not without faults: $(cat "$scratch/runs")"
prepare nothing
expect 2 'not reproduced in 6 runs' again shrink "$run" --schedule --tries 1 --time-budget 100s

# Send SIGINT to the process group, as a terminal does, or SIGTERM to the command alone. The command must signal its child run
# exactly once and wait for it.
stop() { # CODE TEXT command…
  local code=$1 text=$2 signal status pid target
  shift 2
  for signal in INT TERM; do
    rm -f "$scratch"/{runs,signalled,waiting}
    env --default-signal=INT setsid "$scratch/bin/again" "$@" --store "$store" >"$scratch/output" 2>&1 &
    pid=$!
    await_text "$scratch/waiting" . "$pid" || continue
    [ $signal = INT ] && target=-$pid || target=$pid
    kill -$signal -- "$target"
    wait "$pid"
    status=$?
    [ $status -eq "$code" ] || fail "'$*' exited with $status, not $code, after SIG$signal: $(cat "$scratch/output")"
    grep -qE -- "$text" "$scratch/output" || fail "'$*' does not print /$text/ after SIG$signal: $(cat "$scratch/output")"
    [ "$(cat "$scratch/signalled")" = signalled ] || fail "the child run did not get exactly one signal: $(cat "$scratch/signalled")"
    [ -z "$(left_over)" ] || fail "'$*' left after SIG$signal: $(left_over)"
  done
}
prepare '*at_ms*' 3
stop 1 'invalid in 2 of 3 tries; 1 of them were inconclusive; interrupted' replay "$run" --tries 9
stop 0 '1 of 5 faults are enough \([0-9]+ runs; interrupted\)' shrink "$run" --schedule
prepare nothing 2
stop 2 'invalid in 0 of 2 tries.*interrupted' replay "$run" --tries 9
stop 2 'not reproduced in 2 runs; interrupted' shrink "$run" --schedule

# An interrupted simulator keeps the failures found so far and does not shrink them.
env --default-signal=INT setsid "$assay" sim --seeds 1..1000000000 --jobs 1 --progress --store "$store" >"$scratch/output" 2>&1 &
pid=$!
await_text "$scratch/output" 'of 1 000 000 000 seeds' "$pid" && kill -INT -- "-$pid"
wait "$pid"
status=$?
[ $status -eq 2 ] || fail "the interrupted simulator exited with $status"
grep -q 'Not all were run: interrupted' "$scratch/output" || fail "the simulator does not report the interruption: $(cat "$scratch/output")"

# If the output pipe is closed, the run continues, is stored, and exits with the code of its verdict.
for reader in 'true' 'head -n 1'; do
  "$assay" run --provider host --nemesis none --time 1s --final 100ms --clients 8 --rate 500 --floor 1 --store "$store" --name unread 2>&1 | $reader >"$scratch/read"
  status=${PIPESTATUS[0]}
  [ "$status" -eq 0 ] || fail "a run into '$reader' exited with $status"
  expect 0 'unread +valid ' "$assay" list --store "$store"
done
"$assay" run --provider host --nemesis none --time 1s --final 100ms --clients 8 --rate 500 --floor 1 --store "$store" --name closed >&- 2>"$scratch/output" ||
  fail "a run without standard output exited with $?: $(cat "$scratch/output")"
expect 0 'closed +valid ' "$assay" list --store "$store"
expect_nothing_left "at the end"
finish
