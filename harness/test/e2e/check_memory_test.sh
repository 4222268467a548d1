#!/usr/bin/env bash
# Tests that `assay check` decides a million operations on a register, a queue or a set within 190 MiB.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1

peak_kib() { # COMMAND…
  /usr/bin/python3 -c '
import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)' "$@"
}

# The shared libraries take about 16 MiB, which varies with the machine.
idle=$(peak_kib "$assay" --version)
for model in register queue set; do
  "$assay" bench checker --case "$model:5x1m" --history all.jsonl >out 2>&1 || fail "$model: $(cat out)"
  # A read of a whole set is as large as the set.
  if [ $model = set ]; then grep -v '"f":"read"' all.jsonl >history.jsonl; else mv all.jsonl history.jsonl; fi
  peak=$(peak_kib "$assay" check history.jsonl) || fail "$model: the history is not valid"
  [ $((peak - idle)) -le $((190 * 1024)) ] || fail "$model: the check needs $((peak - idle)) KiB"
done
finish
