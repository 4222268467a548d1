#!/usr/bin/env bash
# Tests two risks with third-party systems: faults that have no effect, and false alarms.
source "$(dirname "$0")/lib.sh"
lock_example=$(realpath "$(dirname "$0")/../../../examples/lock")
needs python3
cd "$scratch" || exit 1

run() { # CODE TEXT SYSTEM FLAG…
  expect "$1" "$2" timeout 100 "$assay" run --system "./$3" --seed 1 --store "$store" --rate 2000 "${@:4}"
}
light=(--clients 6 --rate 300)
# This client needs no server. Every write has an unknown outcome, and every read returns nothing.
reads='while read -r l; do case $l in *write*) echo "{\"type\":\"info\"}";; *) echo "{\"type\":\"ok\"}";; esac; done'
describe() { # SYSTEM START LINE…
  mkdir "$1"
  printf '%s\n' "start $2" "client $reads" "${@:3}" >"$1/system"
}

# A clock fault has no effect on a process that never reads the clock.
describe still 'exec sleep 1000'
echo '{"schedule": 1, "faults": [{"fault": "clock-jump-forward", "at_ms": 500, "for_ms": 500}]}' >clock.json
run 2 'ignores the injected clock' still --time 4s --schedule clock.json "${light[@]}"

# Assay cannot detect when a third-party node needs a snapshot, even if the description has a `snapshots` key.
if have namespaces; then
  describe lagging 'exec sleep 1000' 'snapshots --often'
  run 2 'snapshot-lag: .*reference master' lagging --time 2s --nemesis snapshot-lag
  [ "$(jq '[.faults[].installed] | add' "$store"/lagging/2*/result.json)" = 0 ] || fail "a snapshot fault was counted as installed"
fi

# A node gets the shutdown time that its description specifies. A node that ignores SIGTERM does not fail the run.
describe deaf "trap '' TERM; while :; do sleep 0.1; done" 'stop 1s'
run 2 'no write operation succeeded' deaf --time 2s --nemesis none "${light[@]}"

# The harness never connects to a node. Only the system's own clients do.
describe shy "exec python3 -u server.py"
cat >shy/server.py <<'EOF'
import os
import socket

server = socket.create_server((os.environ["HOST"], int(os.environ["PORT"])))
print("nobody came")
server.accept()
print("somebody came")
EOF
run 2 'no write operation succeeded' shy --time 2s --nemesis none "${light[@]}"
grep -rqs --include=log 'nobody came' "$store/shy" || fail "the nodes' logs are missing"
grep -rqs --include=log 'somebody came' "$store/shy" && fail "the harness connected to a node"

# A client's locks are released when it exits, at an unknown time.
cp -r "$lock_example" locks
expect 0 'right +n1 +release' "$assay" system try ./locks
if have namespaces; then
  run 1 'Not linearizable' locks --time 10s --nemesis partition --stop-at-first
fi
sed -i 's/^for text in sys.stdin:/import random\n\n&\n    if random.random() < 0.02:\n        sys.exit("enough")/' locks/client.py
run 0 "acquire" locks --nodes 1 --time 4s --nemesis none --name ending --verbose --allow client-exits
expect 0 'using the model lock' "$ASSAY_BIN/assay-verify" "$store/latest/history.jsonl" "$store/latest/certificate"
history_of "$store"/ending/2* | grep -v '"lapse"' >unlapsed.jsonl
expect 1 'had held the lock since|was refused' "$assay" check unlapsed.jsonl

expect_nothing_left "after the runs"
finish
