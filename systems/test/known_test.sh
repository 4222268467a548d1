#!/usr/bin/env bash
# Tests that a search reads the known findings of a shipped system, that those are well-formed, and that it marks new ones
# elsewhere. A copy of the programs gets a shipped system of its own.
source "$(dirname "$0")/../../harness/test/e2e/lib.sh"
needs namespaces
systems=$(realpath "$(dirname "$0")/..")
shipped=$scratch/share/assay/systems/mine
mkdir -p "$scratch/bin" "${shipped%/*}"
cp "$assay" "$scratch/bin"
ln -s "$ASSAY_BIN/../lib" "$scratch/lib"
cd "$scratch" || exit
expect 0 '' "$assay" system new "$shipped"
printf '%s\n' 'log-errors ALARM' >>"$shipped/system"
sed -i 's/^start  */&echo ALARM old; echo ALARM new; /' "$shipped/system"
mkdir "$shipped/known" mine-too
for file in "$systems"/*/known/*.json; do
  cp "$file" "$shipped/known/$(basename "${file%/known/*}")-${file##*/}"
done
echo '{"finding": 2, "class": "log error: ALARM old", "faults": []}' >"$shipped/known/old.json"
echo '{"finding": 2, "class": "log error: ALARM new", "faults": []}' >mine-too/new.json

search=(bin/assay run --system mine --nemesis none --time 2s --for 1s --store "$store")
expect 1 '^ +mark +mkdir -p known && ' "${search[@]}"
expect 0 '^log error: ALARM new$' jq -r '[.findings[] | select(.known | not).class] | join(";")' "$store/search-mine.json"
expect 0 'Known findings that recurred: 2 of' "${search[@]}" --known mine-too
finish
