#!/usr/bin/env bash
# The packages as Debian judges them, and on a system that has nothing else: a root tree in memory, made from this system's
# own sources of Debian, which goes with its namespaces. An ordinary user needs a range in /etc/subuid, as useradd gives one.
#   packages_test.sh PACKAGE.deb…
source "$(dirname "$0")/lib.sh"
PATH=$PATH:/usr/sbin:/sbin
release=bookworm

# in_fresh_tree TREE PACKAGE.deb…, as root of namespaces of its own.
in_fresh_tree() {
  local tree=$1 sources
  shift
  mapfile -t sources < <(apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' 'Created-By: Packages' 'Origin: Debian' \
    'Component: main' | grep -E " $release(-updates|-security)? main\$" | sort -u)
  [ ${#sources[@]} -gt 0 ] || { echo "skipped: this system's apt knows no $release: run apt-get update"; return 77; }
  apt-config dump | grep -E '^Acquire::(Check-|.*::(Proxy|Verify-))' >"$scratch/apt.conf"
  echo 'Acquire::Retries "3";' >>"$scratch/apt.conf"
  mount -t tmpfs -o mode=755 tmpfs "$tree" || return 3
  mmdebstrap --mode=root --variant=apt --include=mount --skip=check/canmount,cleanup/apt/lists --aptopt="$scratch/apt.conf" \
    "$release" "$tree" "${sources[@]}" </dev/null >"$scratch/log" 2>&1 || { tail -n 20 "$scratch/log"; return 3; }
  mkdir "$tree/srv/test" "$tree/old"
  cp "$@" "$here"/* "$here/../../../docs/install.md" "$tree/srv/test/"
  chmod -R a+rX "$tree/srv/test"
  cp -L --remove-destination /etc/hosts /etc/resolv.conf "$tree/etc/"
  # A new root, and no chroot: in one of those nobody may make a user namespace, which assay run does.
  # shellcheck disable=SC2016
  unshare --mount bash -ec 'cd "$0"; mount --rbind /dev dev; mount --rbind /sys sys; mount -t proc proc proc
    pivot_root . old; cd /; umount --lazy /old; rmdir /old
    exec env -i PATH=/usr/sbin:/usr/bin HOME=/root ${http_proxy:+"http_proxy=$http_proxy"} /srv/test/fresh_system_test.sh' "$tree"
}
if [ "${1-}" = --inside ]; then
  in_fresh_tree "${@:2}"
  exit
fi

needs lintian systemd-analyze mmdebstrap newuidmap
own=(unshare --mount --pid --fork --kill-child --mount-proc)
[ "$(id -u)" -eq 0 ] || own+=(--user --map-root-user --map-auto)
why=$("${own[@]}" true 2>&1) || skip "$(id -un) cannot be root of a tree with several users (is there a line in /etc/subuid?): $why"

lintian --fail-on error,warning --tag-display-limit 0 "$@" >"$scratch/lintian" 2>&1 &
lintian=$!

for package; do
  dpkg-deb --extract "$package" "$scratch/files"
done
checkout=$(realpath "$here/../../..")
! grep -rlF "$checkout/build" "$scratch/files" || fail "these name the folder that they were built in"
! grep -rlF "$checkout/base/" "$scratch/files" || fail "these name the folder of the source"
for unit in "$scratch"/files/usr/lib/systemd/system/*.service; do
  # It looks for the program, and says what it does not understand without failing.
  sed "s|^ExecStart=|&$scratch/files/usr/bin/|" "$unit" >"$scratch/${unit##*/}"
  said=$(MANPATH=$scratch/files/usr/share/man systemd-analyze verify "$scratch/${unit##*/}" 2>&1) && [[ $said != *assay* ]] ||
    fail "systemd-analyze verify ${unit##*/}: $said"
done

mkdir "$scratch/tree"
chmod 755 "$scratch"
"${own[@]}" "$0" --inside "$scratch/tree" "$@"
status=$?
wait $lintian || fail "lintian: $(cat "$scratch/lintian")"
[ $status -ne 77 ] || [ $failures -ne 0 ] || exit 77
[ $status -eq 0 ] || fail "the fresh system ended $status"
finish
