#!/usr/bin/env bash
# Tests several models, follow-ups and overlapping network faults, on a primary that goes on writing while it is isolated.
source "$(dirname "$0")/lib.sh"
needs python3
needs namespaces
standby=examples/standby
export TAKEOVER=inf
run() { "$assay" run --system "$standby" --clients 4 --client-processes 1 --rate 200 --floor 10 --final 0s --store "$store" "$@"; }
holds() { expect 0 true jq -e "$1" "$store/latest/result.json"; }

# The client adds only if ASSAY_WORKLOAD names the counter, and otherwise the sums are wrong.
# A pause would not do as the follow-up: the primary's next claim counts as an election, which may get n2 a fault.
expect 0 'A leader .n1. acknowledged .* writes while it was cut off.*ended the partition first' run --workload counter --time 6s \
  --nemesis partition-primary --fault-duration 1s --fault-interval 100ms --follow-up partition-one --require follow-up,non-idempotent
holds '.evidence.isolated_writes > 0 and any(.situations[]; .name == "removal" and (.reached | not))'
expect 0 '^n1$' jq -r '[.faults[].targets[]] | unique | join(",")' "$store/latest/schedule.json"
expect 64 'does not list the model' run --workload set
expect 64 'no fault that can follow' run --follow-up clock-strobe

# No planned partition lasts that long, so only one that is held shows the loss.
TAKEOVER=4.5 expect 1 'Not linearizable' run --nemesis partition-primary --time 9s
holds '.evidence.longest_failover_ms > 4000'

# The example of the README.
TAKEOVER=1 expect 1 'Split brain: n. and n. both served' run --nemesis partition-primary --time 5s --fault-duration 3s --fault-interval 300ms

if "$assay" doctor link >/dev/null; then
  echo '{"schedule": 1, "faults": [{"fault": "link-delay", "targets": "all", "at_ms": 0, "for_ms": 2500, "numbers": {"delay_ms": 20}},
    {"fault": "partition-one", "targets": ["n2"], "at_ms": 700, "for_ms": 800}]}' >"$scratch/both.json"
  expect 0 Linearizable run --schedule "$scratch/both.json" --time 3s --require required-faults
  holds '.evidence.isolated_writes > 0'
  expect 0 true jq '.faults[1].at_ms < .faults[0].for_ms' "$store/latest/schedule.json"
fi
expect_nothing_left "the runs"
finish
