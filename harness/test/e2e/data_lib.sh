# shellcheck shell=bash
# Helpers for the tests of the workload `data`.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# A copy of assay starts the assay-worker in its own directory, which is a wrapper here.
mkdir "$scratch/bin"
cp "$assay" "$scratch/bin/"
cat >"$scratch/bin/assay-worker" <<'END'
#!/usr/bin/env bash
for argument; do
  if [[ $argument == --data=*/n1/* && -d ${argument#--data=}/blocks ]]; then
    cd "${argument#--data=}" && eval "$AT_RESTART"
  fi
done
exec "$ASSAY_BIN/assay-worker" "$@"
END
chmod +x "$scratch/bin/assay-worker"
echo '{"schedule": 1, "nodes": 1, "faults": [{"fault": "kill-all", "at_ms": 500, "for_ms": 100}]}' >"$scratch/restart.json"

# Runs the workload on one node, and restarts it once. Before the worker restarts, COMMAND runs in its directory.
run_with_restart() { # COMMAND FLAG…
  AT_RESTART=$1 "$scratch/bin/assay" run --store "$store" --master "$ASSAY_BIN/assay-master" --workload data --provider host \
    --nodes 1 --schedule "$scratch/restart.json" --time 2 --final 0 --rate 500 --floor 0 --availability off --seed 1 "${@:2}"
}

# shellcheck disable=SC2034 # The tests use it.
block='block [0-9]+ of /data-[01]/f[0-9]+, acknowledged by n1-worker,'
