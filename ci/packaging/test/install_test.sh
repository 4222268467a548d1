#!/usr/bin/env bash
# Installs a build below a prefix, which the tests of the manual pages and the completion then use. Checks that the installation
# works after being moved, and that its components add up to the full installation.
#   install_test.sh BUILD "PREFIX WITH A SPACE"
source "$(dirname "$0")/lib.sh"
build=$1 prefix=$2
files_of() { (cd "$1" && find . ! -type d | sort); }

rm -rf "$prefix"
expect 0 '' cmake --install "$build" --prefix "$scratch/first"
mv "$scratch/first" "$scratch/second"
cd "$scratch" || exit 3
clocks=(run --time 3 --seed 1 --clients 4 --rate 500 --availability off --nemesis clock-jump-forward --fault-interval 200ms --fault-duration 200ms)
expect 0 Linearizable second/bin/assay "${clocks[@]}"
mv "$scratch/second" "$prefix"
for component in harness master library; do
  expect 0 '' cmake --install "$build" --prefix "$scratch/parts" --component $component
done
diff <(files_of "$prefix") <(files_of "$scratch/parts") || fail "the components differ from the full installation"

assay=$prefix/bin/assay
echo nonsense >history
expect 3 "docs/reference/history-formats.md is $prefix/share/doc/assay/docs/reference/history-formats.md" "$assay" check history
expect 64 "is $prefix/share/doc/assay/docs/reference/system-description.md" "$assay" run --system nowhere
expect 0 "is $prefix/share/doc/assay/docs/" "$assay" run --help
expect 0 zookeeper "$assay" system list
[ -e "$prefix/share/assay/examples/toy/system" ] || fail "the examples are missing"
pages=$prefix/share/doc/assay
grep -q 'Permission is hereby granted' "$pages/LICENSE" || fail "the README's link to LICENSE leads nowhere"
expect 1 invalid "$assay" check "$pages/histories/examples/queue-twice.jsonl"
expect 0 "is $pages/docs/" "$assay" serve --help
expect 0 Linearizable "$assay" "${clocks[@]}"
rm parts/lib/assay/libassay-clock.so
parts/bin/assay "${clocks[@]}" >output 2>&1 && fail "the run is valid although its clock faults could not be injected"
grep -q 'cannot load the clock shim' output || fail "the output does not explain why clock faults are unavailable: $(cat output)"
finish
