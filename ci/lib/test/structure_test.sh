#!/usr/bin/env bash
# Runs ci/structure in a miniature checkout: sizes cause warnings, and forbidden includes cause errors.
source "$(dirname "$0")/../../packaging/test/lib.sh"
setup_list="test"
needs git
(cd "$here/../../.." && cp --parents ci/structure ci/lib/script.sh "$scratch")
cd "$scratch" || exit 3
git init --quiet
structure() { git add . && ci/structure; }

mkdir base histories
touch base/{1..24}.c histories/histories.h
seq 700 >base/long.c
[ "$(structure 2>&1)" = 'structure: all rules hold' ] || fail "sizes at the limits are reported: $(structure 2>&1)"

seq 701 >base/long.c
touch base/25.c
expect 0 'warning: base/long.c has 701 lines' structure
expect 0 'warning: base has 26 source files' structure

mkdir -p harness/{store/{logs,test},run,extra}
echo '#include "harness/store/logs/a.h"' | tee harness/run/a.h >harness/store/a.c
echo '#include "harness/run/a.h"' >harness/store/test/a_test.c
expect 0 'all rules hold' structure
for header in '"harness/run/a.h"' '<harness/run/a.h>' '"../../run/a.h"' '"harness/store/../run/a.h"' '"harness/test/a.h"'; do
  echo "#include $header" >harness/store/logs/a.h
  expect 1 "harness/store/logs/a.h includes ${header:1:-1}: a layer may use only earlier ones" structure
done
rm harness/store/logs/a.h
for file in harness/a.c harness/extra/a.h; do
  touch $file
  expect 1 "$file is in no layer" structure
  rm $file
done

echo '#include "histories/histories.h"' >base/1.c
expect 1 'base/1.c includes histories/histories.h' structure
finish
