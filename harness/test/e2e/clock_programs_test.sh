#!/usr/bin/env bash
# Tests that clock faults reach Go, static and musl programs behind wrappers, and that other faults work as without the tracer.
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/../../../ci/lib/go.sh"
sources=$(realpath "$(dirname "$0")/clock_programs")
setup_list=clocks needs namespaces go musl-gcc strace
"$assay" doctor | grep -qE 'clock-tracer +ok' || skip "the clock tracer cannot run" "assay doctor"
cd "$scratch" && mkdir probes || exit 1
go_config=$scratch/config
with_go_settings go build -o probes/go "$sources/probe.go" && musl-gcc "$sources/probe.c" -o probes/musl &&
  cc -static "$sources/probe.c" -o probes/static && cc "$sources/probe.c" -o probes/dynamic || { fail "cannot build the probes"; finish; }

cp "$sources/client.py" "$sources/supervisor.py" probes
describe() { printf '%s\n' 'client /usr/bin/python3 -S client.py' "$@" >probes/system; }
run() { "$assay" run --system ./probes --store "$store" --name probes --final 200ms --clients 6 --rate 300 --floor 1 "$@"; }
fault() { jq -cn --arg fault "$1" "{\$fault, targets: \"all\", at_ms: $2, for_ms: $3, numbers: {${4-}}}"; }
schedule() { jq -s '{schedule: 1, faults: .}' >"$1"; }
latest=$store/latest

{
  fault clock-jump-forward 300 1500 'offset_ms: 7200000'
  fault kill 600 200
  fault clock-jump-back 2000 1800 'offset_ms: 3600000'
  fault pause 2400 900
  fault clock-strobe 4000 1500 'offset_ms: 10000, every_ms: 70'
  fault clock-drift-slow 5700 1200 'rate: 4' # Its heal runs at the rate 4.
} | schedule all.json
describe 'nodes 5' 'start case $NAME in
    n1) env -i PORT=$PORT sh -c "exec ./go" ;;
    n2) /usr/bin/python3 -c "import subprocess; subprocess.run([\"./static\"])" ;;
    n3) exec ./musl ;;
    n4) exec env -u LD_PRELOAD ./dynamic ;;
    n5) exec ./dynamic ;;
    esac'
for provider in netns host; do
  expect 0 '4 clock faults' run --schedule all.json --time 8s --provider $provider
  expect 0 '' /usr/bin/python3 -B "$sources/check.py" "$latest" n1 n2 n3 n4
done

fault clock-jump-forward 500 500 | schedule jump.json
jump=(run --schedule jump.json --time 2s --nodes 1)
describe 'start exec ./go' 'processes one' 'user unprivileged'
expect 0 '1 clock fault' "${jump[@]}"
expect 2 'ptrace is forbidden' /usr/bin/python3 "$sources/../deny.py" ptrace bash -c "$(declare -p assay store; declare -f run); ${jump[*]}"
describe 'start exec ./go' 'clock shim'
expect 2 "ignores the injected clock: under 'clock shim'" "${jump[@]}"
describe 'start exec strace -f -o /dev/null ./dynamic'
expect 0 '1 clock fault' "${jump[@]}"

describe 'start exec ./musl' 'clock shim'
expect 1 'a musl program cannot load the clock shim' "${jump[@]}" --crashes fail

# A supervisor holds the port and reads the time. Its server must see the fault too, or the fault must not count.
fault clock-jump-forward 4500 500 'offset_ms: 7200000' | schedule late.json
late=(run --schedule late.json --time 5500ms --nodes 1)
describe 'start exec /usr/bin/python3 supervisor.py 0.3 ./static'
expect 0 '1 clock fault' "${late[@]}"
expect 0 '' awk -v now="$(date +%s)" '$6 > now + 7000 { seen = 1 } END { exit !seen }' "$latest/nodes/n1/log"
for server in ./go 'env -u LD_PRELOAD ./dynamic'; do
  describe "start exec /usr/bin/python3 supervisor.py 4 $server"
  expect 2 'kept the true time' "${late[@]}"
done

# The node is traced only with clock faults, and then under 'clock tracer' even if the shim would do.
describe 'start (sleep 1; grep ^Seccomp_filters: /proc/$$/status) & exec ./dynamic' 'clock tracer'
filters=$(grep ^Seccomp_filters: /proc/$$/status)
expect 0 '1 clock fault' "${jump[@]}" --provider host
expect 0 '^Seccomp_filters:' grep -vxF "$filters" "$latest/nodes/n1/log"
expect 0 '' run --nemesis none --time 2s --nodes 1 --provider host
expect 0 '' grep -xF "$filters" "$latest/nodes/n1/log"

describe 'start (sleep 1.2; touch crash) & exec ./static'
expect 1 'signal 6' "${jump[@]}" --crashes fail
if [[ $(cat /proc/sys/kernel/core_pattern) == core* && $(ulimit -Hc) != 0 ]]; then
  expect 0 '/core' find "$latest/" -name 'core*'
fi

expect_nothing_left "after the runs"
finish
