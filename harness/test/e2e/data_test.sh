#!/usr/bin/env bash
# The workload `data` passes a worker that keeps its blocks across a restart, and fails one that loses them.
source "$(dirname "$0")/data_lib.sh"

expect 0 'Files with data: [1-9][0-9]* intact, 0 lost, 0 unread' run_with_restart true
expect 1 "Lost file data: $block is missing" run_with_restart 'rm -r blocks'
expect 0 '' jq -e '.violation == "data" and .data_files.lost > 0' "$store/latest/result.json"
expect 64 'omit --workers' "$assay" run --store "$store" --workload data --workers 1
expect 64 'needs real workers' "$assay" client --address 127.0.0.1:1 --workload data
expect_nothing_left "after the runs"
finish
