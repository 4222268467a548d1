#!/usr/bin/env bash
# Tests third-party systems, which are described in a folder and have their own client program.
source "$(dirname "$0")/lib.sh"
needs python3

toy=$(realpath "$(dirname "$0")/../../../examples/toy")
cd "$scratch" || exit 1
export TMPDIR=$scratch # A try that fails keeps its directory.
cp -r "$toy" mine
expect 0 'right +n3 +read "k1" -> ok 1' "$assay" system try ./mine
expect 0 'etcd +cas-register' "$assay" system list

# The example is not linearizable, and a run detects that.
result=$("$assay" run --system ./mine --time 8s --rate 2000 --seed 1 --store "$store" --json 2>err)
[ $? -eq 1 ] || fail "no violation was found in the example: $(cat err)"
[ "$(field "$result" verdict)" = invalid ] || fail "the verdict is $(field "$result" verdict)"
[ "$(jq '.counterexample | length' <<<"$result")" -le 6 ] || fail "the counterexample has more than 6 operations"
[ "$(field "$result" per_operation.read.ok)" -gt 100 ] || fail "reads are not counted"
expect 1 'invalid' "$assay" check "$(field "$result" run)/history.jsonl"
expect 1 'online +found at' "$assay" run --system ./mine --time 20s --rate 2000 --seed 1 --stop-at-first --store "$store"
expect_nothing_left "after runs of the example"

# Test a file system without options, creators or versions: first correct, then with a bug, then a replay of the failing run.
expect 0 '' "$assay" system new files --model fs
expect 0 'right +n3 +list /a -> ok \[e, g\]' "$assay" system try ./files
briefly=(--system ./files --time 2s --final 0s --nemesis none --clients 8 --rate 500 --floor 10 --store "$store")
expect 0 'Linearizable' "$assay" run "${briefly[@]}" --workload moves
expect 1 'again +CACHE=yes ' env CACHE=yes "$assay" run "${briefly[@]}" --workload names
expect 1 'Not linearizable' "$assay" replay latest --store "$store"
sed -i 's/"is-directory"/"exists"/' files/client.py
expect 1 'WRONG +n1 +create /a -> fail exists' "$assay" system try ./files

# A broken description or system is reported promptly, with the cause.
broken() { # LINES CODE TEXT FLAG…
  mkdir -p broken
  printf '%s\n' "$1" >broken/system
  expect "$2" "$3" timeout 60 "$assay" run --system ./broken --time 2s --clients 6 --rate 500 --store "$store" "${@:4}"
}
answers() { printf 'start sleep 100\nclient while read -r l; do echo '\''%s'\''; done' "$1"; }
broken 'start sleep 100' 64 'client is missing'
broken $'start sleep 100\nclient true\nmodle set' 64 "system:3: unknown key 'modle'; did you mean 'model'"
broken $'start echo no such flag; exit 2\nclient cat' 3 'no such flag'
broken $'start sleep 100\nclient cat' 3 'the client of n[1-3] answered'
# If a client writes too much, half a line or nothing, or exits, the error gives the reason and the path of its log.
with_client() { printf 'start sleep 100\nclient %s' "$1"; }
broken "$(with_client 'read -r l; yes "{\"type\":\"ok\"}"')" 3 'each operation must get exactly one response'
for client in 'read -r l; printf "{\"type\":"' 'while read -r l; do :; done' 'echo "cannot connect" >&2; exit 1' \
  'read -r l; head -c 3000000 /dev/zero | tr "\0" x; sleep 100'; do
  broken "$(with_client "$client")" 3 'a client had no successful operation within 10 s.*logs/client-0.log' --live-within 3s --request-timeout 500ms
done
expect_nothing_left "after clients that violate the protocol"
broken "$(answers '{"type": "unsupported"}')" 3 'supports no function of the model register'
broken $'start sleep 100\nclient while read -r l; do case $l in *write*) echo "{\\"type\\":\\"info\\"}";; *) echo "{\\"type\\":\\"ok\\"}";; esac; done' \
  2 'no write operation succeeded'
broken "$(answers '{"type": "unsupported"}')"$'\nmodel fs' 3 'the model fs needs mkdir, create and stat'
expect 64 'unknown workload' "$assay" run --system ./files --workload none --store "$store"
expect 64 '--workload applies only to the model fs' "$assay" run --system ./mine --workload names --store "$store"
expect 64 '--tls applies only to the reference master' "$assay" run --system ./broken --tls --store "$store"
expect 64 'unknown system' "$assay" run --system nowhere --store "$store"
expect_nothing_left "after the broken systems"
finish
