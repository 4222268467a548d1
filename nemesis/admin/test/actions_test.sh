#!/usr/bin/env bash
# Tests the actions of a description, and --inject on nodes that Assay starts.
source "$(dirname "$0")/lib.sh"
export DONE=$scratch/done
expect_done() { [ "$(paste -sd, "$DONE")" = "$1" ] || fail "the commands did '$(paste -sd, "$DONE")', not '$1'"; rm -f "$DONE"; }

describe "shared-directory yes" "action-time 1s" \
  'action good echo begin $NAME >>"$DONE"' 'undo good echo end $NAME >>"$DONE"' \
  'action bad false' 'undo bad echo undone >>"$DONE"' 'action slow sleep 60' \
  'action lossy for key in $(cut -d\" -f4 "$SHARED/journal" | sort -u); do echo "{\"key\": \"$key\"}"; done >"$DATA/lost";' \
  '  flock "$SHARED/journal" cat "$DATA/lost" >>"$SHARED/journal"'
expect 0 '' under "$(entry action-good 300), $(entry kill 400), $(entry action-good 500)"
expect_done 'begin n2,end n2,begin n2,end n2'
expect 0 '' "$assay" replay "$latest" --store "$store"
expect_done 'begin n2,end n2,begin n2,end n2'
expect 2 '' under "$(entry action-bad 300)"
expect_done undone
expect 2 '' run --nemesis action-slow --fault-interval 200ms
expect 2 'no action-bad occurred' run --nemesis action-good,action-bad --fault-interval 100ms --fault-duration 100ms
holds 'count("fault:action-good") > 0 and count("fault:action-bad") == 0 and .faults["action-bad"].failed > 0'
rm "$DONE"
expect 64 'action-good, action-bad' run --nemesis action-god

expect 1 '' under "$(entry action-good 300), $(entry action-lossy 1000)"
failed=$(realpath "$latest")
expect 0 '' "$assay" shrink --schedule "$failed" --store "$store"
[ "$(jq -c '[.faults[].fault] | unique' "$failed/schedule-shrunk.json")" = '["action-lossy"]' ] || fail "the schedule was not shrunk"
expect 1 'action-lossy' "$assay" run --system ./toy --store "$store" --for 1m --stop-at-first --nemesis action-lossy \
  --time 2s --rate 300 --clients 6 --client-processes 1
rm -f "$DONE"

expect 0 '' run --inject 'echo inject >"$DONE"' --heal 'echo heal >>"$DONE"' --fault-duration 5s
expect_done inject,heal
cp -rL "$latest" received
expect 64 --trust "$assay" replay received --store "$store"
[ ! -e "$DONE" ] || fail "a received run executed its commands"

expect_nothing_left "after the runs"
finish
