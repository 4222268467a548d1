#!/usr/bin/env bash
# Tests an interactive cluster: `cluster up`, every `fs` command and its exit codes, `status`, `down`, and a restart with the
# same data.
source "$(dirname "$0")/lib.sh"
# Disable LeakSanitizer. It looks up its own process in /proc, which fails after the process has joined a sandbox.
export ASAN_OPTIONS=detect_leaks=0
on=(--store "$store")
fs() { "$assay" fs "$@" "${on[@]}"; }

expect 3 'no cluster is running' "$assay" cluster status "${on[@]}"
expect 3 'no cluster is running' "$assay" fs ls / "${on[@]}"
mkdir -p "$scratch/under/d"
expect 64 'mount-root' "$assay" cluster up --mount-root "$scratch/nowhere" "${on[@]}"
expect 0 'n3 ' "$assay" cluster up --mount-root "$scratch/under" "${on[@]}"
trap '"$assay" cluster down "${on[@]}" >/dev/null 2>&1; rm -rf "$scratch"' EXIT
expect 3 'already running in' "$assay" cluster up "${on[@]}"
expect 0 'primary' "$assay" cluster status "${on[@]}"
open=$(find "$store"/cluster/nodes/*/data -perm /077) || fail "cannot list the data directories"
[ -z "$open" ] || fail "other users can access: $open"
expect 0 '' fs mkdir /a
expect 1 'already exists' fs mkdir /a
expect 0 '' fs mkdir /a --exist-ok
expect 1 'no such file' fs mkdir /x/y/z
expect 0 '' fs mkdir /x/y/z --parents
expect 0 '' fs create /a/f
expect 0 'version 2' fs set /a/f hello
expect 1 'the current version is 2' fs set /a/f again --if-version 1
expect 0 'version 3' fs set /a/f again --if-version 2
expect 0 'value +again' fs stat /a/f
expect 0 'version 4' fs complete /a/f --length 4K
expect 0 'length +4096' fs stat /a/f
expect 1 'already completed' fs complete /a/f
expect 0 '' fs create /a/b
block=$(fs add-block /a/b --json | jq .block)
expect 0 'uncommitted' fs blocks /a/b
expect 1 'has an uncommitted block' fs complete /a/b
expect 0 '' fs commit-block "$block" --length 1K --worker 2
expect 1 'already committed with another length' fs commit-block "$block" --length 2K
expect 0 "$block +1024" fs blocks /a/b
expect 1 'no such file' fs commit-block 77
expect 64 'invalid block id' fs commit-block first
expect 1 'invalid' fs complete /a/b
expect 0 'version 4' fs complete /a/b --length 1K
cat >"$scratch/batch" <<'END'
{"f": "mkdir", "value": {"path": "/batch"}}
{"f": "create", "value": {"path": "/batch/f"}}
{"f": "set", "value": {"path": "/batch/f", "value": "v"}}
END
expect 0 '3 operations done' fs batch "$scratch/batch"
expect 1 'nothing was changed because operation 1 failed: already exists' fs batch "$scratch/batch"
expect 1 '"at":0' fs batch "$scratch/batch" --json
echo '{"f": "set", "value": {"path": "/batch", "value": "w"}}' >"$scratch/one"
expect 0 '"answers":\[\{"version":3\}\]' bash -c "$assay_quoted fs batch - --json ${on[*]} <'$scratch/one'"
echo '{"f": "stat", "value": {"path": "/batch"}}' >>"$scratch/batch"
expect 64 'batch:4' fs batch "$scratch/batch"
odd() { # CODE PATTERN LINE: runs LINE, expanded by printf, as a batch
  printf "$3\\n" >"$scratch/odd"
  expect "$1" "$2" fs batch "$scratch/odd"
}
odd 0 '1 operation done' '{"f":"create","value":{"path":"/kept"}}'
odd 64 'odd:1: column 37, in "path": control character' '{"f":"delete","value":{"path":"/kept\033[31m"}}'
odd 64 'odd:1: column 37, in "path": invalid UTF-8' '{"f":"delete","value":{"path":"/kept\377"}}'
odd 64 'odd:1: names and values must not contain NUL' '{"f":"set","value":{"path":"/kept","value":"a\\u0000b"}}'
odd 0 '1 operation done' '{"f":"create","value":{"path":"/no\302\240break"}}'
expect 0 '^false$' fs exists "/no break"
expect 0 '' fs set /kept $'a\377b'
expect 0 '"value": ?"a.{1,3}xffb"' fs stat /kept --json
expect 0 '' fs rm /kept
expect 0 '' fs rm $'/no\302\240break'
odd 64 'odd:1: column 50, in "recursiv": unknown key' '{"f":"delete","value":{"path":"/kept","recursiv":true}}'
expect 64 'nowhere' fs batch "$scratch/nowhere"
expect 0 '' fs rm /batch --recursive
expect 0 '' fs rm /a/b
expect 0 '' fs mv /a/f /a/g
expect 0 'false' fs exists /a/f
expect 0 'true' fs exists /a/g
expect 0 '4096 .*/a/g' fs ls /a
expect 0 '"entries":\[\{"name":"g","kind":"file"' fs ls /a --json
expect 0 '2 items' fs ls
expect 0 '^/a/g$' fs ls /a --long=false
expect 0 '^$' fs exists /a/g -q
expect 1 '^$' fs exists /a/f --quiet
# On a terminal, newlines and escape sequences in a name are escaped. Output to a pipe has the exact name.
export odd=$'/a/x\e[31m\342\200\256\ny' # U+202E as bytes: bash expands \u only in a UTF-8 locale
expect 0 '' fs create "$odd"
expect 0 '' fs set "$odd" "$odd"
for command in "ls /a" "ls /a --long=false"; do
  expect 0 '/a/x\\x1b\[31m\\u202e\\ny.?$' script -qec "$assay_quoted fs $command --store '$store'" /dev/null
done
expect 0 'value +/a/x\\x1b\[31m\\u202e\\ny.?$' script -qec "$assay_quoted fs stat \"\$odd\" --store '$store'" /dev/null
[ "$(fs ls /a --long=false | tail -n 2)" = "$odd" ] || fail "fs ls changes a name in piped output: $(fs ls /a --long=false | cat -A)"
[ "$(fs ls /a --json | jq -r '.entries[-1].name')" = "${odd#/a/}" ] || fail "fs ls --json changes a name"
expect 0 '' fs rm "$odd"
expect 1 '/a/x\\x1b\[31m\\u202e\\ny: no such file' fs rm "$odd"
# The client rejects an oversized request before it contacts a node.
printf '{"f": "set", "value": {"path": "/a", "value": "%s"}}\n' "$(printf '%*s' 300000 '')" >"$scratch/long"
expect 1 'request is too large' fs batch "$scratch/long"
long=/$(printf '%*s' 131000 '')
expect 1 'request is too large' fs mv "$long" "$long"
expect 1 'longer than 255 bytes' fs mkdir "/$(printf 'x%.0s' {1..256})"
expect 1 'not UTF-8' fs mkdir $'/\xff'
expect 1 "must begin with '/'" fs mkdir a
expect 1 "an empty component" fs mkdir /a/
expect 1 "'/' cannot be changed" fs rm /
expect 1 'cannot move a directory into itself' fs mv /a /a/b
expect 1 'no such file or directory$' fs stat /nope
expect 1 'not empty' fs rm /x
expect 0 '' fs rm /x --recursive
expect 1 'not a directory' fs ls /a/g
expect 64 'expected PATH' fs stat
expect 64 'did you mean --parents' fs mkdir /b --parent
expect 0 '"role":"primary"' "$assay" cluster status "${on[@]}" --json
expect 0 '' "$assay" admin mount /mounted "$scratch/under" "${on[@]}"
expect 0 '/mounted/d$' fs ls /mounted
expect 0 '' "$assay" admin unmount /mounted "${on[@]}"
expect 0 'stopped' "$assay" cluster down "${on[@]}"
expect_nothing_left "after cluster down"
expect 3 'no cluster is running' fs ls /
# The host provider chooses new ports for each start, so its masters cannot resume from their data.
if have namespaces; then
  expect 0 '' "$assay" cluster up "${on[@]}"
  expect 0 'value +again' fs stat /a/g
else
  expect 0 '' "$assay" cluster up --fresh "${on[@]}"
fi
supervisor=$(jq .supervisor "$store/cluster/state.json")
cp "$store/cluster/state.json" "$scratch/state.json"
kill -KILL "$supervisor"
expect_nothing_left "after kill -9 of the supervisor"
expect 3 'no cluster is running' "$assay" cluster status "${on[@]}"
[ -e "$store/cluster/state.json" ] && fail "the state file of a dead cluster was not removed"
# The other processes of a cluster hold its lock for a moment after the supervisor has died. `sleep` stands for them.
after_supervisor() { # COMMAND…
  cp "$scratch/state.json" "$store/cluster/state.json"
  echo "$supervisor" >"$store/cluster/lock"
  { flock 9 && { sleep 0.3 >/dev/null 2>&1 & }; } 9<"$store/cluster/lock"
  "$assay" "$@" "${on[@]}"
}
for command in "cluster status" "cluster down" "fs ls /" "nemesis heal"; do
  expect 3 'no cluster is running' after_supervisor $command
done
expect 64 'holds the data of 3 nodes' after_supervisor cluster up --nodes 1
expect 0 'worker-2$' "$assay" cluster up --nodes 1 --workers 2 --fresh --provider host "${on[@]}"
expect 0 'false' fs exists /a
expect 0 'worker-2$' "$assay" cluster status "${on[@]}"
expect 0 '"workers": ?\[\{"worker": ?"worker-1"\}' "$assay" cluster status --json "${on[@]}"
[ "$(stat -c %a "$store/cluster/control")" = 700 ] || fail "other users can access the control socket: $(ls -l "$store/cluster/control")"
expect 0 '1 node and 2 workers stopped' "$assay" cluster down "${on[@]}"
expect_nothing_left "at the end"

# This master only sleeps, so the cluster never becomes ready. Killing `cluster up` or running `cluster down` must stop it.
cat >"$scratch/idle" <<'END'
#!/usr/bin/env bash
echo started >"$0.log"
exec -a "$0" sleep 1000
END
chmod +x "$scratch/idle"
begin_up() { # PROVIDER
  rm -f "$scratch/idle.log"
  "$assay" cluster up --nodes 1 --provider "$1" --master "$scratch/idle" "${on[@]}" >"$scratch/up.log" 2>&1 &
  up=$!
  await_text "$scratch/idle.log" started "$up"
}
for provider in auto host; do
  begin_up "$provider"
  expect 3 'is starting or stopping' "$assay" cluster status "${on[@]}"
  kill -TERM "$up"
  wait "$up"
  status=$?
  [ $status -eq 3 ] || fail "cluster up exited with $status after SIGTERM: $(cat "$scratch/up.log")"
  [ -z "$(left_over)" ] || fail "cluster up exited before its child processes: $(left_over)"
  begin_up "$provider"
  kill -KILL "$up"
  wait "$up" 2>/dev/null
  expect_nothing_left "after kill -9 of cluster up --provider $provider"
  expect 3 'no cluster is running' "$assay" cluster down "${on[@]}"
  begin_up "$provider"
  expect 0 'stopped the cluster that was starting' "$assay" cluster down "${on[@]}"
  wait "$up"
  status=$?
  [ $status -eq 3 ] || fail "cluster up exited with $status after cluster down: $(cat "$scratch/up.log")"
  expect_nothing_left "after cluster down while it came up, --provider $provider"
done
finish
