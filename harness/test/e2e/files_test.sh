#!/usr/bin/env bash
# Tests file contents stored on workers: writes, reads, failover, deletion and corruption. If ASSAY_ZOOKEEPER names a server,
# the masters use the shared journal.
source "$(dirname "$0")/lib.sh"
export ASAN_OPTIONS=detect_leaks=0 # see cluster_test.sh
reserve_ports
set -- $(seq "$base" $((base + 5)))
members=(--member "1=127.0.0.1:$1:$2" --member "2=127.0.0.1:$3:$4" --member "3=127.0.0.1:$5:$6")
masters=(--master "127.0.0.1:$2" --master "127.0.0.1:$4" --master "127.0.0.1:$6")
on=(--address "127.0.0.1:$2" --address "127.0.0.1:$4" --address "127.0.0.1:$6")
journal=()
[ -z "${ASSAY_ZOOKEEPER:-}" ] ||
  journal=(--journal shared --journal-store "$scratch/journal" --zookeeper "$ASSAY_ZOOKEEPER" --session-timeout 2s)
declare -A pids
trap 'kill -KILL "${pids[@]}" 2>/dev/null; rm -rf "$scratch"' EXIT

master() { # NUMBER
  "$ASSAY_BIN/assay-master" --id "$1" --data "$scratch/m$1" --cluster-id 9 "${members[@]}" "${journal[@]}" --worker-lease 4s \
    2>>"$scratch/m$1.log" &
  pids[m$1]=$!
}
worker() { # NUMBER FLAGS…
  local number=$1
  shift
  "$ASSAY_BIN/assay-worker" --data "$scratch/w$number" "${masters[@]}" "$@" 2>>"$scratch/w$number.log" &
  pids[w$number]=$!
}
end() { # NAME SIGNAL
  kill "-$2" "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null
  local code=$?
  unset "pids[$1]"
  return $code
}
fs() { "$assay" fs "$@" "${on[@]}"; }
blocks_of() { find "$scratch/w$1/blocks" -type f 2>/dev/null | wc -l; }
# Waits until the command succeeds, at most 60 s.
until_true() {
  for _ in $(seq 300); do
    "$@" && return 0
    sleep 0.2
  done
  fail "timed out waiting for: $*"
  return 1
}
has_blocks() { [ "$(blocks_of "$1")" -eq "$2" ]; }
placed() { [ "$(fs locate "$1" --json | jq '[.blocks[].workers | length] | min')" -eq "$2" ]; }
primary() { "$assay" admin report "${on[@]}" --json 2>/dev/null | jq .primary; }

# -- wrong usage
expect 64 '--data is missing' "$ASSAY_BIN/assay-worker"
expect 64 '--master is missing' "$ASSAY_BIN/assay-worker" --data "$scratch/x"
expect 64 'is not a loopback address' "$ASSAY_BIN/assay-worker" --data "$scratch/x" \
  --master 127.0.0.1:1 --listen 0.0.0.0:0
expect 64 'expected LOCAL PATH' "$assay" fs put "$scratch/x" "${on[@]}"
expect 64 'cannot read .*/nothing' fs put "$scratch/nothing" /f

for i in 1 2 3; do master $i; done
printf hello >"$scratch/in"
expect 0 '' fs stat / --timeout 60s # Waits for the first election, which must not count against the next timeout.
expect 1 'workers are running, but --replicas needs 1' fs put "$scratch/in" /f --timeout 5s
expect 1 'no such file' fs stat /f
worker 1
worker 2
until_true grep -q 'serves blocks on' "$scratch/w1.log"
until_true grep -q 'serves blocks on' "$scratch/w2.log"
expect 3 'is in use by another assay-worker' "$ASSAY_BIN/assay-worker" --data "$scratch/w1" "${masters[@]}"

# -- file sizes around the block size
for size in 0 1 65535 65536 65537 131072 300000; do
  head -c $size /dev/urandom >"$scratch/in"
  expect 0 '' fs put "$scratch/in" "/d/f$size" --parents --block-size 64K
  expect 0 '' fs get "/d/f$size" "$scratch/out"
  cmp "$scratch/in" "$scratch/out" || fail "a file of $size bytes was read back with different contents"
  fs cat "/d/f$size" | cmp - "$scratch/in" || fail "fs cat returned wrong contents for $size bytes"
done
[ "$(fs stat /d/f300000 --json | jq -c '[.length, .blocks, .completed]')" = '[300000,5,true]' ] || fail "$(fs stat /d/f300000)"
expect 1 'already exists' fs put "$scratch/in" /d/f1
printf new | fs put - /d/f1 --overwrite || fail "fs put from standard input failed"
[ "$(fs cat /d/f1)" = new ] || fail "--overwrite did not replace the contents"
expect 1 'is a directory' fs put "$scratch/in" /d --overwrite
expect 1 'no such file' fs get /nothing "$scratch/out"
[ "$(fs ls /d | grep -c put-)" -eq 0 ] || fail "a temporary file was left: $(fs ls /d)"

