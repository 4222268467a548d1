#!/usr/bin/env bash
# Shows, without Assay, that Kafka deletes synced entries after a power loss. One broker runs on ext4 on a loop device, and
# a copy of that device is the disk after the power loss. It takes 80 s, and needs root and `sh systems/kafka/fetch.sh`.
# Set KAFKA_VERSION=4.4.0 for both; other versions are untested.
# As a control, WRITTEN_BACK=yes syncs the time indexes before the copy.
# Exit codes: 1 the first entry is gone, 0 it is not, 3 a step failed.
set -u
if [ "${1-}" != inside ]; then
  unshare --mount --net true || exit 3
  exec unshare --mount --net bash "$0" inside
fi
kafka=$(realpath "$(dirname "$0")/../../systems/kafka")
work=$(mktemp -d) && cd "$work" || exit 3
broker=
stop() { [ -z "$broker" ] || { kill -9 "$broker"; wait "$broker" 2>/dev/null; umount disk; broker=; }; }
trap 'stop; rm -rf "$work"' EXIT
export ID=1 HOST=127.0.0.1 PORT=9092 PEER_PORT=9093 PEERS=1@127.0.0.1:9093 NODES=127.0.0.1:9092 DATA=$work/disk TIMEOUT=10
export KAFKA_SETTINGS='min.insync.replicas=1 log.flush.interval.messages=1 log.roll.ms=5000'

start() { # IMAGE
  mount -o loop "$1" disk || exit 3
  sh "$kafka/node.sh" >log 2>&1 &
  broker=$!
  timeout 60 sh "$kafka/client.sh" Setup 2>/dev/null || { tail log; exit 3; }
}
request() { # FUNCTION VALUE
  coproc client { exec sh "$kafka/client.sh" Client 2>/dev/null; }
  echo "{\"f\":\"$1\",\"key\":\"k\",\"value\":$2,\"client\":0}" >&"${client[1]}"
  read -r -t 30 response <&"${client[0]}"
  kill "$!"
  wait "$!" 2>/dev/null
  echo "$1 $2: $response"
  [[ $response == *'"ok"'* ]] || exit 3
}

ip link set lo up && mkdir disk && truncate -s 1G before && mkfs.ext4 -q before || exit 3
start before
request append 11
sleep 6
request append 22 # This one begins a new segment.
for _ in {1..90}; do grep -qs '^assay .* 2$' disk/logs/recovery-point-offset-checkpoint && break; sleep 1; done
sleep 1
[ "${WRITTEN_BACK:-no}" = no ] || sync disk/logs/assay-*/*.timeindex
kill -STOP "$broker"
cp --sparse=always before after || exit 3
stop

start after
request poll 0
sleep 35 # Retention first runs 30 s after the start.
grep -o 'Deleting segment LogSegment.*breach' log
request poll 0
[[ $response == *'[0,11]'* ]]
