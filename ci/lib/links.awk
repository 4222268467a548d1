# Reports broken links in Markdown files and references to missing pages in other files. Exits with 1 if it finds any.
# The variable `kind` identifies each input: "files" (one path per line), "headings" and "links" (two passes over the
# Markdown files), and "mentions" (the output of `git grep -n`).

# Returns the anchor that GitHub generates for a heading.
function anchor_of(text) {
  gsub(/`/, "", text)
  while (match(text, /\]\([^)]*\)/)) text = substr(text, 1, RSTART - 1) substr(text, RSTART + RLENGTH)
  text = tolower(text)
  gsub(/[][!"#$%&'()*+,.\/:;<=>?@\\^{|}~]/, "", text)
  gsub(/ /, "-", text)
  return text
}
# Resolves PATH relative to the folder of PAGE, and removes "." and "..".
function resolve(page, path,    parts, count, kept, i, result) {
  if (page ~ /\//) { sub(/[^\/]*$/, "", page); path = page path }
  count = split(path, parts, "/")
  kept = 0
  for (i = 1; i <= count; i++) {
    if (parts[i] == "" || parts[i] == ".") continue
    if (parts[i] == ".." && kept > 0) kept--
    else parts[++kept] = parts[i]
  }
  result = kept ? parts[1] : "."
  for (i = 2; i <= kept; i++) result = result "/" parts[i]
  return result
}
function report(place, message) { printf "docs: %s: %s\n", place, message; failed = 1 }

kind == "files" {
  exists[$0] = 1
  for (folder = $0; sub(/\/[^\/]*$/, "", folder);) exists[folder] = 1
  next
}

kind != "mentions" && FNR == 1 { fence = 0 }
kind != "mentions" && /^ *```/ { fence = !fence; next }
kind != "mentions" && fence { next }

kind == "headings" && /^#+ / {
  name = $0
  sub(/^#+ +/, "", name)
  name = anchor_of(name)
  times = seen[FILENAME, name]++
  anchors[FILENAME "#" name (times ? "-" times : "")] = 1
  names[FILENAME] = names[FILENAME] "\n" name
}

kind == "links" {
  rest = $0
  gsub(/`[^`]*`/, "", rest)
  while (match(rest, /\]\([^)]*\)/)) {
    link = substr(rest, RSTART + 2, RLENGTH - 3)
    rest = substr(rest, RSTART + RLENGTH)
    if (link ~ /^[a-z]+:/) continue
    path = link; sub(/#.*/, "", path)
    target = path == "" ? FILENAME : resolve(FILENAME, path)
    if (FILENAME == "docs/README.md") listed[target] = 1
    if (!(target in exists)) report(FILENAME ":" FNR, "link to a missing file: " target)
    else if (link ~ /#/ && target ~ /\.md$/) {
      sub(/^[^#]*#/, "", link)
      if (!((target "#" link) in anchors)) report(FILENAME ":" FNR, target " has no heading #" link)
    }
  }
}

# A mention has the form FILE:LINE:PAGE, optionally followed by a comma, a quote and the start of a heading.
kind == "mentions" {
  split($0, field, ":")
  place = field[1] ":" field[2]
  page = substr($0, length(place) + 2)
  heading = ""
  if (match(page, /, "/)) { heading = substr(page, RSTART + 3); page = substr(page, 1, RSTART - 1) }
  if (!(page in exists)) report(place, "reference to a missing page: " page)
  else if (heading != "" && !index(names[page], "\n" anchor_of(heading))) report(place, page " has no heading \"" heading "\"")
}

END {
  for (page in exists)
    if (page ~ /^docs\/.*\.md$/ && page != "docs/README.md" && !(page in listed)) report("docs/README.md", "does not list " page)
  exit failed
}
