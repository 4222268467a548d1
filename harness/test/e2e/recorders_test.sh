#!/usr/bin/env bash
# Tests `assay check` on the files of other recorders: each gets the right verdict, or a refusal whose flags lead to it.
source "$(dirname "$0")/lib.sh"
examples=$(realpath "$(dirname "$0")/../../../histories/examples")
cd "$scratch" || exit 1

# Writes sequential operations to the file h. Each is "F ARGUMENT RESULT [MEMBERS [MEMBERS OF THE COMPLETION]]". A value
# of - is omitted, and the result ? is an unknown outcome.
calls() {
  local operation f argument result both last type process=0
  for operation; do
    read -r f argument result both last <<<"$operation"
    [ "$both" != - ] || both=
    type=ok
    [ "$result" != '?' ] || { type=info result=-; }
    echo "{\"process\":$process,\"type\":\"invoke\",\"f\":\"$f\",\"value\":$argument${both:+,$both}}"
    echo "{\"process\":$process,\"type\":\"$type\",\"f\":\"$f\",\"value\":$result${both:+,$both}${last:+,$last}}"
    [ $type = ok ] || process=$((process + 1))
  done | sed -E 's/,"value":-([,}])/\1/' >h
}
lines() { printf '%s\n' "$@" >h; }

# Checks h. The certificate must be accepted, and the counterexample must be invalid without flags.
gives() { # CODE TEXT FLAG…
  local before=$failures
  expect "$1" "$2" "$assay" check h --certificate order --counterexample few "${@:3}"
  [ "$1" != 0 ] || expect 0 accepted "$ASSAY_BIN/assay-verify" h order "${@:3}"
  [ "$1" != 1 ] || expect 1 invalid "$assay" check few
  [ "$failures" = "$before" ] || cat h >&2
}
# Checks that h is refused with advice to pass the flags, and has this exit code with them.
needs_flags() { # CODE FLAG…
  gives 3 "${*:2}"
  gives "$1" '' "${@:2}"
}
json_has() { # FILE CONDITION
  [ "$("$assay" check --json "$1" 2>/dev/null | jq "$2")" = true ] || fail "$1: not $2"
}

# ---- Times
# Each operation is "PROCESS F VALUE START END".
timed_lines() { # NAME OPERATION…
  printf '%s\n' "${@:2}" | awk -v name="$1" '{ for (i = 4; i <= 5; i++)
    printf "{\"%s\":%s,\"process\":%s,\"type\":\"%s\",\"f\":\"%s\",\"value\":%s}\n", name, $i, $1, i == 4 ? "invoke" : "ok", $2, i == 4 && $2 == "read" ? "null" : $3 }' >h
}
timed_records() { # START END OPERATION…
  printf '%s\n' "${@:3}" | awk -v a="$1" -v b="$2" '{ printf "{\"process\":%s,\"f\":\"%s\",\"value\":%s,\"%s\":%s,\"%s\":%s}\n", $1, $2, $3, a, $4, b, $5 }' >h
}
# The second log begins shortly before the first one ends.
timed_lines ts_ms '0 write 1 0 1' '0 read 1 990 991' '1 write 2 980 981'
needs_flags 1 --merge-by-time
needs_flags 0 --member ts_ms=ignored
timed_lines ts_ms '0 write 1 0 1' '0 read 1 990 991' '1 read 1 980 981'
gives 0 valid # Both orders pass.
expect 0 'h: valid' "$assay" check h --model-command "echo '{\"initial\":0}'; sed -u 's/.*/{\"ok\":true,\"state\":0}/'"
for logger in '"2025-12-29 09:20:\(.t),000 INFO \(.m)"' '"I1229 09:20:\(.t).000123 7 a.go:3] \(.m)"' '"17670000\(.t).5 \(.m)"' \
  '{log: .m, time: "2025-12-29T09:20:\(.t)Z"}'; do
  timed_lines time '0 write 1 10 11' '0 read 1 30 31' '1 write 2 20 21'
  lines "$(jq -rc "{t: .time, m: del(.time) | tojson} | $logger" h)"
  needs_flags 1 --merge-by-time
