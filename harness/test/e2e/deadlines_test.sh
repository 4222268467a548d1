#!/usr/bin/env bash
# Tests that one signal ends every phase of a run, and that a run does not wait for what it no longer needs. Each phase under test
# would last many minutes by itself.
source "$(dirname "$0")/lib.sh"
needs python3 namespaces
cp -r "$(dirname "$0")/relay" "$scratch/relay"
cd "$scratch" || exit 1
echo '{"schedule": 1, "nodes": 2, "faults": [{"fault": "kill-all", "at_ms": 200, "for_ms": 50}]}' >kill.json
run=(timeout --foreground -s KILL 60 "$assay" run --system ./relay --store "$store" --clients 2 --rate 100 --time 1s --final 100ms)
server="python3 server.py $scratch"
never_restarts="mkdir \$DATA/started || sleep 3600; $server"

describe() { # START [LINE...]
  printf '%s\n' "start $1" 'client python3 client.py' "peer \$HOST:\$PORT" 'nodes 2' 'questions digest' 'time-scale 100' "${@:2}" \
    >relay/system
}

interrupt() { # NAME EVENT FLAG...: sends SIGTERM when events.jsonl matches EVENT
  local name=$1 pid status
  "${run[@]}" --name "$name" "${@:3}" >output 2>&1 </dev/null &
  pid=$!
  await_text "$store/$name/*/events.jsonl" "$2" "$pid"
  kill -TERM "$pid"
  wait "$pid"
  status=$?
  [ $status -eq 2 ] || fail "$name: exit code $status: $(tail -n 20 output)"
  expect 0 '' jq -e '.verdict == "unknown" and .interrupted and .error == null and has("provider")' "$store/latest/result.json"
  expect_nothing_left "$name"
}

# An interpreter that hangs in the check of `needs`. Its 20 s pass beside the other cases.
hanging=$(mktemp -d)
printf '%s\n' '#!/bin/sh' 'exec sleep 100' >"$hanging/python"
chmod +x "$hanging/python"
printf '%s\n' 'start true' 'client true' 'needs ./python:json' >"$hanging/system"
timeout -s KILL 90 "$assay" run --system "$hanging" --store "$hanging/store" >needs.log 2>&1 </dev/null &
needs_pid=$!

describe "$server" 'setup sleep 3600'
interrupt starting '"event":"cluster"' --nemesis none
describe "$server"
interrupt running '"phase":"running"' --nemesis none --time 3600s --floor 1 --clients 4
interrupt final 'load without faults' --nemesis none --final 600s
FORGETS=n2 interrupt comparing 'comparing replicas' --nemesis none

# The replay of the interrupted run does not last an hour either.
expect 0 '^Linearizable' timeout -s KILL 60 "$assay" replay running/latest --store "$store" --trust

# The reader of the output stalls during the run, and the pipe is full.
mkfifo stalled
exec 3<>stalled
"${run[@]}" --name stalled --nemesis none --time 3600s >stalled 2>&1 </dev/null 3>&- &
await_text "$store/stalled/*/events.jsonl" '"phase":"running"' $!
dd if=/dev/zero of=stalled oflag=nonblock bs=4096 count=1000 2>/dev/null
kill -TERM $!
wait $!
[ $? -eq 2 ] || fail "a signal did not end a run whose output is stalled"
exec 3>&-
expect 0 '^valid$' jq -r .history_verdict "$store/latest/result.json"

describe "trap '' TERM; $server" 'stop 600s'
interrupt stopping 'stopping the nodes' --nemesis none --provider host
describe "$never_restarts"
interrupt recovering 'waiting for the cluster' --schedule kill.json

expect 1 '^Not live' "${run[@]}" --schedule kill.json --live-within 2s --request-timeout 1s
expect 0 '^not compared$' jq -r .replicas "$store/latest/result.json"

# After their restart, the nodes have many processes and never listen. Many client processes report the refused connections.
cat >relay/client.py <<'END'
import json, os, socket, sys

for line in sys.stdin:
    request = json.loads(line)
    try:
        with socket.create_connection((os.environ["HOST"], int(os.environ["PORT"]))) as server:
            server.sendall(b"get none\n")
            server.recv(100)
        print('{"type":"ok"}' if request["f"] == "read" else '{"type":"fail"}', flush=True)
    except OSError:
        print('{"type":"fail","error":"refused"}', flush=True)
END
describe "mkdir \$DATA/started || { for i in \$(seq 200); do sleep 3600 & done; wait; }; $server"
crowded=(--schedule kill.json --clients 8 --client-processes 4)
expect 1 '^Not live' "${run[@]}" "${crowded[@]}" --live-within 3s
interrupt crowded 'waiting for the cluster' "${crowded[@]}"

wait "$needs_pid"
[ $? -eq 3 ] || fail "a hanging import did not end the run with exit code 3"
expect 0 'system:3: .*did not finish importing json within 20 s' cat needs.log
rm -r "$hanging"
expect_nothing_left "at the end"
finish
