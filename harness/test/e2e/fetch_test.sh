#!/usr/bin/env bash
# Tests `assay system fetch`, and the errors of systems that have not been fetched. It needs neither Java nor a network.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1
export HOME=$scratch XDG_CACHE_HOME="$scratch/empty cache"

mkdir 'my db'
printf '%s\n' 'start ./server' 'client ./client' 'needs ${XDG_CACHE_HOME}/server /bin/s[h] ~/.' >'my db/system'
expect 64 'has no fetch.sh' "$assay" system fetch './my db'
expect 64 'unknown system' "$assay" system fetch nothing
echo 'exit 5' >'my db/fetch.sh'
expect 3 "empty cache/server, .*assay system fetch '$scratch/my db'" "$assay" run --system './my db' --store "$store"
expect 3 'fetch.sh failed .*5' "$assay" system fetch './my db'
echo true >'my db/fetch.sh'
expect 3 'needs .*server' "$assay" system fetch './my db'
echo 'mkdir "$XDG_CACHE_HOME" && cp system "$XDG_CACHE_HOME/server"' >'my db/fetch.sh'
expect 0 'my db is ready' "$assay" system fetch './my db'

# A signal to Assay alone ends the script and its children.
echo 'tail -f "$PWD/system"; true' >'my db/fetch.sh'
"$assay" system fetch './my db' >fetch.log 2>&1 &
await_text fetch.log 'start ./server' $!
kill $!
wait $!
expect_nothing_left "an interrupted fetch"

mkdir with-java without-java
ln -s /bin/true with-java/java
expect 3 'empty cache/assay/ratis-9.9/.*run: RATIS_VERSION=9.9 assay system fetch ratis$' \
  env "PATH=$scratch/with-java:$PATH" RATIS_VERSION=9.9 "$assay" run --system ratis --store "$store"
for program in sh cat cksum cut dirname setpriv timeout; do ln -s "$(command -v $program)" without-java; done
for system in alluxio alluxio-zookeeper alluxio-zookeeper-hdfs hdfs jgroups-raft ratis; do
  expect 3 "run: assay system fetch $system\$" "$assay" run --system $system --store "$store"
  expect 3 "needs java.*assay system fetch $system\$" env "PATH=$scratch/without-java" "$assay" run --system $system --store "$store"
  expect 3 'install the packages default-jdk-headless and maven' env "PATH=$scratch/without-java" "$assay" system fetch $system
done
finish
