#!/usr/bin/env bash
# Tests the master under power loss, a full disk and I/O errors. The master must never lose acknowledged writes. It either
# rejects writes and recovers, or logs the error, exits and restarts.
source "$(dirname "$0")/lib.sh"
needs namespaces fuse

run_schedule() { # FAULTS COUNT [NODES]: runs with only these faults, and sets $run to the directory and $json to the result
  echo "{\"schedule\": 1, \"nodes\": ${3:-3}, \"faults\": [$1]}" >"$scratch/scripted.json"
  json=$("$assay" run --nodes "${3:-3}" --time 6 --clients 16 --rate 2000 --client-processes 1 --seed 1 --schedule "$scratch/scripted.json" --store "$store" --json 2>/dev/null)
  run=$(field "$json" run)
  [ "$(field "$json" verdict)" = valid ] || fail "$1: $json"
  [ "$(jq -s 'map(select(.phase == "healed")) | length' "$run/events.jsonl")" = "$2" ] || fail "not every fault was injected and healed: $json"
}
fault_counter() { jq -s "map(select(.phase == \"healed\")) | .[$1].evidence.$2" "$run/events.jsonl"; }
# Prints the last log index that the node had at each of its starts, in order.
log_ends() { sed -nE 's/.*raft starts: .*log \([0-9]+, ([0-9]+)\].*/\1/p' "$run/nodes/$1/log"; }

# Every node loses all unsynced data, once shortly after its start and once later. The first loss checks that the directory
# entries of the log are durable too.
loss='"fault": "disk-power-loss-all", "for_ms": 300, "numbers": {"keeps": 0, "draw": 1}'
run_schedule "{\"at_ms\": 1000, $loss}, {\"at_ms\": 4800, $loss}" 2
for node in n1 n2 n3; do
  ends=($(log_ends $node))
  [ "${ends[1]}" -gt 1 ] && [ "${ends[2]}" -ge "${ends[1]}" ] || fail "$node lost log entries: ${ends[*]}"
done

# A full disk refuses writes, and the cluster recovers when there is space again. Reads must continue on a single node. With three
# nodes they may wait: the followers can commit an entry that did not fit on the primary's disk.
during() { jq -n "[inputs | select(.type == \"ok\" and (.f == \"$1\" or .f == \"$2\") and .time > ${window% *} and .time < ${window#* })] | length" \
  <(history_of "$run" | tail -n +2); }
for nodes in 3 1; do
  run_schedule '{"fault": "disk-full-all", "at_ms": 1500, "for_ms": 2000, "numbers": {"for_all": 1}}' 1 $nodes
  [ "$(fault_counter 0 calls_refused | cut -d. -f1)" -gt 0 ] || fail "no write hit the full disk"
  grep -q '"state":"died"' "$run/events.jsonl" && fail "a node exited because of a full disk"
  window=$(jq -s 'map(select(.fault == "disk-full-all")) | [.[] | .time_ns] | "\(.[0] + 500000000) \(.[1])"' -r "$run/events.jsonl")
  [ "$(during create mkdir)" -eq 0 ] || fail "a write was acknowledged while the disk was full"
done
[ "$(during stat list)" -gt 100 ] || fail "reads stopped on a full disk: $(during stat list) in 1.5 s"

# When fsync fails, the node logs the error and exits. The data that failed to sync would be lost at the next power loss, so the
# node must rewrite it when it restarts.
run_schedule '{"fault": "disk-error-sync", "at_ms": 1000, "for_ms": 700, "targets": ["n1"], "numbers": {"chance": 1, "draw": 1}},
  {"fault": "disk-power-loss-one", "at_ms": 3500, "for_ms": 500, "targets": ["n1"], "numbers": {"keeps": 0, "draw": 1}}' 2
grep -q '"node":"n1","state":"ended","reason":"exit status 3"' "$run/events.jsonl" || fail "n1 did not exit after the failed fsync"
grep -qE 'syncing log-.* failed: Input/output error' "$run/nodes/n1/log" || fail "n1 did not log the failed fsync"
ends=($(log_ends n1))
[ "${#ends[@]}" -eq 3 ] && [ "${ends[2]}" -ge "${ends[1]}" ] || fail "n1 lost log entries: ${ends[*]}"

ls "$run"/nodes/*/data >/dev/null 2>&1 && fail "the masters' data should be gone after a good run"
ls "$run"/nodes/*/hidden >/dev/null 2>&1 && fail "the backing directories of the disks were not removed"
expect_nothing_left "at the end"
finish
