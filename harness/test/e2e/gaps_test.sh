#!/usr/bin/env bash
# Tests that a history which shows too little, or shows a defect, does not pass by default, and that its correct twin does.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1

op() { # PROCESS F ARGUMENT TYPE RESULT [MEMBERS]
  echo "{:process $1 :type :invoke :f :$2 :value $3 ${6-}}"
  echo "{:process $1 :type :$4 :f :$2 :value $5 ${6-}}"
}
did() { op "$1" "$2" "$3" ok "$3" "${4-}"; }
saw() { op "$1" read nil ok "$2" "${3-}"; }
each() { for i in $(seq "$1" "$2"); do "${@:3}" "$i"; done; }
check() { expect "$1" "$2" "$assay" check h "${@:3}"; }
gap() { check 2 "allow [a-z,-]*$1" "${@:2}"; }
passes() { check 0 'h: valid' "$@"; }

pair() { did 0 write "$1" && saw 1 "$1"; }
times_out() { op $((100 + $2)) "$1" "$2" info "$2" ':error :timeout'; }
read_fails() { op 1 read nil fail nil ':error :timeout'; }
write_alone() { did 0 write "$1" && read_fails; }
read_nothing() { saw 1 nil; }

# ---- Results ----
each 1 30 read_nothing >h && gap nothing-observed
each 1 3 read_nothing >h && passes
{ did 0 add 1 && each 1 2 op 1 read nil info; } >h && gap nothing-observed
{ each 1 6 pair && each 7 200 times_out write && pair 201; } >h && gap few-results
{ each 1 30 pair && each 31 200 times_out write && pair 201; } >h && passes
cas_ends() { op $((100 + $2)) cas "[99 $2]" "$1" "[99 $2]"; }
{ each 1 20 pair && each 1 10 cas_ends info; } >h && gap failing-function
{ each 1 20 pair && each 1 10 cas_ends fail; } >h && passes
{ each 1 20 pair && each 21 40 write_alone; } >h && gap stopped-function
refused() { op 0 put 2 fail 2 ":error $1" && op 1 get nil ok 1; }
{ did 0 put 1 && each 1 20 refused '"already exists"'; } >h && passes --keys none
{ did 0 put 1 && each 1 20 refused '"disk full"'; } >h && gap stopped-function --keys none
{ each 1 20 pair && each 21 35 times_out write && each 1 15 read_fails; } >h && passes # It ends during a fault.

# ---- Writes that no read shows ----
{ did 0 add 0 && saw 1 '[0]' && each 1 20 did 0 add; } >h && gap unread-writes
{ each 1 20 did 0 add && saw 1 "[$(seq -s ' ' 20)]" && did 0 add 21 && read_fails; } >h && passes
put() { did 0 put 1 ":key $1"; }
get() { op 1 get nil ok 1 ":key $1"; }
{ each 1 30 put && each 1 5 get; } >h && gap unread-writes
{ each 1 30 put && each 1 25 get; } >h && passes
append_to() { did 0 txn "[[:append $1 1]]"; }
read_list() { op 1 txn "[[:r $1 nil]]" ok "[[:r $1 [1]]]"; }
{ each 1 30 append_to && each 1 5 read_list; } >h && gap unread-writes
{ each 1 30 append_to && each 1 25 read_list; } >h && passes
append_ends() { op $((100 + $3)) txn "[[:append $3 1]]" "$1" "[[:append $3 1]]" ":error $2" && read_list 1; }
{ append_to 1 && each 2 101 append_ends info :timeout; } >h && gap few-results
{ append_to 1 && each 2 101 append_ends fail :conflict; } >h && passes
replica() { op 2 read nil "$1" "$2" ':node "n2"' && did 0 broadcast 1 && saw 1 '[1]' ':node "n1"'; }
replica fail nil >h && gap failed-final-reads
saw 2 '[1]' ':node "n2"' >>h && passes
append() { did 0 txn "[[:append 1 $2]]" && op 1 txn '[[:r 1 nil]]' ok "[[:r 1 [$(seq -s ' ' "$(($1))")]]]"; }
each 1 12 append 1 >h && gap missed-writes --consistency serializable
each 1 12 append i-1 >h && passes --consistency serializable
overwrite() { did 0 txn "[[:w 1 $2]]" && op 1 txn '[[:r 1 nil]]' ok "[[:r 1 $(($1))]]"; }
each 1 12 overwrite 1 >h && gap missed-writes --consistency serializable
each 1 12 overwrite 'i > 1 ? i - 1 : 1' >h && passes --consistency serializable
dequeue() { op 1 dequeue nil ok "$1"; }
{ each 1 12 did 0 enqueue && each 1 10 dequeue; } >queue
cp queue h && passes --model at-least-once-queue # The consumer was still getting items.
op 1 dequeue nil fail nil ':error :empty' >>h && gap undelivered-items --model at-least-once-queue
{ op 2 dequeue nil info nil && op 3 dequeue nil info nil; } >>h && passes --model at-least-once-queue
log_of() { did 0 append '"a"' && did 0 append '"b"' && op 1 get nil ok "$1" ':final? true' && op 1 get nil ok "$1"; }
log_of '"a"' >h && gap unread-writes --consistency writes --keys none
log_of '"ab"' >h && passes --consistency writes --keys none

model=(--model-command "echo '{\"initial\":0,\"reads\":[\"balance\"]}'; sed -u 's/.*/{\"ok\":true,\"state\":0}/'")
each 1 10 did 0 deposit >h && gap nothing-observed "${model[@]}"
op 1 balance nil ok 55 >>h && passes "${model[@]}"

# ---- Levels ----
invent() { did 0 write "$1" && saw 1 9999; }
each 1 10 invent >h && gap untested-level --consistency writes
did 0 cas '[10 11]' >>h && passes --consistency writes
total() { for _ in $(seq 20); do did 0 add 1; done; saw 1 "$1"; did 0 add 1; saw 1 21 ':final? true'; }
total 99999 >h && check 1 'no delay explains' --model g-counter --counterexample few
expect 1 'wrong total' "$assay" check few
total 3 >h && passes --model g-counter

# ---- Second readings ----
each 1 9 pair >pairs
for format in edn lines elle; do
  cut_after() { { cat pairs && saw 1 "$1"; } | "$assay" export - --format "$format" 2>/dev/null | sed -zE "s/(value\"?:? ?$1)[^{]*\$/\\1/" >h; }
  cut_after 3 && gap torn-end
  expect 2 'torn-end' sh -c 'cat h | "$0" check -' "$assay"
  cut_after 9 && passes
done
printf '%s\n%s' '{"f":"read","value":1,"call":3,"return":4}' '{"f":"write","value":1,"call":1,"return":2' >h
check 2 'valid only with its incomplete last operation'
paths() { did 0 write 1 ':path "/a"' && did 0 write 2 ':path "/b"' && saw 1 2 ":path \"$1\""; }
paths /a >h && check 3 'path=key'
paths /b >h && passes
{ did 0 write '[:a 1]' && did 0 write '[:b 2]' && op 1 read :a ok '[:b 2]'; } >h && check 3 'keys in-values'

# ---- Guessed models ----
{ did 0 add 1 && did 0 add 2 && saw 1 '[nil 2]'; } >h && check 3 'unless --model set is right'
check 1 '' --model set
sed -i s/:add/:broadcast/ h && check 1 ''
{ did 0 add 1 && did 0 add 2 && saw 1 '[2]'; } >h && check 1 ''
saw 1 '[]' >h && check 3 'only reads of empty objects'
finish
