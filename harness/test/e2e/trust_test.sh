#!/usr/bin/env bash
# Tests what the exit code 0 of `assay check` promises: errors that are results, situations, final reads and --strict.
source "$(dirname "$0")/lib.sh"
manual=$(realpath "$(dirname "$0")/../../../docs/reference/warnings.md")
cd "$scratch" || exit 1

op() { # PROCESS F ARGUMENT TYPE RESULT [MEMBERS]
  echo "{:process $1 :type :invoke :f :$2 :value $3}"
  echo "{:process $1 :type :$4 :f :$2 :value $5 ${6-}}"
}
did() { op "$1" "$2" "$3" ok "$3"; }
repeat() { for _ in $(seq "$1"); do "${@:2}"; done; }
check() { expect "$1" "$2" "$assay" check h "${@:3}"; }
weakened() { # CODE [FLAGS]: only this warning weakens the pass.
  check 0 "\[$1, weakens a pass\]" "${@:2}"
  check 2 "vacuous" --strict "${@:2}"
  check 0 '' --strict --allow "torn-end,$1" "${@:2}"
}
gap() { # CODE [FLAGS]: only this gap prevents the pass.
  check 2 "allow $1 accepts" "${@:2}"
  check 0 "\[$1\]" --allow "$1" "${@:2}"
}
refuted() { # TEXT [FLAGS]: the counterexample needs no flags.
  check 1 "$1" --counterexample few "${@:2}"
  expect 1 '' "$assay" explain few
  expect 0 '' "$assay" report h --output page.html "${@:2}"
}
final=':final? true'

# ---- Errors and members ----
{ did 0 write 1 && op 1 read nil fail nil ':error "404 Not Found"' && op 1 read nil ok 1; } >h
check 3 'pass --error not-found=absent if they are, or --error not-found=ignored'
refuted 'stale' --error NotFound=absent
check 0 'read 1 ok, 1 fail, 0 info' --error not-found=ignored --strict
check 0 '' --error found=absent,404-not-found=ignored
check 64 'not a meaning' --error not-found=gone
{ did 0 write 1 && op 1 read nil fail nil ':error "leader not found"' && op 1 read nil ok 1; } >h
check 0 '' --error not-found=absent
{ did 0 write 1 && op 1 cas '[2 3]' fail '[2 3]' ':error [:key-does-not-exist ""]' && op 1 read nil ok 1; } >h
refuted 'cas'
check 0 '' --error key-does-not-exist=ignored
printf '%s\n' f,value,error,call,return enqueue,1,,1,2 'dequeue,,queue is empty,3,4' dequeue,1,,5,6 >h
check 3 'queue-is-empty=absent'
check 1 '' --error queue-is-empty=absent
# Such a record lasts until its return, also if another begins at that time.
printf '%s\n' f,value,error,call,return write,1,,1,2 'read,,no such key here,3,6' delete,,,6,7 read,,,8,9 >h
check 0 ''
check 0 '' --error no-such-key=absent

{ did 0 broadcast 1 && op 0 read nil ok '[]' ':server "b"' && op 0 read nil ok '[1]' ':server "a"'; } >h
check 3 'pass --member server=node if it does, or --member server=ignored'
refuted divergence --member server=node
check 0 '' --member server=ignored
printf '%s\n' f,value,host,call,return add,2,a,1,2 read,0,10.0.0.2,3,4 read,2,10.0.0.1,5,6 >h
check 3 'host=node' --model g-counter
check 1 '' --model g-counter --member host=node
{ did 0 broadcast 1 && op 0 read nil fail nil ':host "b"' && op 0 read nil ok '[1]' ':host "a"'; } >h
gap failed-final-reads
{ did 0 write 1 && op 0 cas '[1 2]' ok true && op 0 cas '[1 3]' ok nil && op 0 read nil ok 2; } >h
check 3 'cas returned null and not true'
check 1 '' --returns cas=success
sessions() { printf '{"client_id":"%s","type":"ok","value":[%s]}\n' a '["w",0,1]' b '["r",0,1]' "$1" '["r",0,null]' >h; }
sessions a
check 3 'client_id=process'
check 1 '' --member client_id=process
check 0 '' --consistency serializable
sessions c
check 0 ''

