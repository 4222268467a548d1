#!/usr/bin/env bash
# Tests the verdicts on etcd in an image without a shell, and on Redis behind an entry point with chown and gosu.
source "$(dirname "$0")/lib.sh"
root=$(realpath "$(dirname "$0")/../../..")
source "$root/harness/cluster/image/test/lib.sh"
setup_list='images gallery' needs namespaces fuse etcd skopeo umoci redis-server gosu
cd "$scratch" && mkdir etcd redis || exit 1
export XDG_CACHE_HOME=$scratch/cache

etcd=$(command -v etcd)
add_files etcd-tree "$etcd"
make_image etcd etcd-tree --config.entrypoint="$etcd" --config.volume=/data
cat >etcd/system <<'END'
image      ../oci:etcd
start      exec entrypoint --name $NAME --data-dir /data/etcd --initial-cluster $PEERS
           --listen-peer-urls http://$HOST:$PEER_PORT --initial-advertise-peer-urls http://$HOST:$PEER_PORT
           --listen-client-urls http://$HOST:$PORT --advertise-client-urls http://$HOST:$PORT
peer       $NAME=http://$HOST:$PEER_PORT
between    ,
client     builtin etcd
model      cas-register
questions  primary
END
jq -n '{schedule: 1, faults: [{fault: "partition-primary", at_ms: 1000, for_ms: 3000}, {fault: "kill-primary", at_ms: 6000, for_ms: 2000},
  {fault: "clock-jump-forward", targets: ["n1"], at_ms: 11000, for_ms: 2000}, {fault: "disk-power-loss-all", at_ms: 14000, for_ms: 500}]}' >faults.json
expect 0 '' "$assay" system fetch ./etcd
expect 0 'faults +4 took effect' "$assay" run --system ./etcd --store "$store" --schedule faults.json --time 20s --rate 1000

add_files redis-tree /bin/sh /usr/bin/{id,chown} "$(command -v redis-server)" "$(command -v gosu)"
mkdir redis-tree/etc
echo 'redis:x:999:999::/data:/none' >redis-tree/etc/passwd && echo 'root:x:0:' >redis-tree/etc/group
printf '%s\n' '#!/bin/sh -e' 'chown -R redis:root /data' 'exec gosu redis "$@"' >redis-tree/entry
chmod +x redis-tree/entry
make_image redis redis-tree --config.entrypoint=/entry --config.volume=/data --config.workingdir=/data
cp "$root/systems/redis/client.py" redis
cat >redis/system <<'END'
image      ../oci:redis
nodes      1
port       6379
start      exec entrypoint redis-server --protected-mode no --appendonly yes --appendfsync $FSYNC
client     python3 client.py
variables  FSYNC
END
jq -n '{schedule: 1, faults: [{fault: "disk-power-loss-all", at_ms: 2000, for_ms: 300, numbers: {keeps: 0}}]}' >faults.json
expect 0 '' "$assay" system fetch ./redis
FSYNC=no expect 1 'lost' "$assay" run --system ./redis --store "$store" --schedule faults.json --time 4s
FSYNC=always expect 0 '1 disk fault' "$assay" run --system ./redis --store "$store" --schedule faults.json --time 4s --strict
expect_nothing_left images
finish
