#!/usr/bin/env bash
# Tests a store that runs out of space. The run stops, names the full file system, keeps the recorded history and gives no
# verdict.
source "$(dirname "$0")/lib.sh"

# Re-execute in a private mount namespace, so that the store can be a small tmpfs.
if [ "${1:-}" != inside ]; then
  rm -rf "$scratch"
  [ "$(id -u)" -eq 0 ] && as_user=() || as_user=(--user --map-root-user)
  needs namespaces
  exec unshare "${as_user[@]}" --mount bash "$0" inside
fi
mkdir -p "$store"
# If the store has too few bytes or inodes from the start, or is read-only, each command fails at once and names the path.
too_small() { # OPTIONS TEXT
  local began=$SECONDS
  mount -t tmpfs -o "$1" tmpfs "$store" || { fail "cannot mount a tmpfs"; finish; }
  expect 3 "$2" "$assay" run --provider host --time 1s --nemesis none --store "$store"
  expect 3 "$2" "$assay" cluster up --provider host --store "$store"
  expect 3 "$2" "$ASSAY_BIN/assay-master" --id 1 --cluster-id 7 --data "$store/data" --member 1=127.0.0.1:1:2
  [ $((SECONDS - began)) -le 20 ] || fail "$1: it took $((SECONDS - began)) s to report the error"
  umount -l "$store"
}
too_small size=12m "not enough space on the file system at $store: .* needs .* MiB, 1[12].[0-9] MiB are free"
too_small nr_inodes=1 'No space left|too few free inodes'
too_small ro 'Read-only file system'
# Fill the disk of a running cluster, and then restart the cluster on the full disk.
mount -t tmpfs -o size=120m tmpfs "$store"
expect 0 '' "$assay" cluster up --provider host --store "$store"
# A node with a full disk responds but cannot finish a snapshot. --timeout must bound that wait too.
head -c 200M /dev/zero >"$store/fill" 2>/dev/null
"$assay" fs mkdir /full --store "$store" --timeout 300ms >/dev/null 2>&1
for command in 'journal checkpoint' "backup $scratch/backup"; do
  began=$SECONDS
  # shellcheck disable=SC2086
  expect 3 'no response' "$assay" admin $command --store "$store" --timeout 1s
  [ $((SECONDS - began)) -le 10 ] || fail "admin $command took $((SECONDS - began)) s with a timeout of 1 s"
done
rm "$store/fill"
expect 0 'stopped' "$assay" cluster down --store "$store"
head -c 200M /dev/zero >"$store/fill" 2>/dev/null
expect 3 'not enough space on the file system' "$assay" cluster up --provider host --store "$store"
umount -l "$store"

# If no node is primary and a reachable node has a full disk, the error reports both facts.
mount -t tmpfs -o size=64m tmpfs "$store"
reserve_ports
port=$base
members=() addresses=() pids=()
for i in 0 1 2; do
  members+=(--member "$((i + 1))=127.0.0.1:$((port + 2 * i)):$((port + 2 * i + 1))")
  addresses+=(--address "127.0.0.1:$((port + 2 * i + 1))")
done
for i in 0 1 2; do
  "$ASSAY_BIN/assay-master" --id $((i + 1)) --cluster-id 7 --data "$store/n$i" "${members[@]}" 2>>"$scratch/masters.log" &
  pids+=($!)
done
expect 0 '' "$assay" fs mkdir /full "${addresses[@]}" --timeout 60s
head -c 100M /dev/zero >"$store/fill" 2>/dev/null
printf '{"f": "set", "value": {"path": "/full", "value": "%s"}}\n' "$(printf '%*s' 200000 '')" >"$scratch/large"
for _ in $(seq 300); do
  "$assay" fs batch "$scratch/large" "${addresses[@]}" --timeout 2s >/dev/null 2>"$scratch/refused" || break
done
# Either the primary's disk is full, or the followers' disks are full and the primary has no majority.
grep -qE 'the primary has a full disk|the disk is full on [0-9]+ of' "$scratch/refused" || fail "no write was rejected because of the full disk: $(cat "$scratch/refused")"
full=$("$assay" admin report "${addresses[@]}" --json | jq '.nodes | map(.disk_full) | index(true)')
for i in 0 1 2; do [ "$i" = "$full" ] || kill -9 "${pids[i]}"; done
expect 3 'cannot reach a primary .*the disk is full on 1 of 3 nodes' \
  "$assay" fs mkdir /more "${addresses[@]}" --timeout 5s
kill -9 "${pids[full]}"
wait "${pids[@]}" 2>/dev/null
umount -l "$store"

mount -t tmpfs -o size=160m tmpfs "$store" || { fail "cannot mount a tmpfs"; finish; }
output=$("$assay" run --provider host --time 60s --nemesis none --clients 16 --name full --store "$store" 2>&1)
status=$?
[ $status -eq 3 ] || fail "exited with $status: $output"
grep -qE 'No verdict' <<<"$output" || fail "a failure must not look like a verdict: $output"
grep -qiE 'no space left' <<<"$output" || fail "the output does not report the full disk: $output"
recorded=$({ cat "$store"/full/2*/parts/client-*.jsonl; history_of "$store"/full/2*; } 2>/dev/null | wc -l)
[ "$recorded" -ge 1000 ] || fail "only $recorded lines of history were kept: $output"
expect_nothing_left "after a full disk"
umount -l "$store" 2>/dev/null
finish