# -- an interrupted put or get leaves no partial file
mkfifo "$scratch/slow"
exec {slow}<>"$scratch/slow"
"$assay" fs put - /d/stopped "${on[@]}" <"$scratch/slow" 2>/dev/null &
put=$!
begun() { [ "$(fs ls /d | grep -c put-)" -eq 1 ]; }
until_true begun
kill "$put"
wait "$put"
[ $? -eq 143 ] || fail "an interrupted put should be terminated by its signal"
[ "$(fs ls /d | grep -c stopped)" -eq 0 ] || fail "a put that was stopped left $(fs ls /d)"
exec {slow}>&-
kill -STOP "${pids[w1]}" "${pids[w2]}"
"$assay" fs get /d/f300000 "$scratch/stopped" "${on[@]}" &
get=$!
until_true compgen -G "$scratch/stopped.part*"
kill "$get"
wait "$get"
kill -CONT "${pids[w1]}" "${pids[w2]}"
! compgen -G "$scratch/stopped*" || fail "an interrupted get left a partial file"

expect 0 '' fs create /open
expect 1 'not complete' fs cat /open
expect 0 '' fs create /hollow
expect 0 '' fs complete /hollow --length 5
expect 1 'the file has no data' fs cat /hollow

# -- a killed worker keeps its blocks, and the other worker serves the file until it restarts
head -c 300000 /dev/urandom >"$scratch/in"
expect 0 '' fs put "$scratch/in" /two --block-size 64K --replicas 2
until_true placed /two 2
end w1 KILL
expect 0 '' fs get /two "$scratch/out"
cmp "$scratch/in" "$scratch/out" || fail "the second replica has different contents"
expect 1 'workers are running, but --replicas needs 2' fs put "$scratch/in" /three --replicas 2 --timeout 8s
worker 1
until_true placed /two 2

# -- a corrupt block is logged and no longer served; reads use the other replica
file=$(find "$scratch/w1/blocks" -type f -name "$(fs locate /two --json | jq '.blocks[2].block')")
invert_byte "$file" 5000
for _ in $(seq 20); do # The client picks a replica at random.
  fs get /two "$scratch/out" && cmp "$scratch/in" "$scratch/out" || fail "the read failed or returned the corrupt block"
done
until_true grep -q 'is no longer served' "$scratch/w1.log"
[ -f "$scratch/w1/corrupt/$(basename "$file")" ] || fail "the corrupt block was not moved to corrupt/"
one_place() { [ "$(fs locate /two --json | jq '.blocks[2].workers | length')" -eq 1 ]; }
until_true one_place

# -- the primary is killed during a put, and the workers switch to the new primary
head -c 60000000 /dev/urandom >"$scratch/big"
fs put "$scratch/big" /big --block-size 1M --timeout 60s &
put=$!
some_blocks() { [ $(($(blocks_of 1) + $(blocks_of 2))) -ge 20 ]; } # 13 blocks belong to the earlier files.
until_true some_blocks
p=$(primary)
end "m$p" KILL
wait $put || fail "put failed after the primary was killed"
expect 0 '' fs get /big "$scratch/out" --timeout 60s
cmp "$scratch/big" "$scratch/out" || fail "/big was read back with different contents"
master "$p"

# -- workers delete the blocks of removed files
expect 0 '' fs rm /d --recursive
expect 0 '' fs rm /big
expect 0 '' fs rm /two
until_true has_blocks 1 0
until_true has_blocks 2 0

end_all() { for name in "${!pids[@]}"; do end "$name" TERM || fail "$name exited with $?"; done; }
[ ${#journal[@]} -eq 0 ] || { end_all; expect_nothing_left "at the end"; finish; } # The remaining tests do not depend on the journal.

# -- a put that exceeds the capacity of the only worker fails, and the error names --capacity
end w2 TERM || fail "worker 2 exited with $? on SIGTERM"
expect 0 '' tail -n 1 "$scratch/w2.log"
worker 2 --capacity 100K
again() { [ "$(grep -c 'serves blocks on' "$scratch/w2.log")" -eq 2 ]; }
until_true again
end w1 TERM || fail "worker 1 exited with $? on SIGTERM"
only_one() { [ "$("$assay" admin report "${on[@]}" --json | jq '[.workers[] | select(.live)] | length')" -eq 1 ]; }
until_true only_one
expect 1 '--capacity' fs put "$scratch/big" /big --timeout 5s
expect 1 'no such file' fs stat /big

end_all

# -- workers started by `assay cluster up` and by `assay run`
here=(--store "$store")
expect 64 'by hand' "$assay" cluster up --provider ssh --host 127.0.0.1 --workers 1 "${here[@]}"
expect 0 'n1 ' "$assay" cluster up --provider host --nodes 1 --workers 2 "${here[@]}"
head -c 100000 /dev/urandom >"$scratch/in"
expect 0 '' "$assay" fs put "$scratch/in" /f --replicas 2 --block-size 64K "${here[@]}"
"$assay" fs cat /f "${here[@]}" | cmp - "$scratch/in" || fail "fs cat returned wrong contents from the cluster's workers"
[ "$("$assay" admin report "${here[@]}" | grep -c ' live ')" -eq 2 ] || fail "expected two live workers: $("$assay" admin report "${here[@]}")"
expect 0 '1 node and 2 workers stopped' "$assay" cluster down "${here[@]}"
grep -q ' stopped$' "$store/cluster/nodes/worker-2/log" || fail "worker 2 did not shut down cleanly"
expect 0 '' "$assay" run --provider host --workers 1 --time 2s --final 1s --clients 8 --nemesis none --name with-worker "${here[@]}"
grep -q ' stopped$' "$store/latest/nodes/worker-1/log" ||
  fail "the run's worker did not shut down cleanly"
expect_nothing_left "at the end"
finish
