#!/usr/bin/env bash
# Runs guest.sh in a virtual machine. Arguments select its cases.
source "$(dirname "$0")/../e2e/lib.sh"
cd "${ASSAY_SOURCE:?}" || exit 1
[ -r build/vagrant/box.img ] || skip "the virtual machine image is missing" "ci/setup vm && sudo vagrant/build-box"
setup_list=vm needs qemu-system-x86_64

mkdir "$scratch/bin"
cp "$assay" "$ASSAY_BIN"/../test/assay-{calibration,stuck-mount,busy-disk} "$scratch/bin/"
cp -r --parents harness/test/teardown harness/test/e2e/lib.sh base/test/skip.sh "$scratch/"
chmod -R a+rX "$scratch"
ci/vm --dir "$scratch" --time 1200 harness/test/teardown/guest.sh "$@" </dev/null || fail "exit code $? in the virtual machine"
finish
