#!/usr/bin/env bash
# Tests rounds on real processes: on the reference master, and on replicas that a single power loss does not harm.
source "$(dirname "$0")/lib.sh"
needs namespaces fuse
cp -r "$(dirname "$0")/quorum" "$scratch"
cd "$scratch" || exit 1
run() { "$assay" run --store "$store" "$@"; }
of_latest() { jq -r "$1" "$store/latest/${2:-result.json}"; }

expect 64 "unknown word 'kil'" run --rounds ahead:kil
expect 64 'needs a second node' run --nodes 1 --rounds ahead:kill
expect 64 'plans its own rounds' run --for 1m --rounds ahead:kill
expect 64 'the faults do not allow' run --system ./quorum --rounds none:+power-loss-all

# Only the change of majority exposes the missing sync.
swap=(--system ./quorum --rounds 'ahead:partition,ahead:partition:+power-loss' --rate 100 --time 12s --stop-at-first)
SYNC=no expect 0 '' run --system ./quorum --rounds none:+power-loss --rate 100 --time 6s
SYNC=yes expect 0 '' run "${swap[@]}"
SYNC=no expect 1 'Not linearizable' run "${swap[@]}"
expect 0 'id="rounds".*' cat "$store/latest/report.html"
expect 0 '^rounds +at [0-9.]+ s, n[0-9]' "$assay" shrink --store "$store" latest --schedule --time-budget 60s --tries 3
expect 0 '^true$' of_latest '[.faults[].fault] | index("disk-power-loss-one") != null and index("partition-one") != null' \
  schedule-shrunk.json

expect 0 '' run --rounds follower:partition:snapshot,leader:kill:+power-loss:elected,slow-disks=10ms --time 10s \
  --require far-behind
expect 0 '^follower:partition:snapshot$' of_latest '.rounds[0].round'
expect 2 'round 1 .follower:pause:20s. never reached its end' run --rounds follower:pause:20s,leader:kill --time 2s
expect 2 'never reached its end; .* --fault-duration' run --rounds leader:pause:elected --fault-duration 50ms --time 3s
expect_nothing_left rounds
finish