done
timed_lines time_ms '0 write 1 0 12' '1 read 1 0 3' # Latencies, not times
gives 0 valid
for base in 150000 63934365795076; do # Microseconds since a start, and the ticks of .NET
  timed_lines time "0 write 1 ${base}0000 ${base}1001" "1 read null ${base}5000 ${base}6001"
  gives 1 'staleness needs --time-unit'
done
timed_records start end '0 write 1 46020.38889 46020.38890' '1 read null 46020.38902 46020.38903'
gives 2 'name the unit of its times' --consistency stale:1s
timed_lines ts '0 write 1 1 1' '0 read 1 5 5' '1 write 2 2 3'
needs_flags 1 --merge-by-time
timed_records end_ms dur_ms '0 write 1 1 0' '0 write 2 2 0' '1 read 2 1 0'
gives 3 'valid if they were rounded' --consistency ordered-sequential
timed_records end_ms dur_ms '"nemesis" write 1 1 0' '0 read null 2 1'
gives 0 valid
timed_records start latency '0 write 1 1767000000.010 2.3' '1 read null 1767000000.900 1.9'
gives 3 'name both'
gives 3 'name both' --time-unit ms
gives 1 'up to 890 ms stale' --time-unit s,ms
timed_lines time '0 write 1 10 11' '0 read 1 30 31' '1 write 2 20 21'
sed -i '1~4i {"history":1}' h
needs_flags 1 --merge-by-time
timed_lines t '0 write 1 7 7' '1 read 1 3 3' # Threads, not times
gives 0 valid
timed_lines time '0 write 1 100 200' '1 read null 900 950'
gives 1 'staleness needs --time-unit'
gives 3 'depends on the unit of the times' --consistency stale:100ms
gives 1 invalid --consistency stale:100ms --time-unit ms
gives 0 valid --consistency stale:100ms --time-unit us
expect 1 refused "$ASSAY_BIN/assay-verify" h order --consistency stale:100ms
gives 0 valid --consistency stale:12m # Even if they are seconds
gives 1 invalid --consistency stale:500ns # Even if they are nanoseconds
gives 64 'must be s, ms, us or ns' --time-unit days
timed_lines time '0 write 1 "2025-12-29T10:20:00+01:00" {"secs":1767000001,"nanos":0}' '1 read null 1767000004 1767000005.5'
gives 1 'up to 3 s stale'
timed_records start end '0 write 1 1767000000 1767000001000' '1 read null 1767000004 1767000005000'
gives 3 'Unix times in different units'
timed_records start_ms end_ns '0 write 1 1 2000000' '1 read null 5 6000000'
gives 1 'up to 3 ms stale'
timed_records start_ms duration_ms '0 write 1 1 2' '1 read null 4 1'
gives 3 'valid if they were rounded'
echo '{"process":2,"f":"read","value":null,"start_ms":8,"end_ms":9}' >>h
gives 0 'without a return time'
timed_records ts_ms took '0 write 1 1 "2ms"' '1 read null 9 "PT0.001S"'
needs_flags 1 --member ts_ms=call
timed_records start end '0 write 1 1 2' '1 write 2 NaN 4' '0 read 2 5 6'
gives 3 'h:2:1: the operation has no call time'
timed_records start end '0 write 1 "2025-02-30T00:00:00Z" "2025-03-05T00:00:00Z"'
gives 3 'h:1:1: the time "start"'

timed_records start end '1 write 1 1 5' '0 read 7 1 5'
gives 1 'index 1  read' --consistency sequential

