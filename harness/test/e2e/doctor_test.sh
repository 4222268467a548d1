#!/usr/bin/env bash
# `assay doctor` and `assay run` on a machine that lacks something. Each case removes a real facility inside
# private namespaces, then checks that both commands report the same cause and that the run starts no node.
# shellcheck source=harness/test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
export TMPDIR=$scratch/tmp
mkdir "$TMPDIR"
short=(--time 3s --final 0 --clients 4 --rate 200 --floor 1 --availability off --seed 1 --store "$store")

# restricted SETUP COMMAND...: runs SETUP as root of new user and mount namespaces, then COMMAND as an ordinary user.
restricted() {
  unshare --user --map-root-user --mount \
    sh -ec "$1"'; exec unshare --user --map-user=1000 --map-group=1000 "$@"' sh "${@:2}"
}
needs namespaces
restricted true unshare --user --map-root-user --net --mount --pid --fork --mount-proc true 2>/dev/null ||
  skip "nested user namespaces are not allowed" "assay doctor"

# A device on a nodev mount cannot be opened by any user, with the same error as mode 0600 gives.
without_devices() {
  restricted 'for device in /dev/fuse /dev/net/tun; do
    if [ -e $device ]; then mount --bind $device $device; mount -o remount,bind,nodev $device; fi; done' "$@"
}
with_false_devices() {
  restricted 'for device in /dev/fuse /dev/net/tun; do
    if [ -e $device ]; then mount --bind /dev/null $device; fi; done' "$@"
}
# The limit is 1 because `restricted` itself creates one more user namespace.
at_namespace_limit() { restricted 'echo 1 >/proc/sys/user/max_user_namespaces' "$@"; }
without_namespaces() {
  unshare --user --map-root-user sh -ec 'echo 0 >/proc/sys/user/max_user_namespaces
    exec setpriv --bounding-set=-all --inh-caps=-all "$@"' sh "$@"
}

cp "$ASSAY_SOURCE/harness/test/e2e/deny.py" "$scratch"
without_nftables() { restricted true python3 "$scratch/deny.py" netfilter "$@"; }
# The filter supplies the refusal, and a tmpfs supplies the sysctl that explains it.
under_seccomp() { restricted 'mount -t tmpfs tmpfs /proc/sys/kernel' python3 "$scratch/deny.py" userns "$@"; }
under_apparmor() {
  restricted 'mount -t tmpfs tmpfs /proc/sys/kernel; echo 1 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns' \
    python3 "$scratch/deny.py" userns "$@"
}

# check JSON FILTER [JQ-ARGUMENT...]
check() { [ -n "$1" ] && jq -e "${@:3}" "$2" <<<"$1" >/dev/null || fail "line ${BASH_LINENO[0]}: check failed ($2): $1"; }

# both_refuse WRAPPER NAME TEXT [FLAG...]: doctor and run exit 2 with the same reason, and both print TEXT.
both_refuse() {
  local wrapper=$1 name=$2 text=$3 report result
  shift 3
  expect 2 "$text" "$wrapper" "$assay" doctor "$name" "$@"
  report=$("$wrapper" "$assay" doctor --json --nemesis "$name" "$@" 2>/dev/null)
  result=$("$wrapper" "$assay" run --json --nemesis "$name,kill" --time 1h --store "$store" "$@" 2>"$scratch/text")
  [ $? -eq 2 ] || fail "$wrapper: the run of $name did not exit 2: $(cat "$scratch/text")"
  grep -qE -- "$text" "$scratch/text" || fail "$wrapper: the run does not print /$text/: $(cat "$scratch/text")"
  check "$result" '.verdict == "vacuous" and .refused and .operations == 0 and .error == null and
    .faults_owed == [$report.requested[] | {fault: .name, reason}]' --argjson report "$report"
  ! compgen -G "$store/latest/nodes/*/log" >/dev/null || fail "$wrapper: the run of $name started a node"
}

