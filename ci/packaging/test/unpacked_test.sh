#!/usr/bin/env bash
# Unpacks and uses the archive as an ordinary user. archive_test.sh runs this as root on a fresh system, next to the archive.
source "$(dirname "$0")/lib.sh"
[ "$here" = /srv/test ] || { echo "this test modifies the system: run ci/package --test, which creates a disposable one" >&2; exit 64; }
step() { printf '%3d s  %s\n' $SECONDS "$*"; }
# Every node has a private /tmp, and must still find the programs and their libraries.
folder="/tmp/my tools"
tree=$folder/$(basename "$here"/*.tar.gz .tar.gz)
as_user() { setpriv --reuid=user --regid=user --init-groups env -i -C "$folder" "PATH=$tree/bin:/usr/bin:/bin" HOME=/home/user "$@"; }
useradd --create-home user && install -d -o user -g user "$folder" || exit 3
! command -v cc python3 || fail "this system is not minimal"

# Desktops and servers let every user open /dev/fuse, and containers often do not. This changes only the test's mount namespace.
if ! as_user test -w /dev/fuse; then
  mkdir /srv/devices && mount -t tmpfs tmpfs /srv/devices && mknod --mode=666 /srv/devices/fuse c 10 229 &&
    mount --bind /srv/devices/fuse /dev/fuse ||
    { echo "skipped: an ordinary user cannot open /dev/fuse (to enable: sudo chmod 0666 /dev/fuse)"; exit 77; }
fi

step "with no package at all, the archive gives verdicts"
examples=$tree/share/doc/assay/histories/examples
expect 0 '' as_user tar -xf "$here"/*.tar.gz
expect 0 ': valid' as_user assay check "$examples/queue.jsonl"
step "the first verdict is there"
expect 1 ': invalid' as_user assay check "$examples/queue-twice.jsonl"
expect 0 '' as_user assay run --dir . --time 2s --rate 2000
expect 3 'reference master' as_user assay run

step "all libraries but glibc come from the archive"
for program in "$tree"/bin/* "$tree"/lib/assay/*clock*; do
  foreign=$(as_user ldd "$program" | grep '=>' | grep -vF "=> $tree/" | grep -vE '^\s*lib(c|m|resolv)\.so')
  [ -z "$foreign" ] || fail "$program loads $foreign"
done

expect 0 '' env DEBIAN_FRONTEND=noninteractive apt-get -y -q --no-install-recommends install python3
step "with Python, the template passes under partitions, kills and power losses, and its planted bug is found"
run=(assay run --system ./my-db --seed 1 --rate 500 --fault-interval 500ms --fault-duration 500ms)
expect 0 '' as_user assay system new my-db
for fault in partition-halves kill-all disk-power-loss-all; do
  expect 0 Linearizable as_user "${run[@]}" --time 5s --nemesis $fault
  grep -q "installed.*$fault" "$folder/store/latest/events.jsonl" || fail "the run injected no $fault"
done
expect 1 'Not linearizable' as_user SPLIT_BRAIN=yes "${run[@]}" --time 5s --nemesis kill-rolling
expect 0 '' as_user assay pack latest

step "assay serve loads its HTTP library"
exec {served}< <(as_user timeout -k 5 60 assay serve --listen 0 --json)
read -r -u $served address
expect 0 my-db python3 -c 'import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1]).read())' "$(grep -o 'http://[^"]*' <<<"$address")"

step "the system under test gets its user's libraries and none of the archive's, and the archive none of the user's"
install -d -o user "$folder/own" "$folder/seen"
echo 'not a library' >"$folder/own/libjansson.so.4"
for program in server client; do
  # ssl loads libraries that the archive also has.
  sed -i "1i import os, ssl; open(f'$folder/seen/$program-{os.urandom(8).hex()}', 'w').write(repr(os.environ) + open('/proc/self/maps').read())" \
    "$folder/my-db/$program.py"
done
expect 0 Linearizable as_user "LD_LIBRARY_PATH=$folder/own" "${run[@]}" --time 2s --nemesis clock-jump-forward
for seen in "$folder"/seen/server-* "$folder"/seen/client-*; do
  grep -qF "'LD_LIBRARY_PATH': '$folder/own'" "$seen" && grep -q /libssl.so "$seen" || fail "$seen lacks the user's path or libssl"
  ! grep -F lib/assay/libraries "$seen" || fail "the archive's libraries have reached ${seen##*/}"
done
step "done"
finish
