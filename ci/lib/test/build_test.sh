#!/usr/bin/env bash
# Tests in a copy of the checkout when a warning stops the build, and which files are compiled again.
source "$(dirname "$0")/../../packaging/test/lib.sh"
tree="$scratch/a checkout"
mkdir "$tree"
(cd "$here/../../.." && git ls-files -z --cached --others --exclude-standard | xargs -0 cp --parents --no-dereference -t "$tree")
cd "$tree" || exit 1
unset ASSAY_WERROR
export CC=$scratch/cc COMPILED=$scratch/compiled
printf '#!/bin/bash\n[[ " $* " == *" -E "* ]] || echo "${*: -2}" >>"$COMPILED"\nexec cc "$@"\n' >"$CC"
chmod +x "$CC"

# build CODE COUNT FILE ARGUMENT…: ci/build exits with CODE, and compiles FILE this often.
build() {
  : >"$COMPILED"
  expect "$1" '' ci/build "${@:4}"
  [ "$(grep -cF "/$3" "$COMPILED")" = "$2" ] || fail "ci/build ${*:4} did not compile $3 $2 times: $(cat "$COMPILED")"
}

build 0 1 base/error.c release assay-base
if setup_list="test" have ccache; then
  LC_ALL=C build 0 0 base/error.c bugs assay-base
  printf '#ifdef ASSAY_BUGS\nint planted = 1;\n#endif\n' >>base/error.c
  build 0 1 base/error.c bugs assay-base
  expect 0 ' planted' nm build/bugs/base/libassay-base.a
  expect 0 '' ci/build release assay-base
  [[ $(nm build/release/base/libassay-base.a) != *' planted'* ]] || fail "the release took an object with planted code"
fi

echo 'static int never_used;' >>base/log.c
expect 1 'unused-variable' ci/build release assay-base
ASSAY_WERROR=OFF build 0 1 base/log.c release assay-base
build 0 0 base/ release assay-base
touch base/log.c
expect 1 'unused-variable' ci/build release assay-base
ASSAY_WERROR=no expect 1 'must be ON or OFF' ci/build release assay-base
finish
