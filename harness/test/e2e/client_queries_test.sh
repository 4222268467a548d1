#!/usr/bin/env bash
# Tests the optional client requests of a described system: primary, leadership transfer and replica digest.
source "$(dirname "$0")/lib.sh"
needs python3
cp -r "$(dirname "$0")/relay" "$scratch/relay"
cd "$scratch" || exit 1
run_transfers() { "$assay" run --system ./relay --nemesis membership-transfer --time 10s --clients 6 --rate 500 --seed 1 --store "$store" --json 2>err; }

result=$(run_transfers)
[ $? -eq 0 ] || fail "the run with leadership transfers failed: $(cat err)"
[ "$(field "$result" 'faults["membership-transfer"].healed')" -gt 0 ] || fail "the result reports no leadership transfer: $result"
[ "$(field "$result" elections)" -gt 0 ] || fail "the primary never changed"
[ "$(field "$result" replicas)" = equal ] || fail "the replicas are $(field "$result" replicas)"

result=$(FORGETS=n2 run_transfers)
[ $? -eq 1 ] || fail "diverged replicas were not reported as a violation: $(cat err)"
[ "$(field "$result" replicas)" = diverged ] || fail "the replicas are $(field "$result" replicas)"
[ "$(field "$result" violation)" = replicas ] || fail "the violation is $(field "$result" violation)"
field "$result" sentence | grep -q 'n2 differs from n1, n3' || fail "the sentence does not name the diverged replica: $(field "$result" sentence)"

sed -i 's/ transfer digest//' relay/system
result=$(run_transfers)
[ $? -eq 2 ] || fail "an unsupported fault did not make the run vacuous: $(cat err)"
field "$result" sentence | grep -q "'questions' does not list transfer" || fail "the sentence does not give the reason: $(field "$result" sentence)"
expect_nothing_left "after the runs"
finish
