#!/usr/bin/env bash
# Tests invalid input. Each case checks the exit code, and that the message gives the location and the fix.
source "$(dirname "$0")/lib.sh"
h=$scratch/h.jsonl

expect 64 'usage: assay COMMAND' "$assay"
expect 0 'commands to test a system:' "$assay" --help
expect 0 'assay [0-9]' "$assay" --version
expect 0 '--nemesis FAULTS' "$assay" help run
expect 64 "did you mean 'assay check'" "$assay" chek
expect 64 "unknown command 'xyzzyplugh'" "$assay" xyzzyplugh
expect 64 'did you mean --nodes' "$assay" run --node 3
expect 64 'out of range: 1 to 9' "$assay" run --nodes 12
expect 64 'whole number' "$assay" run --seed banana
expect 64 'duration such as' "$assay" run --time soon
expect 64 '--time needs a value' "$assay" run --time
expect 64 'mixed' "$assay" run --workload nothing
expect 64 'partition' "$assay" run --nemesis earthquake
expect 64 'auto, netns, host, ssh or vagrant' "$assay" run --provider moon
expect 64 "a test name may contain only" "$assay" run --name ../x
expect 64 'client-processes' "$assay" run --clients 1 --client-processes 2
expect 64 '/nowhere cannot be executed' "$assay" run --master /nowhere
expect 64 'takes no argument' "$assay" run mixed
expect 3 'cannot create directory /proc' "$assay" run --store /proc/nothing
expect 3 'no store at' "$assay" list --store "$scratch/nothing"
expect 3 'is not a run' "$assay" report "$scratch"
expect 64 'no history given' "$assay" check
expect 64 'need a single history' "$assay" check a b --certificate c

line() { printf '{"index":%s,"time":%s,"process":%s,"type":"%s","f":"mkdir","value":%s%s}\n' "$@"; }
good() { line 0 1 0 invoke '{"path":"/a"}' ',"op":4294967297' && line 1 2 0 ok '{"creator":4294967297}' ',"op":4294967297'; }

