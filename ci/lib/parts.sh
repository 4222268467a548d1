# shellcheck shell=bash disable=SC2034,SC2154 # what one of the files sets, another uses
# Makes one record in $out/results.jsonl of the cells WHOLE/1-of-N to WHOLE/N-of-N: that of the whole range of seeds, or of all the
# mutants. The adding up is left to the programs that wrote the parts, which refuse gaps, overlaps and mixed builds.
# Where a part is missing or has failed, the parts stay records of their own.

# Each takes WHOLE and the FOLDER of its parts. Short names, for there may be thousands.
merge_seeds() {
  local assay
  assay=$(realpath "$bin/assay")
  (cd "$2" && exec "$assay" sim --json --seeds "${1#*/}" --merge seeds-*)
}
merge_mutants() { "$legs/mutate" --summary "$2" --json; }

merge_whole() { # WHOLE
  local whole=$1 kind=${1%%/*} folder=$out/parts/${1%%/*} name text status=0 record
  local log=$out/logs/${whole//\//-}.log output=$out/logs/${whole//\//-}.out
  rm -rf "$folder"
  mkdir -p "$folder"
  while IFS= read -r -d '' name && IFS= read -r -d '' text; do
    printf %s "$text" >"$folder/$kind-$name.jsonl"
  done < <(jq -j --arg whole "$whole/" 'select(.cell | startswith($whole)) | "\(.cell | ltrimstr($whole))\u0000\(.part)\u0000"' "$out/results.jsonl")
  "merge_$kind" "$whole" "$folder" >"$output" 2>"$log" </dev/null || status=$?
  record=$("record_$kind" "$status" "$output" "$log") || record=$(plain failed "what its parts add up to cannot be read: $output")
  jq -cs --arg whole "$whole" --arg assay "$(word "$bin")/assay" --slurpfile record <(echo "$record") '
    def is_part: .cell | startswith("\($whole)/");
    map(select(is_part)) as $parts
    | .[] | if is_part | not then . elif .cell != $parts[0].cell then empty else
      {cell: $whole, seconds: ($parts | map(.seconds) | add), parts: ($parts | length),
       command: (if $whole | startswith("seeds/") then "\($assay) sim --seeds \($whole | ltrimstr("seeds/"))" else .command | sub(" --part [0-9/]+$"; "") end)}
      + $record[0] + ([$parts[].lost[]?] | if . == [] then {} else {lost: .} end) end' "$out/results.jsonl" >"$out/results.new"
  mv "$out/results.new" "$out/results.jsonl"
}

merge_parts() {
  local whole
  for whole in $(jq -rs 'map(select(.part and (.interrupted | not)) | .cell | capture("^(?<whole>.*)/[0-9]+-of-(?<parts>[0-9]+)$"))
      | group_by(.whole)[] | select(length == (.[0].parts | tonumber)) | .[0].whole' "$out/results.jsonl"); do
    merge_whole "$whole"
  done
  jq -c 'del(.part)' "$out/results.jsonl" >"$out/results.new"
  mv "$out/results.new" "$out/results.jsonl"
}
