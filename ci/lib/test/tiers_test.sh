#!/usr/bin/env bash
# ci/test on a small project that uses ci/testing.cmake: which tests each tier runs, that nothing is retried, and how skips are
# reported. Then the real project: every test has exactly one tier, and ci/tiers.txt names no test that does not exist.
set -uo pipefail
root=$(realpath "$(dirname "$0")/../../..")
scratch=$(mktemp -d /tmp/assay-tiers-XXXXXX)
trap 'rm -rf "$scratch"' EXIT
failures=0
fail() { printf 'FAIL: %s\n' "$*" >&2; failures=1; }

mkdir -p "$scratch/ci/lib"
cp "$root"/CMakePresets.json "$scratch"
cp "$root"/ci/{test,build,testing.cmake} "$scratch/ci"
cp "$root"/ci/lib/{script.sh,results.py} "$scratch/ci/lib"
ln -s /bin/true "$scratch/ci/setup"
printf '%s\n' 'b full 0.5' 'c nightly alone # a comment' >"$scratch/ci/tiers.txt"
cat >"$scratch/CMakeLists.txt" <<'CMAKE'
cmake_minimum_required(VERSION 4.4)
project(tiers NONE)
set(ASSAY_HAS_MASTER TRUE)
set(CRITERION_LIBRARY unused)
include(ci/testing.cmake)
foreach(name a b c)
  assay_script_test(${name} COMMAND sh -c "printf ${name} >>../../ran && . ../../${name}.sh")
endforeach()
CMAKE
sed -i /test-late-failures\ OBJECT/d "$scratch/ci/testing.cmake" # The project has no C files.

# check CODE RAN BODY-OF-TEST-A ARGUMENT…: ci/test exits with CODE after it has run the tests RAN, once each.
check() {
  local code=$1 expected=$2 status ran
  : >"$scratch/ran"
  printf '%s\n' "$3" >"$scratch/a.sh"
  shift 3
  "$scratch/ci/test" "$@" >"$scratch/output" 2>&1
  status=$?
  ran=$(fold -w1 "$scratch/ran" | sort | tr -d '\n')
  [[ $status -eq $code && $ran == "$expected" ]] ||
    fail "ci/test $* with '$(cat "$scratch/a.sh")' ran '$ran' and exited with $status: $(sed 's/^/  /' "$scratch/output")"
}
prints() { grep -qxF -- "$1" "$scratch/output" || fail "the line '$1' is missing: $(sed 's/^/  /' "$scratch/output")"; }
touch "$scratch"/{b,c}.sh

check 0 a true
prints '1 passed, 0 failed, 0 skipped'
check 0 ab true --full --no-skips
check 0 abc true --all
check 0 b true --tier full
check 64 '' true --tier slow
check 0 c true --only '^c$'
check 64 '' true --only nothing
check 64 '' true --full --all
check 1 ab 'exit 1' --full
prints '1 passed, 1 failed, 0 skipped'

skip='echo "skipped: no <disk> (here) (to enable: buy one)"'
check 0 a "$skip; exit 77"
prints 'Skipped; to enable: buy one'
prints '  no <disk> (here): a'
prints '0 passed, 0 failed, 1 skipped'
check 1 a "$skip; exit 77" --no-skips
check 0 a "seq 100000; printf '\\377\\033\\n'; $skip"
prints '  no <disk> (here): part of a'
check 1 a "$skip" --no-skips
check 1 a 'exit 77'
check 1 a 'echo "skipped: no reason to tell how"'
check 1 a "$skip; exit 1"

# A test is repeated unless it has passed as a whole.
results=$scratch/build/release/junit.xml
check 0 ab "$skip" --full --except-passed "$results"
check 0 a "$skip; exit 77" --full --except-passed "$results"
check 0 ab true --full --except-passed "$results"
check 0 c true --all --except-passed "$results"
check 64 '' true --except-passed "$scratch/missing.xml"

# Tests overlap only if their processors fit. Each of these two passes only if it is alone, or only if it meets the other.
alone='mkdir busy && sleep 0.3 && rmdir busy'
meet() { echo "touch $1; timeout 60 sh -c 'until [ -e $2 ]; do sleep 0.05; done'"; }
meet b a >"$scratch/b.sh"
CTEST_PARALLEL_LEVEL=2 check 0 ab "$(meet a b)" --full
echo "$alone" >"$scratch/b.sh"
for processors in 0.6 4.0; do
  printf '%s\n' "b full $processors" 'c nightly alone' >"$scratch/ci/tiers.txt"
  CTEST_PARALLEL_LEVEL=2 check 0 ab "$alone" --full
done
CTEST_PARALLEL_LEVEL=many check 64 '' true
echo 'b full' >"$scratch/ci/tiers.txt"
check 3 '' true

tests=$(ctest --test-dir "${ASSAY_BIN:?}/.." --show-only=json-v1)
wrong=$(jq -r '.tests[] | select([.properties[] | select(.name == "LABELS") | .value[] | select(IN("quick", "full", "nightly"))]
  | length != 1) | .name' <<<"$tests")
[ -z "$wrong" ] || fail "these tests do not have exactly one tier; declare them with assay_script_test(): $wrong"
listed=$(awk '/^[^#]/ { print $1 }' "$root/ci/tiers.txt" | sort)
[ -z "$(uniq -d <<<"$listed")" ] || fail "ci/tiers.txt lists twice: $(uniq -d <<<"$listed")"
# Only the release build with the reference master has all tests.
if [[ $(realpath "$ASSAY_BIN") == */release/bin && -x $ASSAY_BIN/assay-master ]]; then
  unknown=$(comm -23 <(echo "$listed") <(jq -r '.tests[].name' <<<"$tests" | sort))
  [ -z "$unknown" ] || fail "ci/tiers.txt lists tests that do not exist: $unknown"
fi

[ $failures -eq 0 ] && echo ok
exit $failures
