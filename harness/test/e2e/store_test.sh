#!/usr/bin/env bash
# Every command gives the same output for a plain and a compressed history, however the history is named.
source "$(dirname "$0")/lib.sh"
corpus=$(cd "$(dirname "$0")/../../../histories/corpus" && pwd)
cd "$scratch" || exit 1

expect 0 '' "$assay" run --provider host --clients 4 --rate 400 --nemesis none --time 2s --final 0 --name good --no-compress
good=$(readlink -f store/latest)
[ -e "$good/history.jsonl" ] && [ ! -e "$good/history.jsonl.zst" ] || fail "--no-compress leaves $(ls "$good")"
cp "$good/history.jsonl" good.jsonl

made() { # TEST: creates a run without a history and prints its path
  mkdir -p "$store/$1/20260101T000000Z" && echo '{"seed": 1}' >"$store/$1/20260101T000000Z/test.json"
  echo "$store/$1/20260101T000000Z"
}
bad=$(made bad) killed=$(made killed) busy=$(made busy)
cp "$corpus/stale-read.jsonl" "$bad/history.jsonl"
echo '{"time_ns": 9000000000000, "event": "phase", "phase": "running"}' >"$bad/events.jsonl"
mkdir "$killed/parts" "$busy/parts"
tee "$killed/parts/client-0.jsonl" "$busy/parts/client-0.jsonl" <good.jsonl >/dev/null

# Prints the output of each command, without the timings, which differ between calls.
answers() {
  local name
  for name in "$good" "$good/history.jsonl" good/latest "$bad" "$bad/history.jsonl"; do
    "$assay" check "$name" --json | jq -c '[.file, .verdict, .operations, .counterexample]'
    "$assay" explain "$name"
    "$assay" export "$name" | cksum
    "$assay" shrink "$name" --output shrunk.jsonl
  done
  "$assay" check store/*/2*/history.jsonl --json 2>/dev/null | jq -c 'select(.file | contains("killed") | not) | [.file, .verdict]'
  "$ASSAY_BIN/assay-verify" "$good/history.jsonl" "$good/certificate"
  "$assay" report "$bad/history.jsonl"
}
answers >before 2>&1
grep -q accepted before && grep -q 'is not linearizable' before || fail "unexpected output for plain histories: $(cat before)"

expect 0 'skipped: .*busy.* is still running' flock "$busy" "$assay" compress
[ -e "$busy/parts/client-0.jsonl" ] || fail "a run in progress was modified"
for run in "$good" "$bad" "$killed"; do
  [ -e "$run/history.jsonl.zst" ] && [ ! -e "$run/history.jsonl" ] || fail "$run holds $(ls "$run")"
done
history_of "$good" | cmp - good.jsonl || fail "the decompressed history differs from the original"
answers 2>&1 | sed '/html$/!s/history\.jsonl\.zst/history.jsonl/g' | diff before - >&2 || fail "the output differs for compressed histories"
expect 2 'its run has no verdict' "$assay" check killed/latest
expect 0 '' "$assay" report "$good"
grep -q 'history.jsonl.zst' "$good/report.html" || fail "the report does not link to the compressed history"
for path in "$("$assay" check "$good/history.jsonl" --json | jq -r .file)" "$("$assay" list --json | jq -r 'select(.name == "good").history')"; do
  [ -f "$path" ] || fail "JSON names $path, which does not exist"
done

expect 0 '"history":"[^"]*busy/[^"]*\.zst"' "$assay" compress busy/latest --json
expect 0 '^nothing to compress$' "$assay" compress
expect 3 'is not a run' "$assay" compress nothing
expect 3 'no store at' "$assay" compress --store nothing
cp good.jsonl "$bad/history.jsonl"
expect 3 'differs from' "$assay" compress
rm "$bad/history.jsonl"
truncate -s 100 "$bad/history.jsonl.zst"
expect 3 'history.jsonl.zst: the compressed data is corrupt' "$assay" check "$bad/history.jsonl"

[ "$("$assay" list --json | jq -s 'map(.bytes) | add')" = "$(du -scB1 store/*/2* | tail -n 1 | cut -f 1)" ] || fail "the sizes in assay list differ from du"
expect 0 '^4 runs, [0-9.]+ .iB$' "$assay" list
mkdir -p store/sim/7 && cp good.jsonl store/sim/7/trace.txt
expect 0 "^4 runs, .*; the simulator's failures, [0-9.]+ .iB, in store/sim$" "$assay" list
finish
