#!/usr/bin/env bash
# Tests membership changes and leadership transfer with `assay admin journal quorum` on a running cluster.
source "$(dirname "$0")/lib.sh"
export ASAN_OPTIONS=detect_leaks=0 # see cluster_test.sh
on=(--store "$store")
quorum() { "$assay" admin journal quorum "$@" "${on[@]}"; }
table() { quorum info; }

expect 64 'did you mean .assay admin journal quorum' "$assay" admin journal quorun
expect 3 'no cluster is running' quorum info
expect 0 'n3 ' "$assay" cluster up --provider host "${on[@]}"
new_pid=
trap '[ -z "$new_pid" ] || kill "$new_pid"; "$assay" cluster down "${on[@]}" >/dev/null 2>&1; rm -rf "$scratch"' EXIT

# -- the initial configuration
[ "$(table | grep -c ' voter ')" -eq 3 ] || fail "expected three voters: $(table)"
[ "$(table | grep -c ' leads$')" -eq 1 ] || fail "expected one leader: $(table)"
expect 0 '"committed":true,.*"role":"voter"' quorum info --json
leader=$(table | awk '/ leads$/ { print $1 }')

# -- invalid requests
expect 64 'expected a node id' quorum remove n1
expect 64 'expected NODE=HOST:PEER_PORT:CLIENT_PORT' quorum add 4
expect 1 'is not a member address' quorum add 4=here
expect 1 'is already a member' quorum add 1=127.0.0.1:1:2
expect 1 'there is no member 9' quorum remove 9
expect 1 'is already a voter' quorum promote 1
expect 1 'is already the leader' quorum elect "$leader"

# -- leadership
other=$((leader % 3 + 1))
expect 0 "node $other leads" quorum elect "$other"
for _ in $(seq 20); do # A new leader rejects a transfer until it has committed an entry.
  quorum elect >/dev/null 2>&1 && transferred=yes && break
  sleep 0.1
done
[ -n "${transferred:-}" ] || fail "the leadership transfer failed: $(quorum elect 2>&1)"

# -- a fourth node
reserve_ports
peer_port=$base client_port=$((base + 1))
address=127.0.0.1:$peer_port:$client_port
id=$(grep -o '"cluster_id": *[0-9]*' "$store/cluster/state.json" | grep -o '[0-9]*$')
expect 64 'no --member has the id 4' "${assay}-master" --id 4 --data "$scratch/n4" --cluster-id "$id" --join
"${assay}-master" --id 4 --data "$scratch/n4" --cluster-id "$id" --join --member "4=$address" >"$scratch/n4.log" 2>&1 &
new_pid=$!
expect 0 '' "$assay" fs mkdir /before "${on[@]}"
expect 0 'node 4 is a standby' quorum add "4=$address" --standby
expect 0 '^4 .*standby' quorum info
expect 0 'node 4 is a voter' quorum promote 4
expect 0 'node 4 is a standby' quorum demote 4
expect 0 'node 4 is a voter' quorum promote 4
expect 0 'node 4 leads' quorum elect 4
expect 0 '^4 .* leads' quorum info
expect 0 '/before' "$assay" fs ls / "${on[@]}"
expect 0 '' "$assay" fs mkdir /after "${on[@]}"

# -- removing the primary transfers leadership first
expect 0 'node 4 is no longer a member' quorum remove 4
[ "$(table | grep -c ' voter ')" -eq 3 ] || fail "expected three voters: $(table)"
expect 0 '/after' "$assay" fs ls / "${on[@]}"
kill "$new_pid"
wait "$new_pid" || fail "the fourth node did not shut down cleanly"
new_pid=

"$assay" cluster down "${on[@]}" >/dev/null

# -- two of three nodes are lost permanently, and the third recovers as a single-node cluster
recover=(--id 1 --data "$store/cluster/nodes/n1/data" --cluster-id "$id" --member "1=$address")
expect 64 'usage: assay admin journal recover' "$assay" admin journal recover
expect 1 'nothing was changed' "$assay" admin journal recover "${recover[@]}"
expect 1 'has entries up to [0-9]+, of term [0-9]+' "$assay" admin journal recover "${recover[@]}"
expect 3 'holds no journal' "$assay" admin journal recover --id 4 --data "$scratch/none" --cluster-id "$id" --member "4=$address"
[ ! -e "$scratch/none" ] || fail "recover created a data directory"
expect 0 'new members: 1$' "$assay" admin journal recover "${recover[@]}" --accept-loss
rm -f "$scratch/n1.log"
"${assay}-master" "${recover[@]}" >"$scratch/n1.log" 2>&1 &
new_pid=$!
await_text "$scratch/n1.log" 'leader of term' "$new_pid"
expect 0 '/after' "$assay" fs ls / --address "127.0.0.1:$client_port"
expect 0 '' "$assay" fs mkdir /alone --address "127.0.0.1:$client_port"
expect 0 '^1 .*voter .* leads' "$assay" admin journal quorum info --address "127.0.0.1:$client_port"
kill "$new_pid"
wait "$new_pid" || fail "the recovered node did not shut down cleanly"
new_pid=
expect_nothing_left "at the end"
finish
