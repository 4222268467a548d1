#!/usr/bin/env bash
# Tests what a system with one primary and a shared journal needs: the shared directory, responses that name their node,
# a trial at the primary, and --leave-out.
source "$(dirname "$0")/lib.sh"
needs namespaces
client=$(realpath "$(dirname "$0")/failover_client.py")
cd "$scratch" || exit 1
export TMPDIR=$scratch STATE=$scratch/state OUT=$scratch/out

# Creates the system ./db.
describe() { # MODEL LINE…
  rm -rf db "$STATE" "$OUT"
  mkdir db "$OUT"
  cp "$client" db/client.py
  echo 'exec sleep 600' >db/node.sh
  printf '%s\n' 'start exec sh node.sh' 'client exec /usr/bin/python3 -S client.py' "model $1" "${@:2}" >db/system
}
run() { "$assay" run --system ./db --store "$store" --time 2s --final 0s --rate 400 --floor 1 --clients 3 --nemesis none "$@"; }
completions() { history_of "$store/latest" | jq -r "select(.type == \"ok\") | .$1" | sort -u | xargs; }

describe cas-register
ANSWERED_BY=n2 expect 1 'at n2' run --clients 6 --client-processes 1 --rate 0
[ "$(completions node)" = 2 ] || fail "the history has the nodes $(completions node)"
ANSWERED_BY=db7 expect 3 '"node" must be a name' run
ANSWERED_BY=n7 expect 0 'Left out of the load: cas\.' run --leave-out cas
[ "$(completions node)" = "1 2 3" ] || fail "a node that joined gave the nodes $(completions node)"
expect 0 'Left out' "$assay" replay latest --store "$store"
[ "$(completions f)" = "read write" ] || fail "the replay called $(completions f)"
expect 64 "unknown function 'list'" run --leave-out cas --leave-out list

# One node delivers the last item of a queue, and another reports it empty. That must not hide a loss.
describe at-least-once-queue
ANSWERED_BY=n2 expect 0 ' lost 0' run --verbose
ANSWERED_BY=n2 LOSE=yes expect 1 ' lost [1-9]' run

# The trial's only complaint is that this client works without its nodes.
describe register 'questions primary'
PRIMARY=n3 "$assay" system try ./db >try.log 2>&1
expect 0 '^right +n3 +write' cat try.log
expect 0 '^right +n1 +read .*"not the primary"' cat try.log
expect 1 '' grep -E '^WRONG +n' try.log

describe register 'shared-directory yes' 'setup [ "$(ls "$OUT" | wc -l)" = 3 ]'
cat >db/node.sh <<'END'
cd / && touch "$SHARED/$NAME" || exit
until [ -e "$SHARED/n1" ] && [ -e "$SHARED/n2" ] && [ -e "$SHARED/n3" ]; do sleep 0.05; done
touch "$OUT/$NAME"
while sleep 0.05; do echo entry >>"$SHARED/$NAME" || echo refused >"$OUT/$NAME"; done
END
expect 0 Linearizable run
[ ! -e "$store/latest/nodes/shared/data" ] || fail "a valid run has kept the shared directory"
rm "$OUT"/*
expect 2 Vacuous run --floor 1000000
expect 0 entry cat "$store/latest/nodes/shared/data/n3"
if have fuse; then
  rm "$OUT"/*
  echo '{"schedule": 1, "faults": [{"fault": "store-error-all", "at_ms": 0, "for_ms": 1500, "numbers": {"chance": 1}}]}' >errors.json
  expect 0 Linearizable run --schedule errors.json
  expect 0 refused cat "$OUT/n2"
fi
describe register
expect 2 "lacks 'shared-directory yes'" run --nemesis store
expect_nothing_left "the runs"
finish
