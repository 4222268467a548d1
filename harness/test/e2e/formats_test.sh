#!/usr/bin/env bash
# A run's documents have format numbers. Those without one are upgraded in memory, and newer ones are refused and kept.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1
mkdir state mine
export XDG_STATE_HOME=$scratch/state

edit() { jq "$2" "$1" >edited && mv edited "$1"; }

cat >mine/system <<'TEXT'
start exec sleep 600
client while read -r line; do echo '{"type":"ok","value":7}'; done
model register
nodes 1
TEXT
expect 1 'Not linearizable' "$assay" run --system ./mine --provider host --nemesis none --time 1s --final 0s --clients 1 \
  --rate 100 --availability report
run=$(realpath store/latest)
for file in test.json result.json events.jsonl; do
  expect 0 '^1$' jq -s '.[0].format' "$run/$file"
done

# -- a newer format
for file in test.json result.json; do
  newer=newer/mine/20270101T000000Z
  rm -rf newer before && mkdir -p newer/mine && cp -r "$run" $newer
  edit $newer/$file '.format = 2'
  cp -r $newer before
  expect 3 "$file has a newer format" "$assay" judge $newer
  expect 3 "$file has a newer format" "$assay" report $newer
  expect 0 '"state":"newer"' "$assay" list --store newer --json
  "$assay" prune --store newer --keep 0 && "$assay" prune --store newer --verdict invalid,damaged || fail "prune failed"
  diff -r before $newer || fail "a run with a newer $file was changed"
done

# -- an older one: its flags are renamed, and its owner's mark still holds
edit "$run/test.json" 'del(.format) | .arguments |= map(sub("^--availability$"; "--calm"))'
grep -q -e '"--calm"' "$run/test.json" || fail "the run has no flag to rename"
expect 64 'add --trust' "$assay" replay "$run" --store replays
python3 - "$run" <<'PYTHON'
import hmac, json, os, pathlib, sys

def varint(n):
    return bytes([n]) if n < 128 else bytes([n % 128 + 128]) + varint(n // 128)

run = pathlib.Path(sys.argv[1])
text = json.dumps(json.loads((run / "test.json").read_text()), separators=(",", ":"), sort_keys=True, ensure_ascii=False)
message = b"".join(varint(len(part)) + part for part in (bytes(run), text.encode()))
key = pathlib.Path(os.environ["XDG_STATE_HOME"], "assay/run-key").read_bytes()
(run / ".origin").write_bytes(hmac.digest(key, message, "sha256"))
PYTHON
cp "$run/test.json" before.json
expect 1 'Not linearizable' "$assay" replay "$run" --store replays
expect 0 '^report$' jq -r .calm replays/latest/test.json
cmp -s before.json "$run/test.json" || fail "the upgrade changed the stored file"

# -- an older run of a folder with a shipped name, which is not here
edit "$run/test.json" '.system = "kafka" | .arguments |= map(sub("^./mine$"; "kafka"))'
expect 64 'may have been a folder of that name' "$assay" replay "$run" --store replays
expect 1 'Not linearizable' "$assay" replay "$run" --store replays --system "$run/system" --trust

# -- a shipped name is never a folder here
cp -r mine kafka
expect 64 'kafka is the shipped system; write ./kafka' "$assay" run --system kafka --workload none
expect 64 'unknown flag --calm' "$assay" run --calm off
finish
