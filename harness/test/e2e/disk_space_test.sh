#!/usr/bin/env bash
# The master's disk fills up repeatedly, at random points. The master must resume when there is space again, and its history
# must be linearizable.
source "$(dirname "$0")/lib.sh"

# Re-execute in a private mount namespace, so that the data directory can be a resizable tmpfs.
if [ "${1:-}" != inside ]; then
  rm -rf "$scratch"
  [ "$(id -u)" -eq 0 ] && as_user=() || as_user=(--user --map-root-user)
  needs namespaces
  exec unshare "${as_user[@]}" --mount bash "$0" inside
fi
reserve_ports
client_port=$base peer_port=$((base + 1))
mkdir -p "$scratch/data" && mount -t tmpfs -o size=1g tmpfs "$scratch/data" || { fail "cannot mount a tmpfs"; finish; }
"$ASSAY_BIN/assay-master" --id 1 --cluster-id 7 --data "$scratch/data" --member "1=127.0.0.1:$peer_port:$client_port" \
  --snapshot-threshold 500 >"$scratch/master.log" 2>&1 &
master=$!
# Name the source explicitly. Otherwise mount(8) repeats the current options, including the owner, which an ordinary user may
# not set.
resize() { mount -o "remount,$1" tmpfs "$scratch/data"; }
expect 0 '' "$assay" fs mkdir --address "127.0.0.1:$client_port" /before --timeout 60s
"$assay" client --address "127.0.0.1:$client_port" --time 300s --request-timeout 20s --history "$scratch/history.jsonl" >/dev/null &
client=$!
RANDOM=1
full_disk_errors() { grep -c 'No space left' "$scratch/master.log"; }
# A busy machine writes its tables less often, so the load lasts for 20 s and until the disk has been full three times.
SECONDS=0
while kill -0 $client 2>/dev/null && [[ $SECONDS -lt 20 || $(full_disk_errors) -lt 3 ]]; do
  before=$(full_disk_errors)
  # Limit either the bytes or the inodes. On tmpfs, a hard link also uses an inode.
  if [ $((RANDOM % 2)) -eq 0 ]; then
    limit=size=$(($(df --output=used -k "$scratch/data" | tail -n 1) + RANDOM % 100 + 4))k
  else
    limit=nr_inodes=$(($(df --output=iused "$scratch/data" | tail -n 1) + RANDOM % 4))
  fi
  resize "$limit" 2>/dev/null # This fails if the usage has already grown past the limit.
  # The master writes its tables only occasionally, so wait up to 3 s for a write to fail.
  for _ in $(seq 30); do
    [ "$(full_disk_errors)" -eq "$before" ] || break
    sleep 0.1
  done
  sleep 0.$((RANDOM % 8 + 1)) # Keep the disk full for a random time.
  resize size=1g,nr_inodes=100000
  sleep 0.3
done
kill $client
wait $client
kill -0 $master 2>/dev/null || fail "the master exited: $(tail -n 3 "$scratch/master.log")"
expect 0 '' "$assay" fs mkdir --address "127.0.0.1:$client_port" --timeout 15s /after
[ "$(full_disk_errors)" -ge 3 ] || fail "only $(full_disk_errors) table writes hit a full disk, so the test is vacuous"
kill $master
wait $master || fail "exited with $? after SIGTERM"
expect 0 'valid' "$assay" check "$scratch/history.jsonl"
umount -l "$scratch/data"
finish
