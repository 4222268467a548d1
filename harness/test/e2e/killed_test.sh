#!/usr/bin/env bash
# If the harness is killed with SIGKILL at any time and during any fault, nothing is left behind and the next run works. Two
# concurrent runs with all faults do not affect each other.
source "$(dirname "$0")/lib.sh"
needs namespaces

# Prints the host state that a leak would change: network interfaces, nftables tables and mounts.
outside() {
  cat /proc/net/dev | awk -F: 'NR > 2 { print $1 }' | sort
  nft list tables 2>/dev/null | grep -w assay
  grep -F "$scratch" /proc/mounts
  return 0
}
before=$(outside)

for moment in 0.05 0.7 2.5 4 5.5; do
  "$assay" run --nodes 3 --time 20 --clients 8 --rate 500 --nemesis all --fault-interval 300ms --fault-duration 1s --seed 4 \
    --store "$store" >"$scratch/output" 2>&1 &
  run=$!
  sleep "$moment"
  kill -KILL "$run"
  wait "$run" 2>/dev/null
  expect_nothing_left "killed after $moment s"
  [ "$(outside)" = "$before" ] || fail "killed after $moment s, it left: $(diff <(echo "$before") <(outside))"
done

# Kill the nemesis or a client process. The run must exit with a harness failure and leave nothing behind.
for victim in 'assay nemesis' 'assay client'; do
  rm -f "$scratch/output"
  "$assay" run --nodes 3 --time 30 --clients 8 --rate 500 --nemesis all --fault-interval 300ms --fault-duration 1s --seed 4 \
    --store "$store" >"$scratch/output" 2>&1 &
  run=$!
  await_text "$scratch/output" 'primary n[0-9]' "$run" && sleep 2
  pid=$(pgrep -f -- "$assay_regex ${victim#assay }.*$scratch" | head -n 1)
  if [ -n "$pid" ]; then kill -KILL "$pid"; else fail "no process of '$victim'"; fi
  wait "$run"
  status=$?
  [ $status -eq 3 ] || fail "without its '$victim' the run exited with $status: $(tail -n 5 "$scratch/output")"
  expect_nothing_left "without '$victim'"
  [ "$(outside)" = "$before" ] || fail "without '$victim' it left: $(diff <(echo "$before") <(outside))"
done

pids=()
for seed in 1 2; do
  "$assay" run --nodes 3 --time 8 --clients 8 --rate 500 --client-processes 1 --nemesis all --fault-interval 300ms --fault-duration 700ms \
    --seed $seed --name "beside-$seed" --store "$store" --json >"$scratch/beside-$seed.json" 2>"$scratch/beside-$seed.log" &
  pids+=($!)
done
for seed in 1 2; do
  wait "${pids[$((seed - 1))]}" || fail "run $seed of two concurrent runs: $(tail -n 3 "$scratch/beside-$seed.json" "$scratch/beside-$seed.log")"
done
expect_nothing_left "after two concurrent runs"
[ "$(outside)" = "$before" ] || fail "two concurrent runs left: $(diff <(echo "$before") <(outside))"
finish
