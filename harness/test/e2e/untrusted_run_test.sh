#!/usr/bin/env bash
# A run that came from elsewhere executes nothing without --trust, and no command writes through its links or blocks on its FIFOs.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1
mkdir state other-state
export XDG_STATE_HOME=$scratch/state
unset ETCD SYNC MODE UNDECLARED
sent=$scratch/sent

# The program records that it ran, and with which variables. As a client it fails, which ends a run at once.
printf '#!/bin/sh\necho "MODE=$MODE UNDECLARED=$UNDECLARED" >>%s/ran\nexit 1\n' "$scratch" >program
chmod +x program
cp program assay-master
mkdir described
printf 'start sleep 600\nclient %s/program; echo nonsense\nnodes 1\nvariables MODE\n' "$scratch" >described/system

# receive JSON: makes an invalid run whose test.json has these members.
receive() {
  rm -rf sent ran && mkdir sent
  jq -n "{arguments: [\"assay\", \"run\"]} + {$1}" >sent/test.json
  echo '{"schedule":1,"faults":[{"fault":"kill-one","at_ms":1}]}' >sent/schedule.json
  printf '{"type":"%s","process":%s,"f":"%s","value":%s,"time":%s}\n' invoke 1 write 1 1 ok 1 write 1 2 invoke 2 read null 3 ok 2 read 2 4 \
    >sent/history.jsonl
}
arguments() { jq -nc '{arguments: (["assay", "run"] + $ARGS.positional)}' --args -- "$@" | sed 's/^{//; s/}$//'; }

# refused TEXT JSON: replay and shrink list TEXT, ask for --trust, and execute nothing. The invalid name keeps a cluster from starting
# if they fail to refuse.
refused() {
  receive "$2"
  jq '.arguments += ["--name", ".x"]' sent/test.json >edited && mv edited sent/test.json
  expect 64 "^  $1" "$assay" replay sent
  expect 64 'add --trust' "$assay" shrink sent --schedule
  [ ! -e ran ] && [ ! -e store ] || fail "something was executed for $2"
}
refused '--master program' 'master: "program"'
refused '--master ./assay-master' "$(arguments --bug local-reads), master: \"./assay-master\""
refused '--master program' "$(arguments --master=program)"
refused '--system ./described' "$(arguments --system described)"
refused '--system examples/../../described' "$(arguments --system examples/../../described)"
refused 'ETCD=false' "$(arguments --system etcd), variables: {ETCD: \"false\"}"
refused "SYNC='a b'" "$(arguments --system zookeeper), variables: {SYNC: \"a b\"}"
for flag in old-master old master-flag ssh ssh-config agent host remote-directory provider vagrant-directory; do
  refused "--$flag program" "$(arguments "--$flag" program)"
done
# A value that looks like a flag does not hide the flag after it.
refused '--master program' "$(arguments --name --schedule --master program)"
mkdir examples && cp -r described examples/toy
refused '--system examples/toy' "$(arguments --system examples/toy)"
cp -r described minio
refused '--system ./minio' "$(arguments --system minio)"

# Harmless settings reach `assay run`, which stops at the invalid name.
receive "$(arguments --system zookeeper --provider host --time 1s --name .x), variables: {SYNC: \"no\", LD_PRELOAD: \"x\"}"
expect 64 '^assay run: --name' "$assay" replay sent
expect 64 'LD_PRELOAD is not set' "$assay" replay sent
receive "$(arguments --name .x), master: \"./assay-master\""
expect 64 'using the master of this installation' "$assay" replay sent

for members in 'arguments: ["assay", "run", "--nodes", 1]' 'arguments: []' 'variables: {A: 1}' 'variables: 1' "$(arguments --nodes)" \
  "$(arguments --junit x)" "$(arguments -- x)" "$(arguments --nodes many)"; do
  receive "$members"
  expect 64 'test.json cannot be replayed' "$assay" replay sent --trust
done

# A run that was made here needs no flag. A copy, an edited run and another user's run do.
expect 3 '' env MODE=recorded "$assay" run --system ./described --provider host --nemesis none --clients 1 --time 1s --store own
own=$(readlink -f own/latest)
rm ran
expect 3 '^  MODE=recorded' "$assay" replay "$own" --store own
grep -q 'MODE=recorded' ran || fail "the replay of a local run did not execute its system"
cp -r "$own" copy
expect 64 'add --trust' "$assay" replay copy --store own
expect 64 'add --trust' env XDG_STATE_HOME="$scratch/other-state" "$assay" replay "$own" --store own
jq '.variables.UNDECLARED = "set"' copy/test.json >"$own/test.json"
rm ran
expect 64 'add --trust' "$assay" replay "$own" --store own
[ ! -e ran ] || fail "a refused replay executed its system"
expect 3 '^  --system ./described' "$assay" replay "$own" --trust --store own
[ "$(sort -u ran)" = "MODE=recorded UNDECLARED=" ] || fail "--trust set other variables than the declared one: $(cat ran)"
[ "$(stat -c %a state/assay/run-key)" = 600 ] || fail "other users can read the key"

