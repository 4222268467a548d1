#!/usr/bin/env bash
# A limit of the test machine under a simulated disk is never a violation.
source "$(dirname "$0")/lib.sh"
needs namespaces fuse
suite=$(dirname "$0")/../calibration

cp -r "$suite/store" "$scratch/system"
ln -s "$ASSAY_BIN/../test/assay-calibration" "$scratch/system/calibration"
sed -i 's/^start */&eval "$FIRST"; /; /^processes/d' "$scratch/system/system"
mkdir "$store"
command=("$assay" run --system "$scratch/system" --clients 4 --client-processes 1 --rate 200 --final 200ms --seed 1 --time 2s
  --schedule "$suite/schedules/power-loss.json" --store "$store")
export SYNC=fdatasync MODEL=register
run_on() { # TYPE MOUNT-OPTIONS
  unshare -rm sh -c 'mount -t "$0" -o "$1" none "$2" && shift 2 && exec "$@"' "$1" "$2" "$store" "${command[@]}"
}

# The start script would log the error if it received one.
FIRST='(sleep 0.5; fallocate -l 1G "$DATA/big" || touch '"$scratch/received"') & :' \
  expect 3 'the disk of node n1 cannot preallocate a file.*--store.*No space left' run_on tmpfs size=200m
[ ! -e "$scratch/received" ] || fail "the node received the machine's ENOSPC"

# ramfs has no fallocate().
FIRST='fallocate -l 4096 "$DATA/spare" || :' BUG=no-sync expect 2 'Unknown, because the store.s file system refused a call' \
  run_on ramfs mode=700

FIRST='seq -f "$DATA/%g" 300 | xargs touch || exit' expect 0 '' prlimit --nofile=128 "${command[@]}"
expect_nothing_left "at the end"
finish
