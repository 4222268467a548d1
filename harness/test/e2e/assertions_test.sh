#!/usr/bin/env bash
# Runs with a team's own assertions and check: verdicts, situations, stored runs and a search.
source "$(dirname "$0")/lib.sh"
needs python3 namespaces
cp -r "$(dirname "$0")/own_api" "$scratch/api"
examples=$(realpath "$(dirname "$0")/../../../examples")
cd "$scratch" || exit 1
export FILES=$scratch/files
mkdir "$FILES"

cat >api/say.sh <<'SH'
# say ID TYPE HIT CONDITION
say() {
  printf '{"antithesis_assert":{"id":"%s","assert_type":"%s","must_hit":true,"hit":%s,"condition":%s,"details":{"a":"<b>"}}}\n' "$@" \
    >>"$ANTITHESIS_SDK_LOCAL_OUTPUT"
}
SH
describe() { # NODE'S COMMAND, CLIENT'S COMMAND, LINE…
  printf '%s\n' "start . ./say.sh; $1; exec sleep 600" "client . ./say.sh; $2; exec /usr/bin/python3 -S client.py" 'nodes 2' \
    'faults kill' 'variables FILES' "${@:3}" >api/system
}
flags=(--system ./api --final 0s --clients 4 --client-processes 1 --rate 600 --floor 10)
run() { "$assay" run "${flags[@]}" --time 1s --nemesis none "$@"; }
result() { jq -e "$1" store/latest/result.json >/dev/null || fail "the result is not $1: $(jq -c .findings store/latest/result.json)"; }
violations() { result "[.findings[] | select(.status == \"violated\") | .class] | sort == $1"; }

# Words of an assertion are not an error of the node.
describe 'say "thread a panicked at ERROR" always true true; say "never ever" sometimes true true; say "never, ever" sometimes false false; echo took over' : \
  'model register' 'log-errors ERROR' 'log-sometimes takeover took over' 'log-never words panicked at'
expect 0 '' run --require assertion:takeover,assertion:thread-a-panicked-at-ERROR
result '.situations | map(select(.reached | not) | .name) | index("assertion:never-ever")'
expect 2 'assertion:never-ever is required and was not exercised' run --require assertion:never-ever
expect 2 'no node or client has declared' run --require assertion:other

describe '[ $NAME = n1 ] || { sleep 0.7; say "of a node" always true false; printf "\033[1;31mlost\033[0m entry 7\n"; } & :' \
  '[ $NAME = n2 ] || say "of a client" always true false' 'model register' 'log-never lost lost entry [0-9]+'
expect 1 'Failed assertion' run --time 2s
violations '["failed assertion: lost", "failed assertion: of a client", "failed assertion: of a node"]'
result '.assertions.list | map([.name, .node, .in_client, .details, (.at_ms | type)]) | sort == [["lost", "n2", false, "lost entry 7", "number"],
  ["of a client", "n1", true, "{\"a\":\"<b>\"}", "number"], ["of a node", "n2", false, "{\"a\":\"<b>\"}", "number"]]'
grep -q '&lt;b&gt;' store/latest/report.html || fail 'the report lacks the details'
cp -rL store/latest received
expect 1 'Failed assertion' "$assay" judge received
rm received/logs/assertions.log received/result.json
expect 2 'assertions.log is missing' "$assay" judge received

# A secret in the details is masked, and the masked log still shows the failure.
describe 'say secret always true "false,\"details\":{\"password\":\"hunter2hunter2\"}}}"' : 'model register'
expect 1 'Failed assertion' run
! grep -rq --exclude-dir=system hunter2hunter2 store/latest/ || fail 'the secret is stored'
rm -r received && cp -rL store/latest received && rm received/result.json
expect 1 'Failed assertion' "$assay" judge received

describe 'say wrong always True False' : 'model register'
expect 2 'not valid JSON' run

# A check judges alone, or together with a model.
cat >api/check.py <<'PYTHON'
import json, os, sys
calls = [json.loads(line) for line in sys.stdin]
for name in os.environ.get("BREAKS", "").split():
    print(json.dumps({"class": name, "why": "it is <late>", "operations": [calls[5]["index"]]}))
print(json.dumps({"checked": len(calls) // int(os.environ.get("DIVISOR", 1))}))
PYTHON
describe : : 'check /usr/bin/python3 -S check.py' 'reads Get' 'refusals not-found' 'settle 100ms'
expect 0 '^Within its rules' run --online --require call:Get,error:not-found
DIVISOR=0 expect 3 'ZeroDivisionError' run
expect 0 '^Within its rules' "$assay" judge latest
describe : : 'check /usr/bin/python3 -S check.py' 'model register'
expect 0 '^Linearizable' run
BREAKS=new expect 1 'broken rule' "$assay" judge latest --check-command '/usr/bin/python3 -S api/check.py'
DIVISOR=99999999 expect 2 'nothing to check' run
export BREAKS='one two'
expect 1 'broken rule \(one\)' run
violations '["broken rule: one", "broken rule: two"]'
[ "$(grep -o 'it is &lt;late&gt;' store/latest/report.html | wc -l)" -ge 2 ] || fail 'the report lacks a reason'
expect 1 'Also 1 time: broken rule \(two\)' "$assay" explain latest
rm -r received && cp -rL store/latest received
expect 3 'add --trust' "$assay" check received
expect 1 'broken rule' "$assay" judge received --trust
unset BREAKS

# A search meets a requirement in any of its runs, and names what none has reached.
cp -r "$examples/api" notes && cp api/say.sh notes
sed -i 's/^start .*/start . .\/say.sh; [ ! -e $DATA\/notes.db ] || say restarted sometimes true true; say unused sometimes false false;\n  exec python3 server.py/' notes/system
expect 0 'assertion that no run reached' "$assay" run --system ./notes --for 15s --time 3s --nemesis kill-one --require assertion:restarted
jq -e '.assertions.list | map([.name, .runs_reached > 0]) | sort == [["restarted", true], ["unused", false]]' store/search-notes.json \
  >/dev/null || fail "the summary has $(jq -c .assertions store/search-notes.json)"
expect_nothing_left 'after the runs'
finish
