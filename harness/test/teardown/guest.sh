#!/usr/bin/env bash
# Tests that runs with a stuck FUSE mount end, leave no thread, and abort no connection but their own.
grep -q 'init=/usr/local/lib/assay/run-job' /proc/cmdline || { echo "guest.sh: run this only inside ci/vm" >&2; exit 64; }
source "$(dirname "$0")/../e2e/lib.sh"
system=$(realpath "$(dirname "$0")")
fusectl=/sys/fs/fuse/connections
ordinary=(setpriv --reuid vagrant --regid vagrant --init-groups env HOME=/home/vagrant)
limit=(timeout --foreground -s KILL 60)
run=("$assay" run --system "$system" --store "$store" --time 4s --final 500ms --clients 2 --rate 100 --floor 10)
foreign_mounts=()
export MODE=thread
chmod 777 "$scratch"
cd "$scratch" || exit 1
modprobe -aq nf_tables bridge veth
cp "$ASSAY_BIN/assay-stuck-mount" foreign

mount_foreign() { # NAME
  "$scratch/foreign" idle "$scratch/$1" >"$1.log" 2>&1 &
  await_text "$1.log" armed $!
  foreign_mounts+=("$scratch/$1")
}

threads() { ps -eLo stat=,comm=,wchan:24= | awk '$1 !~ /^Z/ && $2 ~ /^assay/'; }

await_no_threads() {
  for _ in $(seq 50); do
    [ -n "$(threads)" ] || break
    sleep 0.1
  done
}

expect_clean_end() { # DESCRIPTION
  grep -q armed "$store/latest/nodes/n1/log" || fail "$1: the mount never got stuck"
  [ -z "$(threads)" ] || fail "$1 left: $(threads)"
  stat -f "${foreign_mounts[@]}" >/dev/null || fail "$1 aborted a foreign connection"
  rm -rf "$store"
}

start_long_run() { # FLAG...
  "${run[@]}" --nemesis none --time 600s "$@" >output 2>&1 &
  pid=$!
  await_text "$store/*/*/events.jsonl" '"phase":"running"' $pid
}

case_callers() {
  for mode in child thread detached flush; do
    MODE=$mode expect 0 '^Linearizable' "${limit[@]}" "${run[@]}" --nemesis none
    expect_clean_end "a run with the mode $mode"
  done
}

# The node must be restarted, and its disk, which is a FUSE mount too, must survive the kill.
case_faults() {
  echo '{"schedule": 1, "nodes": 1, "faults": [{"fault": "kill-all", "at_ms": 2000, "for_ms": 100},
    {"fault": "disk-power-loss-all", "at_ms": 8000, "for_ms": 100}]}' >faults.json
  expect 0 '^Linearizable' "${limit[@]}" "${ordinary[@]}" "${run[@]}" --schedule faults.json --time 14s --crashes fail
  expect 0 '^3$' grep -c armed "$store/latest/nodes/n1/log"
  expect_clean_end "an ordinary user's run with faults"
}

case_signals() {
  for provider in netns host; do
    start_long_run --provider $provider
    sleep 2
    mount_foreign "during-$provider"
    kill -TERM $pid
    wait $pid
    expect 0 '' jq -e '.interrupted and .history_verdict == "valid"' "$store/latest/result.json"
    expect_clean_end "SIGTERM with the provider $provider"
  done
  start_long_run
  kill -KILL $pid
  wait $pid 2>/dev/null
  await_no_threads
  expect_clean_end SIGKILL
}

# expect reads the output through a pipe, which the stuck processes must not hold.
case_no_fusectl() {
  umount $fusectl
  expect 0 '^Linearizable' "${limit[@]}" "${run[@]}" --nemesis none
  expect_clean_end "root's run without fusectl"
  expect 0 'fuse-abort +unavailable: .*mount -t fusectl' "${ordinary[@]}" "$assay" doctor --system "$system"
  expect 0 'SIGKILL did not end these processes: assay-stuck-mou \(pid [0-9]+[^)]*\)\. .*run: sudo' \
    "${limit[@]}" "${ordinary[@]}" "${run[@]}" --nemesis none
  local message
  message=$(jq -r .teardown_error "$store/latest/result.json")
  [[ $message == *"(pid $(pgrep -x assay-stuck-mou)"* ]] || fail "wrong pid: $message"
  expect 0 '' sh -c "${message#*run: sudo }"
  await_no_threads
  expect_clean_end "the printed command"
  expect 0 'fuse-abort +ok' "${ordinary[@]}" "$assay" doctor --system "$system"
}

# A node that Assay cannot restart is not a violation of the system.
case_unkillable_node() {
  umount $fusectl
  echo '{"schedule": 1, "nodes": 1, "faults": [{"fault": "kill-all", "at_ms": 2000, "for_ms": 100}]}' >kill.json
  expect 3 'n1 did not exit after SIGKILL' "${limit[@]}" "${ordinary[@]}" "${run[@]}" --schedule kill.json
  expect 0 '' sh -c "$(jq -r '.teardown_error | sub(".*run: sudo "; "")' "$store/latest/result.json")"
  await_no_threads
  expect_clean_end "a node that survived a kill"
}

case_busy_disk() {
  expect 0 '' timeout -s KILL 200 "$ASSAY_BIN/assay-busy-disk"
  [ -z "$(threads)" ] || fail "the busy disk left: $(threads)"
}

mount -t fusectl none $fusectl
mount_foreign before
[ $# -gt 0 ] || set -- callers faults signals no_fusectl unkillable_node busy_disk
for name; do
  echo "$name, at $SECONDS s"
  "case_$name" || fail "there is no case $name"
done
umount "${foreign_mounts[@]}"
finish