# A process keeps its order at equal times, but two processes get none.
timed_lines time '0 write 1 1 5' '0 read null 5 5'
gives 1 invalid --merge-by-time
timed_records start end '0 write 1 1 5' '0 read null 5 5' '1 read null 1 5' '1 read null 5 6'
gives 1 read-your-writes --consistency ordered-sequential
tied=('0 write 1 1 5' '0 read 1 5 6' '1 read null 1 5' '1 write 2 5 6' '1 read 1 8 9')
timed_lines time "${tied[@]}"
gives 0 'touches or overlaps' --merge-by-time
timed_records start end "${tied[@]}"
gives 0 valid --consistency sequential
gives 3 'may depend on their order' --consistency ordered-sequential
timed_records start end '0 txn [["append",1,1]] 1 5' '0 txn [["r",1,[]]] 5 6'
gives 1 invalid --consistency strong-session-serializable
gives 1 invalid
timed_records end_ms duration_ms '0 txn [["append",1,1]],"committed":false 3 2' '1 txn [["r",1,[1]]] 9 2'
needs_flags 1 --member committed=success
timed_records start end "${tied[@]}" '7 write 3 20 21' '7 read null 22 23'
gives 1 'process 7' --consistency ordered-sequential
timed_records start end '0 txn [["append",1,1]] 1 5' '0 txn [["r",1,[]]] 4 6'
json_has h '.verdict == "valid" and .levels["strong-session-serializable"] == "unknown"'
gives 3 'line 2: .*overlaps another of its process' --consistency strong-session-serializable

# Large files of records are read in pieces.
seq 20000 | awk '{ printf "{\"f\":\"write\",\"value\":%d,\"start\":%d,\"end\":%d}\n", $1, 2 * $1, 2 * $1 + 1 }' >many
sed -e '7000i restarted' -e '9000i {"f":"read","value":1,"start":50000,"end":50001}' many >h
gives 1 'h:7000: this line is not an operation'
sed '9000s/,"end.*//' many >h
gives 3 'h:9000:1: unterminated'
sed '9000s/"start":[0-9]*/"start":"soon"/' many | jq -s . >h
gives 3 'h:53996:3: the time "start"'

# ---- Exports
expect 0 'check the result with --model cas-register --initial 0' "$assay" export "$examples/register-from-0.jsonl" --model cas-register --output h
expect 0 'can hide a violation.*--model etcd' "$assay" export "$examples/operations-stale.json" --output h
expect 0 '' "$assay" export "$examples/operations-stale.json" --format lines --output h
json_has h '.model == "etcd" and .verdict == "invalid"'

# ---- Forms of transactions
txn() { echo "{:process $1 :type :invoke :f :txn :value $2} {:process $1 :type :$3 :f :txn :value $4}"; }
sees_y=$(txn 1 '[[:r :y]]' ok '[[:r :y [1]]]')
for invoked in nil '[]' '[[:append :x 1]]'; do
  lines "$(txn 0 "$invoked" info '[[:append :x 1] [:append :y 1]]')" "$sees_y"
  gives 0 valid
  sed -i s/:info/:fail/ h
  gives 1 G1a
done
lines "$(txn 0 '[[:append :x 1] [:append :y 1]]' info '[[:append :x 1]]')" "$(txn 2 nil fail nil)" "$sees_y"
gives 0 valid
lines "$(txn 0 '[[:append :x 1]]' info '[[:append :y 1]]')" "$sees_y"
gives 3 'list different appends'
lines "$(txn 0 nil info nil)" "$sees_y"
gives 3 'its steps are unknown'
lines "$(txn 0 '[]' info '[]')" "$(txn 1 '[]' ok '[[:r :y [1]]]')"
gives 3 'its steps are unknown'
lines "$(txn 0 '[]' ok '[[:append :y 1]]')" "$(txn 1 '[[:r :y]]' ok '[[:r :y]]')"
needs_flags 1 --missing-is-null
echo "$sees_y" >>h
gives 1 invalid

