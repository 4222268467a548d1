#!/usr/bin/env bash
# Runs nfs.sh or moosefs.sh in a virtual machine, where a stuck mount does no harm: mounts_test.sh NAME [CASE…]
# If RESULTS names a directory, the runs are copied there.
source "$(dirname "$0")/../../../harness/test/e2e/lib.sh"
cd "${ASSAY_SOURCE:?}" || exit 1
[ -r build/vagrant/box.img ] || skip "the virtual machine image is missing" "ci/setup vm && sudo vagrant/build-box"
setup_list=vm needs qemu-system-x86_64

mkdir -p "$scratch/bin" "$scratch/share/assay/systems"
cp "$assay" "$assay-posix" "$scratch/bin/"
cp -r systems/endpoints systems/moosefs "$scratch/share/assay/systems/"
cp -r --parents systems/test/mounts harness/test/e2e/lib.sh base/test/skip.sh docs/how-to/file-system.md \
  docs/found/{nfs,file}_races.py "$scratch/"
chmod -R a+rX "$scratch"
ci/vm --dir "$scratch" --memory 2048 --time 1500 ${RESULTS:+--results "$RESULTS"} "systems/test/mounts/$1.sh" "${@:2}" </dev/null ||
  fail "exit code $? in the virtual machine"
finish
