#!/usr/bin/env bash
# Tests the output of `assay check --all`, and the hint for an initial value in a history with other violations.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1

call() { # KEY FUNCTION ARGUMENT TYPE RESULT
  echo "{\"process\":1,\"type\":\"invoke\",\"f\":\"$2\",\"key\":\"$1\",\"value\":$3}"
  echo "{\"process\":1,\"type\":\"$4\",\"f\":\"$2\",\"value\":$5}"
}
good() { call "$1" write 1 ok null && call "$1" read null ok 1; }
stale() { good "$1" && call "$1" write 2 ok null && call "$1" read null ok 1; }
dirty() { good "$1" && call "$1" write 2 fail null && call "$1" read null ok 2; }

{ good a && stale b && dirty c && stale d; } >h
expect 1 '^stale read: 2 of 4 keys$' "$assay" check --all h --counterexample few --junit all.xml
expect 0 '' grep -q 'dirty read: 1 of 4 keys' all.xml
expect 1 '^few: invalid: stale read' "$assay" check few
expect 1 '^few.2: invalid: dirty read' "$assay" check few.2
[ ! -e few.3 ] || fail "two kinds gave three counterexamples"
expect 1 '"anomaly": ?"dirty read", ?"count": ?1, ?"counterexample": ?\[16, ?18\]' "$assay" check --all --json h
! grep -q dirty <<<"$("$assay" check h)" || fail "the check went on without --all"

good a >h
expect 0 '"anomalies": ?\[\]' "$assay" check --all --json h

{ call a read null ok 0 && stale a && call b read null ok 0; } >h
expect 1 'is possible if each register initially holds 0: --initial 0$' "$assay" check h
expect 1 'invalid: stale read' "$assay" check h --initial 0
call c read null ok null >>h
expect 1 "is possible if .* --initial '\\{\"a\":0,\"b\":0\\}'\$" "$assay" check h
finish
