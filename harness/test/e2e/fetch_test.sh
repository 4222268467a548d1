#!/usr/bin/env bash
# Tests `assay system fetch`, and the errors of systems that have not been fetched. It needs neither Java nor a network.
source "$(dirname "$0")/lib.sh"
cd "$scratch" || exit 1
export XDG_CACHE_HOME="$scratch/empty cache"

mkdir 'my db'
printf '%s\n' 'start ./server' 'client ./client' 'needs ${XDG_CACHE_HOME}/server' >'my db/system'
expect 64 'has no fetch.sh' "$assay" system fetch './my db'
expect 64 'unknown system' "$assay" system fetch nothing
echo 'exit 5' >'my db/fetch.sh'
expect 3 "empty cache/server, .*assay system fetch '$scratch/my db'" "$assay" run --system './my db' --store "$store"
expect 3 'fetch.sh failed .*5' "$assay" system fetch './my db'
echo true >'my db/fetch.sh'
expect 3 'needs .*server' "$assay" system fetch './my db'
echo 'mkdir "$XDG_CACHE_HOME" && cp system "$XDG_CACHE_HOME/server"' >'my db/fetch.sh'
expect 0 'my db is ready' "$assay" system fetch './my db'

mkdir without-java
for program in sh cat cksum cut dirname; do ln -s "$(command -v $program)" without-java; done
for system in alluxio alluxio-zookeeper ratis; do
  expect 3 "run: assay system fetch $system\$" "$assay" run --system $system --store "$store"
  expect 3 "needs java.*assay system fetch $system\$" env "PATH=$scratch/without-java" "$assay" run --system $system --store "$store"
  expect 3 'install the packages default-jdk-headless and maven' env "PATH=$scratch/without-java" "$assay" system fetch $system
done
finish
