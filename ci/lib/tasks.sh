# shellcheck shell=bash disable=SC2034,SC2154 # what one of the files sets, another uses
# A night as tasks that any machines may run, in any order and any number of times. Knows no scheduler. In $out:
#
#   tasks.txt                     the cells (ci/lib/cells.sh); task I is line I
#   plan.json                     seed, commit, begin, count of tasks; written last, so who sees it has a whole plan
#   tasks/I/ATTEMPT/              logs, store and packs of one attempt, which no other process writes
#   tasks/I/ATTEMPT/result.json   its record (ci/lib/run.sh), renamed into place when the cell has run to its end
#   tasks/I/lost.txt              a line for each attempt that a scheduler has lost
#
# Nothing is locked and nothing is overwritten: of several results of a task, `gather` takes one.

# write_plan SEED: of $cells.
write_plan() {
  mkdir -p "$out/tasks"
  printf '%s\n' "$cells" >"$out/tasks.txt"
  jq -n --arg seed "$1" --arg began "$(now)" --arg commit "$(commit)" --arg id "$1-$SRANDOM" --argjson tasks "$(wc -l <"$out/tasks.txt")" \
    '{seed: $seed, began: $began, commit: $commit, id: $id, tasks: $tasks}' >"$out/plan.new"
  mv "$out/plan.new" "$out/plan.json"
}
planned() { jq -r ".$1" "$out/plan.json"; } # MEMBER

# Results of two commits are not one night's. A machine without git cannot tell.
require_planned_commit() {
  local here there
  here=$(commit) there=$(planned commit)
  here=${here% with changes} there=${there% with changes}
  [[ $here == unknown || $there == unknown || $here == "$there"* || $there == "$here"* ]] ||
    fail "$out was planned at commit $there, and $PWD is at $here: check out $there, or plan another night"
}

# A file that has no whole line yet is still on its way through the file system.
is_whole() { [ -f "$1" ] && read -r _ <"$1"; }
has_result() { # TASK
  local file
  for file in "$out/tasks/$1"/*/result.json; do ! is_whole "$file" || return 0; done
  return 1
}

# run_task TASK: one attempt. Ends 0 with a result, whatever its verdict, and 2 without.
run_task() {
  local task=$1 night=$out cell
  cell=$(sed -n "${task}p" "$out/tasks.txt")
  [ -n "$cell" ] || wrong "there is no task $task: $out/tasks.txt has $(wc -l <"$out/tasks.txt")"
  if has_result "$task"; then
    say "task $task has its result already"
    return 0
  fi
  require_planned_commit
  build_programs <<<"$cell"
  mkdir -p "$night/tasks/$task"
  local out=$night/tasks/$task/$HOSTNAME-$SRANDOM
  begin_results
  trap interrupt INT TERM HUP
  ends_at=
  run_cells <<<"$cell"
  # Half a cell is no result. But a violation is kept: on real processes it may not come again.
  jq -c --argjson interrupted "$interrupted" --argjson task "$task" --arg attempt "${out##*/}" --arg host "$HOSTNAME" \
    --argjson ended "$(date +%s.%N)" '
    select((($interrupted or .interrupted) | not) or (.verdict == "invalid" and .totals == null))
    | . + {task: $task, attempt: $attempt, host: $host, ended: $ended}' "$out/results.jsonl" >"$out/result.new"
  if [ ! -s "$out/result.new" ]; then
    say "task $task was interrupted and has no result"
    return 2
  fi
  sync "$out/result.new"
  mv "$out/result.new" "$out/result.json"
}

note_loss() { # TASK REASON
  mkdir -p "$out/tasks/$1"
  printf '%s\n' "$2" >>"$out/tasks/$1/lost.txt"
}

# gather [TASK…]: makes $out what one machine would have left, with one record a task: a violation if an attempt found one, else
# the result that came first. A task without a result has failed; in an interrupted night only those named have, and the others
# count as not begun.
gather() {
  local file task
  {
    for file in "$out"/tasks/*/*/result.json; do ! is_whole "$file" || printf '%s\0' "$file"; done | xargs -0r cat
    (cd "$out" && grep -sH '' tasks/*/lost.txt || true) | jq -Rc 'capture("^tasks/(?<task>[0-9]+)/lost.txt:(?<loss>.*)") | .task |= tonumber'
  } | jq -Rnc --rawfile cells "$out/tasks.txt" --argjson interrupted "$interrupted" '
    ([inputs | fromjson? | objects] | group_by(.task) | INDEX(.[0].task)) as $known
    | $cells | rtrimstr("\n") | split("\n") | to_entries[] | (.key + 1) as $task
    | (.value | capture("^(?<cell>[^ ]+) [0-9]+ (?<command>.*)")) as $cell
    | ($known["\($task)"] // []) | map(.loss // empty) as $lost
    | map(select(.cell == $cell.cell)) | min_by([.verdict != "invalid", .ended])
      // (select(($interrupted | not) or any($ARGS.positional[]; . == "\($task)"))
        | $cell + {task: $task, seconds: 0, verdict: "failed",
                   sentence: (if $lost == [] then "task \($task) has left no result" else "task \($task) was lost: \($lost | join("; "))" end)})
    | if $lost == [] then . else .lost = $lost end' --args "$@" >"$out/results.jsonl"
  not_begun=$(($(wc -l <"$out/tasks.txt") - $(wc -l <"$out/results.jsonl")))
  machines=$(jq -rs 'map(.host // empty) | unique | length | "\(.) machine\(if . == 1 then "" else "s" end)"' "$out/results.jsonl")
  link_gathered logs '.cell | gsub("/"; "-") | . + (".log", ".out")'
  link_gathered packs '.pack // empty | split("/")[-1]'
}

# link_gathered FOLDER NAMES: $out/FOLDER leads to these files (a filter of jq) of the attempts that count. Links need not wait for
# a file system that shows files late.
link_gathered() {
  rm -rf "${out:?}/$1"
  mkdir "$out/$1"
  jq -r --arg folder "$1" 'select(.attempt and .verdict != "skipped") | "../tasks/\(.task)/\(.attempt)/\($folder)/\('"$2"')"' "$out/results.jsonl" |
    xargs -r -d '\n' ln -sf -t "$out/$1"
}
