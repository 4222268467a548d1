#!/usr/bin/env bash
# Tests ci/setup on simulated distributions. The real apt reads generated repositories on the local disk, with a scratch
# directory as its root. Only the unpacking of packages, sudo and systemctl are stand-ins, so this system is not changed.
#   setup_test.sh
source "$(dirname "$0")/../../packaging/test/lib.sh"
checkout=$(realpath "$here/../../..")
real_apt_get=$(command -v apt-get) || skip "this system does not use apt (to enable: run the test on Debian or Ubuntu)"
architecture=$(dpkg --print-architecture)
setup=$checkout/ci/setup
unset ASSAY_NO_BACKPORTS ASSAY_NO_SETUP

mkdir "$scratch/bin"
stand_in() { { echo '#!/bin/bash'; cat; } >"$scratch/bin/$1" && chmod +x "$scratch/bin/$1"; }
stand_in id <<<'echo 1000'
stand_in sudo <<<'echo "$*" >>"$ROOT/sudo.log"; AS_ROOT=1 exec "$@"'
stand_in systemctl <<'END'
case $2 in
is-active) test -e "$ROOT/active/$3" ;;
disable) [[ -n $AS_ROOT && $3 == --now ]] && rm "$ROOT/active/$4" ;;
esac
END
# An installation is apt's own simulation, whose result is entered into dpkg's database.
stand_in apt-get <<END
real=$real_apt_get
$(cat <<'BODY'
[[ " $* " == *' update '* || " $* " == *' install -y '* ]] || exec "$real" "$@"
[ -n "$AS_ROOT" ] || { echo "apt-get $*: permission denied" >&2; exit 100; }
[[ " $* " != *' update '* ]] || exec "$real" "$@"
plan=$("$real" --simulate "$@") || exit
mapfile -t selected < <(sed -nE 's/^Inst ([^ ]+) (\[[^]]*\] )?\(([^ ]+) .*/\1=\3/p' <<<"$plan")
status=$ROOT/var/lib/dpkg/status
{
  awk -v RS= -v ORS='\n\n' -v new=" ${selected[*]}" '!index(new, " " $2 "=")' "$status"
  apt-cache show "${selected[@]}" | sed -E '/^(Filename|Size|Description-md5):/d; s/^Package: .*/&\nStatus: install ok installed/'
} >"$status.new" && mv "$status.new" "$status"
[[ " ${selected[*]}" != *' etcd-server='* ]] || touch "$ROOT/active/etcd"
[ ! -e "$ROOT/install-fails" ]
BODY
)
END

# stanza NAME[=VERSION[=PROVIDES]]…
stanza() {
  local package name version provides
  for package; do
    IFS='=' read -r name version provides <<<"$package"
    printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: none\nFilename: none.deb\nSize: 1\nDescription: none\n' "$name" "${version:-1}"
    printf '%s\n' ${provides:+"Provides: $provides"} ''
  done
}

# publish SUITE ORIGIN PACKAGE…
publish() {
  local suite=$ROOT/mirror/dists/$1 index=main/binary-$architecture/Packages
  mkdir -p "$suite/${index%/*}"
  stanza "${@:3}" >"$suite/$index"
  {
    printf 'Origin: %s\nSuite: %s\nCodename: %s\nDate: Mon, 01 Jan 2024 00:00:00 UTC\n' "$2" "$1" "$1"
    [[ $1 != *-backports ]] || echo 'NotAutomatic: yes'
    printf 'SHA256:\n %s %s %s\n' "$(sha256sum <"$suite/$index" | cut -d' ' -f1)" "$(wc -c <"$suite/$index")" "$index"
  } >"$suite/Release"
}

list() { awk '/^[a-z]/ { print $1 }' "$checkout/ci/packages/${1:-base}.txt"; }

