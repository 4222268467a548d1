#!/usr/bin/env bash
# Tests the way from a finding to its cause: the differences of replicas, the timeline, and a replay that is held.
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib.sh"
needs python3 namespaces
cd "$scratch" || exit 1
export PYTHONDONTWRITEBYTECODE=1
cp -r "$here/mirror" mirror
run() { "$assay" run --system ./mirror --store "$store" --final 0s --clients 6 --client-processes 1 --rate 200 "$@"; }

# ---- Diverged replicas ----
BUG=keeps expect 1 'The replicas differ in 1 entry' run --nemesis none --time 2s
key=$(sed -n 's/^keeping //p' "$store/latest/nodes/n2/log")
expect 0 true jq -e --arg key "$key" '.replica_differences.entries[0] | .name == $key and .values.n2 != .values.n1 and
  .values.n1 == .values.n3 and all(.operations[]; .text | contains($key)) and (.operations | length) > 0' "$store/latest/result.json"
expect 0 "n2 +\* keeping $key" "$assay" logs "$store/latest"
grep -q "keeping $key" "$store/latest/report.html" || fail "the report lacks the line that names the key"

# ---- A held cluster ----
echo '{"schedule": 1, "faults": [{"fault": "partition-one", "targets": ["n2"], "at_ms": 1000, "for_ms": 8000}]}' >cut.json
BUG=stale expect 1 '' run --schedule cut.json --time 10s --stop-at-first
original=$(readlink -f "$store/mirror/latest")
expect 64 'is not held' "$assay" enter "$original" n2
# The recorded partition ends at the first stale read, which is too short for a replay to repeat it each time.
expect 1 '' "$assay" replay "$original" --store "$store" --schedule cut.json --pcap --stop-at-first --live-within 20s
[ -s "$store/latest/traffic.pcap" ] || fail "the replay has captured no packets"
expect 128 'omit --time' "$assay" replay "$original" --store "$store" --confirm --time 2s

hold() {
  "$assay" replay "$original" --store "$store" --hold --tries 3 </dev/null >held.txt 2>&1 &
  pid=$!
  await_text held.txt 'Press Ctrl-C' "$pid" || { cat held.txt >&2; finish; }
}
printed() { sed -n "s/^  $1 *//p" held.txt; }
enter() { "$assay" enter "$store/latest" "$@"; }

hold
sleep 9 # The partition is due to end by now.
request=$(printed client | grep -o '{.*}')
stale=$(sh -c "$(printed client)")
[ "$(field "$stale" type)" = ok ] || fail "the printed client has no result: $stale"
[ "$stale" != "$(enter n1 --client <<<"$request")" ] || fail "n2 no longer has the stale value: $stale"
expect 7 '^n2 python' enter n2 -- sh -c 'echo "$NAME $(cat /proc/$PID/comm)"; exit 7'
expect 64 "no node 'n7'" enter n7
if have gdb; then
  expect 0 '^Thread 2 ' sh -c "$(printed debug) -batch -iex 'set debuginfod enabled off' -ex 'thread apply all bt 1'"
fi
enter n2 -- sh -c "sleep 600; : $scratch" </dev/null >/dev/null 2>&1 &
kill -TERM "$pid"
wait "$pid"
[ $? -eq 1 ] || fail "the held replay is not invalid: $(cat held.txt)"
expect 0 true jq -e '.interrupted == false and .history_verdict == "invalid"' "$store/latest/result.json"
expect_nothing_left "after a hold"

hold
kill -KILL "$pid"
wait "$pid" 2>/dev/null
expect_nothing_left "after a hold that was killed"
expect 64 'is not held' enter n2

# The cluster of a valid run is held at its end. A crash during the hold counts.
export BUG=none
expect 0 '' run --nemesis none --time 2s --provider host
valid=$(readlink -f "$store/latest")
original=$valid hold
enter n1 -- sh -c "setsid sh -c 'sleep 600; : $scratch' &" </dev/null
enter n3 -- sh -c 'kill -SEGV $PID' </dev/null
await_text held.txt 'n3 exited' "$pid"
kill -TERM "$pid"
wait "$pid"
[ $? -eq 1 ] || fail "a crash during a hold did not fail the run: $(cat held.txt)"
expect_nothing_left "after a hold without namespaces"

expect 0 'no cluster was held' "$assay" replay "$original" --store "$store" --hold
finish
