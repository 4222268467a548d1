#!/usr/bin/env bash
# Tests that Redis is not blamed when a power loss comes just after node.sh has written its configuration files.
source "$(dirname "$0")/../../harness/test/e2e/lib.sh"
setup_list=gallery needs namespaces fuse redis-server

jq -n '{schedule: 1, faults: [{fault: "disk-power-loss-all", at_ms: 1000, for_ms: 300, numbers: {keeps: 0}}]}' >"$scratch/faults.json"
expect 0 '1 disk fault' "$assay" run --system redis --schedule "$scratch/faults.json" --time 3s --rate 300 --store "$store"
finish
