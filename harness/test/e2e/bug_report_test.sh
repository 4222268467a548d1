#!/usr/bin/env bash
# A pack has the system's version, description and client, so that its violation recurs without the sender's folder.
source "$(dirname "$0")/lib.sh"
cp -r "$(dirname "$0")/lagging" "$scratch/mine"
cd "$scratch" || exit 1
echo "version touch $scratch/asked; printf '\\nmine 1.2\\nbuilt today\\n'" >>mine/system
expect 1 'Lost data' env LOSES=1 "$assay" run --system ./mine --provider host --nemesis none --clients 2 --rate 2000 --time 3s --final 100ms
expect 0 '^mine 1.2$' jq -r .versions.system store/latest/test.json
mv mine moved
expect 0 '' "$assay" pack latest --output pack.tar.gz
mkdir received && tar -xf pack.tar.gz -C received --strip-components 1
expect 0 'version  mine 1.2' cat received/REPORT.md

rm asked
expect 125 'unknown system' "$assay" replay latest --confirm
expect 64 'add --trust' "$assay" replay received
expect 128 'add --trust' "$assay" replay received --confirm
[ ! -e asked ] || fail "the copy of the system was executed"
expect 1 'the same violation: lost data' "$assay" replay received --trust

# A version command that fails does not change the verdict.
sed -i 's/^version.*/version 1.2/' moved/system
expect 1 'moved/system:7: the version is unknown.*1.2: .*not found' "$assay" replay received --trust --system ./moved
expect 0 '^null$' jq .versions.system store/latest/test.json
expect_nothing_left "at the end"
finish
