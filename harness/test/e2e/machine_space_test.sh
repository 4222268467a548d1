#!/usr/bin/env bash
# A test machine without space is no finding, and a small disk hides no real one.
source "$(dirname "$0")/lib.sh"
needs namespaces
cp -r "$(dirname "$0")/lagging" "$scratch/mine"
cd "$scratch" || exit 1
mkdir store
sed -i 's/^start */&mkdir -p "$DATA"; eval "$FIRST"; /' mine/system

given() { # MOUNT-OPTIONS COMMAND CODE TEXT
  FIRST=$2 expect "$3" "$4" unshare -rm sh -c 'mount -t tmpfs -o "$0" none store && exec "$@"' "$1" \
    "$assay" run --system ./mine --provider host --nodes 1 --nemesis kill-all --fault-interval 500ms --fault-duration 200ms \
    --time 2s --live-within 2s --clients 2 --rate 100
}
restart='mkdir started ||'
given size=16m "$restart fallocate -l 20M big || exit" 3 'too little disk space.*says so'
# The restart only gives up. A second file would fill tmpfs for a moment before it failed, and Assay's own writes might fail first.
given size=16m "$restart exit; "'fallocate -l 9M "$DATA/big"' 3 'too little disk space.*a file of 9'
given size=16m "$restart head -c 20M /dev/zero >big 2>/dev/null" 3 'too little disk space'
given nr_inodes=99 "$restart touch \$(seq 99) 2>/dev/null || exit" 3 'too little disk space.*inodes'
given size=16m "$restart exit" 1 'Note: The test machine had only'
given size=16m "$restart fallocate -l 20M big 2>own.log || exit" 3 'own.log says so'
given size=2g "$restart fallocate -l 1T big || exit" 1 'Not live'
finish
