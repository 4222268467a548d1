#!/usr/bin/env bash
# Tests --jobs, --continue, --shard and `assay merge`, with a stub in place of each run.
source "$(dirname "$0")/lib.sh"
needs namespaces # A search asks the machine for its faults before the first run.
mkdir "$scratch/bin" "$scratch/db"
cp "$(dirname "$0")/../../campaign/jobs/test/stub.py" "$scratch/bin/assay"
cd "$scratch" || exit 1
cp "$assay" bin/driver
driver=$scratch/bin/driver summary=store/search-db.json
describe() { printf '%s\n' 'start ./server' 'client true' 'model register' 'faults kill-all,pause-one,partition-one,stop-one' \
  'variables MODE' "$@" >db/system; }
describe
echo one >db/server

junit_agrees() { # CODE
  if grep -qE '<(failure|error)' junit.xml; then [ "$1" -ne 0 ]; else [ "$1" -eq 0 ]; fi || fail "JUnit disagrees with $1"
}
given() { # BUGS CODE TEXT ARGUMENTS…
  rm -rf store calls
  BUGS=$1 expect "$2" "$3" "$driver" run --system ./db --junit junit.xml "${@:4}"
  junit_agrees "$2"
}
is() { [ "$1" = "$2" ] || fail "line ${BASH_LINENO[0]}: got '$1', not '$2'"; }
starts() { grep -c ^start calls; }
peak() { awk '$1 == "start" && ++now > most { most = now } $1 == "end" { now-- } END { print most }' calls; }
titles() { jq -r '[.findings[] | select(.known | not) | .title] | sort | join("; ")' "${1:-$summary}"; }
episodes() { jq -r '[.episodes | to_entries[] | select(.value.seconds > 0).key] | sort | join(",")' "${1:-$summary}"; }
series=(--seeds 1..4 --jobs 4) search=(--for 1h --seeds 1..12 --jobs 4) long=(--for 1h --seeds 1..30 --jobs 4)

# ---- Jobs ----
given '' 0 '4 valid' --seeds 1..4
is "$(peak)" 1
given '' 0 '4 valid' --seeds 1..4 --jobs auto
export PEERS=4
given '' 0 '9 of 9 seeds: 9 valid' --seeds 1..9 --jobs 4
is "$(peak) $(starts)" '4 9'
given '' 0 'No new finding in 12 runs: 12 valid' "${search[@]}"
is "$(peak) $(jq -c '[.runs[].seed]' $summary)" '4 [1,2,3,4,5,6,7,8,9,10,11,12]'
given '' 0 '' --for 1h --seeds 1..4 --jobs 4
is "$(episodes)" isolation,rounds

for flags in '--seeds 1..2 --jobs 0' '--seeds 1..2 --jobs many' '--jobs 2' '--seeds 1..2 --shard 1/2' '--for 1m --shard 0/2' \
  '--for 1m --shard 3/2' '--for 1m --shard 1/2x' '--for 1m --seeds 1..2 --shard 1/3' '--for 1m --continue absent.json' \
  '--for 1m --continue db/system'; do
  given '' 64 '' $flags
done
given '' 64 'share what --inject breaks' "${series[@]}" --inject true --heal true
given '' 64 'share their hosts' "${series[@]}" --provider ssh --host n1=127.0.0.1
describe 'tmp shared'
given '' 64 'share files in /tmp' "${series[@]}"
printf 'external yes\nclient true\nmodel register\n' >db/system
given '' 64 'share the system that already runs' "${series[@]}"
describe

# ---- Fast time ----
speeds() { jq -c .settings.speed $summary; }
alone=(--for 1h --seeds 1..12 --jobs 1)
PEERS=0 given '.:slow' 0 'trial of fast time' "${alone[@]}"
is "$(speeds)" '[1,4,16]'
PEERS=0 given '.:slow speed_16:failed' 0 'continuing at a lower speed' "${alone[@]}"
is "$(speeds)" '[1,4,8]'
PEERS=0 given '.:slow speed:lost' 0 'continuing at the true rate' "${alone[@]}"
is "$(speeds)" '[1]'
PEERS=0 given '.:slow kill-all.*speed_16:failed' 0 'does not count' "${alone[@]}"
is "$(speeds) $(jq .inconclusive $summary)" '[1,4,8,16] 0'
PEERS=0 given '.:slow kill-all.*speed:withdrawn' 0 'signal 6.* did not recur at the true rate' "${alone[@]}"
PEERS=0 given '.:slow kill-all.*speed:withdrawn schedule:abort' 1 'New finding.*signal 6' "${alone[@]}"
PEERS=0 given '.:slow kill-all.*speed:withdrawn schedule:failed' 2 'no run at the true rate has decided' "${alone[@]}"

