#!/usr/bin/env bash
# Tests that `assay system new` writes a working system for each model that it offers.
source "$(dirname "$0")/lib.sh"
needs python3
cd "$scratch" || exit 1
export TMPDIR=$scratch # A try that fails keeps its directory.

expect 0 'assay run --system ./etcd' "$assay" system new etcd
expect 64 'already exists' "$assay" system new etcd
expect 64 'use one of fs, register' "$assay" system new bank --model bank
[ ! -e bank ] || fail "a refused model left a folder"

models=$("$assay" system new --help | tr -s '\n ,' ' ' | sed -E 's/.*data model: (.*) .default register.*/\1/')
[[ $models == fs*counter*rw-register*log*custom ]] || fail "the models are not listed: $models"
briefly=(--clients 3 --rate 300 --floor 10 --store "$store")
for model in $models; do
  expect 0 '' "$assay" system new "$model" --model "$model"
  expect 0 '^right +(n1 |-- +the model custom)' "$assay" system try "./$model"
  expect 0 '' "$assay" run --system "./$model" --nemesis none --time 2s --final 0s "${briefly[@]}"
done

# ENOENT shows that a mount is ready. Otherwise the trial would wait for 30 s times the scale.
echo 'time-scale 10' >>posix/system
expect 0 '^right +n1 ' timeout 100 "$assay" system try ./posix

# The same fault is harmless without the planted bug.
echo '{"schedule": 1, "faults": [{"at_ms": 500, "fault": "kill-one", "targets": ["n1"], "for_ms": 2000}]}' >kill.json
expect 0 Linearizable "$assay" run --system ./register --schedule kill.json --time 4s "${briefly[@]}"
SPLIT_BRAIN=yes expect 1 'again +SPLIT_BRAIN=yes' "$assay" run --system ./register --schedule kill.json --time 4s "${briefly[@]}"
expect_nothing_left "after the runs"
finish
