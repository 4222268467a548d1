#!/usr/bin/env bash
# Tests `assay report`: warnings for damaged runs, protection of existing pages, the output path, and the labels on the page.
source "$(dirname "$0")/lib.sh"
tar --no-same-owner -C "$scratch" -xf "$(dirname "$0")/../released/6991645/runs.tar.zst"
cd "$scratch" || exit 1
released=$(readlink -f runs/latest)
has() { grep -qE -- "$2" "$1" || fail "$1 does not match /$2/"; }
copy() { rm -rf run && cp -r "$1" run; }

# -- a complete run
cp -r "$released" whole
[ "$("$assay" report whole 2>&1)" = "$(readlink -f whole)/report.html" ] || fail "unexpected output for a complete run: $("$assay" report whole 2>&1)"
! grep -q 'id="lacks"' whole/report.html || fail "the page of a complete run reports missing data"
expect 0 '^mail.html$' "$assay" report whole --output mail.html
cmp mail.html whole/report.html || fail "--output wrote a different page"
"$assay" report whole --output - | cmp - mail.html || fail "--output - did not print exactly the page"
expect 3 'is one of the run.s files' "$assay" report whole --output whole/result.json
expect 64 'use only one of them' "$assay" report whole --output - --json
expect 64 'expected one run or file' "$assay" report whole whole

# -- if operations are missing, the existing page is kept, whichever version wrote it
for good in whole "$released"; do
  for damage in 'rm run/history.jsonl' 'truncate -s 3000 run/history.jsonl' 'sed -i 21,\$d run/history.jsonl' \
    'truncate -s 0 run/history.jsonl' 'rm run/history.jsonl run/result.json'; do
    copy "$good" && eval "$damage"
    expect 3 'warning: the report is missing .*operations: .*run/history.jsonl' "$assay" report run
    expect 3 'report.html was not replaced' "$assay" report run
    cmp run/report.html "$good/report.html" || fail "after $damage the page was replaced"
    expect 0 'warning' "$assay" report run --output less.html
    has less.html 'id="lacks".*operations: .*run/history.jsonl'
    expect 0 'warning' "$assay" report run --output less.html
    rm less.html
  done
done

# -- if another file is damaged, the page reports it
for name in events.jsonl test.json result.json; do
  for damage in 'rm run/$name' 'truncate -s 0 run/$name' 'truncate -s 30 run/$name' 'gzip <mail.html >run/$name'; do
    copy whole && eval "$damage"
    [ -e run/test.json ] || continue # Without test.json the directory is not a run, and report.html is not touched.
    expect 0 "warning: the report is missing .*run/$name" "$assay" report run
    has run/report.html "id=\"lacks\".*run/$name"
    ! grep -q ' · seed 0<' run/report.html || fail "after $damage the page invents a seed"
  done
done

# -- history files outside a run
line() { echo "{\"process\":$1,\"type\":\"$2\",\"f\":\"$3\",\"value\":$4,\"time\":$5${6:+,\"node\":$6}}"; }
stale() { # FIRST_TIME FRACTION NODE NODE
  line '"alice"' invoke write 1 "$1$2" && line '"alice"' ok write 1 "$(($1 + 1))$2" "$3"
  line '"b\u00f6b<i>\u001b"' invoke read null "$(($1 + 7))$2" && line '"b\u00f6b<i>\u001b"' ok read null "$(($1 + 8))$2" "$4"
}
stale 1700000000000 '' '"n1"' '"n2"' >ms.jsonl
[ "$("$assay" report ms.jsonl 2>stderr.txt)" = ms.jsonl.html ] || fail "standard output has more than the path"
has stderr.txt '^Not linearizable \(stale read\): 2 of 2 operations'
"$assay" report ms.jsonl --output - 2>/dev/null | cmp - ms.jsonl.html && [ ! -e ./- ] || fail "--output - did not print the page of a history file"
has ms.jsonl.html 'may be any unit from nanoseconds to milliseconds'
has ms.jsonl.html 'process alice · n1'
has ms.jsonl.html 'class="row impossible".*process böb&lt;i&gt;\\x1b · n2'
has ms.jsonl.html '\(index 2, <b class="impossible">\[2\] at n2</b>\)'
has ms.jsonl.html '\(index 0, <b>\[1\] at n1</b>\)'
! grep -qE 'process -|>p-|b<i>|they have no rows' ms.jsonl.html || fail "ms.jsonl.html mislabels a process or a node"
expect 1 'process böb<i>\\x1b at n2' "$assay" explain ms.jsonl
sed 's/,"time":[0-9]*//' ms.jsonl >timeless.jsonl
for command in 'explain' 'report --output -'; do
  "$assay" $command timeless.jsonl >explained 2>&1
  has explained 'at n2'
  ! grep -qE 'answered \[2\] at' explained || fail "$command invents times"
done

stale 1700000000 '' '"a"' '"b"' >s.jsonl
stale 1700000000 .5 1 2 >fractions.jsonl
stale 5000000 000000 1 2 >ns.jsonl
for name in s fractions ns; do expect 0 '' "$assay" report $name.jsonl; done
has s.jsonl.html 'may be any unit from nanoseconds to seconds'
has s.jsonl.html 'they have no rows'
has ns.jsonl.html 'read as nanoseconds'
! grep -q 'may be any unit' fractions.jsonl.html || fail "Unix times with fractions have a doubtful unit"

printf '{:process %s, :type :%s, :f :acquire}\n' '"alice"' invoke '"alice"' ok :bob invoke :bob ok >lock.edn
expect 1 'by process bob succeeded, but process alice had held the lock' "$assay" explain lock.edn --model lock
{ line -2 invoke read null 1 && line -2 ok read 9 2; } >one.jsonl
expect 1 'process -2' "$assay" explain one.jsonl
has <("$assay" report one.jsonl 2>&1) "the history's only operation is a violation"
has <("$assay" explain one.jsonl 2>&1) 'its only operation is a violation'
{ cat one.jsonl && line 0 invoke write 1 3 && line 0 ok write 1 4; } >two.jsonl
for command in 'report two.jsonl' 'explain two.jsonl'; do has <("$assay" $command 2>&1) '1 of (its )?2 operations is enough'; done

{
  line 0 invoke list '{"path":"/"}' 1 && line 1 invoke mkdir '{"path":"/a"}' 2
  line 0 ok list '{"entries":[{"name":"a"}]}' 3
  line 0 invoke list '{"path":"/"}' 4 && line 0 ok list '{"entries":[]}' 5
} >listed.jsonl
expect 1 'showed no /a, but .* had shown /a' "$assay" explain listed.jsonl
finish
