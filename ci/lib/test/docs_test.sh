#!/usr/bin/env bash
# Tests which commands of a page ci/docs runs, and that one that fails is reported. A stand-in for assay logs its arguments.
source "$(dirname "$0")/../../packaging/test/lib.sh"
export ASSAY_BIN=$scratch TMPDIR=$scratch
cat >"$scratch/assay" <<'END'
#!/bin/bash
[ "$*" != 'system list' ] || exec printf '%s\n' 'etcd  register  3  /bin/etcd' 'postgresql  list-append  1  not installed'
[ "$1" != check ] || [ -e "$2" ] || exit 3
[[ $* != *--name* ]] || printf %s "${*: -1}" >>"$ASSAY_BIN/ran"
[[ $* != *--violate* ]] || { touch evidence; exit 1; }
END
chmod +x "$scratch/assay"
cat >"$scratch/page.md" <<'END'
```
assay check histories/examples/write-skew.edn --name a   # as after assay run
assay run --name b
assay run --system ./my-db --name c
assay run --system=etcd --name d
assay system try my-etcd --name e
ISOLATION='repeatable read' assay run \
  --system postgresql --name f
```
END

check() { # CODE RAN TEXT FLAG…
  : >"$scratch/ran"
  expect "$1" "$3" "$here/../../docs" "${@:4}" "$scratch/page.md"
  [ "$(cat "$scratch/ran")" = "$2" ] || fail "ci/docs ${*:4} ran '$(cat "$scratch/ran")', expected '$2'"
}
check 0 abcde '5 commands run, 0 failed, 1 skipped (needs postgresql: 1)'
check 0 abc '(tests another system: 3)' --no-other-systems
check 0 a '(needs a cluster: 5)' --no-clusters
printf '```\nassay check history.edn\n```\n' >>"$scratch/page.md"
check 1 a 'page.md: assay check history.edn' --no-clusters

# No run of the stand-in writes a file, so each `cat` that is not skipped fails.
printf '```\n%s\n```\n' 'assay run --system etcd --name a' 'cat store/search-etcd.json' >"$scratch/page.md"
check 0 '' '(needs a cluster: 2)' --no-clusters
check 0 '' '(tests another system: 2)' --no-other-systems
check 1 a 'page.md: cat store/search-etcd.json'
printf '```\n%s\n```\n' 'cat store/latest/missing' 'assay run --name b' 'cat store/search-assay.json' >>"$scratch/page.md"
check 1 b '3 commands run, 2 failed, 2 skipped' --no-other-systems

printf '```\nassay %s --violate\n```\n' 'run --system ./my-db' 'sim --fence names' 'sim --bug early-ack' explain >"$scratch/page.md"
check 0 '' '4 commands run, 0 failed'
[ -z "$(find "$scratch" -name evidence)" ] || fail "the scratch directory of a pass was kept"
printf '```\nassay %s --violate\n```\n' run 'sim --journal shared' >"$scratch/page.md"
check 1 '' '2 commands run, 2 failed'
[ -n "$(find "$scratch" -name evidence)" ] || fail "the run with the violation was deleted"
finish
