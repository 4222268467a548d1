# shellcheck shell=bash
# Reads the table of bugs in other systems from docs/reference/bugs-found.md, for ci/tools/gallery and the nightly jobs.

# gallery_rows [NAME…]: prints the name, package and command of the named rows, or of all rows, separated by tabs.
gallery_rows() {
  # shellcheck disable=SC2016 # The backquotes are literal Markdown.
  sed -nE 's/^\| ([a-z0-9-]+) \| ([^|]+) \| [^|]+ \| `([^`]+)` \|.*/\1\t\2\t\3/p' docs/reference/bugs-found.md |
    awk -F'\t' -v names="$*" '!names || index(" " names " ", " " $1 " ")'
}
