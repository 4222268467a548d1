#!/usr/bin/env bash
# Tests the reports and exit codes of ci/nightly, with a stub for assay that returns a chosen verdict for each job.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
scratch=$(mktemp -d /tmp/assay-nightly-XXXXXX)
trap 'rm -rf "$scratch"' EXIT
failures=0
fail() { printf 'FAIL: %s\n' "$*" >&2; failures=$((failures + 1)); }

# $scratch/wanted holds lines "PATTERN VERDICT": the stub uses the first line that matches COMMAND/WORKLOAD/NEMESIS/BUG.
mkdir "$scratch/bin" "$scratch/legs"
cat >"$scratch/bin/assay" <<'STUB'
#!/usr/bin/env bash
here=${0%/bin/assay}
command=$1; shift
declare -A flag=()
while [ $# -gt 0 ]; do
  case $1 in --json) shift ;; --*) flag[${1#--}]=$2; shift 2 ;; *) run=$1; shift ;; esac
done
if [ "$command" = pack ]; then
  echo packed >"${flag[output]}"
  exit
fi
verdict=valid
while read -r pattern wanted; do
  [[ "$command/${flag[workload]:-}/${flag[nemesis]:-}/${flag[bug]:-}" != $pattern ]] || { verdict=$wanted; break; }
done <"$here/wanted"
trap 'verdict=valid; echo "$command got SIGTERM" >>"$here/calls"' TERM
echo "$command ${flag[workload]:-} $verdict" >>"$here/calls"
case $verdict in
slow)
  for ((i = 0; i < 600; i++)); do [ $verdict = slow ] || break; sleep 0.1; done
  ;;
dead) echo "no disk <here> & \"there\"" >&2; exit 3 ;;
esac
case $command in
bugs)
  [ $verdict = missed ] && found=false || found=true
  printf '{"bug":"one","found":true}\n{"bug":"other-one","found":%s}\n' $found
  [ $found = true ]
  exit $?
  ;;
sim)
  [ $verdict = valid ] || printf '{"seed":7,"text":"history at 3 s","command":"assay sim --seed 7 --trace"}\n'
  printf '{"verdict":"%s","corpus":{"plans":12,"replayed":9,"kept":3},"seeds":9,"failed":1,"unknown":0,"simulated_seconds":4.5,"operations":77,"faults":{"crash":2,"clog":3}}\n' $verdict
  ;;
run)
  run=${flag[store]}/x/$$
  mkdir -p "$run" && run=$(readlink -f "$run")
  echo 'not json at first'
  if [ -n "${flag[for]:-}" ]; then
    touch "$run/test.json"
    echo '{"verdict":"valid","sentence":"No new finding.","episodes":{},"findings":[],"faults":[{"count":4}]}'
    exit 0
  fi
  jq -cn --arg verdict $verdict --arg run "$run" '{verdict: (if $verdict == "failed" then null else $verdict end), run: $run, operations: 1234,
    faults: {a: {installed: 2}, b: {installed: 3}}, sentence: "It says: <\($verdict)> & \"so\" | \u0001\ufffe\u202e on.",
    error: (if $verdict == "failed" then "a master ended\nwith a long message" else null end)}'
  ;;
esac
case $verdict in valid) exit 0 ;; invalid) exit 1 ;; unknown | vacuous) exit 2 ;; *) exit 3 ;; esac
STUB
chmod +x "$scratch/bin/assay"
export ASSAY_BIN=$scratch/bin ASSAY_BUGS_BIN=$scratch/bin ASSAY_LEGS=$scratch/legs ASSAY_MACHINE=$scratch

# nightly EXPECTED-CODE VERDICTS [FLAGS…]: runs ci/nightly with these verdicts, and checks its exit code and its XML.
nightly() {
  local code=$1 status
  printf '%s\n' "$2" >"$scratch/wanted"
  shift 2
  rm -rf "$scratch/out"
  ci/nightly --minutes 13 --seed 42 --output "$scratch/out" "$@" >"$scratch/text" 2>&1
  status=$?
  [ $status -eq "$code" ] || fail "exit code $status instead of $code with '$(cat "$scratch/wanted")': $(cat "$scratch/text")"
  xmllint --noout "$scratch/out/junit.xml" || fail "junit.xml is not well-formed: $(cat "$scratch/out/junit.xml")"
}
verdict() { jq -r --arg cell "$1" 'select(.cell | startswith($cell)) | .verdict' "$scratch/out/results.jsonl" | sort -u; }
expect_verdict() { [ "$(verdict "$1")" = "$2" ] || fail "$1 is '$(verdict "$1")', not $2"; }
contains() { grep -qF -- "$2" "$scratch/out/$1" || fail "$1 does not contain '$2': $(cat "$scratch/out/$1")"; }
tests() { xmllint --xpath "string(/testsuites/@$1)" "$scratch/out/junit.xml"; }

