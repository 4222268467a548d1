# shellcheck shell=sh
# Run by `assay system fetch alluxio`.
. "$(dirname "$0")/jars.sh"
fetch