# new_system ORIGIN CODENAME PACKAGE…: a system with nothing installed, whose mirror has ci/packages/base.txt and the packages.
new_system() {
  ROOT=$(mktemp -d "$scratch/root-XXXXXX")
  export ROOT APT_CONFIG=$ROOT/apt.conf DPKG_ADMINDIR=$ROOT/var/lib/dpkg PATH=$scratch/bin:$PATH
  mkdir -p "$ROOT"/{etc/apt/{sources.list,apt.conf,preferences}.d,var/{lib/{dpkg,apt/lists/partial},cache/apt},run/systemd/system,active}
  touch "$DPKG_ADMINDIR/status" "$ROOT/sudo.log"
  printf '%s "%s";\n' Dir "$ROOT/" Dir::State::status "$DPKG_ADMINDIR/status" Acquire::AllowInsecureRepositories true \
    APT::Sandbox::User root >"$APT_CONFIG"
  printf 'ID=%s\nVERSION_CODENAME=%s\nPRETTY_NAME="%s %s"\n' "${1,}" "$2" "$1" "$2" >"$ROOT/etc/os-release"
  printf 'Types: deb\nURIs: file:%s\nSuites: %s\nComponents: main\n' "$ROOT/mirror" "$2" >"$ROOT/etc/apt/sources.list.d/system.sources"
  publish "$2" "$1" $(list '') librocksdb-dev libjemalloc-dev "${@:3}"
}
debian_12() { new_system Debian bookworm libraft-dev=0.15.0-1 "$@"; }
publish_backports() { publish "$1-backports" 'Debian Backports' "libraft-dev=${2:-0.22.1-1~bpo}" cmake=2; }

# has PACKAGE VERSION. An empty VERSION means that the package is not installed.
has() {
  local version
  version=$(dpkg-query -W -f '${Version}' "$1" 2>/dev/null)
  [ "$version" = "$2" ] || fail "$scenario: $1 has version '$version', expected '$2'"
}
added_sources() { cat "$ROOT"/etc/apt/sources.list.d/assay-* 2>/dev/null; }
no_source_added() { [ -z "$(added_sources)" ] || fail "$scenario: a source was added: $(added_sources)"; }
lacks_master() { has cmake 1; has librocksdb-dev ''; no_source_added; }
# Like expect, and the command must not use sudo.
expect_without_sudo() {
  : >"$ROOT/sudo.log"
  expect "$@"
  [ ! -s "$ROOT/sudo.log" ] || fail "$scenario: sudo was used: $(cat "$ROOT/sudo.log")"
}

test_debian_12_gets_only_libraft_from_its_backports() {
  debian_12
  publish_backports bookworm
  echo "# deb file:$ROOT/mirror bookworm-backports main" >"$ROOT/etc/apt/sources.list"
  expect 0 '' "$setup" --no-master
  lacks_master
  stanza libraft-dev=0.15.0-1 | sed 's/^Filename.*/Status: install ok installed/; /^Size/d' >>"$DPKG_ADMINDIR/status"
  has libraft-dev 0.15.0-1
  expect 0 'adding bookworm-backports' "$setup"
  has libraft-dev 0.22.1-1~bpo
  has librocksdb-dev 1
  has cmake 1
  [ "$(added_sources)" = "deb file:$ROOT/mirror/ bookworm-backports main" ] || fail "$scenario: added '$(added_sources)'"
  expect_without_sudo 0 'packages are installed' "$setup"
}

test_backports_that_are_listed_are_used() {
  debian_12
  publish_backports bookworm
  echo "deb file:$ROOT/mirror bookworm-backports main" >"$ROOT/etc/apt/sources.list"
  expect 0 '' env ASSAY_NO_BACKPORTS=1 "$setup"
  has libraft-dev 0.22.1-1~bpo
  has cmake 1
  no_source_added
}

test_backports_are_forbidden() {
  debian_12
  publish_backports bookworm
  export ASSAY_NO_BACKPORTS=1
  expect 0 'will not be built: libraft-dev 0.22.1 or later is needed, and Debian bookworm has 0.15.0-1' "$setup"
  lacks_master
  expect_without_sudo 0 'will not be built' "$setup"
  expect 3 'libraft-dev 0.22.1 or later is needed' "$setup" master
}

