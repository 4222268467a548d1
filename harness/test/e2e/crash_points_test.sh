#!/usr/bin/env bash
# Tests crash points and triggers in logs on a small journal with and without defects.
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/../../judge/places/test/journal.sh"

under() { # FAULT MEMBERS [FLAG…]
  echo "{\"schedule\": 1, \"faults\": [{\"fault\": \"$1\", \"at_ms\": 300, $2}]}" >faults.json
  run --schedule faults.json "${@:3}"
}

expect 0 '' run --nemesis crash-point --time 8s --fault-duration 500ms --crashes fail
expect 0 '' jq -e '.crash_points | .covered > 1 and .seen < 50' "$store/latest/result.json"

truncation='"place": {"call": "resize log", "after": "sync log"}'
expect 0 '' under crash-point-kill "$truncation"
expect 2 'compaction' under crash-point-kill '"place": "sync log"' --require compaction
expect 0 'in a compaction, at "rename state' under crash-point-kill '"place": "rename state.* -> state"' --require compaction
BUGS=truncates-first expect 1 'a kill at "resize log"' under crash-point-kill "$truncation"
expect 1 '' "$assay" replay "$store/latest" --store "$store"
BUGS=truncates-first expect 0 '' under crash-point-kill '"place": {"call": "resize log", "after": "sync log", "early": true}'
expect 2 'did not reach the place' under crash-point-kill '"place": "resize other", "for_ms": 200' --nemesis pause --fault-duration 100ms
expect 64 'must be create, write' under crash-point-kill '"place": "fsync log"'
expect 64 'use a crash point' under kill-one '"place": "sync log"'
expect 64 'has no crash-point' run --nemesis kill --require compaction
expect 64 'has no crash_points' run --nemesis crash-point --places faults.json

cleanup='"first_place": "sync state.*", "place": "rename state -> old"'
BUGS=cleanup-moves-state expect 1 'That recovery followed a crash at "sync state' under crash-point-kill-recovery "$cleanup"
expect 0 '' jq -e '.faults[0].first_place.call == "sync state.*"' "$store/latest/schedule.json"
expect 2 'did not reach the place' under crash-point-kill-recovery "$cleanup, \"for_ms\": 500"
expect 64 'needs a fault with -recovery' under crash-point-kill-one "$cleanup"

loss='"place": "sync log", "numbers": {"keeps": 0}'
BUGS=unsynced-identity expect 1 'add --synced-start' under crash-point-power "$loss"
BUGS=unsynced-identity expect 0 '' under crash-point-power "$loss" --synced-start

expect 0 '' under kill-one '"on": {"log": "^taking a (snapshot|copy)$"}, "for_ms": 100'
expect 0 '' jq -e '.faults[0] | .on.log and .targets == "stepper"' "$store/latest/schedule.json"
expect 2 'no node logged' under kill-one '"on": {"log": "installing"}' --time 4s
expect 64 'regular expression' under kill-one '"on": {"log": "("}'

expect_nothing_left "after the runs"
finish
