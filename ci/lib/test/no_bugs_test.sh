#!/usr/bin/env bash
# Fails if a program contains the name of a planted bug (master/bugs.c).
#   ci/lib/test/no_bugs_test.sh PROGRAM…
set -euo pipefail
source "$(dirname "$0")/../script.sh"
[ $# -gt 0 ] && [[ $1 != -* ]] || wrong "expected at least one program"
names=$(sed -nE 's/.*\[BUG_[A-Z_]+\] *= *\{?"([a-z-]+)".*/\1/p' master/bugs.c)
[ -n "$names" ] || { echo "no-bugs: found no bug names in master/bugs.c" >&2; exit 3; }
for program; do
  program=$(of_caller "$program")
  for name in $names; do
    if grep -qaF -- "$name" "$program"; then
      echo "no-bugs: $program contains the planted bug '$name': build it without ASSAY_BUGS" >&2
      exit 1
    fi
  done
  echo "no-bugs: $program contains none of: $(echo $names)"
done
