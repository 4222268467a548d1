#!/usr/bin/env bash
# Checks the contents of the archive, then runs unpacked_test.sh on a minimal system of each Debian release.
#   archive_test.sh ARCHIVE [SUITE…]      default: bookworm trixie
source "$(dirname "$0")/lib.sh"
archive=$1
shift
[ $# -gt 0 ] || set -- bookworm trixie
checkout=$(realpath "$here/../../..")

[ "$(stat -c %s "$archive")" -le 30000000 ] || fail "the archive is larger than 30 MB"
mkdir "$scratch/files" "$scratch/test"
tar -xf "$archive" -C "$scratch/files"
tree=$scratch/files/$(basename "$archive" .tar.gz)
[ "$(echo "$scratch/files"/*)" = "$tree" ] || fail "the archive does not hold one folder with its own name"
! grep -rlF -e "$checkout/build" -e "$checkout/base/" "$tree" || fail "the files above contain the path of the checkout"
for library in "$tree"/lib/assay/libraries/*; do
  package=$(awk -v name="${library##*/}" '$1 == name { print $2 }' "$tree/share/doc/assay/libraries/index.txt")
  [ -s "$tree/share/doc/assay/libraries/$package.copyright" ] || fail "${library##*/} has no licence"
done
shim=$(objdump -p "$tree/lib/assay/libassay-clock.so" | awk '$1 ~ /NEEDED|R(UN)?PATH/ && $2 !~ /^(libc\.so|ld-linux)/')
[ -z "$shim" ] || fail "the clock shim would bring this into the system under test: $shim"
glibc=$(objdump -p "$tree"/bin/* "$tree"/lib/assay/{*clock*,libraries/*} | grep -oP 'GLIBC_\K[0-9.]+' | sort -V | tail -n 1)
echo "the archive has $(stat -c %s "$archive") bytes, and needs glibc $glibc"
# Releases are built on Debian 12. A newer builder gives a newer requirement.
if grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
  grep -qF "glibc $glibc or later" "$checkout/docs/how-to/install.md" || fail "docs/how-to/install.md does not ask for glibc $glibc"
else
  set -- "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)"
fi

cp "$archive" "$here/lib.sh" "$here/unpacked_test.sh" "$scratch/test/"
for suite; do
  echo "Debian $suite"
  "$checkout/ci/fresh-root" --bare "$scratch/test" "$suite" /srv/test/unpacked_test.sh </dev/null
  status=$?
  [ $status -ne 77 ] || [ $failures -ne 0 ] || exit 77
  [ $status -eq 0 ] || fail "the test on Debian $suite exited with $status"
done
finish
