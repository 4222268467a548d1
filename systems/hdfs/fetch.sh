# shellcheck shell=sh
# Run by `assay system fetch hdfs`.
. "$(dirname "$0")/jars.sh"
fetch