# ---- Situations ----
{ repeat 10 op 0 write 1 info 1 && op 1 read nil ok nil; } >h
check 2 'no write succeeded in 10 attempts'
expect 2 '' "$assay" explain h
"$assay" check h --json >h.json 2>/dev/null
jq -e '.per_operation == {write: {ok: 0, fail: 0, info: 10}, read: {ok: 1, fail: 0, info: 0}}
  and .ok == 1 and any(.situations[]; .name == "writes" and .essential and (.reached | not))' h.json >/dev/null || fail "wrong counts"
{ repeat 9 op 0 write 1 info 1 && op 1 read nil ok 1; } >h
weakened failing-function
{ did 0 write 1 && repeat 10 op 1 read nil fail nil; } >h
check 2 'no read succeeded'
check 2 'any such history passes the level writes' --consistency writes
{ repeat 10 op 0 txn '[[:append 1 2] [:r 1 nil]]' fail '[[:append 1 2] [:r 1 nil]]' | awk '{ sub(/1 2/, "1 " int((NR + 1) / 2)) } 1' &&
  op 1 txn '[[:r 1 nil]]' ok '[[:r 1 []]]'; } >h
check 2 'no write succeeded'
{ repeat 100 op 0 write 2 info 2 && did 0 write 1 && op 1 read nil ok 1; } >h
check 2 'only 2 of 102 operations'
{ did 0 acquire nil && repeat 100 op 1 acquire nil fail nil && did 0 release nil; } >h
weakened stopped-function --allow few-results
{ repeat 10 did 0 write 1 && repeat 20 op 1 read nil fail nil && op 1 read nil ok 1; } >h
weakened few-results
{ did 0 write 1 && did 0 cas '[1 2]' && op 1 read nil ok 2; } >register
{ cat register && repeat 10 op 0 cas '[1 2]' fail '[1 2]'; } >h
check 0 '' --strict
{ cat register && repeat 10 op 0 cas '[1 2]' fail '[1 2]' ':error :connection-refused'; } >h
weakened stopped-function
{ cat register && did 0 delete nil && repeat 10 op 1 read nil fail nil ':error :not-found'; } >h
check 0 '' --strict

# ---- Final reads ----
{ did 0 txn '[[:append 1 0.1]]' && op 1 txn '[[:r 1 nil]]' ok '[[:r 1 [0.1]]]'; } >lists
{ cat lists && op 2 txn '[[:r 1 nil]]' ok '[[:r 1 [0.1]]]' "$final"; } >h
check 0 '' --consistency serializable --strict
{ cat lists && op 2 txn '[[:r 1 nil]]' ok '[[:r 1 nil]]' "$final"; } >h
refuted 'final read of key 1 lacks 0.1' --consistency serializable
weakened missed-writes --consistency serializable --member 'final?=ignored'
{ cat lists && op 2 txn '[[:r 1 nil]]' fail '[[:r 1 nil]]' "$final"; } >h
check 2 'final reads got no result for 1 of 1 key'
op 2 txn '[[:r 1 nil]]' ok '[[:r 1 [0.1]]]' "$final" >>h
op 3 txn '[[:r 2 nil]]' fail '[[:r 2 nil]]' "$final" >>h
check 0 '' --strict
{ cat lists && op 2 txn '[[:r 2 nil]]' ok '[[:r 2 nil]]' "$final"; } >h
gap unread-writes
{ did 0 write '[:k 1]' && did 0 write '[:k 2]' && op 1 read '[:k nil]' ok '[:k 1]' "$final"; } >h
refuted 'returned 1, which an acknowledged write had replaced' --consistency sequential
refuted 'lost write' --consistency writes
{ did 0 incr nil && op 1 read nil ok 0 "$final"; } >h
refuted 'lost write' --consistency writes
check 1 'Not linearizable. A final read lacks acknowledged data'
printf '%s\n' f,value,is_final,call,return write,1,no,1,2 read,,yes,3,4 >h
gap missed-writes --consistency stale:1s --time-unit ms
{ did 0 add 1 && op 1 read nil fail nil "$final" && op 1 read nil ok '[1]' "$final"; } >h
check 0 '' --consistency eventual --strict
{ did 0 write 1 && did 1 write 2 && op 2 read nil ok 1 "$final"; } >h
check 0 '' --consistency sequential
{ did 0 write 1 && op 2 read nil ok 0 "$final"; } >h
refuted 'lost write' --consistency sequential --initial 0
{ did 0 enqueue 1 && did 0 enqueue 2 && op 1 dequeue nil ok 2; } >queue
{ cat queue && op 1 dequeue nil fail nil ":error :empty $final"; } >h
refuted 'lost item' --model at-least-once-queue

