#!/usr/bin/env bash
# Checks that docs/how-to/other-hosts.md and vagrant/packages.txt list the packages that the programs need on other hosts.
#   packages_test.sh BIN
set -uo pipefail
bin=$(realpath "$1")
cd "$(dirname "$0")/../../.." || exit 3
# shellcheck disable=SC1091
release=$(. /etc/os-release; [ "${ID-}" != debian ] || echo "${VERSION_ID-}")
grep -q "^  - on Debian $release also:" docs/how-to/other-hosts.md ||
  { echo "skipped: docs/how-to/other-hosts.md lists no libraries for this distribution (to enable: ci/fresh-root trixie ci/test, on Debian)"; exit 77; }

# Prints the package that owns a library. dpkg records the link or only the real file, under either /usr/lib or /lib. A newer
# compiler may have pointed the link at a file of its own.
owner() {
  local file
  file=$(readlink -f "$1")
  dpkg-query -S "$1" "$file" "${file#/usr}" 2>/dev/null | head -n 1 | cut -d: -f1
}
# A compiler from outside the distribution may put its own libstdc++ first on the loader's path.
distribution=/usr/lib/$(dpkg-architecture --query DEB_HOST_MULTIARCH)
needed=$(
  for file in "$bin"/assay "$bin"/assay-master "$bin"/assay-worker "$bin"/../lib/assay/libassay-clock.so; do
    names=$(objdump -p "$file" | awk '$1 == "NEEDED" { print $2 }')
    [ -n "$names" ] || { echo "no-libraries-of-$file"; continue; }
    # Only direct dependencies count. apt installs the indirect ones.
    LD_LIBRARY_PATH=$distribution ldd "$file" | awk '$2 == "=>" && $3 ~ /^\// { print $1, $3 }' | while read -r name path; do
      ! grep -qxF -- "$name" <<<"$names" || owner "$path"
    done
  done | sort -u | grep -vx libc6
)
documented=$(grep -E "^  - on (both releases of Debian|Debian $release also):" docs/how-to/other-hosts.md | grep -oE '`lib[^`]*`' | tr -d '`' | tr ' ' '\n' | sort -u)
failures=0
fail() { echo "FAIL: $*" >&2; failures=1; }
lacks() { comm -23 <(echo "$needed") <(sort -u) | tr '\n' ' '; }
missing=$(lacks <<<"$documented")
[ -z "$missing" ] || fail "docs/how-to/other-hosts.md does not name $missing"
idle=$(comm -13 <(echo "$needed") <(echo "$documented") | tr '\n' ' ')
[ -z "$idle" ] || fail "docs/how-to/other-hosts.md lists packages that no program needs: $idle"
if [ "$release" = 12 ]; then # the release of the virtual machines
  missing=$(sed 's/[[:space:]].*//' vagrant/packages.txt | lacks)
  [ -z "$missing" ] || fail "vagrant/packages.txt does not name $missing"
fi
[ $failures -eq 0 ] && echo ok
exit $failures
