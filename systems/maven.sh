# shellcheck shell=sh
# Fetches and runs a system whose jars come from Maven Central. The script that sources this file sets:
#   folder    the system's folder, with pom.xml and any Java sources
#   name      the system's name
#   version   the version to test, which pom.xml gets as the property tested.version

# Java can use a path with non-ASCII characters only in a UTF-8 locale.
export LC_ALL=C.UTF-8
cache=${XDG_CACHE_HOME:-$HOME/.cache}/assay/${name:?}-${version:?}
# The checksum keeps a changed copy of the folder, or another release of Assay, from running outdated classes.
classes=$cache/classes-$(cat "${folder:?}/pom.xml" "$folder"/*.java 2>/dev/null | cksum | cut -d ' ' -f 1)

fail() {
  printf '%s\n' "$1" >&2
  exit 1
}

# Downloads the jars and compiles the sources. An interrupted call leaves no partial file in the class path.
fetch() {
  for program in java javac mvn; do
    command -v $program >/dev/null || fail "$program is not installed: install the packages default-jdk-headless and maven"
  done
  case $cache in
  *:* | [!/]*) fail "Java cannot load jars from $cache: set XDG_CACHE_HOME to an absolute path without a colon" ;;
  esac
  mkdir -p "$cache" && work=$(mktemp -d "$cache/fetch-XXXXXX") || fail "cannot write to $cache: set XDG_CACHE_HOME to another directory"
  trap 'rm -rf "$work"; rmdir --ignore-fail-on-non-empty "$cache"' EXIT
  trap 'exit 1' HUP INT TERM
  printf 'fetching %s %s into %s\n' "$name" "$version" "$cache"
  cp "$folder/pom.xml" "$work" || exit
  if ! (cd "$work" && mvn --batch-mode --quiet --update-snapshots --strict-checksums "-Dtested.version=$version" \
    -DoutputDirectory=lib org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies >log 2>&1); then
    sed 's/\x1b\[0m//g' "$work/log" >&2
    fail "Maven cannot fetch $name $version: check the version, the network, and any mirror in ~/.m2/settings.xml"
  fi
  mkdir "$work/classes" || exit
  set -- "$folder"/*.java
  [ ! -e "$1" ] || javac -Xlint:all,-classfile,-path -proc:none -cp "$work/lib/*" -d "$work/classes" "$@" ||
    fail "the sources do not compile against $name $version with this JDK; they need version 17 or later"
  ls "$work/lib" >"$work/classes/jars" && mkdir -p "$cache/lib" && mv -f "$work"/lib/* "$cache/lib" &&
    rm -rf "$classes" && mv "$work/classes" "$classes"
}

set_class_path() {
  remedy="run 'assay system fetch' for this system"
  [ -f "$classes/jars" ] || fail "the Java sources of $name are not compiled, or have changed: $remedy"
  CLASSPATH=$classes
  while read -r jar; do
    [ -f "$cache/lib/$jar" ] || fail "$cache/lib/$jar is missing: $remedy"
    CLASSPATH=$CLASSPATH:$cache/lib/$jar
  done <"$classes/jars"
}

# Replaces the shell with a JVM. The options shorten the start, because up to 17 JVMs share one machine.
# ASSAY_MORE_CLASSES extends the class path.
run_java() { # ARGUMENT…
  set_class_path
  export CLASSPATH="$CLASSPATH${ASSAY_MORE_CLASSES:+:$ASSAY_MORE_CLASSES}"
  # The JVM's own warnings must not reach standard output, which carries a client's responses.
  exec java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Xlog:disable -Xlog:all=warning:stderr "$@"
}
