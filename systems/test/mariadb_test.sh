#!/usr/bin/env bash
# Tests that MariaDB keeps its isolations with both workloads, and that its repeatable read is not snapshot isolation.
set -euo pipefail
source "$(dirname "$0")/../../base/test/skip.sh"
setup_list=gallery
needs namespaces
[ -x /usr/sbin/mariadbd ] || skip "mariadb-server is not installed" "ci/setup gallery"
/usr/bin/python3 -c 'import pymysql' 2>/dev/null || skip "the Python module pymysql is not installed" "ci/setup gallery"
scratch=$(mktemp -d -t 'assay mariadb é.XXXXXX')
trap 'rm -rf "$scratch"' EXIT
expect() { # VERDICT FLAG…
  local result
  result=$("$ASSAY_BIN/assay" run --system mariadb --workload "$workload" --store "$scratch" --json "${@:2}" | tail -n 1) || true
  jq -en --arg verdict "$1" 'input | .verdict == $verdict and (.violation // "history") == "history"' <<<"$result"
}

for workload in list-append rw-register; do
  expect valid --nemesis kill --time 20s
  expect valid --consistency strong-read-uncommitted --nemesis none --time 5s
  ISOLATION='read uncommitted' expect invalid --consistency read-committed --nemesis none --time 5s
  OPTIONS=--loose-innodb-snapshot-isolation=OFF expect invalid --consistency snapshot-isolation --nemesis none --time 5s
done
