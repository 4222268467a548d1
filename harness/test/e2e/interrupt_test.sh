#!/usr/bin/env bash
# Tests runs that end early. Ctrl-C leaves a checked history, and SIGKILL leaves an unchecked one. Neither leaves a process.
source "$(dirname "$0")/lib.sh"
needs namespaces

# Starts a run in its own session and process group, as a terminal does. SIGINT is reset, because background jobs ignore it.
start() { # NAME
  : >"$scratch/$1"
  env --default-signal=INT setsid "$assay" run --time 60s --final 500ms --clients 16 --fault-interval 500ms --seed 3 --name "$1" \
    --store "$store" >"$scratch/$1" 2>&1 &
  pid=$!
}
running() { # NAME
  await_text "$store/$1/*/events.jsonl" '"phase":"running"' "$pid" &&
    await_text "$store/$1/*/events.jsonl" '"phase":"installed"' "$pid"
}

start interrupted
if running interrupted; then
  kill -INT -- "-$pid" 2>/dev/null || kill -INT "$pid"
  wait "$pid"
  status=$?
  run=$(readlink -f "$store/latest")
  [ $status -eq 2 ] || fail "an interrupted run exited with $status: $(tail -n 20 "$scratch/interrupted")"
  [ "$(jq -r '.verdict + " " + .history_verdict' "$run/result.json")" = "unknown valid" ] ||
    fail "verdict $(jq -r .verdict "$run/result.json")"
  grep -q '^Interrupted after .* of 60.0 s' "$scratch/interrupted" || fail "wrong verdict sentence: $(tail -n 20 "$scratch/interrupted")"
  [ "$(jq -r .interrupted "$run/result.json")" = true ] || fail "result.json does not record the interruption"
  "$ASSAY_BIN/assay-verify" "$run/history.jsonl" "$run/certificate" >/dev/null || fail "assay-verify rejects the certificate"
fi
expect 0 'interrupted +interrupted ' "$assay" list --store "$store"
expect_nothing_left "after Ctrl-C"

# A signal before the load starts, or a second signal, is also reported as an interruption and not as a harness failure.
start early
if await_text "$store/early/*/events.jsonl" '"event":"cluster"' "$pid"; then
  kill -TERM "$pid"
  wait "$pid"
  status=$?
  [ $status -eq 2 ] || fail "a run that was interrupted before its load exited with $status: $(tail -n 5 "$scratch/early")"
  grep -q '^Interrupted before the load began' "$scratch/early" || fail "wrong verdict sentence: $(tail -n 5 "$scratch/early")"
fi
start twice
if running twice; then
  pkill -STOP -f -- "$assay_regex (client|nemesis).*$store/twice" # The run must last until the second signal.
  kill -TERM "$pid"
  await_text "$store/twice/*/events.jsonl" '"event":"interrupted"' "$pid"
  sleep 1.1 # Signals within one second count as a single request.
  kill -TERM "$pid"
  wait "$pid"
  status=$?
  [ $status -eq 2 ] || fail "a run that was interrupted twice exited with $status: $(tail -n 5 "$scratch/twice")"
fi
expect_nothing_left "after two signals"

start killed
if running killed; then
  expect 3 'is still running' "$assay" check killed/latest --store "$store"
  expect 64 'is still running' "$assay" replay killed/latest --store "$store"
  expect 0 'killed +running ' "$assay" list --store "$store"
  expect 0 '^0 runs' "$assay" prune --keep 0 --name killed --store "$store"
  kill -KILL "$pid"
  wait "$pid" 2>/dev/null
  expect_nothing_left "after kill -9"
  expect 0 'killed +unfinished ' "$assay" list --store "$store"
  expect 2 'its run has no verdict' "$assay" check latest --store "$store"
  expect 0 'no violation was found' "$assay" explain killed/latest --store "$store"
  expect 0 'killed/.* unfinished ' "$assay" prune --keep 0 --name killed --dry-run --store "$store"
  expect 0 '"seed":3,' jq -c . "$store/latest/schedule.json"
  expect 0 ':invoke' "$assay" export latest --store "$store"
fi
finish
