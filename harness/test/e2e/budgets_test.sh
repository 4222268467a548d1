#!/usr/bin/env bash
# Tests that huge, endless and stalled input ends check, explain and report with the file's name, within the budgets and 1 GB of address space.
source "$(dirname "$0")/lib.sh"
needs zstd
cd "$scratch" || exit 1
check() { (ulimit -v 1000000 && exec timeout -s KILL 100 "$assay" check --threads 1 "$@"); }

# Writes 3 GiB in compressed form: START, and then many copies of the first 4 MiB of standard input.
expand() { # FILE START
  head -c 4M | zstd -q >frame
  { printf %s "$2" | zstd -q; yes frame | head -n 768 | xargs cat; } >"$1"
}

json=$'{"process":0,"type":"invoke","f":"write","value":1}\n{"process":0,"type":"ok","f":"write","value":1}\n'
edn=$'{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n'
log=$'0 :invoke :write 1\n0 :ok :write 1\n'
csv=$'0,:invoke,:write,1\n0,:ok,:write,1\n'
printf %s "$json" >good.jsonl

for start in '' '{"process":"' '[{"process":"' '{:process "' $'\e[1m'; do
  tr '\0' a </dev/zero | expand line.zst "$start"
  expect 3 'line.zst:1: the line is longer than 67108864 bytes' check line.zst
done
tr '\0' a </dev/zero | expand third.zst "$edn"
expect 3 'third.zst:3: the line is longer' check third.zst

{ echo '{:process 0 :value ['; yes "$(printf '"%1000s"' '')" | head -n 70000; } | zstd -q >list.zst
expect 3 'list.zst:.*longer than 64 MiB' check list.zst

# Many operations may share a line that exceeds the limit.
{ printf '['; yes "${edn//$'\n'/$(printf '%4000s' '')}" | head -n 9000 | tr -d '\n'; echo ']'; } | zstd -q >vector.zst
expect 0 'valid: 9 000 operations' check vector.zst --allow nothing-observed

yes '' | expand blank.zst ''
expect 2 'blank.zst: unknown: the memory budget ran out' check --memory-budget 20M blank.zst
expect 2 'blank.zst: unknown: the memory budget ran out' check blank.zst
expect 2 'blank.zst: not enough memory' check --memory-budget 10G blank.zst

# A failed allocation gives a verdict too.
yes "${json%$'\n'}" | head -n 4000000 | zstd -q >long.zst
cramped() { (ulimit -v 150000 && exec "$assay" check "$@"); }
cramped --memory-budget 10G --json --junit junit.xml good.jsonl long.zst good.jsonl >results
expect 0 '^\["valid","unknown","unknown"\]$' jq -cs 'map(.verdict)' results
expect 0 '' grep -q '<failure.*the memory ran out' junit.xml
expect 2 'long.zst: unknown' cramped long.zst

# The part that was read is valid, but that must not become the verdict.
yes '' | expand padded.zst "$json"
check --time-budget 500ms --json --junit junit.xml padded.zst good.jsonl >results
expect 0 '^\["unknown","valid"\]$' jq -cs 'map(.verdict)' results
expect 0 '' grep -q '<failure.*time budget ran out while reading padded.zst' junit.xml

# These files fit into the memory budget, but their operations do not.
for pair in "$json" "$edn" "$log" "$csv"; do
  lines=300000
  [[ $pair != "$json" && $pair != "$edn" ]] || lines=600000 # These are not loaded whole, so only the operations count.
  yes "${pair%$'\n'}" | head -n $lines >many
  expect 2 'memory budget ran out while reading many' check --memory-budget 1M many
done

mkfifo stalled
expect 2 'time budget ran out while reading stalled' check --time-budget 50ms stalled
expect 2 'time budget ran out while reading stalled' "$assay" explain --time-budget 50ms stalled
expect 2 '"verdict": *"unknown"' "$assay" explain --json --memory-budget 1M many
expect 3 'memory budget ran out while reading many' "$assay" report --memory-budget 1M many
expect 1 '' test -e many.html
(sleep 0.2 && cat good.jsonl >stalled) &
expect 0 'stalled: valid' check stalled

# The budget also reaches the search of each command. The model needs over a second for this history.
cat >slow-model <<'END'
echo '{"initial":0}'
for _ in {1..12}; do read -r && sleep 0.1 && echo '{"ok":true,"state":0}'; done
while read -r; do echo '{"ok":false}'; done
END
for value in {1..13}; do printf %s "${json//1/$value}"; done >slow.jsonl
slowly() { "$assay" "$1" slow.jsonl --json --model-command 'bash slow-model' --memory-budget 1G --time-budget "$2"; }
expect 2 '"verdict": *"unknown"' slowly explain 500ms
expect 0 '"verdict": *"unknown"' slowly report 500ms
expect 1 '"verdict": *"invalid"' slowly explain 5m
expect 0 '"verdict": *"invalid"' slowly report 5m
finish
