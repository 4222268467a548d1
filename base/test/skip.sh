# shellcheck shell=bash
# Skips for tests that are shell scripts. Every skip prints one line, which ci/test collects:
#   skipped: REASON (to enable: COMMAND)
#
#   needs REQUIREMENT...       skips the rest of the script unless every requirement is met
#   have REQUIREMENT...        for a part of a script: prints the line and returns 1 unless every requirement is met
#   skip REASON COMMAND        skips the rest of the script: removes $scratch and exits 77, or 1 if $failures is not 0
#   skip_part REASON COMMAND   only prints the line
#
# A requirement is namespaces, fuse, tun, links, zookeeper, bugs or the name of a program. A program that check_requirement does
# not list is expected in the package list $setup_list (default: test).

skip_part() { printf 'skipped: %s%s\n' "${1//$'\n'/ }" "${2:+ (to enable: $2)}"; }

exit_skipped() {
  [ -z "${scratch:-}" ] || rm -rf "$scratch"
  [ "${failures:-0}" -eq 0 ] || exit 1
  exit 77
}

skip() {
  skip_part "$@"
  exit_skipped
}

# Runs a command in new network, mount and pid namespaces, as root of a new user namespace if the caller is not privileged.
in_new_namespaces() {
  local unshare=(unshare --net --mount --pid --fork --mount-proc)
  if [ "$(id -u)" -ne 0 ] || ! "${unshare[@]}" true 2>/dev/null; then
    unshare+=(--user --map-root-user)
  fi
  PATH=$PATH:/usr/sbin "${unshare[@]}" "$@"
}

# Uses the namespaces as well as creating them: AppArmor on Ubuntu allows unshare(2) but denies all capabilities inside.
netns_works() { in_new_namespaces sh -c 'mount -t tmpfs tmpfs /run && ip link set lo up' 2>/dev/null; }

netem_works() { in_new_namespaces tc qdisc add dev lo root netem 2>/dev/null; }

# Opens the device, because a container can deny access that the file mode allows.
check_device() { # PATH COMMAND_THAT_CREATES_IT
  if [ ! -c "$1" ]; then
    skip_part "$1 does not exist" "$2"
    return 1
  fi
  (: <>"$1") 2>/dev/null && return 0
  skip_part "$1 cannot be opened" "sudo chmod 0666 $1"
  return 1
}

check_program() { # PROGRAM LIST
  PATH=$PATH:/usr/sbin command -v "$1" >/dev/null && return 0
  skip_part "$1 is not installed" "ci/setup $2"
  return 1
}

# Returns 0 if the requirement is met. Otherwise prints the skip line and returns 1.
check_requirement() {
  case $1 in
  namespaces) netns_works || ! skip_part "this user cannot use namespaces" "assay doctor" ;;
  fuse) check_device /dev/fuse "sudo mknod -m 0666 /dev/fuse c 10 229" ;;
  tun) check_device /dev/net/tun "sudo mkdir -p /dev/net && sudo mknod -m 0666 /dev/net/tun c 10 200" ;;
  links) netem_works || check_requirement tun ;;
  bugs) "${ASSAY_BIN:?}/assay" bugs --help | grep -q -- --where || ! skip_part "this build has no deliberate defects" "ci/test bugs" ;;
  zookeeper)
    check_program java zookeeper || return 1
    [[ -r /usr/share/java/zookeeper.jar && -r /usr/share/java/slf4j-simple.jar ]] ||
      ! skip_part "ZooKeeper is not installed" "ci/setup zookeeper"
    ;;
  etcd) check_program etcd etcd ;;
  sshd) check_program sshd ssh ;;
  *) check_program "$1" "${setup_list:-test}" ;;
  esac
}

have() {
  local requirement status=0
  for requirement; do
    check_requirement "$requirement" || status=1
  done
  return $status
}

needs() { have "$@" || exit_skipped; }
