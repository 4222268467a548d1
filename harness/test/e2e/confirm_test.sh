#!/usr/bin/env bash
# Tests how replay, --confirm and shrink judge a sequence of results, and the report that a pack makes of them.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1

# These commands execute the `assay` in their own directory. This stub prints the results that RESULTS names, and then repeats the last.
mkdir bin results
cp "$assay" bin/again
cat >bin/assay <<'END'
#!/usr/bin/env bash
echo "$*" >>runs
mapfile -t runs <runs
read -ra names <<<"$RESULTS"
ln -sfn elsewhere store/latest
cat "results/${names[${#runs[@]} - 1]:-${names[-1]}}"
END
chmod +x bin/assay
echo '{"verdict":"valid","situations":[{"name":"failover","count":0,"minimum":1,"reached":false}]}' >results/clean
echo '{"verdict":"invalid","violation":"history","final_read":{"lost":1}}' >results/lost
echo '{"verdict":"invalid","violation":"log","log_errors":[{"messages":["ALARM late"]}]}' >results/alarm
echo '{"verdict":"vacuous","sentence":"too few writes"}' >results/vacuous
echo '{"verdict":null,"sentence":"n1 does not start"}' >results/failed
: >results/nothing
run=store/made/up
mkdir -p $run
echo '{"time_ns":60000000000,"arguments":["assay","run"],"variables":{"API_TOKEN":"x"},"versions":{"system":"db 1.2\n# <b>"}}' >$run/test.json
echo '{"schedule":1,"faults":[{"fault":"kill-one","at_ms":9000,"for_ms":100},{"fault":"pause-one","at_ms":20000,"for_ms":100}]}' \
  >$run/schedule.json
jq '. + {system: "db", sentence: "```\n<b> @name", counterexample_operations: ["read \r<b>"]}' results/lost >$run/result.json
ln -s made/up store/latest

given() { # RESULTS RUNS CODE TEXT ARGUMENTS…
  : >runs
  RESULTS=$1 expect "$3" "$4" bin/again "${@:5}"
  [ "$(wc -l <runs)" -eq "$2" ] || fail "'${*:5}' made $(wc -l <runs) runs, not $2, for: $1"
}

given clean 21 0 '0.92 %, assuming that it recurs in 20 %.*Not exercised: failover' replay latest --confirm
given 'clean failed alarm lost' 4 1 'recurred in try 4' replay latest --confirm
given failed 3 125 'n1 does not start' replay latest --confirm
given vacuous 3 125 'too few writes' replay latest --confirm
given nothing 1 125 'without a result' replay latest --confirm
given clean 2 125 '"fixed":null' replay latest --confirm --tries 2 --json
given clean 0 128 'is not a run' replay nowhere --confirm
given clean 0 128 'tires' replay latest --tires 3 --confirm
given clean 0 64 'needs --confirm' replay latest --risk 0.1

given 'alarm lost clean' 3 1 'recurred in 1 of 3' replay latest --tries 3
given alarm 2 1 'another violation in 2 of 2 tries: log error: ALARM late' replay latest --tries 2
given failed 3 3 'n1 does not start' shrink latest --schedule
given alarm 5 2 'another violation in 5 of 5' shrink latest --schedule --tries 1
[ ! -e $run/schedule-shrunk.json ] || fail "another violation gave a shrunk schedule"

# The last fault recurs once, then never alone, and always when it is repeated.
given 'clean lost clean clean clean clean lost' 11 0 '1 of 2 faults are enough, injected 4 times' shrink latest --schedule
expect 0 '^\[3000,8100,13200,18300\]$' jq -c '[.faults[].at_ms]' $run/schedule-shrunk.json
given 'vacuous clean' 9 0 '8 clean tries.*0.078 %, given that it recurred in 5 of 5' replay latest --confirm
expect 0 'schedule-shrunk.json --time=23400000000ns' tail -n 1 runs
given 'alarm clean' 8 125 '1 had another one' replay latest --confirm

expect 0 'the value of API_TOKEN' "$assay" pack latest --output pack.tar.gz
tar -xOf pack.tar.gz made-up/REPORT.md >report
for text in '^# .*lost data' 'version  db 1.2' '18.300 s  pause-one' 'shrunk .* 5 of 5' 'recorded .* 1 of 3' '\[1\] read'; do
  expect 0 "$text" cat report
done
! tr '\r' '\n' <report | grep -v '^    ' | grep -e '<b>' -e @name -e '```' || fail "the report has the run's text as markup"

# A run with two violations.
jq -cs '.[0] + .[1]' results/alarm results/lost | tee results/both >$run/result.json
given both 2 1 'Also violated: Log error' replay latest --tries 2
given 'lost alarm' 2 1 'ALARM late. recurred in try 2' replay latest --confirm --class 'log error: ALARM late'
given clean 3 125 'no log-errors' replay latest --confirm --class 'log error: ALARM late'
given clean 0 64 "it has 'lost data' 'log error: ALARM late'" replay latest --class crash
cp results/lost $run/result.json

# Valid tries confirm nothing if they could not have shown the violation.
echo '{"schedule":1,"faults":[{"fault":"stop-one"}]}' >other.json
given clean 8 125 'never occurred under this schedule' replay latest --confirm --schedule other.json --risk 0.5
jq -c '.situations[0].name = "disk-data"' results/clean >results/diskless
given diskless 3 125 'no node kept its state' replay latest --confirm
jq '.consistency = "linearizable"' results/lost >$run/result.json
jq -c '.consistency = "writes"' results/clean >results/weaker
given weaker 3 125 'level writes instead' replay latest --confirm
jq '.violation = "replicas"' results/lost >$run/result.json
given clean 3 125 'did not compare' replay latest --confirm
jq '.log_errors[0].line = "ALARM late"' results/alarm >$run/result.json
jq -c '.run = "."' results/clean >results/searched
echo '{"log_errors":"PANIC"}' >test.json
given searched 3 125 'no log-errors' replay latest --confirm
echo '{"log_errors":"PANIC|ALARM"}' >test.json
given searched 8 0 'Probably fixed' replay latest --confirm
jq '.faults."pause-one".installed = 1' results/lost >$run/result.json
given clean 3 125 'did not inject pause-one' replay latest --confirm

# An empty schedule would make every try vacuous.
given lost 6 0 'without any fault' shrink latest --schedule
given clean 8 0 'Probably fixed' replay latest --confirm
expect 0 '^run --nemesis=none' tail -n 1 runs

cp results/clean $run/result.json
given clean 0 128 'has no violation' replay latest --confirm
finish