# ---- Members and functions
calls 'write - - "v":1' 'write - - "v":2' 'read - - - "v":1'
needs_flags 1 --member v=value
expect 3 '--member v=value' "$assay" export h
expect 0 ':value 2' "$assay" export h --member v=value
: >order
expect 3 '--member v=value' "$ASSAY_BIN/assay-verify" h order
calls 'write - - "zq":1' 'read - - - "zq":2'
needs_flags 1 --member zq=value
calls 'write 1 -' 'read null null - "result":1'
needs_flags 0 --member result=result
calls 'write 1 -' 'cas [2,3] [2,3] - "swapped":false' 'read - 1'
needs_flags 0 --member swapped=success
calls 'write 1 -' 'cas - - "from":1,"to":2' 'read - 2'
needs_flags 0 --member from=expected --member to=value
calls 'write 1 -' 'read - -'
needs_flags 1 --missing-is-null
calls 'read - -' 'write 1 -' 'read - 1'
gives 0 'h:2: "value" is missing'
calls 'write 1 -' 'write null -' 'read - 1'
gives 1 'stale read'
lines process,type,f,arg,result 0,invoke,write,1, 0,ok,write,1, 1,invoke,read,, 1,ok,read,,2
needs_flags 1 --member arg=value --member result=result
lines '{"seed":1}' '{"p":0,"t":"invoke","op":"write","v":1}' '{"p":0,"t":"ok","op":"write"}'
needs_flags 0 --member p=process --member t=type --member op=f --member v=value
calls 'write 1 - "k":"a"' 'write 2 - "k":"b"' 'read - 1 "k":"a"'
needs_flags 0 --member k=key
gives 1 stale --member k=ignored
calls 'write 1 - "k":"a"' 'read - 1 "k":"b"'
needs_flags 1 --member k=key
calls 'write 1 - "account":7' 'write 2 - "account":8' 'read - 1 "account":7'
needs_flags 0 --member account=key
calls 'write 1 - "host":"a"' 'write 2 - "host":"b"' 'read - 1 "host":"a" "latency_ms":3'
gives 1 'stale read'
json_has h '.warnings == []'
calls 'put 1 - "table":1,"key":1' 'put 2 - "table":2,"key":1' 'put 3 - "table":1,"key":2' 'get - 1 "table":1,"key":1'
needs_flags 0 --member table=key
calls 'write 1 -' 'write 2 - "nx":true' 'read - 2'
gives 0 'the member "nx"'
calls 'write 1 - - "error":"timeout"'
gives 0 'the member "error"'
calls 'write 1 -' 'write 2 - "expected":5'
gives 3 'only a cas'
calls 'write 1 - "key":"b"'
sed -i '2s/"b"/"a"/' h
gives 3 'the completion has the key "a"'
calls 'write 1 - - "key":"a"' 'write 2 - - "key":"b"' 'read - ?' 'read - 1 - "key":"a"'
gives 0 '2 keys'
calls 'write 1 - - "key":"a"' 'write 2 - - "key":"a"' 'read - 1 - "key":"a"'
gives 1 'stale read'
calls 'write 1 - - "key":"a"' 'write 2 ?' 'read - 2 - "key":"a"'
gives 0 'only completions have'
calls 'write 1 - - "key":"a"' 'write 2 ?' 'read - 2 - "key":"a"' 'read - null - "key":"b"'
gives 3 'index 2 has none'
calls 'write 1 - - "key":"a"' 'read - 1 - "key":"b"'
needs_flags 1 --member key=key
calls 'enqueue 1 - - "key":"id1"' 'enqueue 2 - - "key":"id2"' 'dequeue - 1'
gives 0 'only completions have'
calls 'read - -' 'write 1 -' 'delete - -' 'read - -'
gives 0 '"value" is missing'
calls 'write 1 -' 'cas [2,3] -' 'read - -'
gives 1 ''
calls 'write 1 1 - "prev":null' 'write 2 2 - "prev":1' 'read - 2'
gives 0 'the member "prev"'
calls 'write 1 1' 'write 2 2 - "prev":1' 'read - 1'
gives 1 'stale read'
calls 'write 1 1 - "prev":null' 'write 2 2 - "prev":1' 'write 3 3 - "prev":1'
needs_flags 3 --member prev=result
gives 1 '' --member prev=result --returns write=previous
calls 'write 1 1 - "result":17' 'write 2 2 - "result":"timeout"' 'read - 1'
gives 3 '--member result=result'
calls 'put {"k":1,"v":2} -' 'get {"k":1} 2'
gives 0 '1 key' --member value.k=key,value.v=value
calls 'set 1 - "key":1' 'get - 1 "key":1'
needs_flags 0 --function set=put
calls 'offer 1 true' 'poll - 2'
needs_flags 1 --function offer=enqueue --function poll=dequeue
calls 'PUT 1 -' 'ping - -' 'Get - 1'
gives 0 '2 operations' --function ping=ignored
for flag in --member=v --member=value=v --member=v=key,v=value --function=put=offer --returns=get=previous \
  --returns=push=changed '--empty=[1'; do
  gives 64 "${flag%%=*}" "$flag"
