#!/usr/bin/env bash
# A run with simulated disks warns if it cannot intercept sync(2) and syncfs(2). The node under test calls neither.
# shellcheck source=harness/test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
needs namespaces fuse python3
suite=$(dirname "$0")/../calibration
deny=$(dirname "$0")/deny.py

python3 "$deny" seccomp true 2>/dev/null || skip "the seccomp filter needs x86_64 or aarch64" "ci/setup test"

cp -r "$suite/store" "$scratch/system"
ln -s "$ASSAY_BIN/../test/assay-calibration" "$scratch/system/calibration"
run_without_seccomp() {
  SYNC=fdatasync MODEL=register python3 "$deny" seccomp "$assay" run --system "$scratch/system" --clients 4 \
    --client-processes 1 --rate 200 --final 200ms --seed 1 --store "$store" "$@"
}
warning() { jq -r .disk_warning "$store/latest/result.json"; }

expect 0 'warning: sync\(2\) and syncfs\(2\) make nothing durable' \
  run_without_seccomp --time 2s --schedule "$suite/schedules/power-loss.json"
[[ $(warning) == 'sync(2)'*'cannot install a seccomp filter'* ]] || fail "result.json lacks the warning: $(warning)"

# Assay cannot tell a node that never syncs from one that relies on those calls.
BUG=no-sync expect 2 'Unknown, because sync.*Lost data' run_without_seccomp --time 2s --schedule "$suite/schedules/power-loss.json"
expect 1 'Lost data' "$assay" judge "$store/latest" --allow unseen-sync
BUG=no-sync expect 2 'Inconclusive: a limit of this machine .unseen-sync. may explain' \
  run_without_seccomp --time 2s --nemesis disk-power-loss-all --for 5s

expect 0 '' run_without_seccomp --time 1s --nemesis none
[ "$(warning)" = null ] || fail "a run on ordinary disks has a warning: $(warning)"

# A power loss tests nothing if the node keeps its state elsewhere.
sed -i 's/^start .*/start mkdir -p other; DATA=$PWD\/other ASSAY_DATA=$PWD\/other exec .\/calibration store/' "$scratch/system/system"
expect 2 'wrote nothing to .DATA' run_without_seccomp --time 2s --schedule "$suite/schedules/power-loss.json"
expect_nothing_left "at the end"
finish
