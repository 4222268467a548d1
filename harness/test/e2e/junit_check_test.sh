#!/usr/bin/env bash
# `assay check --junit`, and the rules for the report file that all commands share.
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/junit_lib.sh"
cd "$scratch" || exit 1

register_history() { # WRITTEN READ
  printf '{"process":0,"type":"%s","f":"write","value":%s}\n' invoke "$1" ok "$1"
  printf '{"process":0,"type":"%s","f":"read","value":%s}\n' invoke null ok "$2"
}
register_history 1 1 >valid.jsonl
register_history 1 '"]]><&\u0001\uffff"' >invalid.jsonl
register_history 1 1 | head -n 1 >vacuous.jsonl
printf '{"type":\xff\x01]]>\n' >broken.jsonl
check=("$assay" check --model register --junit "$report")

expect 0 'valid' "${check[@]}" valid.jsonl
expect_cases 1 0 0 0
expect 2 'vacuous' "${check[@]}" vacuous.jsonl
expect_cases 1 1 0 0
expect_xpath //failure/@type '^vacuous$'

"${check[@]}" valid.jsonl broken.jsonl >out 2>err
[ $? -eq 3 ] || fail "a valid and a broken history: $(cat err)"

# Each history is one case, and the violation outranks the errors. --json is not affected.
"${check[@]}" --json valid.jsonl invalid.jsonl broken.jsonl missing.jsonl >out 2>err
[ $? -eq 1 ] || fail "four histories: $(cat err)"
[ "$(jq -sc 'map(.verdict)' out)" = '["valid","invalid",null,null]' ] || fail "--json printed $(cat out)"
expect_cases 4 1 2 0
expect_xpath '//testcase[@name="invalid.jsonl"]/failure[@type="invalid"]/@message' '^invalid: [a-z ]+; 2 operations.*: read .*returned'
expect_xpath //failure 'read.*]]><&'
expect_xpath '//testcase[@name="missing.jsonl"]/error/@message' 'no such file'

# A warning of the reader is in the report.
{ cat valid.jsonl; printf '{"process":0,"ty'; } >cut.jsonl
"${check[@]}" cut.jsonl >out 2>err || fail "a cut last line: $(cat err)"
expect_cases 1 0 0 0
[ -s err ] && [ "assay check: $(xpath //system-err)" = "$(cat err)" ] || fail "the report lacks the warning: $(cat err)"
expect 2 'vacuous: 1 operation,' "${check[@]}" vacuous.jsonl

# A valid history of a run that is not valid exits with 0, but the report fails.
mkdir run
cp valid.jsonl run/history.jsonl
echo '{"verdict":"valid","sentence":"Linearizable."}' >run/result.json
expect 0 'valid' "${check[@]}" run/history.jsonl
expect_cases 1 0 0 0
echo '{"verdict":"vacuous","sentence":"Vacuous: too few."}' >run/result.json
expect 0 '^But the run itself is vacuous: too few' "${check[@]}" run/history.jsonl
expect_cases 2 1 0 0
echo '{"verdict":"invalid","sentence":"The replicas diverged."}' >run/result.json
expect 0 '"verdict":"valid"' "${check[@]}" --json run/history.jsonl
expect_xpath '//testcase[@name="run/result.json"]/failure[@type="invalid"]/@message' 'replicas diverged'
echo '{"verdict":null,"error":"a client ended"}' >run/result.json
expect 0 '^But the run itself failed: a client ended' "${check[@]}" run/history.jsonl
expect_cases 2 0 1 0

# A file name stays text, and the reproduce command works with it.
name=$'-<a href="x">&\'\e[31m\xff\n]]>.jsonl'
cp -- invalid.jsonl "$name"
expect 1 'invalid' "${check[@]}" -- "$name"
[ "$(xpath //testcase/@name)" = $'-<a href="x">&\'\\x1b[31m\\xff\n]]>.jsonl' ] || fail "the name became $(xpath //testcase/@name)"
again=$(xpath //failure | sed -n 's/^again  *//p')
[[ $again == *'--model register'* && $again != *--junit* ]] || fail "the reproduce command is $again"
expect 1 'invalid: [a-z ]+; 2 operations' bash -c "$again"

# Every failure replaces an earlier report. --help does not.
for flags in '--engine none' '--threads 0' '--format none' '--frobnicate'; do
  write_passing_report
  # shellcheck disable=SC2086 # The flags are several words.
  expect 64 '' "$assay" check $flags valid.jsonl "--junit=$report"
  expect_cases 1 0 1 0
done
expect 3 'missing/certificate' "${check[@]}" valid.jsonl --certificate missing/certificate
expect_cases 2 0 1 0
write_passing_report
expect 0 '--junit FILE' "${check[@]}" --help
expect_xpath //testcase/@name earlier
ln -s "$report" link.xml
expect 1 'invalid' "${check[@]}" --junit link.xml invalid.jsonl
expect_cases 1 1 0 0

# A command that is killed leaves the results so far and an error.
mkfifo pipe
rm -f out
"${check[@]}" valid.jsonl pipe >out 2>&1 &
pid=$!
await_text out 'valid.jsonl: valid' $pid
kill -KILL $pid
wait $pid 2>/dev/null
expect_cases 2 0 1 0
expect_xpath '//testcase[error]/@name' '^unfinished$'

# A report that cannot be completed is a harness failure.
"${check[@]}" valid.jsonl pipe >late 2>&1 &
pid=$!
await_text late 'valid.jsonl: valid' $pid
rm -r "${report%/*}"
timeout 60 cp valid.jsonl pipe
wait $pid
[ $? -eq 3 ] && grep -q 'JUnit report is incomplete' late || fail "a lost report was not reported: $(cat late)"

# An unusable FILE is refused before any history is checked, and no input is replaced.
refused() { # TEXT FILE ARGUMENT...
  "$assay" check --model register --junit "${@:2}" >out 2>err
  [ $? -eq 64 ] && grep -qE -- "$1" err && [ ! -s out ] || fail "--junit ${*:2} was not refused with /$1/: $(cat out err)"
}
cp valid.jsonl history.xml
touch compressed.jsonl.zst
for file in '' - --json . new/ /dev/null pipe; do
  refused 'regular file' "$file" valid.jsonl
done
refused 'cannot create directory' valid.jsonl/junit.xml valid.jsonl
refused 'cannot be written' /proc/junit.xml valid.jsonl
refused 'not XML' valid.jsonl invalid.jsonl
refused 'not XML' valid.jsonl
refused 'not XML' compressed.jsonl valid.jsonl
refused 'also uses' history.xml ./history.xml
refused 'also uses' history.xml - <history.xml
refused 'also uses' new.xml --certificate ./new.xml valid.jsonl
refused 'also uses' out valid.jsonl
register_history 1 1 | cmp -s - valid.jsonl && cmp -s valid.jsonl history.xml || fail "a history was replaced"
[ ! -e new.xml ] || fail "a refused report was left behind"
finish