done

# ---- Keys in values, and empty results
calls 'write ["a",5] -' 'write ["b",6] -' 'read "a" ["a",5]'
needs_flags 0 --keys in-values
calls 'read - ["x",0]' 'read - ["y",0]'
gives 3 '--keys in-values' --initial 0
gives 1 '' --initial 0 --keys none
calls 'put ["a",1] -' 'get ["a"] 1'
needs_flags 0 --keys in-values
calls 'acquire "a" ?' 'acquire - -'
gives 0 'takes no argument'
calls 'acquire "a" -' 'acquire "b" -'
needs_flags 0 --keys in-values
gives 1 '' --keys none
calls 'dequeue - "empty"' 'enqueue 1 1' 'dequeue - 1'
needs_flags 0 --empty empty
calls 'pop - -1'
needs_flags 0 --empty -1
gives 1 '' --empty null
calls 'push 1 -' 'pop - -1'
gives 1 'pop -> ok -1'

# ---- Results of writes
calls 'add 1 true' 'add 1 true'
needs_flags 1 --returns add=changed
gives 0 '' --returns add=success
calls 'add 1 true' 'add 1 false' 'remove 1 true' 'remove 1 false'
gives 0 ''
calls 'add 1 true' 'read - []'
gives 1 lacks
calls 'put 7 null' 'put 8 7' 'delete - 8'
gives 0 ''
calls 'put 7 null' 'put 8 7' 'put 9 7'
needs_flags 1 --returns put=previous
calls 'write 1 -' 'delete - true' 'delete - true'
needs_flags 1 --returns delete=changed
calls 'write 1 "OK"' 'cas [2,3] false' 'cas [1,4] true' 'read - 4'
gives 0 ''
calls 'write 1 true' 'cas [1,3] false'
gives 1 failed
calls 'write 1 0' 'write 2 0' 'read - 2'
gives 0 'status code'
calls 'enqueue 1 true' 'enqueue 2 false' 'dequeue - 1' 'dequeue - null'
gives 0 'taken for a failure'
calls 'enqueue 2 false' 'dequeue - 2'
gives 1 ''
calls 'enqueue 1 17' 'enqueue 2 18'
gives 0 'taken for a receipt'
gives 0 '' --returns enqueue=ignored
gives 3 'neither true nor false' --returns enqueue=success
calls 'write 5 -' 'delete - 1' 'delete - 0'
gives 0 'taken for a receipt'
calls 'write 5 -' 'delete - 1' 'delete - 1'
needs_flags 1 --returns delete=changed
calls 'write 5 -' 'cas [6,7] 0' 'read - 5'
needs_flags 0 --returns cas=success
calls 'write 5 -' 'cas [6,7] 0' 'cas [5,8] "timeout"' 'read - 5'
gives 3 'reports a failure'
# Each line has writes with receipts, and then a right and a wrong last operation.
while IFS='|' read -ra operations; do
  calls "${operations[@]:0:2}" "${operations[2]}"
  gives 0 'taken for a receipt'
  calls "${operations[@]:0:2}" "${operations[3]}"
  gives 1 ''