# ---- Warnings ----
{ cat queue && op 1 dequeue nil fail nil ':error :empty'; } >h
gap undelivered-items --model at-least-once-queue
{ cat queue && op 2 drain nil info nil && op 1 drain nil ok '[]'; } >h
gap undelivered-items --model at-least-once-queue
{ cat queue && op 1 dequeue nil fail nil; } >h
gap undelivered-items --model unordered-queue
{ did 0 broadcast 1 && op 1 read nil ok '[]' && did 0 broadcast 2 && op 0 read nil ok '[1 2]'; } >h
gap unconfirmed-convergence
op 1 read nil ok '[1 2]' >>h
check 0 '' --strict
{ cat queue && op 1 dequeue nil ok 1; } >h
check 0 '' --model at-least-once-queue --strict
{ did 0 add 1 && op 1 read nil ok '[1]' && did 0 add 2; } >h
check 0 '' --strict
gap unconfirmed-convergence --consistency eventual
op 1 read nil fail nil >>h
gap unread-writes
{ did 0 write 1 && op 1 read nil ok 1 && repeat 10 op 1 read nil fail nil ':error "bad checksum"'; } >h
weakened stopped-function
check 2 '' --strict --junit junit.xml
expect 0 '' grep -q '<failure type="vacuous".*--allow stopped-function' junit.xml
"$assay" check h --json 2>/dev/null | jq -e '.warning_details == [{code: "stopped-function", weakens: true, text: .warnings[0]}]' \
  >/dev/null || fail "wrong warning_details"
check 64 "'stopped' is neither a code nor a situation" --allow stopped
expect 64 "neither a code nor a situation" "$assay" run --strict --allow stopped --store "$store"
while read -r flag code; do
  [ "$flag" != allow ] || grep -qF "\`$code\`" "$manual" "${manual%/*}/situations.md" || fail "the manual lacks the code $code"
done < <("$assay" values)

# ---- Unique ids ----
{ op 0 generate nil ok '["n1" 0]' && op 1 generate nil info nil && op 2 generate nil ok '["n2" 0]'; } >h
check 0 'Of 2 ids: 0 repeated' --strict
{ op 0 generate nil ok '{:a 1 :b 2}' && op 1 generate nil ok 7 && op 2 generate nil ok '{:b 2 :a 1}'; } >h
refuted 'duplicate id'
{ op 0 generate nil ok 18446744073709551616 && op 1 generate nil ok 18446744073709551617; } >h
check 0 ''
printf '%s\n' f,value,call,return generate,0,1,2 generate,0,3,4 >h
check 1 'duplicate id'
repeat 2 op 0 generate nil ok nil >h
check 3 'no generate returned an id'
op 0 generate nil ok 1 >h
check 2 'fewer than two ids'
finish
