#!/usr/bin/env bash
# Checks that every command has a manual page that formats without warnings and contains every word of its --help.
#   manual_test.sh PREFIX
source "$(dirname "$0")/lib.sh"
needs man lexgrog groff
prefix=$1
export MANPATH=$prefix/share/man
words_of() { tr -cs 'A-Za-z0-9_-' '\n' | sort -u; }

pages=0
check() { # PROGRAM COMMAND…
  local name="$*" help page lacking command
  page=$MANPATH/man1/${name// /-}.1.gz
  pages=$((pages + 1))
  help=$("$prefix/bin/$1" "${@:2}" --help) || fail "$name --help exited with $?"
  zcat "$page" | groff -man -ww -Tutf8 -P-cbou >"$scratch/page" 2>"$scratch/warnings" || fail "$name has no page"
  [ ! -s "$scratch/warnings" ] || fail "the page of $name: $(cat "$scratch/warnings")"
  lacking=$(sed -E '/^(flags|commands|examples):$|COMMAND --help shows|^docs\/ is \//d; s/^(usage:|flags|commands)//; /^  --/!s/^  [a-z-]+ //' <<<"$help" |
    words_of | comm -23 - <(words_of <"$scratch/page"))
  [ -z "$lacking" ] || fail "the page of $name lacks: ${lacking//$'\n'/ }"
  for command in $(sed -n '/^commands.*:$/,/^$/s/^  \([a-z-]*\) .*/\1/p' <<<"$help"); do
    check "$@" "$command"
  done
}
for program in "$prefix"/bin/assay*; do
  check "${program##*/}"
done
[ "$(find "$MANPATH" -name 'assay*' | wc -l)" -eq $pages ] || fail "there are more manual pages than the $pages commands"

expect 0 '--nemesis FAULTS' man assay run
for command in run check explain replay shrink system; do
  expect 0 EXAMPLES man assay $command
done
expect 0 'ASSAY-NEMESIS-START(1)' man assay-nemesis-start
expect 0 '"assay-master - a replica of the reference file-system master"' lexgrog "$MANPATH/man1/assay-master.1.gz"
finish
