#!/usr/bin/env bash
# Tests the shipped system moosefs, whose nodes make the mounts.
source "$(dirname "$0")/guest.sh"
run=(--system moosefs --clients 8 --leave-out mkdir,rmdir --request-timeout 10s --floor 100 --time 40s)

expect_clean_end() {
  expect 1 '' pgrep -a '^(mfs|assay)'
  expect 1 '' grep -r '' /sys/fs/fuse/connections --include waiting
}

case_kills() {
  expect_run 0 '^Linearizable' "${run[@]}" --nemesis kill
  expect_clean_end
}

case_bug() {
  expect_run 1 'safety invalid' --system moosefs --nemesis none --leave-out link,create,rename,readfile,readdir --clients 8 \
    --time 200s --stop-at-first
  expect_clean_end
}

case_pauses() {
  expect_run 0 '^Linearizable' "${run[@]}" --nemesis pause@mount --request-timeout 2s --fault-duration 4s
  expect_clean_end
}

modprobe -aq nf_tables bridge veth
mount -t fusectl none /sys/fs/fuse/connections
[ $# -gt 0 ] || set -- bug kills pauses
run_cases "$@"
