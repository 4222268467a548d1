#!/usr/bin/env bash
# The workload `data` distinguishes damaged blocks, an unreachable worker and a crash. A correct worker passes under disk faults.
source "$(dirname "$0")/data_lib.sh"
needs namespaces fuse

expect 1 "Lost file data: $block is damaged" run_with_restart \
  'for file in $(find blocks -type f -size +2k); do printf damaged | dd of="$file" bs=1 seek=1000 conv=notrunc status=none; done'
expect 2 "not all file data was read back: $block cannot be read" run_with_restart 'exec sleep 600' --live-within 8
expect 1 'Crash: n1-worker exited \(exit status 3\)' run_with_restart 'exit 3'
# On an overloaded machine, the TLS handshakes of 64 clients that reconnect keep the masters from electing a primary.
expect 0 ' intact, 0 lost, 0 unread' "$assay" run --store "$store" --workload data --tls --time 12 --rate 1000 --seed 1 \
  --clients 4 --nemesis disk-power-loss-all,disk-full-one --fault-interval 1s --fault-duration 500ms
expect_nothing_left "after the runs"
finish
