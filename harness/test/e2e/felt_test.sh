#!/usr/bin/env bash
# Tests that a fault counts exactly if it reaches the server, and the verdicts on shards, slow starts and panics.
source "$(dirname "$0")/lib.sh"
needs namespaces fuse
cp -r "$(dirname "$0")/../../judge/verdict/test/felt" "$scratch/toy"
cd "$scratch" || exit 1
toy='/usr/bin/python3 -S toy.py'
serve="$toy serve \$DATA/db"

describe() { printf '%s\n' "client $toy client" "nodes 2" "questions primary" "$@" >toy/system; }
run() { "$assay" run --system ./toy --store "$store" --time 2s --final 200ms --clients 4 --client-processes 1 --rate 300 --floor 10 "$@"; }
under() { # FAULT [MEMBERS [FLAG…]]
  echo "{\"schedule\": 1, \"nodes\": 2, \"faults\": [{\"fault\": \"$1\", \"at_ms\": 300, \"for_ms\": 1500${2:+, $2}}]}" >faults.json
  run --schedule faults.json "${@:3}"
}
first='"targets": ["n1"]' second='"targets": ["n2"]'

describe "start exec $serve"
expect 0 '' under kill "$second" # Its clients go on at n1, without saying so.
expect 0 '' under pause "$second"
expect 0 '' under disk-power-loss-all '"numbers": {"keeps": 0}'
expect 0 '' under clock-jump-forward "$first"
expect 2 'only the simulator' under kill "$first"', "on": "next-install"'
expect 2 'same program' under old-build "$first" --old SHARD=/bin/false # toy.py has only SHARDS.

SHARDS=2 expect 2 'several nodes are primaries' under kill-primary '' --require failover
SHARDS=2 CLAIM='{"HOME": 1}' expect 2 'caused no failover' under kill-primary '' --require failover
SHARDS=2 CLAIM='{"same": 1}' expect 1 'Two leaders in one term' run --nemesis none

DIES='panic: bad index' expect 1 'Panic after a restart' under kill "$first"
DIES='panic: bad index' expect 1 'panic after restart' run --nemesis kill-all --for 1s
DIES='no peer is up yet' expect 0 '' under kill "$first"

READ_ONLY=60 expect 2 'wait for a successful write' run --nemesis kill-all --time 1s
READ_ONLY=3 expect 0 '' run --nemesis kill-all --time 4s --fault-duration 200ms

describe "start $serve; true" "processes one"
expect 2 'signal missed' under pause "$second"
OWN_PORT=6379 expect 2 'second server failed' under kill "$second" --live-within 2s
# The first server of n2 listens only after the kill of its parent.
await_kill='case $HOST in *.2) mkdir started && while kill -0 $$; do sleep 0.1; done ;; esac'
describe "start ($await_kill; $serve); true" "processes one"
OWN_PORT=6379 expect 2 'second server failed' under kill "$second" --live-within 2s --time 4s
describe "start date >\$DATA/settings; exec $toy serve db"
expect 2 'wrote nothing' run --nemesis disk-power-loss-all --time 4s --fault-duration 100ms --fault-interval 500ms
describe "start while sleep 0.1; do date; done >\$DATA/messages & exec $toy serve db"
expect 2 'no node synced' under disk-power-loss-all
describe "start /usr/bin/python3 -m http.server -b 127.0.0.1 & exec env -u LD_PRELOAD $serve" "clock shim"
expect 2 'did not read the wrong clock' under clock-jump-forward "$first"
# The clients use only n1, so only its port is certain to be known this early.
jq '.faults += [{fault: "pause", targets: ["n1"], at_ms: 400, for_ms: 100}]' faults.json >both.json
OWN_PORT=6379 expect 2 'no clock-jump-forward took effect' run --schedule both.json
expect 0 'not exercised: .*fault:clock-jump-forward' "$assay" judge "$store/latest" --allow fault:clock-jump-forward
describe "start exec \${BUILD:-} $serve"
expect 2 'old build exited' under old-build "$first" --old BUILD=/bin/false
expect 2 'n1 ran the same executable' under old-build "$first" --old BUILD=/usr/bin/env
describe "start exec \${BUILD:-} $serve" 'version echo "${BUILD:-current}"'
expect 0 '' under old-build "$first" --old BUILD=/usr/bin/env

expect_nothing_left "after the runs"
finish
