# shellcheck shell=bash
# Helpers that every shell script in ci/ and vagrant/ sources first. A script's header comment is its --help text. Sourcing this
# file changes to the root of the checkout and saves the previous directory in $caller.
caller=$PWD
script=$(realpath "$0")

usage() { sed -n '2,/^[^#]/{/^#/!d;s/^# \?//;p}' "$script"; }
wrong() { printf '%s: %s\n\n' "${script##*/}" "$*" >&2; usage >&2; exit 64; }
no_arguments() { [ $# -eq 0 ] || wrong "expected no arguments, not '$*'"; }
# Prints the absolute form of a path that is relative to the caller's directory.
of_caller() { case $1 in /*) printf '%s' "$1" ;; *) printf '%s/%s' "$caller" "$1" ;; esac; }
# Returns 0 if the first version number that the command prints is at least MINIMUM.
prints_at_least() { # MINIMUM COMMAND…
  [[ $("${@:2}" 2>/dev/null) =~ [0-9][0-9.]* ]] && printf '%s\n' "$1" "${BASH_REMATCH[0]}" | sort --version-sort --check=quiet
}
known_preset() {
  local presets
  presets=$(sed -n 's/.*"name": "\([a-z]*\)", "inherits".*/\1/p' CMakePresets.json)
  grep -qxF -- "$1" <<<"$presets" || wrong "there is no preset '$1'; there are: ${presets//$'\n'/, }"
}

case ${1-} in --help | -h) usage; exit 0 ;; esac
cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." || exit 3