# Symbolic links in a run must not redirect writes to files outside it.
mkdir outside && echo mine >outside/file.jsonl
unchanged() { [ "$(ls -A outside)" = file.jsonl ] && [ "$(cat outside/file.jsonl)" = mine ] || fail "$1 wrote outside the run"; }
for command in check compress; do
  receive '' && mkdir sent/parts
  { echo '{"history":"assay","version":1}'; cat sent/history.jsonl; } >sent/parts/client-0.jsonl && rm sent/history.jsonl
  for name in .history.jsonl.merging history.jsonl.zst.part; do ln -s ../outside/file.jsonl "sent/$name"; done
  "$assay" $command sent >output 2>&1
  [ ! -e sent/parts ] || fail "$command did not merge the parts: $(cat output)"
  unchanged $command
done
receive '' && rm sent/history.jsonl && ln -s ../outside sent/parts
expect 3 'parts is a symbolic link' "$assay" check sent
receive ''
for name in report.html shrunk.jsonl; do ln -s ../outside/file.jsonl "sent/$name"; done
ln -s ../outside sent/store
expect 0 '' bash -c 'ln -s ../outside/file.jsonl "sent/report.html.tmp$$" && exec "$0" report sent' "$assay"
expect 3 'shrunk.jsonl exists' env -C sent "$assay" shrink .
expect 64 'symbolic link.*--store' env -C sent "$assay" replay .
expect 0 '' env -C sent bash -c 'ln -s ../outside/file.jsonl "x.tar.gz.part$$" && exec "$0" pack . --output x.tar.gz' "$assay"
unchanged "report, shrink, replay or pack"

# No command blocks on a FIFO.
mkdir -p fifos/t
for name in test.json result.json schedule.json events.jsonl history.jsonl history.jsonl.zst counterexample.jsonl report.html parts/a.jsonl; do
  receive "$(arguments --name .x)" && mkdir sent/parts && cp sent/history.jsonl sent/other.jsonl
  case $name in parts/* | history.*) rm sent/history.jsonl ;; esac
  rm -f "sent/$name" && mkfifo "sent/$name"
  ln -sfn "$sent" fifos/t/20260101T000000Z
  for command in 'check sent' 'explain sent' 'explain sent/other.jsonl' 'report sent' 'export sent' 'replay sent' 'shrink sent' \
    'pack sent --force' 'list --store fifos' 'prune --keep 0 --store fifos' 'compress sent'; do
    timeout 60 "$assay" $command >/dev/null 2>&1
    [ $? -le 64 ] || fail "'$command' blocks or crashes on the FIFO $name"
  done
done

# An oversized document is named in the error, and damages only its own run.
receive '' && truncate -s 3G sent/test.json
expect 64 'sent/test.json is too large' "$assay" replay sent
expect 0 'damaged' "$assay" list --store fifos
receive '' && truncate -s 3G sent/events.jsonl
expect 0 'events.jsonl is too large' "$assay" report sent

# A pack has no link, nothing private, and no control character in its README.
receive 'began: "\u001b[2J", versions: {"\u001b": "\u001b"}, machine: {kernel: "\u001b"}'
mkdir -p sent/nodes/n1/{hidden,cluster,data}
for name in .pgpass hidden/7 cluster/x data/.table server.key.zst; do echo secret >"sent/nodes/n1/$name"; done
echo '-----BEGIN PRIVATE KEY----- secret' | tee sent/nodes/n1/key.pem | gzip >sent/nodes/n1/old.pem.gz
echo '{"sentence":"secret"}' >result.json && ln -s ../result.json sent/result.json && ln -s ../outside sent/logs
echo secret >sent/README
mkdir -p sent/system && echo public >'sent/system/-C a\n'
expect 0 'key.pem contains a private key' "$assay" pack sent --output plain.tar.gz
expect 0 '' "$assay" pack sent --with-data --output data.tar.gz
files() { tar --quoting-style=literal -tzf "$1" | grep -v '/$' | cut -d/ -f2- | tr '\n' ,; }
[ "$(files plain.tar.gz)" = 'README,history.jsonl,schedule.json,system/-C a\n,test.json,' ] || fail "the pack has $(files plain.tar.gz)"
[ "$(files data.tar.gz)" = 'README,history.jsonl,nodes/n1/data/.table,schedule.json,system/-C a\n,test.json,' ] ||
  fail "the pack with data has $(files data.tar.gz)"
tar -xzOf plain.tar.gz >contents
! grep -q -e secret -e $'\e' contents || fail "the pack has private text or an escape character"
finish
