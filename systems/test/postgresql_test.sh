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
run --workload rw-register --nemesis kill --time 20s | jq -e '.verdict == "valid"'
result=$(ISOLATION='repeatable read' run --nemesis none --time 5s) || true
jq -e '.verdict == "invalid" and .phenomenon == "G2-item" and .strongest == ["strong-snapshot-isolation"]' <<<"$result"

bank() { "$ASSAY_BIN/assay" run --system postgresql-bank --store "$scratch" --json "$@" | tail -n 1; }
bank --nemesis kill --time 10s | jq -e '.verdict == "valid" and .consistency == "balances"'
result=$(ISOLATION='read committed' bank --nemesis none --time 3s) || true
jq -e '.verdict == "invalid" and .anomaly == "wrong total"' <<<"$result"

# The server refuses connections without the run's password, and the caller's variables reach neither it nor the client.
cp -rL "$(dirname "$0")/../postgresql" "$scratch/probed"
cat >"$scratch/probed/probe.py" <<'END'
import os
import psycopg2

host, port, number = os.environ["HOST"], os.environ["PORT"], os.environ["RUN"]
os.environ.clear()
for password in ("", number):
    try:
        psycopg2.connect(user="postgres", password=password, host=host, port=port)
        raise SystemExit("the server needs no secret")
    except psycopg2.OperationalError as error:
        assert "password" in str(error), error
END
sed -i '/^setup /s|$| \&\& /usr/bin/python3 probe.py|' "$scratch/probed/system"
PGSSLMODE=require PGHOSTADDR=127.0.0.9 PGOPTIONS='-c default_transaction_read_only=on' PGDATESTYLE=none \
  "$ASSAY_BIN/assay" run --system "$scratch/probed" --provider host --nemesis none --time 3s --store "$scratch"
