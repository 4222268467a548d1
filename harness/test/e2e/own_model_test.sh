#!/usr/bin/env bash
# Tests --model-command: the example, the protocol, and models that misbehave.
source "$(dirname "$0")/lib.sh"
cp "$(dirname "$0")"/../../../examples/model/*.* "$scratch"
cd "$scratch" || exit 1
bank=(--model-command '/usr/bin/python3 bank.py')

/usr/bin/python3 record.py 600 >good
/usr/bin/python3 record.py 600 500 >bad
expect 0 'valid: 600 operations' "$assay" check good "${bank[@]}"
expect 1 '^balance \(index [0-9]+\) returned [0-9]{4}' "$assay" check bad --counterexample few "${bank[@]}"
expect 1 'invalid: [1-9] operations' "$assay" check few "${bank[@]}"
expect 3 'pass its program with --model-command' "$assay" check few
expect 1 'withdraw 60' "$assay" explain overdrawn.jsonl "${bank[@]}"
expect 0 '' "$assay" report overdrawn.jsonl --output page.html "${bank[@]}"
grep -q 'withdraw 60' page.html || fail 'the report lacks the violation'
head -4 overdrawn.jsonl >short
expect 1 'withdraw 150 \(index 2\) failed' "$assay" check short --initial 50 "${bank[@]}"
sed s/insufficient/poor/ short >renamed
expect 0 'error "poor" were not checked' "$assay" check renamed --initial 50 "${bank[@]}"
head -6 overdrawn.jsonl | sed '6s/value/result/' >renamed
expect 3 'line 6: the model would not see "result"' "$assay" check renamed "${bank[@]}"
expect 0 valid "$assay" check renamed --member result=result "${bank[@]}"
expect 64 'omit them' "$assay" check good --model counter "${bank[@]}"

# Requests come several at a time. A model that takes each read for one request gets them singly, and one with "batches" gets
# each call once. All give the same verdicts.
cat >forms.py <<'PYTHON'
import json, os, sys
exec(open("bank.py").read().split("\nprint(")[0])
form, calls = sys.argv[1], {}
print(json.dumps({"initial": 0, "reads": ["balance"], "errors": ["insufficient"], "batches": form != "chunks"}), flush=True)
def answer(state, call):
    return dict(zip(("ok", "state"), step(state, call)), why="it has %d" % state)
while form == "chunks" and (chunk := os.read(0, 65536)):
    print(json.dumps(answer(json.loads(chunk)["state"], json.loads(chunk))), flush=True)
for batch in map(json.loads, sys.stdin):
    assert all(calls.get(call["id"]) != call for call in batch["new"])
    calls.update((call["id"], call) for call in batch["new"])
    states, answers = [batch["state"]], []
    for number, after in zip(batch["calls"], batch["after"], strict=True):
        answers.append(answer(states[after], calls[number]))
        states.append(answers[-1]["state"] if answers[-1]["ok"] else states[after])
    print(json.dumps(answers[:1] if form == "short" else answers), flush=True)
PYTHON
/usr/bin/python3 record.py 5000 >long # It has more calls than there are ids.
for form in chunks batches; do
  expect 0 'valid: 5.000 operations' "$assay" check long --model-command "/usr/bin/python3 forms.py $form"
  expect 1 'it has [0-9]+' "$assay" check bad --model-command "/usr/bin/python3 forms.py $form"
done
expect 3 'one answer for each of the [0-9]+ "calls"' "$assay" check good --model-command '/usr/bin/python3 forms.py short'
# Only a failure on the first batch can be a way of reading. A later crash is never tried again.
expect 3 'ended without answering' "$assay" check good --model-command \
  '[ -e crashed ] && exec /usr/bin/python3 bank.py; touch crashed; /usr/bin/python3 bank.py | { sed -u 200q; kill -KILL 0; }'

# A file cannot name a program.
for header in '"model":"touch ran"' '"model":"custom","model-command":"touch ran","model_command":"touch ran"'; do
  { echo "{\"history\":1,$header}" && cat short; } >named
  expect 3 model "$assay" check named
done
[ ! -e ran ] || fail 'a history started a program'

# Keys are independent, names keep their case, and a state that is an object survives in a counterexample.
cat >owner.py <<'PYTHON'
import json, sys
print(json.dumps({"initial": {"n": 0}, "by_process": True}), flush=True)
for call in map(json.loads, sys.stdin):
    ok = call["f"] == "Put" and call["value"] == 'é"\n' and call["process"] == call["state"]["n"]
    print(json.dumps({"ok": ok, "state": {"n": call["process"] + 1}}), flush=True)
PYTHON
for process in 0 1 2 3 4 5 6 6; do
  for key in 7 '"b"'; do
    printf '{"process":%s,"type":"%s","f":"Put","key":%s,"value":"é\\"\\n"}\n' $process invoke "$key" $process ok "$key"
  done
done >turns
expect 1 'on 7 \(index 28\) succeeded' "$assay" check turns --counterexample few --model-command '/usr/bin/python3 owner.py'
expect 1 'succeeded, which cannot be linearized with Put' "$assay" check few --model-command '/usr/bin/python3 owner.py'

start='echo "{\"initial\":0,\"reads\":[\"balance\"]}"'
answers() { echo "$start; while read -r _; do echo '$1'; ${2:-:}; done"; }
refused() { expect 3 "$1" "$assay" check overdrawn.jsonl --model-command "$2" "${@:3}"; }
refused 'ended without answering.*127' ./missing
refused 'first line is .hello' 'echo hello; cat'
refused 'did you mean "reads"' "echo '{\"initial\":0,\"read\":[]}'; cat"
refused 'index 0: the model ended without answering.*"deposit"' "$start; read -r _; kill -KILL \$\$"
refused 'closed its standard output' "$start; exec sleep 60 >&-"
refused 'no line within 0.3 s' "$start; tail -f $scratch/short >/dev/null; :" --model-timeout 300ms
refused 'more than 16 MiB' "$start; read -r _; head -c 20000000 /dev/zero"
for nonsense in '' true '{"ok":1}' '{"okay":true,"state":1}' '{"ok":true,"ok":false}' '{"ok":true,"state":NaN}'; do
  refused 'index 0: the model answered' "$(answers "$nonsense")"
done
refused 'without giving the next' "$(answers '{"ok":true}')"
refused 'changed the state to 2 in a read' "$start; read -r _; echo '{\"ok\":true,\"state\":1}'; sed -u 's/.*/{\"ok\":true,\"state\":2}/'"
refused 'more than one line' "$(answers '{"ok":true,"state":0}'); echo late"
expect 2 unknown "$assay" check good --time-budget 300ms --model-command "$(answers '{"ok":true,"state":0}' 'sleep 0.1')"

# Porcupine's requests and responses arrive whole. An error of the model never passes for an unknown outcome.
echo '{"Call":1,"Return":2,"Input":{"Op":"read","From":"a","To":"b"},"Output":{"Err":"busy","a":9}}' >record
expect 0 valid "$assay" check record --model-command "tee sent | { $(answers '{"ok":true,"state":0}'); }"
jq -e '.value == {Op: "read", From: "a", To: "b"} and .result == {Err: "busy", a: 9}' sent >/dev/null || fail "$(cat sent)"
echo '{"call":1,"return":2,"f":"withdraw","value":0,"error":"insufficient"}' >record
expect 3 'needs the "type" fail' "$assay" check record "${bank[@]}"
sed '2s/ok/info/' overdrawn.jsonl >open
expect 1 'allowed no call of unknown outcome' "$assay" check open --model-command "$(answers '{"ok":false}')"

# A stop signal ends the model too.
"$assay" check short --model-command "sleep 0.2; touch began; tail -f $scratch/short >/dev/null; :" </dev/null &
for _ in {1..200}; do [ -e began ] || sleep 0.05; done
kill $!
wait
expect_nothing_left 'after the checks'
finish
