#!/usr/bin/env bash
# Tests that the help of every command fits a terminal, and that its examples use existing flags.
source "$(dirname "$0")/lib.sh"
samples=$(realpath "$(dirname "$0")/../../../histories/examples")
cd "$scratch" || exit 1
export LC_ALL=C.UTF-8

commands=0 examples=0
check() { # PROGRAM COMMAND…
  local flag help line words
  commands=$((commands + 1))
  for flag in -h --help; do
    help=$("$ASSAY_BIN/$1" "${@:2}" $flag </dev/null) || fail "$* $flag exited with $?"
    ! grep -E '.{81}' <<<"$help" || fail "$* $flag has more than 80 columns"
  done
  while read -ra words; do
    examples=$((examples + 1))
    expect 0 "^usage: $*" "$assay" "${words[@]}" --help
  done < <(sed -n '/^examples:/,/^$/s/^  assay \(.*\) # .*/\1/p' <<<"$help")
  while read -r line; do
    check "$@" "$line"
  done < <(sed -n '/^commands.*:$/,/^$/s/^  \([a-z][a-z-]*\) .*/\1/p' <<<"$help")
}
for program in assay assay-{verify,s3,posix,master,worker}; do
  [ ! -e "$ASSAY_BIN/$program" ] || check "$program"
done
((commands > 50 && examples > 20)) || fail "found only $commands commands and $examples examples"

for command in run check; do
  "$assay" $command -h >short
  [ "$(wc -l <short)" -lt 24 ] || fail "$command -h does not fit on one screen"
  [ "$(grep -m1 ':$' short)" = examples: ] || fail "$command -h does not begin with examples"
done

# Each model that the help offers has a sample history. The names after rw-register are other tools' names for these.
"$assay" check --json "$samples"/*.{jsonl,json,edn} 2>/dev/null | jq -r '.model // "fs"' >sampled
models=$("$assay" check --help | tr -s '\n ,' ' ' | sed -E 's/.*--model MODEL (.* rw-register) .*/\1/; s/\([^)]*\)//g')
for model in $models; do
  grep -qx -- "$model" sampled || fail "histories/examples has no history of the model $model"
done
finish