done <<'END'
write 1 2|write 2 3|read - 2|read - 1
write 2 1|write 1 2|read - 1|read - 2
write 200 200|write 2 200|read - 2|read - 200
write 5 1|cas [5,6] 1|cas [6,7] 1|cas [5,7] 1
put "a" "init"|put "b" "a"|get - "b"|get - "a"
write 1 201|write 2 200|read - 2|read - 1
write 1 "1"|write 2 "2"|read - 2|read - 1
write 1 7|cas [1,2] 8|read - 2|read - 1
put 1 -|delete - 1|get - null|get - 1
add 5 1|add 6 1|read - [5,6]|read - [5]
add 1 1|add 2 1|contains 2 true|contains 2 false
enqueue 2 1|enqueue 1 2|dequeue - 2|dequeue - 1
append "a" 1|append "b" 2|get - "ab"|get - "a"
append "a" "a"|append "b" "ab"|get - "ab"|get - "a"
put "a" "e1"|append "b" "e2"|get - "ab"|get - "a"
acquire - 200|release - -|acquire - 200|release - -
END
calls 'append "a" "a"' 'append "b" "ab"' 'append "c" "ac"'
gives 3 'the new text'
calls 'write 1 "Created"' 'write 2 "No_Content"' 'read - 1'
sed -i 's/_/ /' h
gives 1 stale
calls 'put 1 1' 'put 2 2' 'put 3 4' 'put 4 3' 'get - 4'
gives 0 'taken for a receipt'
calls 'append "a" ""' 'append "b" "a"' 'append "c" "ab"' 'append "d" "ab"'
needs_flags 1 --returns append=previous
calls 'put 7 null' 'put 8 7' 'put 9 42'
needs_flags 1 --returns put=previous
calls 'put 7 null' 'put 8 7' 'get - 7'
gives 1 stale
calls 'put "a" "init"' 'put "b" "a"' 'put "c" "a"'
needs_flags 1 --returns put=previous
calls 'put 1 0' 'put 2 1' 'put 3 2' 'get - 3'
gives 0 ''
# Each line has the results of a successful and of a refused cas. Neither may be taken for a receipt.
while read -r success refusal; do
  for seen in 6 7; do
    calls 'write 5 -' "cas [5,6] $success" "cas [$((seen - 1)),7] $refusal" "read - $seen"
    gives 3 'cas'
  done
done <<'END'
"OK" null
["OK"] null
[[6]] []
[true,5] [false,6]
"t" "f"
{"touched":1} {"touched":0}
{"revision":"3","succeeded":true} {"revision":"3"}
END
calls 'put 7 5' 'put 8 5'
gives 3 'previous values' --initial 5
calls 'cas [1,2] 5' 'read - 5'
gives 0 '' --initial 5
calls 'write 1 101' 'read - 101'
needs_flags 0 --returns write=written
calls 'write 1 "OK"' 'write 2 "ErrWrongLeader"' 'read - 1'
gives 3 'reports a failure'
calls 'acquire - 7' 'acquire - null'
gives 3 'reports a failure'
calls 'add 1 1' 'add 1 2' 'add 1 2'
gives 3 '--model counter'
calls 'add null 1' 'add null 1'
gives 3 'counter or a sequence'
calls 'acquire - true' 'acquire - false'
gives 0 ''
calls 'write null 4' 'write - 5' 'read - 5'
gives 0 ''
calls 'write null 4' 'write null 5' 'read - 4'
gives 1 stale
calls 'write null 4' 'write null ?' 'read - 5'
gives 3 'outcome and value are both unknown'
# The client protocol gives the result of a write no meaning.
calls 'write 1 17' 'read - 1'
sed -i '1i {"history":1,"model":"register","test":"t","nodes":3,"seed":1}' h
gives 0 ''

