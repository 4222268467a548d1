#!/usr/bin/env bash
# Tests that PostgreSQL keeps each isolation that it promises under kills, and that a weaker one is noticed.
set -euo pipefail
source "$(dirname "$0")/../../base/test/skip.sh"
setup_list=gallery
needs namespaces
compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null || skip "postgresql is not installed" "ci/setup gallery"
/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || skip "the Python module psycopg2 is not installed" "ci/setup gallery"
scratch=$(mktemp -d -t 'assay postgresql é.XXXXXX')
trap 'rm -rf "$scratch"' EXIT
run() { "$ASSAY_BIN/assay" run --system postgresql --store "$scratch" --json "$@" | tail -n 1; }

for level in serializable strong-snapshot-isolation strong-read-committed; do
  run --consistency $level --nemesis kill --time 20s | jq -e '.verdict == "valid"'
done
result=$(ISOLATION='repeatable read' run --nemesis none --time 5s) || true
jq -e '.verdict == "invalid" and .phenomenon == "G2-item" and .strongest == ["strong-snapshot-isolation"]' <<<"$result"
