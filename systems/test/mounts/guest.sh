# shellcheck shell=bash
# Helpers for the tests that mounts_test.sh runs in a virtual machine.
grep -q 'init=/usr/local/lib/assay/run-job' /proc/cmdline || { echo "$0: run this only inside ci/vm" >&2; exit 64; }
source "$(dirname "${BASH_SOURCE[0]}")/../../../harness/test/e2e/lib.sh"
type rpc.nfsd mfsmount >/dev/null || { echo "$0: the image is out of date: run sudo vagrant/build-box" >&2; exit 3; }
store=/results
as_user=()


expect_run() { # CODE TEXT FLAG…
  expect "$1" "$2" timeout -k 5 400 "${as_user[@]}" "$assay" run --store $store "${@:3}"
  jq -r .sentence $store/latest/result.json
}

run_cases() { # NAME…
  local name
  for name; do
    echo "$name, at $SECONDS s"
    "case_$name" || fail "the case $name failed or does not exist"
  done
  finish
}
