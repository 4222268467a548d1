#!/usr/bin/env bash
# Tests --check-command on recorded histories: what the program receives, its violations, and programs that misbehave.
source "$(dirname "$0")/lib.sh"
cp "$(dirname "$0")/../../../examples/api/check.py" "$scratch"
cd "$scratch" || exit 1
notes=(--check-command '/usr/bin/python3 -S check.py')

call() { # PROCESS FUNCTION VALUE TYPE RESULT
  printf '{"process":%s,"type":"invoke","f":"%s","value":%s}\n' "$1" "$2" "$3"
  printf '{"process":%s,"type":"%s","f":"%s","value":%s}\n' "$1" "$4" "$2" "$5"
}
for version in {1..12}; do call 0 update "{\"version\":$version}" ok "$((version + 1))"; done >good
{ cat good && call 1 update '{"version":3}' ok 20 && call 1 delete '{"id":"<a>"}' ok null && call 2 list null ok '["<a>"]' &&
  call 2 update '{"version":4}' ok 21; } >bad

expect 0 'valid: 12 operations.*by rules' "$assay" check good "${notes[@]}"
expect 1 'broken rule \(lost update\): 2 found' "$assay" check bad "${notes[@]}" --counterexample few
expect 1 'two updates replaced the version 3' "$assay" check few "${notes[@]}"
expect 3 'pass its program with --check-command' "$assay" check few
expect 1 'Also 1 time: broken rule \(deleted note\)' "$assay" explain bad "${notes[@]}"
"$assay" check bad --json "${notes[@]}" </dev/null >result
jq -e '.counterexample == [4, 24] and .phenomenon == "lost update" and .consistency == "rules"' result >/dev/null || fail 'wrong JSON'
expect 0 '' "$assay" report bad --output page.html "${notes[@]}"
grep -q 'replaced the version 3' page.html || fail 'the report lacks the violation'
grep -q 'note &lt;a&gt; is listed' page.html || fail 'the report lacks the second class'

# An operation is one line. One of unknown outcome has no end.
{ call 0 Put '"é\n"' ok 1 && call 1 Put 2 info null && echo '{"process":2,"type":"invoke","f":"get"}' &&
  echo '{"process":2,"type":"fail","f":"get","error":"busy"}' && cat good; } >mixed
expect 0 valid "$assay" check mixed --check-command 'cat >sent; echo "{\"checked\":3}"'
jq -se '.[:3] | map([.index, .process, .f, .value, .type, .result, .start, .end]) ==
  [[0, 0, "Put", "é\n", "ok", 1, 0, 1], [2, 1, "Put", 2, "info", null, 2, null], [4, 2, "get", null, "fail", null, 4, 5]] and
  .[2].error == "busy"' sent >/dev/null || fail "the check received $(cat sent)"

# With a model, both must hold, and neither hides the other.
prints() { printf 'cat >/dev/null; printf "%%s\\n"' && printf " '%s'" "$@"; }
broken=$(prints '{"class":"odd","operations":[2]}' '{"checked":1}')
for value in {1..6}; do call 0 write "$value" ok "$value" && call 1 read null ok "$value"; done >register
{ cat register && call 1 read null ok 1; } >stale
expect 0 valid "$assay" check stale --check-command "$(prints '{"checked":1}')"
expect 1 'stale read' "$assay" check stale --model register --check-command "$(prints '{"checked":1}')"
expect 1 'invalid: broken rule \(odd\)' "$assay" check register --model register --check-command "$broken; exit 1"
expect 1 'broken rule \(odd\): 1 found' "$assay" check stale --model register --check-command "$broken"

# Only a complete answer passes.
refused() { expect 3 "$1" "$assay" check good --check-command "$2" "${@:3}"; }
expect 2 'nothing to check' "$assay" check good --check-command "$(prints '{"checked":0}')"
expect 0 valid "$assay" check good --check-command 'cat >/dev/null; printf "{\"checked\":1}"'
refused 'ended without answering.*127' ./missing
refused 'its last line must be' 'cat >/dev/null'
refused 'its last line must be' "$(prints '{"class":"odd","operations":[2]}')"
refused 'before it had read the whole history' "echo '{\"checked\":1}'"
refused 'it must exit with 0' "$(prints '{"checked":1}'); exit 1"
refused 'did not end within' "tail -f $scratch/good >/dev/null; :" --time-budget 500ms
refused 'must be the last' "$(prints '{"checked":1}' '{"class":"odd","operations":[2]}')"
refused 'only "checked"' "$(prints '{"checked":1,"violations":[1]}')"
for line in hello '{"valid":true}' '{"class":"a:b","operations":[2]}' '{"class":"odd"}' '{"class":"odd","operations":[999]}'; do
  refused 'the check printed' "$(prints "$line" '{"checked":1}')"
done

# A history and answers that are both larger than a pipe must not block each other.
jq -nc 'range(20000) | {process: 0, type: "invoke", f: "f", value: .}, {process: 0, type: "ok", f: "f"}' >long
expect 1 '20.000 found' "$assay" check long --check-command \
  "sed 's/.*\"index\":\([0-9]*\).*/{\"class\":\"all\",\"operations\":[\1]}/'; echo '{\"checked\":1}'"

describe() { mkdir -p wrong && printf 'start sleep 9\nclient cat\n%b\n' "$1" >wrong/system && "$assay" run --system ./wrong "${@:2}"; }
expect 64 'system:4: reads is for calls that only a check judges' describe 'model set\nreads get\ncheck cat'
expect 64 'this system has only a check' describe 'check cat' --consistency linearizable
expect 64 'the level rules needs a description with check' describe 'model-command cat' --consistency rules
expect 3 'check: the command cannot start' describe 'check /usr/bin/python3 absent.py' --provider host
expect 64 'system:3: log-never takes a name' describe 'log-never FATAL'
expect 64 'system:4: duplicate name a' describe 'log-never a x\nlog-sometimes a y'
expect 64 'system:3: the pattern of log-never is in quotes' describe 'log-never a "lost entry"'
expect 64 'system:3: log-sometimes is not an extended regular expression' describe 'log-sometimes a (x'
expect 64 'with hyphens, as assertion:took-over' describe '' --require 'assertion:took over'
expect_nothing_left 'after the checks'
finish