good >"$h" && expect 0 'valid' "$assay" check "$h"
# `assay export` preserves what other commands write to the same redirected output.
(echo before && "$assay" export "$h" && echo after) >"$scratch/both"
[ "$(sed -n '1p;$p' "$scratch/both" | xargs)" = 'before after' ] || fail "export overwrote other output: $(cat "$scratch/both")"
expect 3 'cannot write to standard output' bash -c '"$0" check "$1" >/dev/full' "$assay" "$h"
expect 3 'is the history file and would be overwritten' "$assay" report "$h" --output "$h"
good >"$h" && expect 0 '"verdict":"valid"' "$assay" check "$h" --json
expect 3 'nothing.jsonl' "$assay" check "$scratch/nothing.jsonl"
expect 3 '"error":' "$assay" check "$scratch/nothing.jsonl" --json
expect 0 'valid: 1 operation' bash -c '"$0" check - <"$1"' "$assay" "$h"
# In Assay's own format, every line must be valid. Histories from other tools may have other text between the operations.
{ good && echo 'what?'; } >"$h" && expect 3 'h.jsonl:3: ' "$assay" check "$h"
{ echo 'what?' && good; } >"$h" && expect 3 'h.jsonl:1: this line is not an operation' "$assay" check "$h"
{ echo '```json' && good && echo '```'; } >"$h" && expect 0 'valid: 1 ' "$assay" check "$h"
{ echo '{"level":"info"}' && good; } >"$h" && expect 3 'h.jsonl:1: this line is not an operation' "$assay" check "$h"
read_of() { printf '{"process":0,"type":"invoke","f":"read"}\n{"process":0,"type":"ok","f":"read","value":%s}\n' "$1"; }
{ echo 'what?' && read_of null; } >"$h" && expect 0 'valid: 1 ' "$assay" check "$h"
{ read_of null && echo 'what?' && read_of 5; } >"$h" && expect 1 'h.jsonl:3: this line .* was skipped' "$assay" check "$h"
{ read_of null && echo '{"process":0,"ty' && read_of 5; } >"$h" && expect 3 'h.jsonl:3: ' "$assay" check "$h"
{ echo 'what?' && echo '{"history":1,"model":"register"}' && read_of null; } >"$h" && expect 3 'h.jsonl:1: ' "$assay" check "$h"
printf '404: Not Found' >"$h" && expect 3 'h.jsonl: .*contains no operation' "$assay" check "$h"
good | xz >"$h" && expect 3 'h.jsonl: .*unpack an archive' "$assay" check "$h"
# A history without operations, or without any completed operation, is vacuous and not valid.
: >"$h" && expect 2 'vacuous.*' "$assay" check "$h"
expect 2 '"verdict":"vacuous"' "$assay" check "$h" --json
expect 2 'the history has no operations' "$assay" explain "$h"
good | head -n 1 >"$h" && expect 2 'its only operation did not succeed' "$assay" check "$h"
{ line 0 1 0 invoke '{"path":"/a","recursive":false}' '' && line 1 2 0 fail null ',"error":"not-found"'; } | sed s/mkdir/delete/ >"$h"
expect 0 'valid' "$assay" check "$h"
{ good && line 2 3 5 ok '{"creator":1}' ''; } >"$h" && expect 3 'h.jsonl:3: ' "$assay" check "$h"
{ good && line 2 3 5 invoke '{"path":"/b"}' '' | sed s/mkdir/mkdirs/; } >"$h" && expect 3 'h.jsonl:3: .*mkdirs' "$assay" check "$h"
{ good && printf '{"index":2,"ti'; } >"$h" && expect 0 'valid' "$assay" check "$h"
{ good && printf '{"index":2,"ti\n'; } >"$h" && expect 3 'h.jsonl:3: ' "$assay" check "$h"
{ good && line 2 3 1 invoke '{"path":"/a"}' ',"op":8589934593' && line 3 4 1 ok '{"creator":8589934593}' ',"op":8589934593'; } >"$h"
expect 1 'invalid' "$assay" check "$h"
good >"$scratch/good.jsonl"

# Every error names its file, including errors that the model reports.
echo '[{"process":0,"type":"invoke","f":"cas","value":7}]' >"$scratch/odd.json"
expect 3 'odd.json: index 0: ' "$assay" check "$scratch/good.jsonl" "$scratch/odd.json"
expect 3 'odd.json: index 0: ' "$assay" explain "$scratch/odd.json"

