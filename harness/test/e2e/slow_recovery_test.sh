#!/usr/bin/env bash
# Tests that a slow system and a stalled machine pass without a bound, and that a dead system and a missed bound do not.
source "$(dirname "$0")/lib.sh"
needs python3 namespaces
cp -r "$(dirname "$0")/relay" "$scratch/relay"
cd "$scratch" || exit 1
echo '{"schedule": 1, "nodes": 2, "faults": [{"fault": "kill", "targets": ["n2"], "at_ms": 1500, "for_ms": 50}]}' >kill.json
run=(timeout --foreground -s KILL 200 "$assay" run --system ./relay --store "$store" --clients 4 --rate 100 --floor 10 --time 2s
  --request-timeout 2s --final 200ms --allow client-exits) # n1 drops a write, and so its client, while n2 is down.

# The default time for a recovery is 9 s, the wait before the final read 1.5 s, and that for equal digests 9 s.
describe() { # RESTART [LINE...]
  printf '%s\n' "start mkdir \$DATA/started || { $1; }; exec python3 server.py $scratch" 'client python3 client.py' \
    "peer \$HOST:\$PORT" 'nodes 2' 'time-scale 0.3' "${@:2}" >relay/system
}

describe 'for i in $(seq 20); do echo "replayed $i of 20"; sleep 1; done'
expect 0 'n2 is still starting' "${run[@]}" --schedule kill.json
expect 1 'did not recover within 9.00 s' "${run[@]}" --schedule kill.json --live-within 9s
describe "python3 -c 'import time; [open(\"/dev/zero\", \"rb\").read(1 << 22) and time.sleep(1) for _ in range(20)]'"
expect 0 'n2 is still loading data' "${run[@]}" --schedule kill.json
describe 'while sleep 0.2; do echo "$(date +%T.%N) waiting for the lock"; done'
expect 1 'did not recover within 13' "${run[@]}" --schedule kill.json
describe 'for i in $(seq 9000); do echo "waiting for the lock, attempt $i"; sleep 0.2; done'
expect 1 'did not recover within 18' "${run[@]}" --schedule kill.json

describe true 'consistency sequential'
STREAMS=1 LAG=6 expect 0 'the replicas still differ' "${run[@]}" --nemesis none --time 8s
STREAMS=1 LAG=6 expect 1 '^Lost or .*the final read lacks' "${run[@]}" --nemesis none --time 8s --settle 1500ms
STREAMS=1 FORGETS=n2 expect 1 '^Lost or .*the final read lacks' "${run[@]}" --nemesis none

describe true 'questions digest'
LAG=13 expect 0 '' "${run[@]}" --nemesis none --time 10s

# The lock has no lease, and an acquire of unknown outcome has taken it for ever.
mkdir locks
cat >locks/client.py <<'END'
import json, os, sys

owner = str(os.getpid())
for line in sys.stdin:
    request = json.loads(line)
    path = os.path.join(os.environ["LOCKS"], request["key"])
    try:
        if request["f"] == "acquire":
            os.symlink(owner, path)
        elif os.readlink(path) == owner:
            os.unlink(path)
        else:
            raise FileExistsError
        is_lost = request["f"] == "acquire" and os.path.exists(os.environ["LOCKS"] + "/restarted")
        print(json.dumps({"type": "info" if is_lost else "ok"}), flush=True)
    except OSError:
        print('{"type":"fail","error":"held"}', flush=True)
END
printf '%s\n' 'start mkdir $DATA/started || touch $LOCKS/restarted; exec python3 -m http.server -b $HOST $PORT' \
  'client python3 client.py' 'model lock' 'nodes 2' >locks/system
LOCKS=$(mktemp -d -p "$scratch") expect 0 '' "${run[@]}" --system ./locks --schedule kill.json --time 4s --live-within 3s \
  --allow unchecked-locks

descendants() { for child in $(pgrep -P "$1"); do echo "$child" && descendants "$child"; done; }

stall() { # NAME EVENT FLAG...: stops all processes of a run for 12 s, once events.jsonl matches EVENT
  "${run[@]}" --name "$1" "${@:3}" >stalled.log 2>&1 </dev/null &
  local pid=$! stopped
  await_text "$store/$1/*/events.jsonl" "$2" "$pid"
  mapfile -t stopped < <(descendants "$pid")
  kill -STOP "${stopped[@]}" 2>/dev/null
  sleep 12
  kill -CONT "${stopped[@]}" 2>/dev/null
  wait "$pid" || fail "a stall failed the run $1: $(cat stalled.log)"
  expect 0 'this machine stood still for 1' cat stalled.log
}

describe 'for i in $(seq 30); do sleep 0.1; done'
stall recovering 'waiting for the cluster' --schedule kill.json --live-within 8s
# The faults that were due during the stall keep their distance.
describe true
jq '.faults = [3000, 4000, 5000 | {fault: "pause", targets: ["n1"], at_ms: ., for_ms: 300}]' kill.json >pauses.json
stall loaded '"phase":"running"' --schedule pauses.json --time 7s
expect 0 '' jq -e '[.faults[].at_ms] | length == 3 and .[2] - .[0] > 1000' "$store/latest/schedule.json"

expect_nothing_left "at the end"
finish
