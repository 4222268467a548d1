#!/usr/bin/env bash
# Runs nodes and clients that use the real SDKs of Antithesis.
#   sdks_test.sh go|python [RUNS]
root=$(cd "$(dirname "$0")/../.." && pwd)
source "$root/harness/test/e2e/lib.sh"
source "$root/ci/lib/go.sh"
needs namespaces python3
cp -r "$root/systems/test/sdks" "$scratch"
cp "$root/harness/test/e2e/own_api/client.py" "$scratch/sdks"
cd "$scratch" && mkdir files || exit 1
export FILES=$scratch/files PYTHONPATH=$scratch/packages

if [ "$1" = go ]; then
  command -v go >/dev/null || skip "Go is not installed" "put it on the PATH"
  go_config=$scratch/config
  (cd sdks && with_go_settings go build -buildvcs=false) || fail "cannot build the node"
  start=./planted
else
  python3 -m pip --version >/dev/null || skip "pip is not installed" "install python3-pip"
  python3 -m pip install --quiet --disable-pip-version-check --target packages antithesis || fail "cannot install the SDK"
  start='python3 node.py'
  # This SDK prints a line to the standard output, where a client answers.
  sed -i '1a from antithesis.assertions import reachable; reachable("the client has started", {})' sdks/client.py
fi
printf '%s\n' "start exec $start" 'client exec python3 client.py' 'nodes 2' 'variables FAILS FILES PYTHONPATH' >sdks/system
run() { "$assay" run --system ./sdks --time 3s --final 0s --clients 4 --client-processes 1 --rate 300 --nemesis none --crashes ignore "$@"; }

expect 0 Linearizable run --require assertion:the-node-has-started
[ "$1" = go ] || expect 0 Linearizable run --require assertion:the-client-has-started
for _ in $(seq "${2:-1}"); do
  FAILS=n2 expect 1 'Failed assertion: "planted", in n2' run
  jq -e '.assertions.list[0] | (.details | fromjson) == {term: 7} and (.place | test("(main.go|node.py):[0-9]+$"))' \
    store/latest/result.json >/dev/null || fail "the result has $(jq -c .assertions store/latest/result.json)"
done
expect_nothing_left 'after the runs'
finish
