#!/usr/bin/env bash
# Tests that a shipped system passes with its defaults, and that flags still show what it does not promise.
#   defaults_test.sh SYSTEM
source "$(dirname "$0")/../../harness/test/e2e/lib.sh"
here=$(dirname "$0")
run=("$assay" run --system "$1" --store "$store")

# Checks that faults reach the leader, and that the replicas agree afterwards.
expect_queries() { # LEVEL
  expect 0 'replicas equal' "${run[@]}" --nemesis kill-primary,pause-primary --time 20s --verbose
  expect 0 "^$1\$" jq -r .consistency "$store/latest/result.json"
}

case $1 in
nats)
  setup_list=gallery needs namespaces fuse nats-server
  expect 0 '' /usr/bin/python3 -B "$here/nats_digest_test.py" "$(command -v nats-server)"
  expect_queries writes
  expect 0 'Trimmed: [1-9]' "${run[@]}" --workload log --nemesis link-clients-delay --time 8s
  expect 1 'Lost (or unexpected )?data' "${run[@]}" --nemesis disk-power-loss-all --time 10s
  ;;
redis)
  setup_list=gallery needs namespaces redis-server
  expect 0 '' "${run[@]}" --time 10s
  expect 1 '' "${run[@]}" --nemesis partition-primary --time 30s
  ;;
zookeeper)
  needs namespaces fuse zookeeper
  expect_queries ordered-sequential
  jq -n '{schedule: 1, faults: [{fault: "disk-power-loss-all", at_ms: 1500, for_ms: 300, numbers: {keeps: 0}}]}' >"$scratch/loss.json"
  expect 0 '' "${run[@]}" --schedule "$scratch/loss.json" --time 8s
  expect 1 'No snapshot found' "$assay" run --system "$here/../../docs/found/zookeeper-unsynced" --store "$store" \
    --schedule "$scratch/loss.json" --time 8s --live-within 10s
  # Few writes succeed before a long outage, whose refusals must not make the run vacuous.
  jq -n '{schedule: 1, faults: [{fault: "kill-all", at_ms: 1500, for_ms: 10000}]}' >"$scratch/outage.json"
  expect 0 '' "${run[@]}" --schedule "$scratch/outage.json" --time 12s --floor 400 --rate 1000
  empty_log=(--nodes 1 --schedule "$here/../../docs/found/zookeeper-empty-log.json" --time 10s --live-within 10s --rate 2000)
  expect 1 'EOFException' "${run[@]}" "${empty_log[@]}"
  # The run is inconclusive without a final read, so only the report counts.
  "${run[@]}" "${empty_log[@]}" --for 1s >"$scratch/search.log" 2>&1
  expect 0 '^Known finding, in 1 run: failed restart' cat "$scratch/search.log"
  ;;
esac
finish
