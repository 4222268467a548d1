#!/usr/bin/env bash
# Reads from an HDFS observer are linearizable with msync, and only with it.
set -euo pipefail
source "$(dirname "$0")/../../base/test/skip.sh"
setup_list=java
needs namespaces javac mvn jq zstdcat
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export XDG_CACHE_HOME=$scratch/cache

run() { # MSYNC TIME
  CLIENT=observer MSYNC=$1 "$ASSAY_BIN/assay" run --system hdfs --nemesis none --client-processes 1 --time "$2" \
    --consistency linearizable --stop-at-first --json --store "$scratch/store" | tail -n 1 >"$scratch/$1.json"
}

"$ASSAY_BIN/assay" system fetch hdfs
run yes 30s
# The library falls back to the active NameNode, which would also pass.
zstdcat -f "$(jq -r .run "$scratch/yes.json")"/history.jsonl* |
  jq -en '[inputs | select(.type == "ok" and .f == "stat")] | (map(select(.node == 3)) | length) > length / 2'
run no 180s || jq -r .sentence "$scratch/no.json"
jq -en 'input.violation == "history"' "$scratch/no.json"
