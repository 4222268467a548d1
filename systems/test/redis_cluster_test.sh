#!/usr/bin/env bash
# Tests that the failovers that Assay counts in Redis Cluster are those in its logs, and its actions.
source "$(dirname "$0")/../../harness/test/e2e/lib.sh"
setup_list=gallery needs namespaces redis-server

result=$("$assay" run --system redis-cluster --nemesis kill-primary --fault-duration 8s --time 25s --rate 300 \
  --store "$store" --json)
[ $? -eq 0 ] || fail "no pass: $result"
logged=$(cat "$store"/latest/nodes/*/log | grep -c 'Failover election won')
counted=$(field "$result" 'situations[] | select(.name == "failover").count')
[[ $logged -gt 0 && $counted == "$logged" ]] || fail "Redis logged $logged failovers, and Assay counted $counted"
[ "$(field "$result" 'findings[] | select(.check == "leaders").status')" = held ] || fail "the terms did not hold: $result"

# What a master acknowledges while it is cut off is lost, which Redis does not rule out.
cut_off=("$assay" run --system redis-cluster --nemesis partition-primary --time 10s --rate 1000 --store "$store" --verbose)
expect 0 'After a failover, the final read lacks' "${cut_off[@]}"
expect 1 '' "${cut_off[@]}" --consistency linearizable

# Each action is harmless by itself, but not during the other.
run=("$assay" run --system redis-cluster --consistency linearizable --time 20s --rate 2000 --store "$store")
expect 0 '' "${run[@]}" --nemesis action-reshard-primary
expect 0 '' "${run[@]}" --nemesis action-failover-primary
expect 1 '' "${run[@]}" --schedule "$(dirname "$0")/../../docs/found/redis-reshard.json"
finish
