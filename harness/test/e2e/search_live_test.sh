#!/usr/bin/env bash
# Searches the calibration store: it passes when it is correct, and a known bug does not hide a second one.
source "$(dirname "$0")/lib.sh"
cp -r "$(dirname "$0")/../calibration/store" "$scratch/db"
cd "$scratch" || exit 1
needs namespaces fuse
cp "$ASSAY_BIN/../test/assay-calibration" db/calibration
echo 'variables BUG SYNC' >>db/system
search=("$assay" run --system ./db --for 8m --seeds 1..6 --time 4s --final 0s --rate 500)

expect 0 '' "${search[@]}"
# A slow disk delays only syncs.
search+=(--nemesis 'kill-all,pause-one,stop-one,disk-power-loss-all' --seeds 1..4)
SYNC=none expect 1 '' "${search[@]}"
eval "$(jq -r '.findings[].mark' store/search-db.json)"
SYNC=none expect 0 '' "${search[@]}"
SYNC=none BUG=log-error expect 1 '' "${search[@]}"
expect 0 true jq 'any(.findings[]; .known and .count > 0)' store/search-db.json
expect_nothing_left "the searches"
finish
