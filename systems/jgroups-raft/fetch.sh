# shellcheck shell=sh
# Run by `assay system fetch jgroups-raft`.
. "$(dirname "$0")/jars.sh"
fetch
