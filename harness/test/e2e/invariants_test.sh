#!/usr/bin/env bash
# Tests the commands on histories whose level has no order.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1

call() { # PROCESS F ARGUMENT RESULT [MEMBERS]
  echo "{:process $1 :type :invoke :f :$2 :value $3 ${5-}}"
  echo "{:process $1 :type :ok :f :$2 :value $4 ${5-}}"
}

# Only the mark shows that the first read is not final, so every format must keep it.
{ call 0 broadcast 1 1 && call 1 read nil '[]' && call 2 read nil '[1]' ':final? true'; } >late.edn
expect 0 '"lost": ?0, ?"stale": ?1' "$assay" check --json late.edn
expect 1 divergence "$assay" check late.edn --member 'final?=ignored'
for format in lines edn elle; do
  expect 0 '' "$assay" export late.edn --format "$format" --output copy
  expect 0 'on 1 final read' "$assay" check copy
done
printf '%s\n' process,f,value,call,return,final 0,add,2,1,2,false 1,read,0,3,4,false 2,read,2,5,6,true >late.csv
expect 0 '1 of them final: 0 wrong' "$assay" check late.csv --model g-counter
expect 3 'no certificate' "$assay" check late.edn --certificate order
expect 0 '' "$assay" report late.edn --output page.html
expect 0 '' grep -q 'order was not checked' page.html

{ call 0 broadcast 1 1 && call 1 read nil '[1]'; } >prompt.edn
expect 0 valid "$assay" check prompt.edn --consistency linearizable --certificate order
expect 0 '' "$assay-verify" prompt.edn order --consistency linearizable

{ call 0 read nil '{0 5}' && call 0 move '{:from 0 :to 1 :amount 2}' nil && call 1 read nil '{0 5, 1 2}'; } >bank.edn
expect 1 'wrong total' "$assay" check bank.edn --function move=transfer --counterexample few
expect 1 'total of 7 instead of 5' "$assay" explain few
call 0 add 1 1 >unread.edn
expect 2 'no read succeeded' "$assay" check unread.edn --consistency eventual
finish
