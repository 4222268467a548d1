#!/usr/bin/env bash
# `--clients` and `--client-processes`: no combination lets a system without replication pass.
source "$(dirname "$0")/lib.sh"
needs python3
cd "$scratch" || exit 1

# A register is a file whose last line is its value. With REPLICATED=yes all nodes use the same file.
mkdir register
printf 'start exec sleep 600\nclient exec bash client.sh\n' >register/system
cat >register/client.sh <<'END'
[ "${REPLICATED-}" != yes ] || NAME=all
while read -r line; do
  [[ $line =~ \"key\":\"([^\"]*)\" ]] && file=$REGISTERS/$NAME-${BASH_REMATCH[1]}
  if [[ $line =~ \"value\":([0-9]+) ]]; then
    echo "${BASH_REMATCH[1]}" >>"$file"
    echo '{"type":"ok"}'
  else
    values=(null)
    [ ! -e "$file" ] || mapfile -t -O 1 values <"$file"
    echo "{\"type\":\"ok\",\"value\":${values[-1]}}"
  fi
done
END
brief=(--provider host --nemesis none --time 1s --final 0s --rate 400 --floor 1 --seed 1 --request-timeout 60s --store "$store")

# check CODE TEXT FLAG…: runs empty registers and leaves the standard error in the file "errors".
check() {
  REGISTERS=$(mktemp -d "$scratch/registers-XXXXXX") "$assay" run --system ./register "${brief[@]}" "${@:3}" >output 2>errors </dev/null
  local status=$?
  [ $status -eq "$1" ] && grep -qE -- "$2" output || fail "'${*:3}' exited with $status; expected $1 and /$2/: $(cat errors output)"
}
expect_warning() { grep -qE -- "warning: .*$1" errors || fail "no warning /$1/: $(cat errors)"; }
expect_no_warning() { ! grep -q warning errors || fail "unexpected warning: $(cat errors)"; }

# If each key has only one client, only the final read compares the nodes.
check 1 'Not linearizable' --clients 1
check 1 'Not linearizable' --clients 2
expect_warning 'all 3 nodes.*can miss differences.*use --clients 3 or more'
check 1 'Not linearizable' --clients 3 --client-processes 2
expect_warning 'use --clients 6 or more, or leave out --client-processes'
check 1 'Not linearizable' --clients 4
expect_no_warning

export REPLICATED=yes
check 2 'Vacuous: each key had only one client.*use --clients 3 or more\.' --clients 1
expect_warning 'cannot be valid'
check 2 'Vacuous: .*use --clients 9 or more, or leave out --client-processes' --clients 3 --client-processes 3
expect_warning 'cannot be valid'
check 0 'Linearizable' --clients 2
check 0 'Linearizable' --clients 1 --nodes 1
expect_no_warning
check 0 'Linearizable' --clients 5 --nodes 5
expect_no_warning
nodes=$(history_of "$store/latest" | jq -s '[.[].node // empty] | unique | length')
[ "$nodes" = 5 ] || fail "5 clients used $nodes of 5 nodes"

# An unreplicated file system, in which each node keeps its own tree, must fail too.
expect 0 '' "$assay" system new files --model fs
sed -i 's/^PRIMARY_HOST, PRIMARY_PORT = .*/PRIMARY_HOST, PRIMARY_PORT = os.environ["HOST"], os.environ["PORT"]/' files/server.py
expect 1 'Not linearizable' "$assay" run --system ./files "${brief[@]}" --workload names --clients 3 --time 3s
expect 1 'Not linearizable' "$assay" run --system ./files "${brief[@]}" --workload register --clients 1
expect_nothing_left "after the runs"
finish