# When all jobs pass, no run directory is kept. Jobs whose script is missing are skipped.
nightly 0 ''
expect_verdict run/ valid
expect_verdict canary/ found
expect_verdict simulator/ valid
expect_verdict guided/ valid
contains summary.md '3 plans were added to the corpus'
expect_verdict table/ skipped
expect_verdict gallery/ skipped
expect_verdict tests/ skipped
[ "$(jq -r 'select(.cell | startswith("run/")) | .cell | split("/")[2]' "$scratch/out/results.jsonl" | head -n 9 | sort -u | wc -l)" -eq 9 ] ||
  fail "the first nine runs do not cover every fault mix"
[ -z "$(find "$scratch/out/store" -mindepth 2)" ] || fail "valid runs are kept"
[ -z "$(ls "$scratch/out/packs")" ] || fail "valid runs are packed"
contains summary.md '| run/mixed/standard/42001 | valid | 1234 | 5 |'
contains summary.md "$scratch/legs/faults is missing"
contains summary.md 'Jobs not started: 2.'
[ "$(tests failures)/$(tests errors)/$(tests skipped)" = 0/0/13 ] || fail "junit counts $(tests failures)/$(tests errors)/$(tests skipped)"
[ "$(tests tests)" = "$(wc -l <"$scratch/out/results.jsonl")" ] || fail "junit.xml reports $(tests tests) tests"

# Each verdict has its exit code, and the worst verdict decides.
nightly 1 'run/names/* invalid' --only 'run/*/4200[34]'
expect_verdict run/names/ invalid
contains summary.md '**invalid**'
contains summary.md '### run/names/journal/42003: invalid'
contains summary.md "    $scratch/bin/assay run --nodes 3 --time"
contains junit.xml 'message="It says: &lt;invalid&gt; &amp; &quot;so&quot; | ??? on."'
contains summary.md 'It says: \<invalid> \& "so" \| ??? on.'
[ "$(find "$scratch/out/packs" -name '*run-names-journal-42003.tar.gz' | wc -l)" -eq 1 ] || fail "no pack: $(ls "$scratch/out/packs")"
contains junit.xml 'run-names-journal-42003.tar.gz'
nightly 2 'run/moves/* vacuous' --only 'run/*/4200[34]'
nightly 2 'run/moves/* unknown' --only 'run/*/4200[34]'
nightly 3 'run/moves/* failed' --only 'run/*/4200[34]'
contains junit.xml '<error type="failed" message="a master ended&#10;with a long message">'
nightly 3 'run/moves/* dead' --only 'run/*/4200[34]'
contains summary.md 'no result, exit code 3: no disk \<here> \& "there"'
nightly 3 $'run/moves/* failed\nrun/names/* vacuous' --only 'run/*/4200[34]'
nightly 1 $'run/moves/* failed\nrun/names/* invalid\nrun/blocks/* vacuous' --only 'run/*/4200[345]'
nightly 3 'bugs/*/early-ack missed' --only 'canary/*'
expect_verdict canary/early-ack missed
expect_verdict canary/local-reads found
contains summary.md 'planted bugs were not found: other-one'
nightly 3 'bugs/*/early-ack dead' --only 'canary/*'
expect_verdict canary/early-ack failed
nightly 1 'sim/* invalid' --only 'simulator/*'
contains summary.md '    assay sim --seed 7 --trace'

# The exit code of a script determines the verdict of its job.
printf '#!/bin/sh\necho "27 faults took effect"\n' >"$scratch/legs/faults" && chmod +x "$scratch/legs/faults"
nightly 0 '' --only 'table/*'
expect_verdict table/ valid
printf '#!/bin/sh\necho "no kernel to boot"\nexit 77\n' >"$scratch/legs/faults"
nightly 2 '' --only 'table/*'
expect_verdict table/ skipped
printf '#!/bin/sh\necho "delay was not there"\nexit 1\n' >"$scratch/legs/faults"
nightly 3 '' --only 'table/*'
contains summary.md 'exit code 1: delay was not there'
for code in 0:0:found 1:3:missed 3:3:failed 77:2:skipped; do
  IFS=: read -r script_code nightly_code word <<<"$code"
  printf '#!/bin/sh\necho "ran $*"\necho "reason" >&2\nexit %s\n' "$script_code" >"$scratch/legs/gallery" && chmod +x "$scratch/legs/gallery"
  nightly "$nightly_code" '' --only 'gallery/*'
  expect_verdict gallery/ "$word"
