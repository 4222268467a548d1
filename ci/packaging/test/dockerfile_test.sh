#!/usr/bin/env bash
# Executes the steps of the Dockerfile in a fresh root tree, without Docker, and gets verdicts from the installed programs.
# It does not cover Docker's seccomp and AppArmor profiles. It downloads packages and builds all programs, which takes minutes.
#   dockerfile_test.sh
source "$(dirname "$0")/lib.sh"

# Prints the instructions of a Dockerfile, one per line.
instructions() { awk '/^[ \t]*(#|$)/ { next } sub(/\\$/, "") { line = line $0; next } { print line $0; line = "" }' "$1"; }

# Executes COPY. The test machine's micromamba replaces that of the published image.
copy() { # [--from=IMAGE] SOURCE TARGET
  mkdir -p "${*: -1}"
  case $1 in
  --from=mambaorg/micromamba:*) cp "$here/${2##*/}" "$3" ;;
  *) cp -a "$here/context/$1/." "$2" ;;
  esac
}

# Builds the image in the current system. Sets $workdir and the array $default_command.
build_image() {
  local instruction operands words variables=()
  workdir=/
  rm -rf /var/lib/apt/lists/* # Base images have no package indexes.
  while read -r instruction operands; do
    printf '%3d s  %s %s\n' $SECONDS "$instruction" "$operands"
    case $instruction in
    FROM) variables=() ;;
    ARG) variables+=("$operands") ;;
    WORKDIR) workdir=$operands && mkdir -p "$workdir" ;;
    COPY) read -r -a words <<<"$operands" && copy "${words[@]}" ;;
    RUN) env -C "$workdir" -u LANG -u LC_ALL "${variables[@]}" sh -c "$operands" </dev/null >"$scratch/log" 2>&1 || ! tail -n 40 "$scratch/log" ;;
    CMD) mapfile -t default_command < <(python3 -c 'import json, sys; print(*json.loads(sys.argv[1]), sep="\n")' "$operands") ;;
    *) ! echo "this test does not implement $instruction" >&2 ;;
    esac || { fail "Dockerfile: $instruction $operands"; finish; }
  done < <(instructions "$here/context/Dockerfile")
}

if [ "$here" = /srv/test ]; then
  build_image
  rm -rf /usr/src/assay # The installed programs must not need the source.
  cd "$workdir" || exit 3
  # Root in a container has only these capabilities by default.
  capabilities=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+net_bind_service,+net_raw,+sys_chroot
  capabilities+=,+mknod,+audit_write,+setfcap
  expect 0 Linearizable setpriv --bounding-set="$capabilities" "${default_command[@]}"
  expect 0 '"provider": "netns"' cat store/latest/test.json
  # As with `docker run --user`, the user has no entry in /etc/passwd.
  install -d -o 4321 -g 4321 other
  expect 0 Linearizable setpriv --reuid=4321 --regid=4321 --clear-groups env -C other HOME=/ assay run --system etcd --time 15
  finish
fi

command -v micromamba >/dev/null || { echo "skipped: micromamba is not installed (to enable: put it on the PATH)"; exit 77; }
checkout=$(realpath "$here/../../..")
base=$(instructions "$checkout/Dockerfile" | sed -n 's/^ARG BASE=//p')
case $base in
debian:12) suite=bookworm ;;
debian:13) suite=trixie ;;
*) fail "this test does not know the codename of the base image '$base'"; finish ;;
esac
mkdir -p "$scratch/test/context"
cp "$here/lib.sh" "$0" "$(command -v micromamba)" "$scratch/test/"
tar -c -C "$checkout" --anchored --exclude-from <(sed 's|^|./|' "$checkout/.dockerignore") . | tar -x -C "$scratch/test/context" || exit 3
"$checkout/ci/fresh-root" --bare "$scratch/test" $suite /srv/test/dockerfile_test.sh </dev/null
