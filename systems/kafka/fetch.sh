# shellcheck shell=sh
# Run by `assay system fetch kafka`.
. "$(dirname "$0")/jars.sh"
fetch
