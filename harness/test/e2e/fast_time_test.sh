#!/usr/bin/env bash
# Tests that runs and searches in fast time find what they find at the true rate, and nothing else.
source "$(dirname "$0")/lib.sh"
needs namespaces
"$assay" doctor | grep -qE 'clock-tracer +ok' || skip "the clock tracer cannot run" "assay doctor"
cp -r "$(dirname "$0")/fast" "$(dirname "$0")/../../../examples/standby" "$scratch"
cd "$scratch" || exit 1
run() { "$assay" run --system ./fast --clients 8 --rate 400 --final 500ms --floor 20 "$@"; }
is() { [ "$1" = "$2" ] || fail "line ${BASH_LINENO[0]}: got '$1', not '$2'"; }

# ---- Clients share the clock ----
faultless=(--speed 8 --time 2s --nemesis none)
expect 0 '' run "${faultless[@]}"
CLIENT_CLOCK=raw expect 0 '' run "${faultless[@]}"
CLIENT_CLOCK=ticks expect 1 'Not linearizable' run "${faultless[@]}" # Without that clock, the lease would be unsafe.
sed -i 's/^client  *exec/& env -u LD_PRELOAD/' fast/system
CLIENT_CLOCK=raw expect 0 '' run "${faultless[@]}"
sed -i 's/env -u LD_PRELOAD//' fast/system

# A system that need not survive pauses may rely on the speed of its machine.
sed -i 's/,pause-one//' fast/system
CLIENT_CLOCK=ticks expect 2 'faults do not include pauses' run "${faultless[@]}"
sed -i 's/^faults.*/&,pause-one/' fast/system

expect 64 'omit --speed, because the bound of stale:2s' run --speed 2 --consistency stale:2s
expect 64 'omit --speed, because the client of the reference master' "$assay" run --speed 2

# ---- Clock faults on top ----
echo '{"schedule": 1, "faults": [{"fault": "clock-drift-slow", "at_ms": 200, "for_ms": 500, "targets": "all",
  "numbers": {"rate": 0.95}}]}' >drift.json
expect 0 '1 clock fault' run --speed 8 --time 2s --schedule drift.json

# ---- Crashes need the true rate ----
echo '{"schedule": 1, "faults": [{"fault": "kill-all", "at_ms": 300, "for_ms": 100}]}' >kill.json
killed=(--speed 4 --time 3s --schedule kill.json)
EXITS=when-slow expect 2 'assay replay .* --speed 1' run "${killed[@]}"
fast_run=$(realpath store/latest)
expect 0 '' "$assay" replay "$fast_run" --speed 1
is "$(jq -c '[.speed, .time_ns >= 12e9]' store/latest/test.json)" '[1,true]'
expect 1 'signal 6' "$assay" judge "$fast_run" --allow fast-time

search=(--for 1h --seeds 1..1 "${killed[@]}")
EXITS=when-slow expect 0 'had a violation .* that did not recur at the true rate' run "${search[@]}"
EXITS=always expect 1 'confirmation at the true rate' run "${search[@]}" --for 20s
is "$(jq .speed "$(jq -r '.findings[0].run' store/search-fast.json)/test.json")" 1

# The replay must let the node reach the same age, part of which passed before the load.
EXITS=when-old expect 1 'confirmation at the true rate' run --for 1s --speed 8 --time 2s --nemesis none

expect 0 '' run "${faultless[@]}" --lead 1h
is "$(($(grep -m 1 -E '^[0-9]+$' store/latest/nodes/n1/log) - $(date +%s) > 3000))" 1

# ---- A search learns the speed, and a finding recurs at it ----
learn() { "$assay" run --system ./standby --workload register --nemesis partition-primary --clients 8 --for 60s --seeds 1..3 "$@"; }
mkdir standby/known
echo '{"finding": 1, "class": "lost data", "faults": []}' >standby/known/lost.json
echo '{"finding": 1, "class": "inconsistent responses", "faults": []}' >standby/known/history.json
echo '{"finding": 1, "class": "stale read", "faults": []}' >standby/known/stale.json
sed -i 's/0\.3)/3)/; s/settimeout(0\.1)/settimeout(1)/' standby/standby.py
TAKEOVER=4 expect 0 'trial of fast time' learn --jobs 1
is "$(jq -c '[.settings.speed[0], .settings.speed[-1] > 1]' store/search-standby.json)" '[1,true]'
fast_run=$(jq -r '[.runs[] | select(.run != "" and (.command | test("--speed")))][0].run' store/search-standby.json)
expect 1 'the same violation' "$assay" replay "$fast_run"
is "$(jq '.speed > 1' store/latest/result.json)" true

expect_nothing_left "fast time"
finish
