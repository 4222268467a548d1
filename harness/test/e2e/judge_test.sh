#!/usr/bin/env bash
# `assay judge` repeats every check from a run's directory, and passes nothing that it could not check.
source "$(dirname "$0")/lib.sh"
released=$(realpath "$(dirname "$0")/../released")
cp -r "$(dirname "$0")/lagging" "$scratch/mine"
cd "$scratch" || exit 1
sed -i 's/^start */&echo "$SAYS"; [ -z "$BLOCKS" ] || mkfifo "$BLOCKS"; /' mine/system
echo 'log-errors ^PANIC' >>mine/system
run=("$assay" run --system ./mine --provider host --nemesis none --time 2s --final 0s --clients 4 --rate 500 --floor 1
  --request-timeout 60s --consistency writes --settle 1s --no-compress)

SAYS=hello expect 0 '' "${run[@]}"
cp -r store/latest/ good

# The FIFO holds up the analysis until it is killed.
SAYS=PANIC BLOCKS=$store/latest/parts/z.jsonl LOSES=yes "${run[@]}" >output 2>&1 &
pid=$!
await_text output 'checking the history' $pid
exec 3>store/latest/parts/z.jsonl
mv store/latest/parts/z.jsonl .
expect 3 'still running' "$assay" judge latest
kill -KILL "$(pgrep -n -P $pid)"
wait $pid
[ $? -eq 3 ] || fail "a killed analysis has a verdict: $(cat output)"
expect 0 'retry with assay judge' tail -n 1 output
rm -r mine
cp -r store/latest/ unmerged
rm unmerged/parts/client-1.jsonl
expect 2 'client-1.jsonl is missing' "$assay" judge unmerged
[ ! -e unmerged/history.jsonl ] || fail "incomplete parts were merged"
expect 1 '^Also violated: Log error' "$assay" judge latest
expect 0 '^log error: PANIC,lost data$' jq -r '[.findings[] | select(.status == "violated").class] | unique | join(",")' store/latest/result.json
expect 0 'Also violated: Log error' cat store/latest/report.html

after() { # DAMAGE CODE TEXT
  rm -rf copy
  cp -r good copy
  (cd copy && eval "$1")
  expect "$2" "$3" timeout 60 "$assay" judge copy
}
change() { jq "$2" "../good/$1.json" >"$1.json"; }

after true 0 '^Consistent'
diff -r --no-dereference good copy >&2 || fail "a run with a verdict was changed"
after 'echo PANIC >>nodes/n1/log' 1 'the stored verdict is valid'
after 'rm result.json; ln -sf ../victim certificate' 0 '^Consistent'
[ -e copy/result.json ] && [ ! -e victim ] || fail "the result is missing, or was written through a link"
for damage in 'rm history.jsonl' 'rm nodes/n1/log' "sed -i '5,\$d' events.jsonl" "sed -i '100,\$d' history.jsonl"; do
  after "rm result.json; $damage" 2 '^Unknown: .* is missing or truncated'
  [ ! -e copy/result.json ] || fail "a result was stored after: $damage"
done
expect 2 'warning: .*assay judge also checks' "$assay" check copy
after 'change evidence .finished=false' 3 'killed'
after 'rm result.json evidence.json' 2 "'situations' cannot be repeated"
after 'rm evidence.json; change result ".verdict=\"invalid\" | .violation=\"log\""' 2 "failed the check 'log'"
after 'rm evidence.json events.jsonl' 3 'events.jsonl'
after 'rm nodes/n1/log; mkfifo nodes/n1/log' 3 'FIFO'
for mistake in '.evidence="1"' 'del(.interrupted)' .sizes=1; do
  after "change evidence '$mistake'" 3 'evidence.json is damaged'
done
for mistake in .nodes=0 '.floor="1"' '.fault_every=["kill"]' '.consistency="best"' 'del(.nemesis)'; do
  after "change test '$mistake'" 3 'test.json is damaged'
done

for archive in "$released"/*/*runs.tar.zst; do
  rm -rf old && mkdir old && tar -xf "$archive" -C old
  while read -r result; do
    # A stored run has one directory for both of its mounts.
    "$assay" judge --json --allow uncompared-mounts "$(dirname "$result")" >again 2>output
    [ "$(jq -c '[.verdict, .violation]' again)" = "$(jq -c '[.verdict, .violation]' "$result")" ] ||
      fail "$archive, $result: $(cat output)"
    [ -e "${result%/*}/evidence.json" ] || grep -q "'situations' was not repeated" output || fail "$archive, $result: $(cat output)"
  done < <(find old -name result.json)
done
finish