# ---- Overload ----
overload() { # ARGUMENTS…
  given 'crowded:dead' 0 '^Note in .*repeated alone.*\[overload' "$@"
  given 'crowded:failed' 0 'passed alone; continuing with 2 runs' "$@" --strict
  given 'seed_2_.*crowded:dead seed_2_:waited' 1 'no recovery' "$@"
  given 'seed_2_.*crowded:exit' 2 'did not recur alone' "$@"
  given 'seed_2_.*crowded:abort' 1 'signal 6' "$@"
  given 'seed_2_.*crowded:failed seed_2_.*crowded:open' 2 'signal 6.* did not recur alone' "$@"
  given 'seed_2_:dead' 1 '^repeating seed 2.* alone' "$@"
  given 'seed_2_.*crowded:alarm' 2 'log error: ALARM.* did not recur alone' "$@"
  given 'seed_2_.*crowded:late' 1 'deadline exceeded' "$@"
  given 'seed_2_.*crowded:lost .:weak' 2 'lost data.* did not recur alone' "$@"
  given 'seed_2_.*crowded:diverged' 2 'diverged replicas.* did not recur alone' "$@"
  given 'seed_2_.*crowded:diverged seed_2_:compared' 1 'diverged replicas' "$@"
  given 'seed_2_.*crowded:panic' 1 'bad index' "$@"
  given 'seed_2_.*crowded:lost seed_2_.*crowded:dead' 1 'lost data' "$@"
}
overload "${series[@]}"
is "$(starts)" 4
overload "${search[@]}"
is "$(jq -c '[.findings[].class]' $summary)" '["lost data"]'
expect 0 '' test -f "$(jq -r '.findings[0].file' $summary)"
given 'nodes_5:overlap nodes_5.*crowded:dead' 0 '' "${long[@]}"
is "$(jq -c .failed_variations $summary)" '[]'
given 'nodes_5:overlap nodes_5.*crowded:failed nodes_5.*crowded:open' 2 'did not recur alone' "${long[@]}"
given 'nodes_5:overlap nodes_5.*crowded:dead nodes_5((?!crowded).)*$:failed' 0 'Not tested with another cluster size' "${long[@]}"

# ---- Shrinking and replays give the same results with any number of jobs ----
unset PEERS
bugs='pause-one:lost'
given "$bugs" 1 '' --seeds 1 --nemesis kill-all,pause-one,partition-one,stop-one
run=$(echo store/db/[0-9]*)
tries() { rm -f calls; "$driver" "$1" "$run" --trust "${@:2}"; }
for jobs in 1 4; do
  PEERS=$jobs BUGS=$bugs expect 0 '"faults": ?1,.*"tries": ?5, ?"recurred": ?5' tries shrink --schedule --jobs $jobs --json
  is "$(peak) $(jq -r '.faults[].fault' "$run/schedule-shrunk.json") $(find "$run" -name '*tried*')" "$jobs pause-one "
  PEERS=$jobs BUGS=$bugs expect 1 'recurred in try 1' tries replay --confirm --jobs $jobs
  PEERS=$jobs expect 0 'did not recur in 8 clean tries' tries replay --confirm --jobs $jobs
  is "$(peak) $(starts)" "$jobs 8"
done
PEERS=4 BUGS=crowded:dead expect 0 'Probably fixed' tries replay --confirm --jobs 4
given '.:dead' 1 '' --seeds 1 --nemesis kill-all
run=$(echo store/db/[0-9]*)
BUGS=.:dead expect 1 'one try at a time' tries replay --tries 3 --jobs 4
is "$(peak)" 1
describe 'tmp shared'
expect 64 'omit --jobs' tries replay --tries 3 --jobs 4
describe

# ---- Signals ----
for signal in TERM KILL; do
  rm -rf store calls
  PEERS=4 BUGS='seed_1_:lost seed_2_:dead seed_[3-9]_:hang' "$driver" run --system "$scratch/db" --store "$scratch/store" "${search[@]}" \
    --junit junit.xml </dev/null >log 2>&1 &
  await_text $summary '"lost data"' $! && await_text calls '^hang' $! && await_text calls '^end [0-9]+ 2 ' $!
  kill -$signal $!
  wait $! 2>/dev/null
  is "$? $(titles) $(jq .interrupted $summary)" "$([ $signal = TERM ] && echo 1 || echo 137) lost data (kill) true"
  junit_agrees 1
  expect_nothing_left "after SIG$signal"
done

