# shellcheck shell=sh
# Run by `assay system fetch alluxio-zookeeper`.
exec sh "$(dirname "$0")/alluxio/fetch.sh"
