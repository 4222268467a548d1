#!/usr/bin/env bash
# Tests TLS end to end: runs and clusters with generated certificates, rejected clients, and clock skew.
source "$(dirname "$0")/lib.sh"

certificates() { # DIR: prints the TLS flags for a client
  printf -- '--tls-certificate %s/client.pem --tls-key %s/client.key --tls-authority %s/authority.pem' "$1" "$1" "$1"
}

# -- a run, in which nodes are cut off and killed
if have namespaces; then
  faults=partition,kill provider=netns restart=()
else
  faults=kill provider=host restart=(--fresh) # The host provider cannot resume from stored data.
fi
output=$("$assay" run --tls --provider $provider --nemesis $faults --time 8s --final 1s --clients 16 --rate 2000 --seed 5 --name tls \
  --fault-interval 1s --fault-duration 1s --store "$store" --json 2>"$scratch/text")
status=$?
json=$(tail -n 1 <<<"$output")
[ $status -eq 0 ] || fail "the run exited with $status: $(tail -n 30 "$scratch/text")"
[ "$(field "$json" verdict)" = valid ] || fail "verdict: $json"
run=$(field "$json" run)
grep -q 'serves clients on .* with TLS' "$run/nodes/n1/log" || fail "the masters had no TLS: $(head -n 3 "$run/nodes/n1/log")"
[ -e "$run/tls" ] && fail "keys were left in $run/tls"
jq -e '.tls == true' "$run/test.json" >/dev/null || fail "test.json does not record --tls"
grep -q -- '--tls' <<<"$(grep '^again' "$scratch/text")" || fail "the command that repeats the run lacks --tls"
expect_nothing_left "after the run"

# -- a persistent cluster
expect 0 '' "$assay" cluster up --tls --nodes 3 --provider $provider --faults time --store "$store"
tls=$store/cluster/tls
[ "$(stat -c %a "$tls" "$tls"/*.key | sort -u | tr '\n' ' ')" = '600 700 ' ] || fail "other users can read $tls: $(ls -l "$tls")"
expect 0 'primary' "$assay" cluster status --store "$store"
expect 0 '' "$assay" fs mkdir /a --store "$store"
expect 0 'a' "$assay" fs ls / --store "$store"
expect 0 'primary' "$assay" admin report --store "$store"
expect 0 '' "$assay" fs exists /a --store "$store" $(certificates "$tls")
# Unreadable or incomplete certificate settings are errors. The client does not fall back to the cluster's certificates.
expect 3 'cannot read certificate' "$assay" fs exists /a --store "$store" $(certificates "$scratch/none")
expect 3 '--tls-key is missing' env ASSAY_TLS_CERTIFICATE="$tls/client.pem" ASSAY_TLS_AUTHORITY="$tls/authority.pem" \
  "$assay" fs exists /a --store "$store"
cp -r "$tls" "$scratch/before"

# -- a node whose clock is months ahead rejects new connections and logs the reason
if [ $provider = netns ]; then
  node=$("$assay" cluster status --store "$store" --json | jq -r '[.nodes[] | select(.role == "standby").node][0]')
  "$assay" nemesis start clock-jump-forward --targets "$node" --number offset_ms=8000000000 --store "$store" >"$scratch/fault" 2>&1 ||
    fail "the clock fault failed: $(cat "$scratch/fault")"
  expect 3 'refuses our certificate: it has expired by the peer.s clock' "$assay" admin report --store "$store"
  await_text "$store/cluster/nodes/$node/log" 'valid until .*, but this machine.s clock says' $$ || cat "$store/cluster/nodes/$node/log"
  expect 0 '' "$assay" fs mkdir /b --store "$store" --timeout 60s
  expect 0 '' "$assay" nemesis heal --store "$store"
  expect 0 'primary' "$assay" admin report --store "$store"
fi
expect 0 '' "$assay" cluster down --store "$store"

# -- a restarted cluster has new certificates and rejects the old ones
expect 0 '' "$assay" cluster up --tls --nodes 3 --workers 2 --provider $provider --faults none "${restart[@]}" --store "$store"
expect 3 'refused' "$assay" fs mkdir /c --store "$store" --timeout 2s $(certificates "$scratch/before")
expect 3 'cannot be verified with the authority' "$assay" fs mkdir /c --store "$store" --timeout 2s $(certificates "$scratch/before")
expect 0 '' "$assay" fs mkdir /c --store "$store"
head -c 3000000 /dev/urandom >"$scratch/data"
expect 0 '' "$assay" fs put "$scratch/data" /c/data --block-size 1M --store "$store"
expect 0 '' "$assay" fs get /c/data "$scratch/back" --store "$store"
cmp "$scratch/data" "$scratch/back" || fail "the file was read back with different contents"
expect 0 '' "$assay" cluster down --store "$store"
expect_nothing_left "after the cluster"

# -- usage
expect 64 '--peers plain requires --tls' "$assay" bench master --peers plain
finish
