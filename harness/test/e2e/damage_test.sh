#!/usr/bin/env bash
# A stored run whose history was truncated or overwritten is never reported as valid, and the message names the damage.
source "$(dirname "$0")/lib.sh"
here=$(cd "$(dirname "$0")" && pwd)
cd "$scratch" || exit 1
tar -xf "$here/../released/6991645/runs.tar.zst"
run=runs/released/20261224T025723Z history=$run/history.jsonl
cp "$history" whole.jsonl

expect 0 'valid: 2 377 operations' "$assay" check "$run"
expect 3 "is a directory: give the history file itself; in a run that is $history" "$ASSAY_BIN/assay-verify" "$run" "$run/certificate"
expect 3 "is a directory: give the certificate file itself" "$ASSAY_BIN/assay-verify" "$history" "$run"

head -n 1000 whole.jsonl | tee "$history" >"$run/part.jsonl"
for name in "$run" "$history"; do
  expect 2 "the history has only [0-9]+ of the run's 2 377 operations" "$assay" check "$name" --certificate proof
done
[ ! -e proof ] || fail "a truncated history got a certificate"
expect 2 '"verdict":"unknown".*it is truncated' "$assay" check "$run" --json
expect 2 "it is truncated" "$assay" explain "$run"
expect 0 'valid' "$assay" check "$run/part.jsonl"
mv "$run/result.json" . # A killed run has no result.json.
expect 2 'its run has no verdict' "$assay" check "$run"
expect 0 'valid' "$assay" check "$history"
echo '{"verdict": "unknown", "interrupted": true, "operations": 0}' >"$run/result.json" # This run was interrupted before it counted its operations.
expect 2 'But the run itself is unknown' "$assay" check "$run"
echo '{"verdict": "invalid", "violation": "liveness", "operations": 0}' >"$run/result.json"
expect 1 'But the run itself is invalid' "$assay" check "$run"
expect 0 'valid' "$assay" check "$history"
expect 0 'valid' "$assay" check "$run" --consistency writes
mv result.json "$run"

last=$(grep -n '"invoke"' whole.jsonl | grep -v nemesis | tail -n 1 | cut -d : -f 1)
head -n "$last" whole.jsonl >"$history"
expect 2 "of the run's [0-9 ]+ completions of type" "$assay" check "$run"
cp "$here/../../../histories/corpus/stale-read.jsonl" "$history"
expect 1 "of the run's 2 377 operations" "$assay" check "$run"

cp whole.jsonl "$history"
expect 0 '' "$assay" compress "$run"
cp "$history.zst" whole.zst
size=$(stat -c %s whole.zst)
for at in 0 $(seq 100 $((size / 12)) $((size - 30))); do
  cp whole.zst "$history.zst"
  printf XXXX | dd of="$history.zst" bs=1 seek="$at" conv=notrunc status=none
  expect 3 'history.jsonl.zst: the compressed data is corrupt' "$assay" check "$run"
done
finish
