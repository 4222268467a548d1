#!/usr/bin/env bash
# What released versions stored opens whole, and every command still takes the flags that it took then.
source "$(dirname "$0")/lib.sh"
export ASAN_OPTIONS=detect_leaks=0
released=$(cd "$(dirname "$0")/../released" && pwd)

try_cluster() { # RELEASE
  tar --no-same-owner -C "$scratch" -xf "$1/cluster.tar.zst"
  local on=(--store "$scratch")
  expect 0 'n3 ' "$assay" cluster up --nodes 3 --workers 2 --store "$scratch"
  "$assay" fs ls /a --json "${on[@]}" | jq -S '{version, entries}' | diff - "$1/ls-a.json" >&2 || fail "$1: /a lists otherwise"
  expect 0 'wert 7 ü' "$assay" fs stat /a/d7/f "${on[@]}"
  [ "$("$assay" fs cat /blob "${on[@]}" | wc -c)" = 300000 ] || fail "$1: /blob is not whole"
  expect 0 '' "$assay" fs mkdir /written-now "${on[@]}"
  "$assay" cluster down "${on[@]}" || fail "$1: the cluster did not go down"
}

try_backup() { # RELEASE
  tar --no-same-owner -C "$scratch" -xf "$1/backup.tar.zst"
  expect 0 'holds the state of cluster [0-9]+ at index 289' "$assay" admin restore "$scratch/backup" --id 1 --cluster-id 7 \
    --data "$scratch/restored" --member 1=127.0.0.1:1:2
}

try_runs() { # RELEASE
  tar --no-same-owner -C "$scratch" -xf "$1/runs.tar.zst"
  local run
  run=$(readlink -f "$scratch/runs/latest")
  expect 0 'released' "$assay" list --store "$scratch/runs"
  expect 0 'valid' "$assay" check "$run"
  expect 0 'accepted' "$ASSAY_BIN/assay-verify" "$run/history.jsonl" "$run/certificate"
  expect 0 '' "$assay" report "$run"
  expect 0 '' "$assay" pack "$run" --output "$scratch/packed.tar.zst"
  expect 0 '' "$assay" export "$run/history.jsonl" --format edn --output "$scratch/exported.edn"
  history_of "$run" >"$scratch/plain"
  expect 0 '^1 run, ' "$assay" compress --store "$scratch/runs"
  [ ! -e "$run/history.jsonl" ] && history_of "$run" | cmp - "$scratch/plain" || fail "$1: compressed, the history is another"
  expect 0 'accepted' "$ASSAY_BIN/assay-verify" "$run/history.jsonl" "$run/certificate"
  expect 0 '"valid"' "$assay" replay "$run" --tries 1 --json --store "$scratch/again"
}

# A flag may be taken though --help does not show it; an unknown one is refused by name, with or without a value.
try_flags() { # RELEASE
  local command flags flag help
  while read -r -a words; do
    command=() flags=()
    for word in "${words[@]}"; do
      case $word in --*) flags+=("$word") ;; *) command+=("$word") ;; esac
    done
    help=$("$ASSAY_BIN/${command[0]}" "${command[@]:1}" --help 2>&1) || fail "${command[*]} --help ended $?"
    for flag in "${flags[@]}"; do
      grep -qE -- "(^|[ ,|\[])$flag([] =,|]|\$)" <<<"$help" || [ "$flag" = --help ] ||
        [[ $("$ASSAY_BIN/${command[0]}" "${command[@]:1}" "$flag=1" --help 2>&1) != *"unknown flag $flag"* ]] ||
        fail "${command[*]} no longer takes $flag"
    done
  done <"$1/flags.txt"
}

for release in "$released"/*/; do
  release=${release%/}
  try_flags "$release"
  try_backup "$release"
  try_runs "$release"
  netns_works || { fail "no namespaces here: clusters were not tried"; continue; }
  try_cluster "$release"
  expect_nothing_left "after $release"
done
finish
