#!/usr/bin/env bash
# The masters of a run poison their freed memory, and use the limits that they are given.
source "$(dirname "$0")/lib.sh"

cat >"$scratch/master" <<'END'
#!/usr/bin/env bash
echo "allocator: ${MALLOC_CONF-}"
find "$DATA/" -name 'log-*' -printf 'segment of %s bytes\n'
exec "$ASSAY_BIN/assay-master" "$@"
END
chmod +x "$scratch/master"
echo '{"schedule": 1, "nodes": 1, "faults": [{"fault": "kill-all", "at_ms": 500, "for_ms": 100}]}' >"$scratch/restart.json"
unset MALLOC_CONF

expect 0 'Linearizable' "$assay" run --store "$store" --master "$scratch/master" --provider host --nodes 1 --seed 1 \
  --schedule "$scratch/restart.json" --time 2 --final 0 --rate 500 --floor 0 --availability off \
  --master-flag=--small-limits=1 --master-flag=--limit=segment_size=20000
for text in 'allocator: junk:free' 'segment of 20000 bytes' 'limit [a-z]+_rows=[0-9]+'; do
  expect 0 "$text" cat "$store/latest/nodes/n1/log"
done
expect 64 'takes a number from 1024' "$assay-master" --id 1 --cluster-id 1 --data "$scratch/none" --member 1=127.0.0.1:1:2 --limit segment_size=1
expect_nothing_left "after the run"
finish