done
printf '#!/bin/sh\necho fine\n' >"$scratch/legs/faults-vm" && chmod +x "$scratch/legs/faults-vm"
nightly 2 '' --minutes 30 --only vm/faults
contains summary.md 'the virtual machine image is missing: run ci/setup vm'
: >"$scratch/box.img"
nightly 0 '' --minutes 30 --only vm/faults
expect_verdict vm/faults valid

# The tests run with all tiers. A failure fails the nightly run, and a skip is noted in the summary.
printf '#!/bin/sh\n[ "$*" = --all ] && printf "Skipped; to enable: get a disk\\n  no disk: a\\n\\n2 passed\\n"\n' >"$scratch/legs/test"
printf '#!/bin/sh\necho "checked $1"\n[ "$1" != tsan ]\n' >"$scratch/legs/check"
chmod +x "$scratch"/legs/{test,check}
nightly 3 '' --minutes 1 --only 'tests/*'
expect_verdict tests/all valid
expect_verdict tests/asan valid
expect_verdict tests/tsan failed
contains summary.md 'to enable: get a disk no disk: a'

# With a list, a skip passes only if both its name and its reason are listed.
allowing() { # CODE JOB LINE…
  printf '%s\n' '# a comment' '' "${@:3}" >"$scratch/allowed"
  nightly "$1" '' --only "$2" --only tests/asan --allowed-skips "$scratch/allowed"
}
printf '#!/bin/sh\nprintf "Skipped; to enable: buy one\\n  no disk: sda: a, part of b\\n\\n2 passed\\n"\n' >"$scratch/legs/test"
allowing 0 tests/all '[ab] no disk  # a comment'
allowing 3 tests/all 'a no disk' 'b no network'
contains results.jsonl 'not in --allowed-skips: b (no disk: sda)"'
printf '#!/bin/sh\necho "docs: 1 commands run, 0 failed, 3 skipped (needs etcd: 1; slow: 2)"\n' >"$scratch/legs/test"
allowing 0 tests/all 'tests/all slow' 'tests/* needs etcd'
allowing 3 tests/all 'tests/all slow'
printf '#!/bin/sh\necho "skipped: no FUSE (to enable: get it)"\n' >"$scratch/legs/faults" && chmod +x "$scratch/legs/faults"
allowing 3 table/faults
allowing 0 table/faults 'table/faults no FUSE'
rm "$scratch"/legs/{test,faults}
allowing 0 tests/all 'tests/all is missing'
allowing 3 tests/all
expect_verdict tests/all failed
planned() { ci/nightly --output "$scratch/planned" "$@" >"$scratch/planned.log" 2>&1; printf %s, $?; }
codes=$(planned --plan --only tests/all --only tests/asan; planned --task 1; planned --task 2; planned --gather
  planned --gather --allowed-skips ci/allowed-skips.txt; planned --gather --allowed-skips <(echo tests/all))
[ "$codes" = 0,0,0,0,3,64, ] || fail "the steps of a plan with a skipped job exited with $codes"

# The defect of every patch must be found. A few mutants of a sample may survive, and the summary lists them.
mutate() { # EXIT-CODE OUTPUT
  printf '%s\n' "$2" >"$scratch/mutate.out"
  printf '#!/bin/sh\ncat "%s"\necho "no compiler" >&2\nexit %s\n' "$scratch/mutate.out" "$1" >"$scratch/legs/mutate" && chmod +x "$scratch/legs/mutate"
}
mutate 0 '{"patches":2,"caught":2,"seeds":"1..4000"}'
nightly 0 '' --only 'defects/*'
expect_verdict defects/ found
mutate 1 $'{"name":"lost-sync","outcome":"survived"}\n{"patches":2,"caught":1,"seeds":"1..4000"}'
nightly 3 '' --only 'defects/*'
contains summary.md '1 of 2 defects were found in seeds 1..4000; lost-sync: survived'
mutate 1 $'{"name":"m1","file":"wal.c","line":7,"change":"< to <=","outcome":"survived"}\n{"mutants":32,"equivalent":2,"caught":25,"missing":0}'
nightly 0 '' --only 'mutants/*'
contains summary.md '- survived: `wal.c:7: < to <= (m1)`'
mutate 1 '{"mutants":30,"equivalent":0,"caught":24,"missing":0}'
nightly 3 '' --only 'mutants/*'
expect_verdict mutants/ missed
mutate 3 ''
nightly 3 '' --only 'mutants/*'
contains summary.md 'exit code 3: no compiler'
rm "$scratch/legs/mutate"