# injects_available WRAPPER: a run injects one fault of each machine-dependent family that doctor calls available.
injects_available() {
  local result
  "$1" "$assay" doctor --json 2>/dev/null | jq '{schedule: 1, faults: [.families[] | select(.available) |
    {partition: "partition-one", link: "link-delay", clock: "clock-jump-forward", disk: "disk-slow-one"}[.name] |
    values | {fault: ., at_ms: 0, for_ms: 200}]}' >"$scratch/available.json"
  result=$("$1" "$assay" run --json --schedule "$scratch/available.json" --allow missed-faults "${short[@]}" 2>"$scratch/text") ||
    fail "$1: the run exited $?: $(cat "$scratch/text")"
  check "$result" '[.faults | to_entries[] | select(.value.installed == 1) | .key] | sort ==
    ([$wanted[0].faults[].fault] | sort) and length > 0' --slurpfile wanted "$scratch/available.json"
}

# ---- The report ----

report=$("$assay" doctor --json) || fail "doctor exited $?"
check "$report" '.ok and .provider == "netns" and .requested == []'
check "$report" '([.families[].name] | sort) == ($all | map(.family) | unique) and ([.families[].faults] | add) == ($all | length)' \
  --slurpfile all <("$assay" nemesis list --json)
expect 0 'kill +ok' "$assay" doctor kill,pause clock
expect 0 '^Not checked: .*assay system try' "$assay" doctor
expect 0 'old-build: no old build' "$assay" doctor lifecycle
expect 64 "unknown fault 'dsik'" "$assay" doctor dsik
expect 64 'only this machine' "$assay" doctor --provider ssh
expect 64 'no-such-system' "$assay" doctor --system no-such-system
injects_available env

# ---- Devices ----

both_refuse without_devices disk 'cannot open /dev/fuse \((chmod 0666|modprobe)'
expect 2 'cluster was not started' without_devices "$assay" replay latest --store "$store"
report=$(without_devices "$assay" doctor --json --link tap)
check "$report" '[.requirements[] | select(.reason // "" | contains("/dev/net/tun")) | .name] == ["netem-or-tun"]'
expect 2 'kill +unavailable: see netem-or-tun above' without_devices "$assay" doctor --link tap kill
expect 0 'fuse +unavailable' without_devices "$assay" doctor
expect 0 'docker run --device /dev/fuse' restricted 'mount -t tmpfs tmpfs /dev' env container=docker "$assay" doctor
if without_devices "$assay" doctor --link veth link >/dev/null; then # the kernel has netem
  expect 0 'link +ok' without_devices "$assay" doctor link
else
  both_refuse without_devices link 'sch_netem.*/dev/net/tun'
fi
expect 2 'partition +ok' with_false_devices "$assay" doctor disk
expect 0 'Linearizable' without_devices "$assay" run "${short[@]}"

# A mix asks for each of its families. If one is waived, it prints one notice before the cluster starts.
expect 2 'pass --allow fault:disk' without_devices "$assay" run --nemesis storage --time 1h --store "$store"
expect 0 '^continuing without disk: cannot open /dev/fuse' without_devices "$assay" run --nemesis storage --allow fault:disk --fault-interval 200ms "${short[@]}"
check "$(jq -s 'map(.event | select(. == "notice" or . == "cluster"))' "$store/latest/events.jsonl")" '. == ["notice", "cluster"]'
result=$(without_devices "$assay" run --json --nemesis storage --allow unavailable-faults,missed-faults "${short[@]}" --fault-interval 1m 2>/dev/null)
check "$result" '(.faults_missing.disk | contains("/dev/fuse")) and (.faults_unavailable | keys == ["disk"])'
result=$(without_devices "$assay" run --json --nemesis storage,disk --time 1h --store "$store" 2>/dev/null)
check "$result" '[.faults_owed[].fault] == ["disk"]'
expect 2 'disk-slow-one: cannot open /dev/fuse' without_devices "$assay" run --fault-every disk-slow-one=1s --time 1h --store "$store"