# ---- Continuing ----
first() { given "$1" "$2" '' --for 1h --seeds 1..5 --allow missed-faults; cp $summary earlier.json; }
next() { given '' "$1" "$2" --for 1h --seeds 11..12 --continue earlier.json --allow missed-faults "${@:3}"; }
first '' 0
next 2 'only guided this one, because the description has no `version`' --require overlap
describe 'version echo ${VERSION-1}' '# No known bugs'
first '' 0
is "$(episodes)" isolation,rounds
next 0 'in 3 runs: 3 valid. The coverage includes 5 earlier runs' --require overlap --seeds 11..13
is "$(episodes)" absence,isolation,rounds
VERSION=2 next 2 'because it tested another version.*--require overlap was not met' --require overlap
is "$(episodes) $(jq .earlier_runs $summary)" 'isolation,rounds 0'
MODE=fast next 2 "other values of the system's variables" --require overlap
next 2 'other settings' --require overlap --consistency sequential
echo two >db/server
next 2 'other files' --require overlap
# The coverage of a version comes with its findings, until they are known.
first 'kill-all:lost' 1
next 1 '^  found +by an earlier search'
VERSION=2 next 0 'It had 1 new finding'
mkdir known && echo '{"finding": 1, "class": "lost data", "faults": ["kill"]}' >known/loss.json
cp -r known db
next 0 'includes 5 earlier runs.*Known findings that recurred: 1 of 1'
cp $summary earlier.json && rm -r db/known
next 0 'no longer marked as known'
echo fast >settings
MODE=$scratch/settings first '' 0
echo faster >settings
MODE=$scratch/settings next 0 'other files'
first 'seed_[234]_:failed' 2
next 0 'because it ended with "Inconclusive: more than a fifth'
jq 'del(.search, .tested, .episodes, .remarks, .doubt, .time)' $summary >earlier.json # As a release wrote it
next 0 'because it tested an unknown version'

# ---- Shards ----
shard() { BUGS=$2 expect "$3" "${4-}" "$driver" run --system ./db --for 1h --seeds 1..9 --shard "$1/3" --store "shard-$1" "${flags[@]}"; }
merge() { expect "$1" "$2" "$driver" merge --junit junit.xml "${@:3}"; junit_agrees "$1"; }
flags=(--require overlap)
shard 1 '' 0 && shard 2 '' 0 && shard 3 '' 0
is "$(grep -l 'Left to assay merge: --require overlap' shard-*/search-db.json | wc -l)" 2
mv db hidden
merge 0 '^No new finding in 9 runs: 9 valid' shard-* shard-1/searches
is "$(jq -c '[.runs[].seed] | sort' merged.json) $(episodes merged.json)" '[1,2,3,4,5,6,7,8,9] isolation,rounds'
is "$(jq '[.faults[].count] | add' merged.json)" "$(jq -s '[.[].faults[].count] | add' shard-*/search-db.json)"
mv hidden db
cp merged.json earlier.json
merge 2 'Shard 2 of 3 is missing' shard-[13]
merge 2 'No shard has a summary' 'absent-*'
: >empty.json
merge 2 'empty.json' shard-* empty.json
for damage in '.verdict = "invalid"' '.failed = 7' 'del(.seeds)'; do
  jq "$damage" shard-2/search-db.json >damaged.json
  merge 2 'shard 2 contradicts itself' shard-[13] damaged.json
done
merge 64 'not the summary of a shard' shard-* earlier.json
merge 64 'would replace' shard-* --output shard-1/search-db.json
merge 3 '' shard-* --output absent/merged.json
shard 2 '' 0
merge 2 'Shard 2 has several summaries' shard-*/searches
VERSION=2 shard 2 '' 0
merge 2 'Shard 2 differs from shard 1: it tested another version' shard-*
shard 2 'seed_[58]_:failed' 2
merge 2 'In shard 2: Inconclusive: more than a fifth' shard-*
shard 2 '.:failed' 3
merge 3 'In shard 2: The search stopped' shard-*
shard 1 'partition-one:lost' 1 && shard 2 'partition-one:lost .:alarm' 1 && shard 3 'partition-one:lost' 1
merge 1 '^  found +by shard 2' shard-*
is "$(titles merged.json) $(xmllint --xpath 'count(//failure)' junit.xml)" 'log error: ALARM (no fault); lost data (partition) 2'
is "$(jq '[.findings[].count] | add' merged.json)" "$(jq -s '[.[].findings[].count] | add' shard-*/search-db.json)"
merge 1 'Shard 3 of 3 is missing' shard-[12]
# A finding that one shard knows stays new if another does not.
echo '{"finding": 1, "class": "lost data", "faults": []}' >known/loss.json
flags=(--require overlap --known known)
shard 1 'partition-one:lost' 0 && shard 2 'partition-one:lost' 0
merge 1 'Known findings that recurred: 1 of 1' shard-*
flags=(--require failover)
shard 1 '' 0 && shard 2 '' 0 && shard 3 '' 0
merge 2 'Inconclusive: --require failover was not met' shard-*
flags=(--continue earlier.json)
shard 1 '' 0 && shard 2 '' 0 && shard 3 '' 0
merge 0 'The coverage includes 9 earlier runs' shard-*
flags=(--continue shard-2/search-db.json)
shard 2 '' 0
merge 2 'Shard 2 differs from shard 1' shard-*
flags=(--continue earlier.json)
shard 2 '' 0
rm calls
BUGS=.:hang "$driver" run --system ./db --for 1h --seeds 1..9 --shard 3/3 --store shard-3 "${flags[@]}" </dev/null >log 2>&1 &
await_text calls '^hang' $! && kill -KILL $!
wait $! 2>/dev/null
merge 2 'Shard 3 did not finish' shard-*
expect_nothing_left "after the killed shard"
finish
