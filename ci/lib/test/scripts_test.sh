#!/usr/bin/env bash
# The scripts of ci/ and vagrant/ as strangers meet them: each says what it is for, refuses what it does not know, and works
# from any folder; a checkout builds in a folder with a space in its name, and again after it was moved.
set -uo pipefail
root=$(realpath "$(dirname "$0")/../../..")
scratch=$(mktemp -d /tmp/assay-scripts-XXXXXX)
trap 'rm -rf "$scratch"' EXIT
failures=0
fail() { printf 'FAIL: %s\n' "$*" >&2; failures=$((failures + 1)); }

# expect CODE TEXT command…: it ends with CODE and says TEXT.
expect() {
  local code=$1 text=$2 output status
  shift 2
  output=$("$@" 2>&1 </dev/null)
  status=$?
  [ $status -eq "$code" ] || fail "'$*' ended $status, not $code: $output"
  grep -qE -- "$text" <<<"$output" || fail "'$*' does not say /$text/: $output"
}

mkdir "$scratch/a checkout"
tree="$scratch/a checkout/assay"
mkdir "$tree"
(cd "$root" && git ls-files -z --cached --others --exclude-standard | xargs -0 cp --parents --no-dereference -t "$tree") || fail "no copy of the checkout"
cd "$scratch" || exit 1

for script in "$tree"/.ci/* "$tree"/ci/* "$tree"/vagrant/*; do
  [ -f "$script" ] && [ -x "$script" ] || continue
  expect 0 '[a-z]{3}' "$script" --help
  case ${script#"$tree/"} in
  ci/quickstart | ci/faults | ci/faults-vm | ci/vagrant) ;; # they hand their arguments on
  *) expect 64 '[a-z]{3}' "$script" --no-such-flag ;;
  esac
done

expect 0 '' "$tree/ci/build" release assay-base
mv "$scratch/a checkout" "$scratch/another place"
tree="$scratch/another place/assay"
expect 0 '' "$tree/ci/build" release assay-base
grep -qF "$tree" "$tree/build/release/CMakeCache.txt" || fail "the moved checkout is not configured anew"
expect 64 'there is no preset .best.; there are: release' "$tree/ci/build" best
expect 64 'there is no target .nothing.' "$tree/ci/build" release nothing
expect 1 'Nothing is installed' cmake --install "$tree/build/release" --prefix "$scratch/installed"
# What ci/quickstart builds is all that is installed; configuring has made the rest.
build=$tree/build/release
programs=$(ninja -C "$build" -t commands programs)
installed=$(find "$build" -name cmake_install.cmake -exec sed -nE "s|.*FILES \"$build/([^\"]*)\".*|\1|p" {} +)
grep -qxF bin/assay <<<"$installed" || fail "where are the rules that install bin/assay?"
while read -r file; do
  [[ $file != ci/packaging/generated/* ]] || file=ci/packaging/generated/done # one command makes them all
  [ -e "$build/$file" ] || grep -qwF -- "$file" <<<"$programs" || fail "$file is installed, and the target 'programs' does not build it"
done <<<"$installed"
[ ! -e "$scratch/installed" ] || fail "half an installation: $(find "$scratch/installed")"

[ $failures -eq 0 ] && echo ok
exit $((failures > 0))