# ---- Schedules and replays ----

echo '{"schedule": 1, "faults": [{"fault": "clock-jump-back", "at_ms": 0, "for_ms": 200},
  {"fault": "partition-one", "at_ms": 0, "for_ms": 200}, {"fault": "disk-slow-one", "at_ms": 0, "optional": true}]}' >"$scratch/schedule.json"
expect 0 '^continuing without disk' without_devices "$assay" run --schedule "$scratch/schedule.json" "${short[@]}"
recorded=$(readlink -f "$store/latest")
result=$(without_namespaces "$assay" replay "$recorded" --json --store "$store" 2>/dev/null)
check "$result" '.verdict == "vacuous" and .refused and (.faults_owed | map([.fault, .entry])) == [["partition-one", 2]] and
  ($whole[0] | keys) - keys - ["replica_nodes", "final_read"] == []' --slurpfile whole "$recorded/result.json"
[ ! -e "$store/latest/diagnostics.txt" ] || fail "a refused run has diagnostics"
expect 0 'vacuous' "$assay" list --store "$store"
expect 0 '' "$assay" report latest --store "$store"
result=$(without_namespaces "$assay" replay "$recorded" --tries 3 --json --store "$store" 2>"$scratch/text")
[ $? -eq 2 ] || fail "replay --tries did not exit 2"
check "$result" '.tries == 1'
grep -q 'partition-one (entry 2 of the schedule)' "$scratch/text" || fail "replay --tries prints no cause: $(cat "$scratch/text")"

# ---- Namespaces and nftables ----

both_refuse without_namespaces partition 'sysctl -w user.max_user_namespaces='
expect 0 'docker run --cap-add SYS_ADMIN' without_namespaces env container=docker "$assay" doctor
expect 2 'limit on namespaces' at_namespace_limit "$assay" doctor partition
if python3 "$scratch/deny.py" userns true 2>/dev/null; then
  both_refuse under_seccomp disk 'seccomp'
  both_refuse under_apparmor link 'sysctl -w kernel.apparmor_restrict_unprivileged_userns=0'
  expect 0 'apply the fixes above on the host' under_apparmor env container=docker "$assay" doctor
  both_refuse without_nftables partition 'modprobe nf_tables'
  injects_available without_nftables
else
  skip_part "the seccomp filter needs python3 on x86_64 or aarch64" "ci/setup test"
fi

# ---- The system and the installation ----

both_refuse env partition 'the fault needs 2 nodes' --nodes 1
both_refuse env zookeeper 'no ZooKeeper: use --journal shared'
mkdir "$scratch/other"
printf 'start sleep 3600\nclient cat\nmodel register\n' >"$scratch/other/system"
both_refuse env snapshot 'only the reference master' --system "$scratch/other"
both_refuse env resource-memory 'only the reference master supports this limit' --system "$scratch/other"
both_refuse env partition 'the fault needs 2 nodes' --nodes 1 --system "$scratch/other"
both_refuse env pause-primary 'does not report the primary' --system "$scratch/other"

mkdir -p "$scratch/bare/bin"
cp "$assay" "$scratch/bare/bin"
report=$("$scratch/bare/bin/assay" doctor --json partition kill) || fail "doctor without a master exited $?"
check "$report" '[.requirements[] | select(.name == ("reference-master", "clock-shim")) | .available] == [false, false]'
expect 2 'cannot load the clock shim .*libassay-clock.so' "$scratch/bare/bin/assay" doctor clock
expect 0 'clock-tracer +unavailable.*(ptrace is forbidden|x86-64)' python3 "$scratch/deny.py" ptrace "$assay" doctor clock
expect 0 'clock +ok, except on Go' python3 "$scratch/deny.py" ptrace "$assay" doctor clock

[ -z "$(ls -A "$TMPDIR")" ] || fail "left in TMPDIR: $(ls -A "$TMPDIR")"
expect_nothing_left "at the end"
finish
