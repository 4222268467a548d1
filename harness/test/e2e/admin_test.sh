#!/usr/bin/env bash
# Tests the `assay admin` commands and their exit codes on a running cluster.
source "$(dirname "$0")/lib.sh"
export ASAN_OPTIONS=detect_leaks=0 # see cluster_test.sh
on=(--store "$store")
admin() { "$assay" admin "$@" "${on[@]}"; }
reserve_ports # Nothing listens on these ports.

expect 3 'no cluster is running' admin log-level
expect 64 'did you mean .assay admin log-level' "$assay" admin log-levels
expect 0 'n3 ' "$assay" cluster up --provider host "${on[@]}"
trap '"$assay" cluster down "${on[@]}" >/dev/null 2>&1; rm -rf "$scratch"' EXIT

# -- log-level
expect 64 'debug, info, warn or error' admin log-level loud
[ "$(admin log-level | grep -c ' info$')" -eq 3 ] || fail "not all three nodes report level info"
expect 0 ' debug$' admin log-level debug --node 2
[ "$(admin log-level | grep -c ' info$')" -eq 2 ] || fail "--node 2 changed the log level of another node"
expect 0 'log level set to debug' cat "$store/cluster/nodes/n2/log"
expect 3 'no reachable node has the id 9' admin log-level --node 9
expect 3 'no response from the node' "$assay" admin log-level --address "127.0.0.1:$base" --timeout 200ms

# -- report
"$assay" client $(jq -r '.nodes[].address' "$store/cluster/state.json" | sed 's/^/--address /') --time 3s \
  --history "$scratch/history.jsonl" >/dev/null
expect 0 '^primary [1-3] in term [1-9][0-9]*, ' admin report
[ "$(admin report | grep -cE '^ +[123] .*(primary|standby)')" -eq 3 ] || fail "not all nodes are reported: $(admin report)"
expect 0 '"lag":0.*"version":"' admin report --json
expect 3 'unreachable' "$assay" admin report --address "127.0.0.1:$base" --timeout 200ms

# -- journal checkpoint
before=$(admin report --json | jq '.nodes[2].snapshot_index')
# An automatic snapshot may already cover the whole log, so node 3 needs a later entry.
"$assay" fs mkdir /after-snapshot "${on[@]}" >/dev/null || fail "the write before the checkpoint failed"
for _ in $(seq 50); do
  [ "$(admin report --json | jq '.nodes[2].applied_index')" -gt "$before" ] && break
  sleep 0.1
done
expect 0 'snapshot at index [1-9]' admin journal checkpoint --node 3
for _ in $(seq 50); do
  after=$(admin report --json | jq '.nodes[2].snapshot_index')
  [ "$after" -gt "$before" ] && break
  sleep 0.1
done
[ "$after" -gt "$before" ] || fail "the log of node 3 was not compacted: snapshot index $before before the checkpoint, $after after it"
[ "$(admin report --json | jq '.nodes[2].durable_index')" -ge "$after" ] || fail "the durable index of node 3 is below its snapshot index"

# -- backup
expect 0 'cluster [0-9]+ at index [1-9][0-9]*, [0-9]+ files' admin backup "$scratch/backup"
expect 3 'already exists' admin backup "$scratch/backup"
expect 64 'expected one directory' admin backup
expect 0 '^assay-backup 1' head -n 1 "$scratch/backup/manifest"
expect 0 '"index":[1-9]' admin backup "$scratch/standby" --node $(admin report --json | jq '[.nodes[] | select(.role == "standby")][0].node') --json
expect 3 'cannot create' admin backup "$scratch/nowhere/backup"

"$assay" cluster down "${on[@]}" >/dev/null
expect_nothing_left "at the end"
finish
