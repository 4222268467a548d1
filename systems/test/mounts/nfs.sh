#!/usr/bin/env bash
# Tests --dir on Linux's own NFS, mounted by the recipe in the manual.
source "$(dirname "$0")/guest.sh"
export EXPORT=10.77.0.1:/srv/export
recipe=$(sed -n '/^for n in 1 2; do$/,/^done$/p' docs/how-to/file-system.md)
start='rpc.nfsd --grace-time 15 --lease-time 15 8'
mounts=(--dir /mnt/nfs1 --dir /mnt/nfs2 --request-timeout 30s --live-within 2m --floor 100)

start_server() {
  modprobe -a nfsd nfsv3 nfsv4 veth loop
  ip address add 10.77.0.1/32 dev lo
  mkdir -p /srv/export /run/rpcbind /var/lib/nfs/v4recovery /mnt/nfs{1,2}
  mount -t nfsd nfsd /proc/fs/nfsd
  # The emulated disk is slow, and the directory offsets of tmpfs in Linux 6.1 are not stable enough to export.
  mkdir /srv/memory && mount -t tmpfs none /srv/memory
  mkfs.ext4 -q /srv/memory/disk 300M && mount -o loop /srv/memory/disk /srv/export || return
  rmdir /srv/export/lost+found
  echo '/srv/export 10.77.0.0/16(rw,sync,fsid=1,no_root_squash,no_subtree_check)' >/etc/exports
  rpcbind && exportfs -a && rpc.mountd && $start
}

unmount() {
  [ -z "$(ls /srv/export)" ] || fail "a run left $(ls /srv/export)"
  for n in 1 2; do
    umount /mnt/nfs$n
    [ ! -e /run/netns/client$n ] || { ip link delete client$n && ip netns delete client$n; }
  done
}

# The first run begins in the server's grace period.
follow_recipe() { # VERSION FLAG…
  local flags=("${mounts[@]}" "${@:2}")
  VERSION=$1 bash -ec "$recipe" || return
  rpc.nfsd 0 && $start
  for _ in 1 2; do
    expect_run 0 '^Linearizable' "${flags[@]}" --time 30s
    expect 1 '' grep -E 'one cache|one NFS 4 client' $store/latest/result.json
  done
  expect_run 0 '^Linearizable' "${flags[@]}" --time 60s --inject 'rpc.nfsd 0' --heal "$start" --fault-interval 20s --fault-duration 1s
  unmount
}

case_3() { follow_recipe 3 --leave-out create; }
case_4.2() { follow_recipe 4.2 --leave-out mkdir,rmdir; }

expect_table() { # CODE RESULTS FLAG…
  expect "$1" 'new finding' timeout -k 5 400 "$assay" run --store $store "${mounts[@]}" --floor 20 --for 1s --time 10s "${@:3}"
  jq -r '.features[] | [.name, .result, .ok, .detail] | @tsv' $store/search-posix.json
  expect 0 "^$2" jq -r '[.features[].result] | join(" ")' $store/search-posix.json
}

# With nolock, version 3 keeps its locks local. Version 4 ignores that option.
case_files() {
  VERSION=3 bash -ec "$recipe" || return
  expect_table 1 'holds holds violated violated holds holds holds' --leave-out create
  python3 docs/found/file_races.py /mnt/nfs{1,2} 3 fcntl flock | tee "$scratch/locks"
  expect 0 '^2$' grep -c ': [1-9]' "$scratch/locks"
  unmount
  VERSION=4.2 bash -ec "$recipe" || return
  expect_table 0 'holds holds holds holds holds holds holds' --leave-out mkdir,rmdir
  unmount
}

# The reasons for those flags.
case_races() {
  for version in 3 4.2; do
    VERSION=$version bash -ec "$recipe" || return
    : >/mnt/nfs1/x # Waits for the end of the grace period.
    rm /mnt/nfs1/x
    python3 docs/found/nfs_races.py /mnt/nfs1 /srv/export 10 | tee "$scratch/races-$version"
    unmount
  done
  expect 0 'removed 0 of' cat "$scratch/races-3"
  expect 0 '^[1-9].* twice' cat "$scratch/races-3"
  expect 0 '^0 .* twice' cat "$scratch/races-4.2"
  expect 0 'removed [1-9]' cat "$scratch/races-4.2"
}

# The server executes requests whose responses are lost, and forgets them in a restart.
case_retransmission() {
  VERSION=3 bash -ec "$recipe" || return
  expect_run 0 'may have taken effect' "${mounts[@]}" --time 60s --fault-interval 1s --fault-duration 200ms \
    --leave-out create,readfile,readdir,rename,unlink,rmdir \
    --inject 'ip route add blackhole 10.77.1.2; ip route add blackhole 10.77.2.2' \
    --heal "rpc.nfsd 0; $start; ss -K sport = 2049; ip route flush type blackhole"
  unmount
}

case_warnings() {
  for n in 1 2; do mount -t nfs -o vers=4.2 $EXPORT /mnt/nfs$n; done
  expect_run 2 'Vacuous: .* share one cache' "${mounts[@]}" --time 5s
  unmount
  for n in 1 2; do mount -t nfs -o vers=4.2,nosharecache $EXPORT /mnt/nfs$n; done
  expect 0 'are one NFS 4 client' "$assay-posix" guard 1 /mnt/nfs{1,2}
  unmount
}

start_server </dev/null >/results/server.log 2>&1 || { fail "the server did not start: $(cat /results/server.log)"; finish; }
[ $# -gt 0 ] || set -- 3 4.2 files races retransmission warnings
run_cases "$@"