test_backports_are_unreachable_or_too_old() {
  debian_12
  expect 0 'apt-get update fails for it' "$setup"
  lacks_master
  publish_backports bookworm 0.18.0-1
  expect 0 'it does not have libraft-dev 0.22.1' "$setup"
  lacks_master
  has libraft-dev ''
}

test_a_third_party_source_is_not_copied() {
  new_system Debian bookworm
  publish bookworm Vendor $(list '')
  publish_backports bookworm
  expect 0 'no Debian mirror for bookworm' "$setup"
  lacks_master
}

test_a_broken_source_does_not_stop_the_installation() {
  debian_12
  echo "deb file:$ROOT/mirror bookworm-backports main" >"$ROOT/etc/apt/sources.list"
  expect 0 'will not be built' "$setup"
  lacks_master
}

test_debian_13_needs_no_backports() {
  new_system Debian trixie libraft-dev=0.22.1-1
  publish_backports trixie 0.23.0-1~bpo
  expect 0 '' "$setup"
  has libraft-dev 0.22.1-1
  no_source_added
}

test_ubuntu_with_an_old_libraft() {
  new_system Ubuntu noble libraft-dev=0.18.1-1
  publish_backports noble
  expect 0 'Ubuntu noble has 0.18.1-1' "$setup"
  lacks_master
  expect_without_sudo 0 'will not be built' "$setup"
}

test_ubuntu_with_a_virtual_and_a_missing_package() {
  new_system Ubuntu noble libraft-dev=0.22.1-1 chromium-browser=1=chromium chromium-chromedriver=1=chromium-driver python3-selenium
  expect 3 'ci/packages/browser.txt: Ubuntu noble has no package eslint' "$setup" browser
  has libraft-dev 0.22.1-1
  has chromium-browser 1
  expect 3 'eslint cannot be installed; the other packages are installed. To fix this, check that' "$setup" browser
}

test_no_build_installs_only_the_named_lists() {
  debian_12 etcd-server
  expect 0 '' "$setup" --no-build etcd
  has etcd-server 1
  has cmake ''
  has librocksdb-dev ''
}

test_etcd_is_not_left_running() {
  debian_12 etcd-server
  expect 0 '' "$setup" --no-master etcd
  has etcd-server 1
  [ ! -e "$ROOT/active/etcd" ] || fail "$scenario: etcd is running"

  debian_12 etcd-server
  touch "$ROOT/install-fails"
  expect 3 'apt-get install failed' "$setup" --no-master etcd
  [ ! -e "$ROOT/active/etcd" ] || fail "$scenario: etcd is running after a failed installation"

  debian_12 etcd-server
  touch "$ROOT/active/etcd"
  expect 0 '' "$setup" --no-master etcd
  [ -e "$ROOT/active/etcd" ] || fail "$scenario: the user's own etcd was stopped"
}

# without PROGRAM COMMAND…: runs the command with a PATH that lacks the program.
without() {
  local directory=$ROOT/without-$1 name
  mkdir -p "$directory"
  for name in bash dirname realpath sed awk xargs id sudo apt-get apt-cache apt-config dpkg dpkg-query; do
    [ "$name" = "$1" ] || ln -sf "$(command -v "$name")" "$directory/"
  done
  PATH=$directory "${@:2}"
}

test_without_sudo() {
  new_system Debian trixie libraft-dev=0.22.1-1
  expect 3 'run ci/setup once as root' without sudo "$setup"
  expect 0 '' "$setup" --no-master
  expect 0 'will not be built: packages are missing (libraft-dev' without sudo "$setup"
}

test_without_apt_and_wrong_usage() {
  new_system Fedora none
  expect 3 'does not use apt' without apt-get "$setup"
  ASSAY_NO_SETUP=1 expect 0 'neither checked nor installed' without apt-get "$setup"
  expect_without_sudo 64 "there is no list 'nothing'; the lists are: " "$setup" nothing
  expect_without_sudo 64 contradicts "$setup" --no-master master
}

jobs=()
for scenario in $(compgen -A function test_); do
  ("$scenario"; exit $((failures > 0))) &
  jobs+=($!)
done
for job in "${jobs[@]}"; do
  wait "$job" || failures=$((failures + 1))
done
finish
