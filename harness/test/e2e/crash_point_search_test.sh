#!/usr/bin/env bash
# Tests searches with crash points on a small journal.
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/../../judge/places/test/journal.sh"

# A known finding at the first steps of the recovery hides neither the later steps nor their defect.
mkdir toy/known
echo '{"finding": 1, "class": "failed restart", "faults": ["kill"], "place": "resize epoch", "failure": "fatal the epoch is empty"}' \
  >toy/known/epoch.json
BUGS='epoch-in-place state-in-place' expect 1 'New finding.* at "resize state" while recovering' \
  run --nemesis crash-point-kill-recovery-all --time 6s --for 45s --stop-at-first

# This defect is in a step that only follows a crash during a snapshot.
BUGS=cleanup-moves-state expect 1 'New finding.* at "rename state -> old" while recovering' \
  run --nemesis crash-point-kill-one,crash-point-kill-recovery --time 15s --for 3m --stop-at-first

expect_nothing_left "after the runs"
finish
