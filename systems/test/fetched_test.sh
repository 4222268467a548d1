#!/usr/bin/env bash
# Fetches a system from Maven Central, which also type-checks its Java sources, and tests its client against real nodes.
#   fetched_test.sh SYSTEM FLAG…     a run with these flags must be valid
set -euo pipefail
source "$(dirname "$0")/../../base/test/skip.sh"
setup_list=java
needs namespaces javac mvn
assay=$ASSAY_BIN/assay system=$1
shift
scratch=$(mktemp -d -t 'assay fetched é.XXXXXX')
trap 'rm -rf "$scratch"' EXIT
export XDG_CACHE_HOME=$scratch/cache

"$assay" system fetch "$system" 2>&1 | tee "$scratch/fetch.log"
if grep -q 'warning:' "$scratch/fetch.log"; then
  echo "FAIL: the sources compile with warnings"
  exit 1
fi
"$assay" system try "$system"
if ! "$assay" run --system "$system" --store "$scratch/store" "$@"; then
  echo "FAIL: the run is not valid. The logs of its nodes end with:"
  find "$scratch/store" -path '*/nodes/*' -name log -type f -exec tail --verbose --lines=40 {} +
  exit 1
fi