# --only and --list; wrong usage.
nightly 0 '' --only 'run/*/storage/*' --only canary/simulator
[ "$(cut -d'"' -f4 "$scratch/out/results.jsonl" | cut -d/ -f1,3 | sort -u | tr '\n' ' ')" = "canary run/storage " ] || fail "--only ran $(cat "$scratch/out/results.jsonl")"
first=$(ci/nightly --list --seed 7) second=$(ci/nightly --list --seed 7) other=$(ci/nightly --list --seed 8)
[ "$first" = "$second" ] || fail "the same seed gives other jobs"
[ "$first" != "$other" ] || fail "another seed gives the same jobs"
drawn=$(PYTHONPATH=ci/lib /usr/bin/python3 -Bc 'from nightly_run import jobs
for seed in range(1, 41): print(jobs.gallery(seed))' | sort -u | wc -l)
[ "$drawn" -eq "$(ci/tools/gallery --list | wc -l)" ] || fail "forty seeds select $drawn rows of the gallery"
pairs=$(ci/nightly --list --minutes 480 | sed -nE 's#^run/([^/]*/(standard|brutal|journal|network|storage|process|time|members|swarm))/.*#\1#p' | sort -u | wc -l)
[ "$pairs" -eq 54 ] || fail "a long nightly run covers $pairs pairs of workload and mix"
for wrong in "--minutes 0" "--minutes x" "--only nothing" "--what" "--seed" "--seeds 5..4" "--seeds 7" "--mutants some" "--parts 2" \
  "--tries 2" "--plan" "--plan --slurm" "--task 1 --output $scratch/none" "--slurm --sbatch -p" "--slurm --sbatch --array=1-2"; do
  # shellcheck disable=SC2086 # word splitting is intended
  ci/nightly $wrong >"$scratch/text" 2>&1
  [ $? -eq 64 ] || fail "ci/nightly $wrong: $(cat "$scratch/text")"
done

# After a signal, the current job shuts down cleanly, no other job starts, and all reports are written.
for signal in TERM INT; do
  printf 'run/register/* slow\n' >"$scratch/wanted"
  rm -rf "$scratch/out" "$scratch/calls"
  env --default-signal=INT ci/nightly --minutes 15 --seed 42 --output "$scratch/out" >"$scratch/text" 2>&1 &
  pid=$!
  for _ in $(seq 300); do grep -qs 'register slow' "$scratch/calls" && break; sleep 0.1; done
  kill -$signal $pid
  wait $pid
  status=$?
  [ $status -eq 2 ] || fail "interrupted by $signal it exited with $status: $(cat "$scratch/text")"
  [ "$(jq -r .cell "$scratch/out/results.jsonl" | tr '\n' ' ')" = "run/mixed/standard/42001 run/register/brutal/42002 " ] ||
    fail "after $signal: $(cat "$scratch/out/results.jsonl")"
  expect_verdict run/register valid
  contains summary.md 'The run was interrupted'
  xmllint --noout "$scratch/out/junit.xml" || fail "junit.xml after $signal"
done

# If ci/nightly is killed, its current job receives SIGTERM.
printf 'run/mixed/* slow\n' >"$scratch/wanted"
rm -rf "$scratch/out" "$scratch/calls"
ci/nightly --minutes 13 --seed 42 --output "$scratch/out" >"$scratch/text" 2>&1 &
pid=$!
for _ in $(seq 300); do grep -qs 'mixed slow' "$scratch/calls" && break; sleep 0.1; done
kill -KILL $pid
wait $pid 2>/dev/null
for _ in $(seq 100); do grep -qs 'run got SIGTERM' "$scratch/calls" && break; sleep 0.1; done
grep -qs 'run got SIGTERM' "$scratch/calls" || fail "the job kept running after ci/nightly was killed"

[ $failures -eq 0 ] && echo ok
exit $((failures > 0))
