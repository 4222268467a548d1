#!/usr/bin/env bash
# Installs, uses and purges the packages. packages_test.sh runs this as root on a fresh system, next to the packages and
# install.md.
source "$(dirname "$0")/lib.sh"
[ "$here" = /srv/test ] || { echo "this test modifies the system: run ci/package --test, which creates a disposable one" >&2; exit 64; }
cd "$here" || exit 3
export DEBIAN_FRONTEND=noninteractive
apt=(apt-get -y -q --no-install-recommends)
step() { printf '%3d s  %s\n' $SECONDS "$*"; }
as_user() { setpriv --reuid=user --regid=user --init-groups env -i -C /home/user/empty PATH=/usr/bin HOME=/home/user "$@"; }
all_files() { find / -xdev | sort; }
useradd --create-home user && install -d -o user -g user /home/user/empty || exit 3

if grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
  step "without backports, apt prints the documented error; the documented commands add them"
  expect 100 "$(grep -o 'Depends: libraft0 (>= [0-9.]*) but' install.md)" "${apt[@]}" install ./assay*.deb
  expect 0 backports bash -ec "$(sed -n '/^apt-get indextargets/,/^sudo apt update/{s/sudo //;p}' install.md)"
fi
step "the packages install"
expect 0 '' "${apt[@]}" install ./assay*.deb
[ $failures -eq 0 ] || finish
[ -z "$(find /etc/systemd -name 'assay*' 2>/dev/null)" ] || fail "installing has enabled a unit"

step "an ordinary user gets a verdict, and the run creates no files but the store and the key that marks local runs"
all_files >"$scratch/before"
expect 0 Linearizable as_user assay run
expect 0 '"provider": "netns"' as_user cat store/latest/test.json
left=$(all_files | comm -13 "$scratch/before" - | grep -v '^/home/user/empty/store\(/\|$\)')
[ "$left" = "$(printf '/home/user/%s\n' .local .local/state .local/state/assay .local/state/assay/run-key)" ] ||
  fail "beside the store, the run has left '$left'"

step "the clock shim, workers, an example, the simulator, a pack"
expect 0 '' as_user assay run --time 3 --seed 1 --rate 500 --availability off --workers 1 --nemesis clock-jump-forward --fault-interval 200ms \
  --fault-duration 200ms
expect 0 '' as_user assay pack latest --output store/run.tar.zst
expect 0 '' as_user assay system try examples/toy
expect 0 '' as_user assay sim --seeds 1..10

step "manual pages, completion, and a program that links the library"
expect 0 '' "${apt[@]}" install ./libassay-check-dev*.deb man-db bash-completion zsh gcc pkgconf
expect 0 ok as_user "$here/manual_test.sh" /usr
for shell in bash zsh; do
  expect 0 ok as_user python3 "$here/completion_test.py" $shell /usr
done
examples=/usr/share/assay/examples
expect 0 '' gcc "$examples/check_counter.c" $(pkg-config --cflags --libs assay-check) -o "$scratch/check_counter"
expect 1 'not linearizable' "$scratch/check_counter" "$examples/counter-lost.edn"

step "after a purge, nothing is left but the store and its key"
install -d /etc/systemd/system/multi-user.target.wants # simulates systemctl enable
ln -s /usr/lib/systemd/system/assay-master.service /etc/systemd/system/multi-user.target.wants/
expect 0 '' "${apt[@]}" purge assay assay-master libassay-check-dev
left=$(all_files | grep -i assay | grep -v "^/home/user/empty/store/\|^/home/user/.local/state/assay\|^$here/"
  grep assay /etc/passwd /etc/group
  grep -ls '^assay' /proc/[0-9]*/comm)
[ -z "$left" ] || fail "there is still $left"
[ -s /home/user/empty/store/latest/result.json ] || fail "the store is gone"
step "done"
finish
