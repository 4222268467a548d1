#!/usr/bin/env bash
# Tests provider host, which runs plain processes on loopback without namespaces. It cannot inject partitions.
source "$(dirname "$0")/lib.sh"

output=$("$assay" run --provider host --allow fault:partition --time 5s --final 1s --clients 16 \
  --fault-interval 400ms --fault-duration 500ms --seed 5 --store "$store" --json 2>"$scratch/text")
status=$?
json=$(tail -n 1 <<<"$output")
[ $status -eq 0 ] || fail "exited with $status: $(cat "$scratch/text")"
[ "$(jq '[.faults | to_entries[] | select(.value.family == "partition") | .value.installed] | add // 0' <<<"$json")" -eq 0 ] ||
  fail "a partition was installed without namespaces: $json"
expect 0 'warning: the ports of the reference master are open' cat "$scratch/text"
protected=$(cd "$ASSAY_BIN/../share/assay/systems" && grep -LE '^access +open' -- */system | LC_ALL=C sort | xargs)
[ "$protected" = 'postgresql-bank/system postgresql/system' ] || fail "only PostgreSQL has a secret password, but these do not warn: $protected"
expect_nothing_left "after the run"
expect 2 '^  partition: the host provider cannot cut links' "$assay" run --provider host --nemesis partition,kill --fault-interval 200ms --fault-duration 200ms \
  --time 5s --final 0s --clients 8 --floor 1 --seed 5 --store "$store"
expect 2 'pass --allow fault:partition' "$assay" run --provider host --time 2s --final 0s --clients 8 --store "$store"

setsid "$assay" run --provider host --nemesis kill --time 60s --clients 8 --name killed --store "$store" >"$scratch/killed" 2>&1 &
pid=$!
if await_text "$scratch/killed" "$store/killed" "$pid" &&
  await_text "$store/latest/events.jsonl" '"phase":"running"' "$pid"; then
  kill -KILL "$pid"
  wait "$pid" 2>/dev/null
  expect_nothing_left "after kill -9"
fi
finish
