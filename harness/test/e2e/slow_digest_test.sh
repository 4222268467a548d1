#!/usr/bin/env bash
# Replicas that never agree are a violation even if `time-scale` makes the comparison last two minutes.
source "$(dirname "$0")/lib.sh"
needs python3
cp -r "$(dirname "$0")/relay" "$scratch/relay"
echo 'time-scale 4' >>"$scratch/relay/system"
FORGETS=n2 expect 1 '^The replicas diverged: n2' \
  "$assay" run --system "$scratch/relay" --nemesis none --time 2s --clients 6 --rate 200 --store "$store"
expect_nothing_left "after the run"
finish