# ---- Models
calls 'delete - -' 'write 1 -' 'delete - -' 'read - null'
gives 0 'guessed model: register, no keys'
json_has h '.model == "register" and .model_guessed and .keys == 0 and .unchecked == []'
calls 'put [1,"a"] -' 'cas [1,["a","b"]] -' 'cas [1,"b","c"] [1,"b","c"]' 'get [1,null] [1,"c"]'
gives 0 'guessed model: key-value, 1 key'
calls 'write 0 0' 'write 1 1' 'read - [0,1]'
needs_flags 1 --model register
calls 'acquire - ?' 'release - -'
needs_flags 0 --model mutex
calls 'put 1 - "key":1' 'get - "1" "key":1'
gives 0 'compares values as text'
versioned() { # TIME OP VALUE VERSION RESULT RESULT_VERSION ERROR …
  printf '{"Call":%s0,"Input":{"Op":%s,"Key":"k","Value":"%s","Version":%s},"Output":{"Value":"%s","Version":%s,"Err":"%s"}}\n' "$@" |
    jq -c '.Return = .Call + 1' >h
}
versions=(--model versioned-key-value --function '0=get,1=cas' --member 'Input.Version=expected,Output.Version=version')
versioned 1 0 '' 0 '' 0 ErrNoKey 2 1 a 0 '' 0 OK 3 1 b 0 '' 0 ErrVersion 4 1 c 1 '' 0 ErrMaybe 5 0 '' 0 c 2 OK
gives 0 '' "${versions[@]}"
versioned 1 1 a 0 '' 0 OK 2 1 b 1 '' 0 ErrVersion
gives 1 '' "${versions[@]}"
versioned 1 1 a 0 '' 0 OK 2 0 '' 0 a 2 OK
gives 1 '' "${versions[@]}"
calls 'put "a" - - "v":1' 'get - "a" - "v":1'
gives 0 '' --model versioned-key-value --member v=version
calls 'put "a" - - "v":2'
gives 1 '' --model versioned-key-value --member v=version
cp "$examples/operations.json" h
gives 0 'old revision are not checked'
json_has h '.model == "etcd" and .operations == 42'
gives 0 'valid: .*revisions' --model key-value
expect 0 ':f :put' "$assay" export h
sed -i -E 's/,"Revision":[0-9]+//g' h
sed -i '/"Type":"range"/d' h
json_has h '.unchecked | contains(["revisions"])'
cp "$examples/operations-stale.json" h
gives 1 'the revision before the call is'

# ---- Lines that are not operations
for remark in '{"type":"meta","seed":4}' '{"seed":4}' '{"type":"info","event":"up"}' '{"process":"nemesis","type":"ok","f":"kill"}' \
  '{"process":0,"type":"info","f":"note"}' '{"process":0,"type":"log","msg":"x"}' '{"process":"nemesis","type":"info"}'; do
  for line in 1 2 3; do
    calls 'write 1 -' 'read - 2'
    sed -i -e '4s/"f":"read",//' -e "${line}i $remark" h
    gives 1 '2 operations'
  done
done
for damaged in '{"process":0,"type":"okay","f":"write"}' '{"type":"ok","f":"write"}' '{"process":5,"type":"info","f":"write"}'; do
  calls 'write 1 -'
  sed -i "2c $damaged" h
  gives 3 'h:2: '
done
calls 'write 1 -'
mkdir folder
gzip <h >folder/history.edn.gz
expect 0 valid "$assay" check folder

