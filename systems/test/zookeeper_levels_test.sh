#!/usr/bin/env bash
# Tests that ZooKeeper without sync keeps its documented guarantee under partitions.
set -euo pipefail
source "$(dirname "$0")/../../base/test/skip.sh"
needs namespaces zookeeper
scratch=$(mktemp -d -t 'assay levels é.XXXXXX')
trap 'rm -rf "$scratch"' EXIT

SYNC=no "$ASSAY_BIN/assay" run --system zookeeper --nemesis partition --consistency ordered-sequential --store "$scratch"
