#!/usr/bin/env bash
# Runs actionlint on the workflows, on the steps of action.yml, and on the workflows that the documentation prints.
#   workflows_test.sh
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
root=$PWD
PATH=$root/build/tools/bin:$PATH
command -v actionlint >/dev/null || { echo "skipped: actionlint is not installed (to enable: ci/install-actionlint)"; exit 77; }
command -v shellcheck >/dev/null || echo "skipped: the scripts in the workflows are not checked without shellcheck (to enable: ci/setup workflows)"
scratch=$(mktemp -d "${TMPDIR:-/tmp}/assay-workflows-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
failures=0
fail() { printf 'FAIL: %s\n' "$*" >&2; failures=$((failures + 1)); }

# actionlint checks the inputs and outputs of a local action only inside a repository.
workflows=$scratch/.github/workflows
mkdir -p "$workflows" "$scratch/.git"
cp action.yml "$scratch"
cp .github/workflows/* "$workflows"

# A YAML example is a workflow if it has the key `jobs`. Its reference to the published action becomes the local one.
awk -v directory="$workflows" '
  /^```ya?ml$/ { inside = 1; text = ""; line = FNR; next }
  inside && /^```$/ {
    inside = 0
    page = FILENAME; gsub("/", "-", page)
    if (text ~ /(^|\n)jobs:/) printf "%s", text >(directory "/" page "-line-" line ".yml")
  }
  inside { sub(/uses: OWNER\/assay@[^ ]*/, "uses: ./"); text = text $0 "\n" }' README.md docs/*/*.md
compgen -G "$workflows/docs-how-to-ci.md-*" >/dev/null || fail "found no workflow in docs/how-to/ci.md"

# actionlint does not check the steps of an action. This rewrites action.yml as a reusable workflow, line by line.
awk '
  /^(#|name:|description:)/ { next }
  /^inputs:/ { section = "inputs"; print "on:\n  workflow_call:\n    inputs:"; next }
  /^outputs:/ { section = "outputs"; print "jobs:\n  action:\n    runs-on: ubuntu-24.04\n    outputs:"; next }
  /^runs:/ { section = "runs"; next }
  section == "inputs" { print "    " $0; if (/^  [a-z]/) print "        type: string" }
  section == "outputs" && /^  [a-z]/ { name = $1 }
  section == "outputs" && sub(/^    value:/, "") { print "      " name $0 }
  section == "runs" && !/^  using:/ { print "  " $0 }' action.yml >"$workflows/steps-of-action.yml"

cd "$scratch" || exit 1
actionlint -no-color || fail "actionlint found the problems above"

# Both conversions must expose mistakes.
expect_problem() { # FILE SED-SCRIPT MESSAGE
  sed "$2" "$1" >"$workflows/broken.yml"
  [[ $(actionlint -no-color "$workflows/broken.yml") == *"$3"* ]] || fail "actionlint accepts ${1##*/} after '$2'"
}
expect_problem "$workflows/steps-of-action.yml" 's/inputs\.seeds/inputs.seed/' 'property "seed" is not defined'
expect_problem "$(grep -l ' for:' "$workflows"/docs-how-to-ci.md-* | head -n 1)" 's/ for:/ four:/' 'input "four" is not defined'

# The compressor is part of a cache's version, and Debian's image has no zstd.
awk '/apt-get install.* zstd/ { installed = 1 } /uses: actions\/cache/ { found = installed; exit } END { exit !found }' "$workflows/nightly.yml" ||
  fail "nightly.yml must install zstd before it restores the corpus"

[ $failures -eq 0 ] && echo ok
exit $((failures > 0))
