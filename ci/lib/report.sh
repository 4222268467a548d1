# shellcheck shell=bash disable=SC2034,SC2154 # what one of the files sets, another uses
# From $out/results.jsonl and $out/night.json to what people and machines read: summary.md, junit.xml, and the exit code.
# For ci/nightly and ci/gate.
#
# The exit code is that of the worst cell: 1 a violation (invalid), else 3 the harness failed or missed what it had to find
# (failed, missed) or
# the night could not go on (`trouble`), else 2 a cell that says nothing (vacuous, unknown), or none at all, or not all of them, else 0. In a
# gate (`strict`) a leg that was skipped says nothing, too.

# What was said by others stays text. Characters that XML does not know, and those that act on a terminal, become "?".
night_text='
  def plain: tostring | explode | map(if (. < 32 and (IN(9, 10) | not)) or (. >= 127 and . < 160) or . == 1564 or . == 8206
      or . == 8207 or (. >= 8232 and . <= 8238) or (. >= 8294 and . <= 8297) or (. >= 55296 and . < 57344) or . % 65536 >= 65534
    then 63 else . end) | implode;
  def line: plain | gsub("\\n"; " ");
  # Markdown: what would be markup has a backslash, also what makes a line a heading or an item.
  def prose: plain | gsub("(?<c>[\\\\`*\\[<&|~$]|(?<![A-Za-z0-9])_|_(?![A-Za-z0-9]))"; "\\\(.c)")
    | split("\n") | map(sub("^(?<a>[ \\t]*)(?<c>[-+#>=])"; "\(.a)\\\(.c)") | sub("^(?<a>[ \\t]*[0-9]{1,9})(?<c>[.)])(?=[ \\t]|$)"; "\(.a)\\\(.c)"))
    | join("\n");
  def word: if test("^[A-Za-z0-9_./,:=@%+-]+$") then . else @sh end; # of a shell
  def code: line | (([scan("`+") | length] | max // 0) + 1) as $fence | if $fence == 1 then "`\(.)`" else "`" * $fence + " \(.) " + "`" * $fence end;'

night_exit_code() { # STRICT
  jq -rs --argjson strict "$1" --slurpfile night "$out/night.json" '
    map(.verdict) as $verdicts | def any_of(names): any($verdicts[]; IN(names[]));
    if any_of(["invalid"]) then 1 elif any_of(["failed", "missed"]) or $night[0].trouble then 3
    elif any_of(["vacuous", "unknown"]) or $night[0].interrupted or ($verdicts - ["skipped"] == [])
      or ($strict and any_of(["skipped"])) then 2
    else 0 end' "$out/results.jsonl"
}

write_summary() {
  jq -rs --slurpfile night "$out/night.json" "$night_text"'
    $night[0] as $night
    | def green: .verdict | IN("valid", "found");
      def count: map(.verdict) | group_by(.) | map("\(length) \(.[0])") | join(", ");
    [.[] | select((green or .verdict == "skipped") | not)] as $red
    | "# \($night.title)",
      "",
      (if length == 0 then "Nothing was run." else "\(length) cells: \(count)." end)
        + (if $night.not_begun > 0 then " For \($night.not_begun) more there was no time." else "" end)
        + (if $night.interrupted then " It was interrupted: what comes here is all that was run." else "" end),
      ($night.trouble // empty | "", "It could not go on: \(line | prose)"),
      "",
      "Commit \($night.commit) · seed \($night.seed) · \($night.began) to \($night.ended) · \($night.machine)",
      "",
      "| cell | verdict | operations | faults | seconds | again |",
      "|---|---|--:|--:|--:|---|",
      (.[] | "| \(.cell) | \(if green or .verdict == "skipped" then .verdict else "**\(.verdict)**" end) | \(.operations // "") | \(.faults // "") | \(.seconds | floor) | \(.command | code | gsub("[|]"; "\\|")) |"),
      ([.[] | select(.note)] as $noted | if $noted == [] then empty else "", "## Figures", "",
        ($noted[] | "- \(.cell): \(.note | line | prose)", (.survivors // [] | (.[:50][] | "  - survived: \(code)"),
          (.[50:] | length | select(. > 0) | "  - \(.) more stand in results.jsonl"))) end),
      ([.[] | select(.lost)] as $lost | if $lost == [] then empty else "", "## Attempts that were lost", "",
        ($lost[] | "- \(.cell): \(.lost[] | line | prose)") end),
      (if $red == [] then empty else "", "## Not green" end),
      ($red[] | "", "### \(.cell): \(.verdict)", "", (.sentence // "no reason is known" | prose | gsub("\n"; "  \n")), "",
        "    \(.command | line)", "",
        (if .run then "- run: \(.run | code)" else empty end), (if .pack then "- pack: \(.pack | code)" else empty end),
        (if .run and (.cell | startswith("run/")) then "- with the faults as they came: \("assay replay \(.run | word)" | code)" else empty end)),
      ([.[] | select(.verdict == "skipped")] as $skipped | if $skipped == [] then empty else "", "## Skipped", "",
        ($skipped[] | "- \(.cell), because \(.sentence | line | prose)") end)' "$out/results.jsonl" >"$out/summary.md"
}

write_junit() {
  jq -rs --slurpfile night "$out/night.json" "$night_text"'
    def text: plain | @html;
    def attribute: text | gsub("\\n"; "&#10;");
    def failure: .verdict | IN("invalid", "missed", "vacuous", "unknown");
    def totals: "tests=\"\(length)\" failures=\"\(map(select(failure)) | length)\" errors=\"\(map(select(.verdict == "failed")) | length)\""
      + " skipped=\"\(map(select(.verdict == "skipped")) | length)\" time=\"\(map(.seconds) | add // 0 | floor)\"";
    def details: "\(.command)\(if .run then "\nrun: \(.run)" else "" end)\(if .pack then "\npack: \(.pack)" else "" end)";
    def outcome:
      if failure then "<failure type=\"\(.verdict)\" message=\"\(.sentence | attribute)\">\(details | text)</failure>"
      elif .verdict == "failed" then "<error type=\"failed\" message=\"\(.sentence | attribute)\">\(details | text)</error>"
      elif .verdict == "skipped" then "<skipped message=\"\(.sentence | attribute)\"/>"
      else "<system-out>\(details | text)</system-out>" end;
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>",
    "<testsuites name=\"\($night[0].title | attribute)\" \(totals)>",
    (group_by(.cell | split("/")[0])[]
      | "<testsuite name=\"\(.[0].cell | split("/")[0])\" timestamp=\"\($night[0].began | rtrimstr("Z"))\" \(totals)>",
        (.[] | (.cell | split("/")) as $parts
          | "<testcase classname=\"assay.\($parts[0])\" name=\"\($parts[1:] | join("/") | attribute)\" time=\"\(.seconds * 1000 | floor / 1000)\">\(outcome)</testcase>"),
        "</testsuite>"),
    "</testsuites>"' "$out/results.jsonl" >"$out/junit.xml"
}

commit() {
  local commit
  commit=$(git rev-parse --short HEAD 2>/dev/null || echo unknown)
  [ -z "$(git --no-optional-locks status --porcelain --untracked-files=no 2>/dev/null)" ] || commit+=" with changes"
  echo "$commit"
}

# write_night TITLE SEED BEGAN STRICT: what is told of the night as a whole. Of one that ran elsewhere, `commit` and `machines` are set.
write_night() {
  jq -n --arg title "$1" --arg seed "$2" --arg began "$3" --arg ended "$(now)" --arg commit "${commit:-$(commit)}" \
    --arg machine "${machines:-$(nproc) processors, $(uname -sr)}" --argjson interrupted "$interrupted" --argjson not_begun "$not_begun" \
    --arg trouble "${trouble-}" --argjson strict "$4" \
    '{title: $title, seed: $seed, began: $began, ended: $ended, commit: $commit, machine: $machine, interrupted: $interrupted, not_begun: $not_begun}
     + {strict: $strict} + if $trouble == "" then {} else {trouble: $trouble} end' >"$out/night.json"
}

# end_night TITLE SEED BEGAN STRICT: writes everything and ends the script with the exit code of the night.
end_night() {
  local code
  write_night "$1" "$2" "$3" "$4"
  write_summary
  write_junit
  code=$(night_exit_code "$4")
  say "$out/summary.md, $out/junit.xml: exit code $code"
  exit "$code"
}
