#!/usr/bin/env bash
# Tests long faults on a system whose leader is never replaced.
source "$(dirname "$0")/lib.sh"
needs python3
needs namespaces
run() { "$assay" run --system "$(dirname "$0")/relay" --clients 6 --client-processes 1 --rate 200 --floor 10 --store "$store" "$@"; }
longest_ms() { jq '[.faults[].for_ms] | max' "$store/latest/schedule.json"; }

pauses=(--nemesis pause-primary --fault-interval 500ms --time 11s)
expect 0 'Not exercised in any run: failover' run "${pauses[@]}" --seeds 1..1 --junit "$scratch/junit.xml"
[ "$(longest_ms)" -gt 4500 ] || fail "no fault has grown: $(longest_ms) ms"
expect 0 '^failover:pause +0 ' cat "$scratch/junit.xml"
expect 0 'failover:pause' cat "$store/latest/report.html"
expect 2 'failover is required' run "${pauses[@]}" --seed 1 --fault-duration 1s --require failover
[ "$(longest_ms)" -lt 4500 ] || fail "a fault of fixed duration has grown: $(longest_ms) ms"

# TCP retransmits about 13 s after the partition began. Until then n2 lags, but has lost nothing.
echo '{"schedule": 1, "faults": [{"fault": "partition-one", "targets": ["n2"], "at_ms": 1000, "for_ms": 7500}]}' >"$scratch/cut.json"
STREAMS=yes expect 0 ' lost 0' run --verbose --schedule "$scratch/cut.json" --time 9s --final 0s --consistency writes --settle 1s
expect_nothing_left "after the runs"
finish