# ---- One record per operation
porcupine() { echo "{\"ClientId\":0,\"Input\":{\"Op\":$1,\"Key\":\"x\",\"Value\":\"$2\"},\"Call\":$3,\"Output\":{$5},\"Return\":$4}"; }
lines "[$(porcupine 0 '' 7 9 '"Value":""')," "$(porcupine 1 a 1 5 '"Value":""')]"
gives 3 '--function'
gives 1 'which is stale' --function 0=get,1=put
lines "$(porcupine '"put"' a 1 5 '')" "$(porcupine '"get"' '' 5 9 '"Value":""')"
gives 3 'begins when another one of its process ends'
gives 0 valid --member ClientId=ignored
lines "$(porcupine '"put"' a 1 5 '')" "$(porcupine '"get"' '' 5 9 '"Value":"a"')"
gives 0 'touches or overlaps'
lines "$(porcupine '"put"' a 1 5 '"Err":"<nil>"')" "$(porcupine '"get"' '' 7 9 '"Err":"ErrNoKey"')"
gives 1 ''
lines "$(porcupine '"enqueue"' a 1 5 '"Ok":false')" "$(porcupine '"dequeue"' '' 7 9 '"Value":"a","Ok":true')"
needs_flags 0 --returns enqueue=ignored
lines op,value,result,start,end write,1,ok,1,2 write,2,timeout,3,4 'cas,[1 3],False,5,6' read,2,ok,7,8 read,9,ok,9
gives 0 'h:6: operations without a return time'
lines op,arg1,arg2,result,start,end write,1,0,,1,2 cas,1,2,true,3,4 read,0,0,2,5,6
gives 0 '' --member arg1=expected,arg2=value
lines "$(porcupine '"put"' a 1 5 '"Err":"timeout"')" "$(porcupine '"get"' '' 7 9 '"Value":"","Err":""')"
gives 0 'unknown outcome'
lines "$(porcupine '"put"' a 1 5 '"Unknown":1')" "$(porcupine '"get"' '' 7 9 '"Value":"","Unknown":0')"
gives 0 ''
sed -i s/Unknown/Timeout/ h
gives 1 ''
gives 0 '' --member Output.Timeout=unknown
lines "$(porcupine '"put"' a 1 5 '"Ok":true')" "$(porcupine '"put"' b 6 7 '"Ok":false')" "$(porcupine '"get"' '' 8 9 '"Value":"a"')"
needs_flags 0 --member Output.Ok=type
lines "$(porcupine '"put"' a 5 4 '')"
gives 3 'returns before it is called'
lines thread,op,value,start_ns,end_ns 1,read,1,1790000000000000005,1790000000000000006 \
  0,write,1,1790000000000000001,1790000000000000002 0,write,2,1790000000000000003,1790000000000000004
gives 1 'stale read'
lines '{"f":"acquire","start":0.5,"end":0.75}' '{"f":"release","start":1,"end":1.5}'
needs_flags 0 --model mutex
lines '{"f":"write","value":1,"call":1,"return":2}' '{"f":"write","value":2,"call":3' '{"f":"read","value":1,"call":5,"return":6}'
gives 3 'h:2:1: '
lines '{"f":"write","value":1,"call":1,"return":2}' 'ead","value":2,"call":3,"return":4}'
gives 3 'h:2:1: this looks like an operation'
lines '{"f":"write","value":1,"call":1,"return":Infinity}' '{"f":"read","value":1,"call":3,"return":4}'
gives 0 'without a return time'
lines type,f,out,error,call,return ok,acquire,,,1,2 fail,acquire,y,held,3,4
gives 0 'the member "out"' --model mutex
lines k,f,key,value,call,return 0,write,x,1,1,2 1,read,x,,3,4
needs_flags 1 --member k=ignored
lines '# queue' 'enq 1 1 2' 'enq 2 2 3' 'deq 2 4 5'
gives 1 'out-of-order'
lines '# stack' 'push 1 1 4' 'pop -1 2 3' 'peek 1 5 6' 'pop 1 7 8'
needs_flags 0 --function peek=ignored
lines '# set' '0 1 2 INSERT 5 1' '1 3 4 INSERT 5 0' '1 5 6 REMOVE 5 1' '0 7 8 CONTAINS 5 0'
gives 0 '4 operations'
lines '# set' 'insert 5 1 2' 'remove 5 3 4' 'remove 5 5 6'
gives 1 ''
lines '# queue' 'enq 1 1 2' 'deq 1 3'
gives 3 'h:3:1: '
finish
