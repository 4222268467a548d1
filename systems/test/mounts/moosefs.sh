#!/usr/bin/env bash
# Tests the shipped system moosefs, whose nodes make the mounts. An emulator is too slow for the race of its gallery row.
source "$(dirname "$0")/guest.sh"
run=(--system moosefs --clients 8 --leave-out 'mkdir,rmdir' --request-timeout 10s --floor 10 --time 40s)

expect_clean_end() {
  expect 1 '' pgrep -a '^(mfs|assay)'
  expect 1 '' grep -r '' /sys/fs/fuse/connections --include waiting
}

case_kills() {
  local as_user=(setpriv --reuid vagrant --regid vagrant --init-groups env HOME=/home/vagrant)

  expect_run 0 '^Linearizable' "${run[@]}" --nemesis kill@mount --final 20s
  expect_clean_end
}

case_pauses() {
  expect_run 0 '^Linearizable' "${run[@]}" --nemesis pause@mount --request-timeout 2s --fault-duration 4s
  expect_clean_end
}

modprobe -aq nf_tables bridge veth
mount -t fusectl none /sys/fs/fuse/connections
[ $# -gt 0 ] || set -- kills pauses
run_cases "$@"
