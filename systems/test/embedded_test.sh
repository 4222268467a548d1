#!/usr/bin/env bash
# Cuts the power under a storage library. It must pass at its durable setting, and fail with its syncs off.
#   embedded_test.sh ENGINE        one of the engines of embedded/server.py, or bbolt
root=$(cd "$(dirname "$0")/../.." && pwd)
source "$root/harness/test/e2e/lib.sh"
source "$root/ci/lib/go.sh"
needs namespaces fuse
export ENGINE=$1

cp -r "$root/systems/test/embedded" "$scratch"
cp "$root/examples/toy/client.py" "$scratch/embedded"
if [ "$ENGINE" = bbolt ]; then
  command -v go >/dev/null || skip "Go is not installed" "put it on the PATH"
  go_config=$scratch/config
  (cd "$scratch/embedded/bbolt" && with_go_settings go build -buildvcs=false) || fail "cannot build the server"
else
  /usr/bin/python3 -c 'import lmdb' 2>/dev/null || skip "python3-lmdb is not installed" "ci/setup gallery"
fi

run() {
  "$assay" run --system "$scratch/embedded" --nemesis disk-power-loss-all,crash-point-power-all --fault-interval 700ms \
    --fault-duration 100ms --clients 4 --rate 400 --live-within 10s --seed 1 --store "$store" "$@"
}
SYNC=on expect 0 'Linearizable' run --time 30s --require torn-write
SYNC=off expect 1 '' run --time 10s
finish
