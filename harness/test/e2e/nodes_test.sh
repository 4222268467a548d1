#!/usr/bin/env bash
# Tests the environment of the nodes of a described system (host names, temporary directories, variables, roles), and external
# systems.
source "$(dirname "$0")/lib.sh"
toy=$(realpath "$(dirname "$0")/../../../examples/toy")
cd "$scratch" || exit 1
mkdir out
export TMPDIR=$scratch OUT=$scratch/out MARK=assay-private-$$

# describe NAME: creates a system from the toy example; standard input is its description.
describe() {
  cp -r "$toy" "$1" || fail "cannot create $1"
  cat >"$1/system"
}
has() { grep -qxF -- "$2" "$1" || fail "$1 has no line '$2': $(cat "$1")"; }

describe machines <<'END'
bootstrap   echo "bootstrap $NAME" >>"$OUT/starts"; . ./node.sh
start       echo "start $NAME" >>"$OUT/starts"; . ./node.sh
peer        $HOST:$PORT
setup       echo "$RUN $(getent hosts n2)" >"$OUT/setup"; [ "$(sort -u "$OUT/up" | wc -l)" = 3 ]
client      echo "$RUN $ASSAY_RUN" >>"$OUT/clients"; exec /usr/bin/python3 -S client.py
user        unprivileged
environment prefixed
END
cat >machines/node.sh <<'END'
echo "$NAME" >>"/tmp/$MARK"
echo "$NAME" >>"/dev/shm/$MARK"
echo "$NAME" >>"$OUT/up"
{
  echo "host $(uname -n)"
  echo "uid $(id -u)"
  echo "n3 $(getent hosts n3 | cut -d' ' -f1)"
  echo "tmp $(sort -u "/tmp/$MARK" "/dev/shm/$MARK" | xargs)"
  echo "exported $(env | grep -cE '^(PORT|ID)=') $(env | grep '^ASSAY_ID=')"
  echo "directory $(pwd -P)/data"
} >"$OUT/$NAME"
echo "$DATA" >"$OUT/$NAME.data"
echo "$RUN" >"$OUT/run"
export NAME HOST PORT DATA PEERS OTHERS SELF
exec /usr/bin/python3 -S server.py
END
echo '{"schedule": 1, "faults": [{"fault": "kill-one", "targets": ["n1"], "at_ms": 0, "for_ms": 100}]}' >restart.json
"$assay" run --system ./machines --store "$store" --time 1s --rate 100 --clients 3 --schedule restart.json >run.log 2>&1
[ $? -le 2 ] || fail "the run failed: $(cat run.log)"
for node in n1 n2 n3; do
  has out/$node "host $node"
  has out/$node "uid 1"
  has out/$node "n3 10.23.0.3"
  has out/$node "tmp $node"
  has out/$node "exported 0 ASSAY_ID=${node#n}"
  has out/$node "directory $(cat out/$node.data)"
done
[ ! -e "/tmp/$MARK" ] && [ ! -e "/dev/shm/$MARK" ] || fail "a node's temporary file is on the machine"
[ "$(sort out/starts | xargs)" = "bootstrap n1 start n1 start n2 start n3" ] || fail "starts: $(cat out/starts)"
run=$(cat out/run)
[ "$(xargs <out/setup)" = "$run 10.23.0.2 n2" ] || fail "setup saw $(cat out/setup) in run $run"
[ "$(sort -u out/clients)" = "$run $run" ] || fail "clients saw $(cat out/clients) in run $run"

# A node passes a file to setup through a new entry of /tmp.
export EXCHANGE=$scratch-exchange
for key in "tmp shared" "variables EXCHANGE"; do
  rm -rf exchange
  describe exchange <<END
start  . ./node.sh
setup  sh setup.sh
client exec /usr/bin/python3 -S client.py
peer   \$HOST:\$PORT
nodes  1
$key
END
  echo 'mkdir -p "$EXCHANGE"; exec /usr/bin/python3 -S server.py' >exchange/node.sh
  echo 'rmdir "$EXCHANGE"' >exchange/setup.sh
  expect 0 '' "$assay" system try ./exchange
done

# The cause of a failed setup is in the log of a node whose daemon has died.
describe stuck <<'END'
start      echo "the daemon has died"; seq 7; exec sleep 600
setup      exec sleep 600
setup-time 2s
client     false
nodes      1
END
"$assay" system try ./stuck >try.log 2>&1
[ $? -eq 3 ] && grep -q "within 2 s .*'setup-time'" try.log || fail "try of a stuck setup: $(cat try.log)"
has try.log '  the daemon has died'
has "$(sed -n 's/.* are kept in //p' try.log)/nodes/n1/log" 'the daemon has died'
expect 3 'the daemon has died' "$assay" run --system ./stuck --store "$store"

describe missing <<<$'start true\nclient true\nneeds sh /usr/bin/python3:json /usr/bin/python3:${MODULE:-no_such_module}'
expect 64 'needs /usr/bin/python3:no_such_module, which is not installed' "$assay" system try ./missing

# Clients connect only to the role in `client-roles`. A fault targets the other role, in the run and in its replay.
describe roles <<'END'
client       echo "$NAME $NODES / $NODES_HELPER" >>"$OUT/role-clients"; exec /usr/bin/python3 -S client.py
client-roles store
role helper
nodes        2
start        echo "$NAME $ROLE_ID $PEERS_STORE" >>"$OUT/helpers"; exec sleep 600
role store
start        exec /usr/bin/python3 -S server.py
peer         $HOST:$PORT
END
echo '{"schedule": 1, "faults": [{"fault": "kill-all", "role": "helper", "at_ms": 0, "for_ms": 100}]}' >helpers.json
expect 0 'Linearizable' "$assay" run --system ./roles --store "$store" --time 1s --final 0s --rate 200 --floor 1 --clients 2 \
  --schedule helpers.json
[ "$(sort -u out/role-clients)" = "n1 10.23.0.1:7400 / 10.23.0.2:7400 10.23.0.3:7400" ] || fail "clients: $(cat out/role-clients)"
has out/helpers "n3 2 10.23.0.1:7400"
expect 0 '' "$assay" replay latest --store "$store"
[ "$(jq -c '[.faults[].targets]' "$store/latest/schedule.json")" = '[["n2","n3"]]' ] || fail "the replay hit other nodes"
expect 64 'its roles are store, helper' "$assay" run --system ./roles --store "$store" --nemesis kill@worker
expect 64 'use 3 or more' "$assay" run --system ./roles --store "$store" --nodes 2

# A server that this test has started is an external system.
reserve_ports
describe external <<<"external 127.0.0.1:$base"$'\nclient exec /usr/bin/python3 -S client.py'
HOST=127.0.0.1 PORT=$base PEERS=127.0.0.1:$base /usr/bin/python3 -S external/server.py &
server=$!
expect 0 'right +n1 +read "k1" -> ok 1' "$assay" system try ./external
expect 0 'Linearizable' "$assay" run --system ./external --store "$store" --time 1s --final 0s --rate 200 --floor 1 --clients 2
expect 2 'the system is external' "$assay" run --system ./external --store "$store" --nemesis kill
kill $server
finish
