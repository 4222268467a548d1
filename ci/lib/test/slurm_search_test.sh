#!/usr/bin/env bash
# Runs the manual's job array (docs/how-to/ci.md) on a real Slurm, with a server that loses writes and with a correct one.
#   slurm_search_test.sh BIN
set -uo pipefail
bin=$(realpath "$1")
self=$(realpath "$0")
cd "$(dirname "$self")/../../.." || exit 1
source ci/lib/private-slurm.sh
require_private_slurm
enter_namespaces "$self" "$bin"

fail() { printf 'FAIL: %s\n%s\n' "$*" "$(tail -n 20 log search-*/*.log)" >&2; exit 1; }
mkdir "$scratch/test"
cp -r harness/test/calibration/store "$scratch/test/assay"
cp "$bin/../test/assay-calibration" "$scratch/test/assay/calibration"
echo 'variables SYNC' >>"$scratch/test/assay/system"
# The tasks get fixed runs instead of an hour. A task with a finding stops there, and shrinks it.
sed -n '/^## Slurm/,/^## /p' docs/how-to/ci.md | sed -n '/^```sh/,/^```$/{/^```/!p}' |
  sed 's/--for 1h/--for 5m --seeds 1..8 --time 4s --final 0s --rate 200 --nemesis $FAULT --stop-at-first/' >"$scratch/search.sh"
cd "$scratch" || exit 1
export PATH=$bin:$PATH FAULT=disk-power-loss-all
start_slurm 2 16 && start_node n1 && start_node n2 || exit 1

SYNC=none sh search.sh >log 2>&1
[ $? -eq 1 ] || fail "the lost writes did not give exit code 1"
[ "$(jq -c '[.shards, [.findings[].class | select(. == "lost data")], .shard_problems]' merged.json)" = '[4,["lost data"],[]]' ] ||
  fail "the loss is not exactly one finding"
[ "$(jq -s 'map(select(.verdict == "invalid")) | length' search-*/shard-*/search-*.json)" -eq 4 ] || fail "not every task found it"
rm -r search-*/

sh search.sh >log 2>&1 || fail "the correct server did not pass"
rm -r search-*/

sh search.sh >log 2>&1 &
has_begun() { grep -qs 'run --nodes' search-*/3.log; }
await "the third task" has_begun || fail "the third task did not start"
scancel --full --signal=KILL "$(squeue --noheader --format=%F | head -n 1)_3"
wait $!
[ $? -eq 2 ] || fail "a killed task did not give exit code 2"
[ "$(jq -c '[.findings, [.shard_problems[].shard]]' merged.json)" = '[[],[3]]' ] || fail "the merge did not name that task alone"
nothing_is_left() { ! pgrep -x 'assay|calibration' >/dev/null; }
await "the end of its processes" nothing_is_left || fail "processes are left"
echo ok
