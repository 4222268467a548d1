#!/usr/bin/env bash
# A master that reaches its memory limit either continues, or logs the error and exits with 3. It never dies from a signal.
# After a restart with enough memory, all acknowledged writes are present.
source "$(dirname "$0")/lib.sh"

reserve_ports
client_port=$base peer_port=$((base + 1))
load() { "$assay" client --address "127.0.0.1:$client_port" --request-timeout 1s "$@"; }
marks=0

for spare_kib in 0 16 64 256 768 1536 3072 6144 12288; do
  "$ASSAY_BIN/assay-master" --id 1 --cluster-id 7 --data "$scratch/data" --member "1=127.0.0.1:$peer_port:$client_port" \
    --snapshot-threshold 2000 >"$scratch/master.log" 2>&1 &
  master=$!
  for mark in $(seq $marks); do
    expect 0 true "$assay" fs exists --address "127.0.0.1:$client_port" "/mark-$mark" --timeout 60s
  done
  marks=$((marks + 1))
  expect 0 '' "$assay" fs mkdir --address "127.0.0.1:$client_port" "/mark-$marks" --timeout 60s
  has_kib=$(awk '/^VmData/ { print $2 }' "/proc/$master/status")
  prlimit --pid $master --data=$(((has_kib + spare_kib) * 1024))
  # With no spare memory the master must eventually exit. That takes longer on a busy machine, so repeat the load.
  for _ in $(seq $((spare_kib == 0 ? 10 : 1))); do
    load --time 4s --seed $spare_kib --history "$scratch/$spare_kib.jsonl" >/dev/null 2>&1
    kill -0 $master 2>/dev/null || break
  done
  if kill -0 $master 2>/dev/null; then
    kill $master
    wait $master
    status=$?
    [ $status -eq 0 ] || [ $status -eq 3 ] || fail "with $spare_kib KiB to spare it exited with $status after SIGTERM"
  else
    wait $master
    status=$?
    [ $status -eq 3 ] || fail "with $spare_kib KiB to spare it exited with $status, not 3"
    grep -qi 'memory' "$scratch/master.log" || fail "with $spare_kib KiB to spare the master did not log why it exited"
    ended=yes
  fi
  [ $failures -eq 0 ] || { tail -n 5 "$scratch/master.log" >&2; break; }
done
[ -n "${ended:-}" ] || fail "no memory limit was reached, so the test is vacuous"
expect_nothing_left "after masters without memory"
finish
