#!/usr/bin/env bash
# Checks the histories that were recorded from Alluxio and HDFS. Each is invalid, and valid without the response to its last read,
# so no operation that the others depend on was cut out.
set -euo pipefail
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

expect_code() { # CODE FILE
  local status=0
  "$ASSAY_BIN/assay" check "$2" || status=$?
  [ $status -eq "$1" ] || { echo "FAIL: $2 gave the exit code $status, not $1"; exit 1; }
}

for history in "$(dirname "$0")"/../../docs/found/{alluxio/{a,b,c,d,e,f,g}-,hdfs/}*.jsonl; do
  expect_code 1 "$history"
  last_read=$(grep -nE '"f":"(stat|list)"' "$history" | tail -n 1 | cut -d: -f1)
  sed "${last_read}d" "$history" >"$scratch/${history##*/}"
  expect_code 0 "$scratch/${history##*/}"
done

grep -F 'to "v37-30" (index 13257) was never acknowledged' <(expect_code 1 "$(dirname "$0")"/../../docs/found/alluxio/b-*.jsonl)
