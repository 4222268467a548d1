#!/usr/bin/env bash
# Tests that a defect which Assay sees fails a run under default flags, and that its correct twin passes.
#   defects_test.sh crashes | recovery
source "$(dirname "$0")/lib.sh"
needs namespaces fuse
cp -r "$(dirname "$0")/../../judge/verdict/test/defects" "$scratch/toy"
cd "$scratch" || exit 1
toy='/usr/bin/python3 -S toy.py'

describe() { printf '%s\n' "client $toy client" 'model cas-register' "$@" >toy/system; }
run() { "$assay" run --system ./toy --store "$store" --time 2s --clients 4 --client-processes 1 --rate 300 "$@"; }
under() { # FAULT AT_MS FOR_MS [FLAG…]
  echo "{\"schedule\": 1, \"faults\": [{\"fault\": \"$1\", \"at_ms\": $2, \"for_ms\": $3}]}" >faults.json
  run --schedule faults.json "${@:4}"
}
class_is() { expect 0 "^$1\$" jq -r '.findings[] | select(.status == "violated").class' "$store/latest/result.json"; }

crashes() {
  local slow=(under disk-slow-all 200 2500 --time 3s --final 200ms) quiet=(run --nemesis none --final 500ms)
  describe 'nodes 1' "start exec $toy serve"
  BUG=segfault expect 1 '' "${slow[@]}"
  class_is 'crash: signal 11.*'
  BUG=segfault expect 0 '' "${slow[@]}" --crashes without-fault
  BUG=segfault expect 0 '' under disk-full-all 1000 1500 --time 3s --final 200ms
  BUG=segfault-at-end expect 1 '' "${quiet[@]}"
  BUG=exit WORDS='fatal error: no quorum' expect 0 '' "${slow[@]}"
  BUG=exit WORDS='assertion failed: gap' LOG='$DATA/server.log' expect 1 '' "${slow[@]}"
  class_is 'panic: assertion failed gap'

  describe 'nodes 1' "start while :; do $toy serve; done"
  BUG=segfault expect 1 '' "${quiet[@]}"
  class_is 'crash: signal 11.*'
  BUG=exit WORDS='panic: gap' LOG=/tmp/server.err expect 1 '' "${quiet[@]}"
  class_is 'panic: panic gap'
  BUG=exit WORDS='recovered from panic: gap' expect 0 '' "${quiet[@]}"

  describe 'nodes 1' 'log-errors ^BAD' "start [ -e started ] || echo BAD; : >/dev/stderr; : >log; exec $toy serve"
  expect 1 '' under kill-all 500 100 --final 200ms
  class_is 'log error: BAD'
  describe 'nodes 1' "start yes 'a flood of lines' | head -c 300M & exec $toy serve"
  expect 0 '' under kill-all 500 100 --final 200ms --floor 2 # The flood leaves a busy machine little time for requests.
  rm -r "$store"
}

recovery() {
  local restart=(under kill-all 2500 100 --time 3s --live-within 3s --final 500ms)
  describe 'nodes 1' "start exec $toy serve"
  BUG=no-cas expect 1 'stopped serving cas' "${restart[@]}"
  BUG=few-writes expect 1 'stopped serving write' "${restart[@]}"
  BUG=late-cas expect 0 '' "${restart[@]}" --live-within 30s
  FRAGILE=1 BUG=garbage expect 2 'died on a request.*ValueError' run --nemesis none --final 200ms
  FRAGILE=1 BUG=garbage expect 0 '' run --nemesis none --final 200ms --allow client-exits
  FRAGILE=1 BUG=garbage expect 2 'died on a request' run --nemesis none --final 200ms --for 1m --seeds 1..1
  FRAGILE=1 expect 0 '' "${restart[@]}" --live-within 30s

  # The load soon overwrites its own keys, so only cold data shows these deletes.
  describe 'nodes 1' "start exec $toy serve"
  sed -i 's/cas-register/key-value/' toy/system
  BUG=unlogged-deletes expect 1 '' under kill-all 2000 100 --time 3s --final 200ms
  class_is 'lost data'
  expect 0 '' under kill-all 2000 100 --time 3s --final 200ms

  # One of two runs hangs at its restart, either for good or for longer than --live-within.
  describe 'nodes 1' "start exec $toy serve"
  HANG=600 ONCE=$scratch/toy/forever expect 1 '' "${restart[@]}" --seeds 1..2 --jobs 2
  HANG=5 ONCE=$scratch/toy/slow expect 0 '' "${restart[@]}" --seeds 1..2 --jobs 2 --final 8s

  describe 'nodes 2' 'peer $HOST:$PORT' "start exec $toy serve"
  BUG=n2-no-reads expect 1 'n2 stopped serving read' "${restart[@]}"
  BUG=n2-stops-in-final-read expect 1 'Not live.* n2 ' run --nemesis none --final 200ms --live-within 3s \
    --consistency stale:3s
  REFUSE=1 expect 0 '' "${restart[@]}" --live-within 30s
}

"$1"
expect_nothing_left "after the runs"
finish
