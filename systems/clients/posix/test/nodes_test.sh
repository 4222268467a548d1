#!/usr/bin/env bash
# The built-in client follows the mounts that nodes make, and never works in the plain directory below one.
source "$(dirname "$0")/../../../../harness/test/e2e/lib.sh"
needs namespaces
cd "$scratch" || exit 1
mkdir mine plain
export PLAIN=$scratch/plain
# A bind mount needs no process, so it goes on serving during the kill.
echo '{"schedule": 1, "nodes": 2, "faults": [{"fault": "kill-one", "at_ms": 500, "for_ms": 100}]}' >restart.json

run_with() { # DIR COMMAND FLAG…
  printf '%s\n' 'model posix' 'nodes 2' 'shared-directory yes' "client builtin posix $1" "start $2 && exec sleep 600" >mine/system
  "$assay" run --system ./mine --store "$store" --schedule restart.json --time 2s --final 0s --rate 300 --clients 4 --floor 10 \
    --allow fault \
    --leave-out link,create,mkdir,rename,unlink,rmdir,lstat,readdir "${@:3}"
}

expect 0 '^Linearizable' run_with 'node:$PLAIN' 'sleep 0.5 && mount --bind "$SHARED" "$PLAIN"'
expect 0 '^1$' jq '[.faults[].installed] | add' "$store/latest/result.json"
[ -z "$(ls plain)" ] || fail "the run worked in the plain directory"
expect 1 "Note: without 'processes one'" run_with node:here 'rm -rf "$SHARED"/*/*; mkdir -p here && mount --bind "$SHARED" here'
expect 3 'write builtin posix node:DIR' run_with '$PLAIN' 'mount -t tmpfs none "$PLAIN"'
expect 64 'needs the provider netns' run_with node:here true --provider host
expect_nothing_left "after the runs"
finish
