#!/usr/bin/env bash
# Tests the escaping of untrusted text. A name with terminal escapes, newlines and quotes is passed to every command that prints
# names. Each command must show the name, with no control character left in the output.
source "$(dirname "$0")/lib.sh"
export LC_ALL=C.UTF-8
# The name has escape sequences (clear the screen, set the title, set a colour), bidirectional marks, line breaks, quotes and
# markup.
nasty=$'odd\e[2J\e]0;t\a\u009b31m\u202e\u2066\u2028\x7f\nforged\r"'"'<b>&"
acting='[\x00-\x09\x0b-\x1f\x7f-\x9f\x{61c}\x{200e}\x{200f}\x{2028}-\x{202e}\x{2066}-\x{2069}]'

# shows CODE COMMAND…: checks that the command exits with CODE and prints the name with its control characters escaped.
shows() {
  local code=$1 output status
  shift
  output=$("$@" 2>&1 </dev/null)
  status=$?
  [ $status -eq "$code" ] || fail "$(printf '%q ' "$@") exited with $status, not $code: $(printf %q "$output")"
  grep -q 'odd' <<<"$output" || fail "$(printf '%q ' "$@") does not show the name: $(printf %q "$output")"
  ! grep -qaP "$acting|^forged" <<<"$output" || fail "$(printf '%q ' "$@") prints a control character: $(printf %q "$output")"
}

mkdir -p "$scratch/$nasty" "$store/test/20260101T000000Z"
cd "$scratch" || exit 1
json=$(jq -n --arg text "$nasty" '$text')
# Write histories for several models, because each model words its explanations differently.
made() { printf '{"index":%s,"time":%s,"process":%s,"type":"invoke","f":"mkdir","op":%s,"value":{"path":%s}}\n{"index":%s,"time":%s,"process":%s,"type":"ok","f":"mkdir","op":%s,"value":{"creator":%s}}\n' \
  "$1" "$1" "$2" "$3" "$4" $(($1 + 1)) $(($1 + 1)) "$2" "$3" "$3"; }
path=$(jq -n --arg text "/$nasty" '$text')
{ made 0 1 4294967297 "$path" && made 2 2 8589934593 "$path"; } >fs.jsonl
call() { jq -nc --arg f "$1" --argjson value "$2" --argjson answer "$3" \
  '{process: 0, type: "invoke", f: $f, value: $value}, {process: 0, type: "ok", f: $f, value: $answer}'; }
{ call write 1 1 && call read null "$json"; } >register.jsonl
call read null "$json" >initial.jsonl
{ call add "$json" "$json" && call read null '[]'; } >set.jsonl
{ call enqueue "$json" "$json" && call dequeue null "$json" && call dequeue null "$json"; } >queue.jsonl
call "$nasty" 1 1 >function.jsonl
for history in fs register initial set queue; do
  cp $history.jsonl "$nasty/$history"
  shows 1 "$assay" check $history.jsonl "$nasty/$history"
  shows 1 "$assay" explain $history.jsonl
  shows 1 "$assay" explain "$nasty/$history"
  # JSON output has the exact name.
  [ "$("$assay" check "$nasty/$history" --json | jq -r .file)" = "$nasty/$history" ] || fail "check --json changed the name"
  expect 0 '' "$assay" report $history.jsonl
  ! grep -q '<b>&' $history.jsonl.html || fail "$history: a name became markup"
  ! tr -d '\t' <$history.jsonl.html | grep -qaP "$acting" || fail "$history: the page has control characters"
done
# JSON output is valid UTF-8 even if a file name is not.
cp fs.jsonl $'odd\xff.jsonl'
[ "$("$assay" check --json $'odd\xff.jsonl' | jq -r .file)" = 'odd\xff.jsonl' ] || fail 'check --json of a name that is not UTF-8'
[ "$("$assay" report --json $'odd\xff.jsonl' | jq -r .report)" = 'odd\xff.jsonl.html' ] || fail 'report --json of a name that is not UTF-8'
# A suggested flag is quoted so that it can be pasted into a shell.
flag=$("$assay" explain initial.jsonl | grep -o -- '--initial .*')
words=()
eval "words=($flag)" && expect 0 'no violation was found' "$assay" explain initial.jsonl "${words[@]}"
shows 3 "$assay" check function.jsonl

# Error messages escape file names, flags and arguments.
for command in check explain report export shrink pack; do shows 3 "$assay" $command "$nasty/none"; done
shows 64 "$assay" replay "$nasty/none"
shows 64 "$assay" "$nasty"
shows 64 "$assay" fs "$nasty"
shows 64 "$assay" check "--$nasty"
shows 64 "$assay" run --time "$nasty"
shows 64 "$assay" run --name "$nasty"
shows 64 "$assay" run --nemesis "$nasty"
shows 64 "$assay" run --workload "$nasty"
shows 64 "$assay" sim --faults "$nasty"
shows 64 "$assay" check fs.jsonl --engine "$nasty"
shows 64 "$assay" check set.jsonl --initial "[$nasty"
shows 3 "$assay" list --store "$nasty/none"
shows 3 "$assay" fs ls --store "$nasty"
shows 3 "$assay" cluster status --store "$nasty"
shows 3 "$ASSAY_BIN/assay-verify" "$nasty/none" "$nasty/none"
shows 64 "$ASSAY_BIN/assay-master" --id "$nasty"

# The files of a run from another user are untrusted too.
run=$store/test/20260101T000000Z
nasty=${nasty//$'\n'/} # A verdict sentence may contain newlines, for example in a log excerpt.
jq -n --arg text "$nasty" '{name: $text, seed: 1, command: $text}' >"$run/test.json"
jq -n --arg text "$nasty" '{verdict: $text, violation: $text, sentence: $text, operations: 1}' >"$run/result.json"
made 0 1 4294967297 '"/a"' >"$run/history.jsonl"
shows 0 "$assay" list --store "$store"
shows 3 "$assay" check "$run"
shows 0 "$assay" prune --dry-run --keep 0 --store "$store"
shows 0 "$assay" pack "$run" --output "$scratch/$nasty.tar.gz"
shows 0 tar xOf "$scratch/$nasty.tar.gz" --wildcards '*README'
finish