# The per-client files of one etcd test form a single history.
mkdir "$scratch/client-1" "$scratch/client-2"
operations=$(dirname "$0")/../../../histories/examples/operations.json
cp "$operations" "$scratch/client-1" && expect 0 'valid' "$assay" check "$scratch/client-1/operations.json"
"$assay" check "$scratch/client-1/operations.json" 2>&1 | grep -q 'Check them as one history' && fail 'a single client file got the hint to concatenate files'
cp "$operations" "$scratch/client-2"
expect 0 "one history: cat $scratch/client-\\*/operations.json" "$assay" check "$scratch"/client-1/operations.json
expect 0 "one history: cat $scratch/client-\\*/operations.json" "$assay" check "$scratch"/client-*/operations.json
expect 1 '' "$assay" check "$scratch/good.jsonl" "$h"
expect 1 '' "$assay" check "$scratch/good.jsonl" "$h" "$scratch/nothing.jsonl"
expect 0 '' "$assay" check "$scratch/good.jsonl" --certificate "$scratch/certificate"
expect 0 '' "$ASSAY_BIN/assay-verify" "$scratch/good.jsonl" "$scratch/certificate"
drained=$(dirname "$operations")/drained.edn
expect 0 '' "$assay" check "$drained" --certificate "$scratch/certificate"
expect 0 'using the model unordered-queue' "$ASSAY_BIN/assay-verify" "$drained" "$scratch/certificate"
expect 1 'still there' "$ASSAY_BIN/assay-verify" "$drained" "$scratch/certificate" --initial '["stays"]'
expect 3 'of a stack: the model has no such' "$ASSAY_BIN/assay-verify" "$drained" "$scratch/certificate" --model stack
expect 3 'cannot' "$assay" check "$scratch/good.jsonl" --certificate /proc/nothing/certificate
expect 1 '' "$assay" check "$h" --counterexample "$scratch/c.jsonl"
expect 1 '' "$assay" check "$scratch/c.jsonl"
expect 1 'nothing removed it' "$assay" explain "$h"
expect 0 'no violation was found' "$assay" explain "$scratch/good.jsonl"
printf '%s\n' '{"process":0,"type":"invoke","f":"read"}' '{"process":0,"type":"ok","f":"read","value":9}' >"$scratch/from-9.jsonl"
expect 1 '--initial 9$' "$assay" explain "$scratch/from-9.jsonl"
# Every command that checks a history accepts --initial, --model, --format and --keys.
expect 0 'no violation was found' "$assay" explain "$scratch/from-9.jsonl" --initial 9
expect 0 '"valid"' "$assay" report "$scratch/from-9.jsonl" --initial 9 --json
expect 2 'no violation was found' "$assay" shrink "$scratch/from-9.jsonl" --initial 9 --output "$scratch/shrunk.jsonl"
for command in check explain report shrink; do
  expect 3 'queue has no function "read"' "$assay" $command "$scratch/from-9.jsonl" --model queue
  expect 3 'from-9.jsonl' "$assay" $command "$scratch/from-9.jsonl" --format etcd
  expect 64 "assay $command: --initial must be JSON" "$assay" $command "$scratch/from-9.jsonl" --initial '[9'
  expect 64 'expected in-values or none' "$assay" $command "$scratch/from-9.jsonl" --keys nowhere
done
# A run's times count from the start of its load, also in a history that has only a part of the run.
run=$scratch/run && mkdir "$run"
echo '{"event":"phase","phase":"running","time_ns":2000000000}' >"$run/events.jsonl"
made() { line "$1" "$2" "$3" invoke "{\"path\":\"$4\"}" ",\"op\":$5" && line $(($1 + 1)) $(($2 + 500000000)) "$3" ok "{\"creator\":$5}" ",\"op\":$5"; }
{
  echo '{"history":1,"model":"fs"}'
  made 0 1000000000 1 /b 4294967297 && made 2 5000000000 2 /a 8589934593 && made 4 6000000000 3 /a 12884901889
} >"$run/history.jsonl"
expect 1 '' "$assay" check "$run/history.jsonl" --counterexample "$run/counterexample.jsonl"
grep -q '"/b"' "$run/counterexample.jsonl" && fail 'the first operation is part of the counterexample'
for name in history counterexample; do expect 1 'process 2, 3.000 s to 3.500 s' "$assay" explain "$run/$name.jsonl"; done
expect 0 'h.jsonl.html' "$assay" report "$h"
expect 0 '"valid"' "$assay" report "$scratch/good.jsonl" --output "$scratch/page.html" --json
expect 3 'output' "$assay" report "$h" --output /proc/nothing/page.html
expect 3 'nothing.jsonl' "$assay" explain "$scratch/nothing.jsonl"
expect 64 'expected exactly one history' "$assay" explain
expect 0 'are enough' "$assay" shrink "$h" --output "$scratch/shrunk.jsonl"
expect 1 '' "$assay" check "$scratch/shrunk.jsonl"
expect 2 'no violation was found' "$assay" shrink "$scratch/good.jsonl" --output "$scratch/shrunk.jsonl"
expect 64 'no history or run given' "$assay" shrink

# A master that exits at startup is a harness failure, and the message includes the end of its log.
printf '#!/bin/sh\necho "cannot open /data: no such thing" >&2\nexit 3\n' >"$scratch/broken"
chmod +x "$scratch/broken"
expect 3 'cannot open /data: no such thing' "$assay" run --provider host --nemesis kill --master "$scratch/broken" --time 2s --store "$store"
expect_nothing_left "after a master that cannot start"
finish
