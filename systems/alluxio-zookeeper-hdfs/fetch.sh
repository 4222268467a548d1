# shellcheck shell=sh
# Run by `assay system fetch alluxio-zookeeper-hdfs`.
. "$(dirname "$0")/jars.sh"
sh "$(dirname "$0")/alluxio/fetch.sh" && sh "$(dirname "$0")/hdfs/fetch.sh" && fetch
