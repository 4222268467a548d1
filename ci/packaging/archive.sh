# shellcheck shell=bash
# Makes the relocatable archive from the build of the preset `archive`. The functions run in the root of the checkout, and all but
# the first two need the caller's `fail`. docs/how-to/install.md describes the archive.

# Prints the version, which is set only in CMakeLists.txt.
source_version() { sed -n 's/^project(assay VERSION \([0-9.]*\) .*/\1/p' CMakeLists.txt; }

archive_name() { echo "assay-$(source_version)-linux-$(uname -m)"; }

# Prints the package that owns a file. dpkg records the real file rather than its link, under either /usr/lib or /lib.
owner_of() {
  local file
  file=$(realpath "$1")
  { dpkg-query --search "$file" "${file#/usr}" 2>/dev/null || true; } | sed -n '/^diversion /!{s/: .*//p;q}'
}

# Copies the libraries that the programs load into the tree, unchanged, with their licences and a list of their versions. glibc stays
# the machine's: it must match the dynamic loader, and the clock shim shares it with the system under test.
add_libraries() { # TREE
  local libraries=$1/lib/assay/libraries licences=$1/share/doc/assay/libraries http needed name path package
  mkdir -p "$libraries" "$licences/common-licenses"
  http=$(pkg-config --variable=libdir libmicrohttpd)/libmicrohttpd.so.12 # assay serve opens it at run time
  needed=$(env -u LD_LIBRARY_PATH -u LD_PRELOAD ldd "$1"/bin/* "$1"/lib/assay/*clock* "$http") || fail "ldd failed: $needed"
  while read -r name path; do
    [ -e "$path" ] || fail "the library $name is missing: run ci/setup"
    package=$(owner_of "$path")
    [ -n "$package" ] || fail "$path belongs to no package, so its licence is unknown: build with the distribution's $name"
    [ "${package%:*}" != libc6 ] || continue
    install -m 644 "$path" "$libraries/$name"
    install -m 644 "/usr/share/doc/${package%:*}/copyright" "$licences/${package%:*}.copyright" ||
      fail "the licence of $package is not installed: remove dpkg's path-exclude for it, and reinstall the package"
    dpkg-query --show --showformat="$name \${Package} \${source:Package}=\${source:Version}\n" "$package"
  done < <({ echo "${http##*/} $http"; awk '$2 == "=>" { print $1, $3 }' <<<"$needed"; } | LC_ALL=C sort -u -k1,1) >"$licences/index.txt"
  cp -L /usr/share/common-licenses/* "$licences/common-licenses/" # Debian's copyright files refer to these texts.
}

pack_folder() { # FOLDER
  tar --create --directory "${1%/*}" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner \
    --mode=u+w,go-w,a+rX "${1##*/}"
}

make_archive() { # TREE FILE
  cmake --install build/archive --component harness --strip --prefix "$1" >/dev/null || fail "cannot install the build in $1"
  add_libraries "$1"
  pack_folder "$1" | gzip --best --no-name >"$2" || fail "cannot write $2"
}

# Packs the source packages of the tree's libraries. apt keeps its indexes in a private folder, so that no root is needed.
fetch_sources() { # TREE FOLDER FILE
  local state=$2.apt wanted
  local apt=(apt-get -qq -o "Dir::Etc::SourceList=$state/sources.list" -o "Dir::Etc::SourceParts=$state/none"
    -o "Dir::State::Lists=$state/lists" -o "Dir::Cache=$state" -o "APT::Sandbox::User=$(id -un)")
  mkdir -p "$2" "$state/lists/partial" "$state/none"
  apt-get indextargets --format 'deb-src $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' "Origin: $(dpkg-vendor --query Vendor)" |
    sort -u >"$state/sources.list"
  mapfile -t wanted < <(cut -d ' ' -f 3 "$1/share/doc/assay/libraries/index.txt" | sort -u)
  "${apt[@]}" update >&2 && (cd "$2" && "${apt[@]}" source --download-only --only-source "${wanted[@]}" >&2) ||
    fail "cannot download the libraries' sources. Mirrors keep only current versions: run apt-get update and upgrade, and repeat"
  pack_folder "$2" >"$3" || fail "cannot write $3"
}
