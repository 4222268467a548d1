#!/usr/bin/env bash
# Tests `assay pack`. The archive has the run's files and a README, and the unpacked run can be checked like the original.
source "$(dirname "$0")/lib.sh"
export TMPDIR=$scratch/tmp # Other tests pack runs at the same time.
mkdir "$TMPDIR"
cd "$scratch" || exit 1
expect 0 '' "$assay" run --provider host --clients 8 --nemesis kill-one --time 3s --final 0 --name good --store "$store"
run=$(readlink -f "$store/latest")
name=good-$(basename "$run")
mkdir -p "$run/nodes/n1/data" "$run/tls" && echo stored >"$run/nodes/n1/data/table"
echo secret | tee "$run/tls/master.key" >"$run/nodes/n1/node.key" # A killed run leaves its keys behind.

expect 64 'no run given' "$assay" pack
expect 3 'is not a run' "$assay" pack "$scratch"
expect 64 'must end with .tar.gz or .tar.zst' "$assay" pack "$run" --output x.zip
expect 3 'cannot create /nowhere/.*--output' "$assay" pack "$run" --output /nowhere/x.tar.gz
expect 0 "^$name.tar.gz  [0-9.]+ MiB" "$assay" pack latest --store "$store"
expect 3 'already exists.*--force' "$assay" pack "$run"
expect 0 '"bytes":[1-9][0-9]*}' "$assay" pack "$run" --force --json

mkdir unpacked && tar -xzf "$name.tar.gz" -C unpacked || fail "tar cannot unpack it"
[ "$(ls unpacked)" = "$name" ] || fail "expected one top-level directory: $(ls unpacked)"
for file in README test.json result.json history.jsonl.zst events.jsonl schedule.json certificate report.html logs/nemesis.log nodes/n2/log; do
  [ -e "unpacked/$name/$file" ] || fail "$file is not in the archive"
done
grep -rq secret unpacked && fail "the archive contains private keys"
[ ! -e "unpacked/$name/nodes/n1/data" ] || fail "the archive contains the masters' data without --with-data"
grep -qE "^Again     .*assay'? run .*--nemesis kill-one" "unpacked/$name/README" || fail "the README has no command to repeat the run: $(cat "unpacked/$name/README")"
cmp "$run/history.jsonl.zst" "unpacked/$name/history.jsonl.zst" || fail "the packed history differs from the original"
expect 0 'valid' "$assay" check "unpacked/$name"
expect 0 'Assay: no violation was found' head -n 1 "unpacked/$name/REPORT.md"
cp -a "$run" undecided && jq '.verdict = "unknown"' "$run/result.json" >undecided/result.json
expect 0 '' "$assay" pack undecided --output undecided.tar.gz
expect 0 'Assay: inconclusive' tar -xOf undecided.tar.gz --wildcards '*/REPORT.md'
expect 0 '' "$ASSAY_BIN/assay-verify" "unpacked/$name/history.jsonl" "unpacked/$name/certificate"

tar -tvzf "$name.tar.gz" | awk '$2 != "0/0"' | grep . && fail "the archive records the owner of the files"
expect 0 '' "$assay" pack "$run" --with-data --output data.tar.gz
tar -tzf data.tar.gz | grep -x "$name/nodes/n1/data/table" >/dev/null || fail "no data with --with-data: $(tar -tzf data.tar.gz)"
[ "$(stat -c %a data.tar.gz)" = 600 ] || fail "other users can read an archive with node data: $(ls -l data.tar.gz)"
if have zstd; then
  expect 0 '' "$assay" pack "$run" --output x.tar.zst
  tar --zstd -tf x.tar.zst | grep -x "$name/README" >/dev/null || fail "the .tar.zst holds $(tar --zstd -tf x.tar.zst)"
fi

# Memory dumps are recognised by their content, in any place, and are packed only on request. A program is not a dump.
dumps=(nodes/n1/core nodes/n2/server.1234 nodes/n1/data/core.7)
for dump in "${dumps[@]}"; do printf '\177ELF\2\1\1\0\0\0\0\0\0\0\0\0\4\0>\0TOKEN=hunter2\n' >"$run/$dump"; done
printf 'JAVA PROFILE 1.0.2\0TOKEN=hunter2\n' >"$run/logs/java_pid7.hprof"
zstd -q "$run/nodes/n1/core"
install -D /bin/true "$run/system/core"
count_secrets() { tar -xOzf "$1" | grep -ac hunter2; }
expect 0 'nodes/n1/core.zst is a memory dump.*--with-cores' "$assay" pack "$run" --with-data --output plain.tar.gz
[ "$(count_secrets plain.tar.gz)" = 0 ] || fail "a dump was packed without --with-cores: $(tar -tzf plain.tar.gz)"
tar -tzf plain.tar.gz "$name/system/core" >/dev/null || fail "a program named core was left out"
rm "$run/nodes/n1/core.zst"
expect 0 '' "$assay" pack "$run" --with-cores --output cores.tar.gz
[ "$(count_secrets cores.tar.gz)" = 3 ] || fail "--with-cores packed $(tar -tzf cores.tar.gz)"
[ "$(stat -c %a cores.tar.gz)" = 600 ] || fail "other users can read an archive with core dumps"

# Write the archive to a pipe, including one whose reader exits early.
mkdir "$run/logs/deep" "$run/logs/deep/er" && echo secret >"$run/logs/deep/er/client.key"
head -c 1M /dev/urandom >"$run/traffic.pcap" # The file is larger than a pipe buffer.
"$assay" pack --output - -- "$run" | tar -tz >streamed || fail "no pack on the standard output"
grep -qx "$name/history.jsonl.zst" streamed && ! grep -q 'key$' streamed || fail "the stream holds $(cat streamed)"
"$assay" pack --output - "$run" 2>unread | true
[ "${PIPESTATUS[0]}" -eq 3 ] && grep -q 'reader of the output closed it' unread || fail "a closed pipe was not reported as an error: $(cat unread)"
expect 64 'cannot .* be combined with --json' "$assay" pack "$run" --output - --json

# A failed pack leaves no temporary file and does not replace an existing archive.
before=$(cksum <data.tar.gz)
mkdir empty
expect 3 'cannot find tar' env PATH="$scratch/empty" "$assay" pack "$run" --output data.tar.gz --force
printf '#!/bin/sh\nprintf "tar: disk is full\\n" >&2\necho half\nexit 2\n' >empty/tar && chmod +x empty/tar
expect 3 'cannot pack .*disk is full' env PATH="$scratch/empty:$PATH" "$assay" pack "$run" --output data.tar.gz --force
[ "$(cksum <data.tar.gz)" = "$before" ] || fail "a pack that failed replaced the one that was there"
leftover=$(find "$scratch" -maxdepth 1 -name '*.part*'; find "$TMPDIR" -maxdepth 1 -name 'assay-pack-*')
[ -z "$leftover" ] || fail "left behind: $leftover"
expect_nothing_left "at the end"
finish
