# shellcheck shell=sh
# Run by `assay system fetch ratis`.
. "$(dirname "$0")/jars.sh"
fetch
