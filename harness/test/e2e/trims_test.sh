#!/usr/bin/env bash
# Tests the verdicts on a change stream and a log that drop their old entries, and on late requests of clients.
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib.sh"
needs python3 namespaces
cd "$scratch" || exit 1
export PYTHONDONTWRITEBYTECODE=1
cp -r "$here/feed" feed
run() { "$assay" run --system ./feed --time 3s --final 0s --clients 6 --client-processes 1 --rate 200 --floor 10 --store "$store" "$@"; }
faultless() { run --nemesis none "$@"; }

expect 0 'trim "k1" 3 -> ok' "$assay" system try ./feed
expect 0 'Trimmed: [1-9]' faultless --online
expect 0 ': valid' "$assay" check "$store/latest"/history.jsonl*
expect 1 'Fewer than 100 entries' "$assay" check --retention 100 "$store/latest"/history.jsonl*
expect 0 'Trimmed: [1-9]' faultless --workload log
for workload in change-stream log; do
  for bug in edge silent; do
    BUG=$bug expect 1 'passes over an entry' faultless --workload "$workload"
  done
done
BUG=greedy expect 1 'Fewer than 4 entries' faultless
BUG=overtrim expect 1 'were trimmed' faultless
BUG=replay expect 1 'poll that goes back' faultless
BUG=stall expect 1 'the final poll .* found no further entry' faultless --request-timeout 500ms
BUG=deletes expect 1 'passes over an entry.* has null' faultless

# Each request of the first fault times out, and arrives afterwards.
jq -n '{schedule: 1, faults: [
  {fault: "link-clients-delay", at_ms: 500, for_ms: 1500, numbers: {delay_ms: 700}},
  {fault: "link-clients-rate", at_ms: 2500, for_ms: 1000, numbers: {rate_kb_per_s: 2}},
  {fault: "link-clients-cut", at_ms: 4000, for_ms: 1500}]}' >links.json
expect 0 'faults +3 took effect' run --schedule links.json --time 6s --request-timeout 500ms
expect 0 '^true$' jq -s 'map(select(.type == "info" and .process != "nemesis")) | length >= 6' \
  <("$assay" export --format lines "$store/latest"/history.jsonl* 2>/dev/null)

sed -i 's/^retention.*/retention requested/' feed/system
expect 1 'declare its retention' faultless
sed -i 's/^retention.*/retention 30s/' feed/system
expect 64 'feed/system:7: retention takes the number' faultless
sed -i 's/^retention.*/retention any/; s/^model.*/model register/' feed/system
expect 64 'feed/system:7: retention is for logs' faultless
expect_nothing_left "after the runs"
finish
