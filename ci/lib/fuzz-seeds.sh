# shellcheck shell=bash
# Gives the fuzzers the project's sample files as seeds, so that a new format is fuzzed as soon as it has a sample.

# Prints the samples that suit a target, one path per line.
samples_of() { # TARGET
  local released='harness/test/released/*/histories/*/*'
  case $1 in
  history | history-file) git ls-files -- histories/examples histories/corpus "$released" ':!*.md' ':!*.certificate' ;;
  certificate) git ls-files -- "$released.certificate" ;;
  schedule) git grep -lE '"schedule": ?1' -- '*.json' ':!harness/test/released' ;;
  plan) git ls-files -- 'simulator/corpus/*.json' ;;
  esac
}

# Prints a sample in the form that the target reads.
seed_of() { # TARGET FILE
  case $1 in
  history) zstd -dcqf "$2" ;;
  certificate) cat "$2" "${2%.certificate}.jsonl" ;;
  *) cat "$2" ;;
  esac
}

add_seeds() { # TARGET DIRECTORY
  local file
  samples_of "$1" | while IFS= read -r file; do
    seed_of "$1" "$file" >"$2/${file//\//-}"
  done
  # Only the manual has samples of crash points and of triggers in logs.
  [ "$1" != schedule ] || git grep -hoE '\{"fault": .*\}' -- 'docs/*.md' |
    awk -v out="$2" '{ sub(/\]\}$/, ""); print "{\"schedule\": 1, \"faults\": [" $0 "]}" >(out "/manual-" NR) }'
}
