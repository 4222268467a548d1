# Helpers for the end-to-end tests: a private store, assertions, and a check for leftover processes.
# ASSAY_BIN names the directory of the programs.
set -uo pipefail
: "${ASSAY_BIN:?names the directory of the programs}"
ASSAY_BIN=$(cd "$ASSAY_BIN" && pwd) # The path must be absolute, because tests change directory.
assay=$ASSAY_BIN/assay
# The same path as a word for sh, and as an extended regular expression.
assay_quoted="'${assay//\'/\'\\\'\'}'"
assay_regex=$(LC_ALL=C sed 's/[^A-Za-z0-9/_-]\+/.+/g' <<<"$assay")
PATH=$PATH:/usr/sbin # sshd, nft and tc are in /usr/sbin, which is not in an ordinary user's PATH.
scratch=$(mktemp -d /tmp/assay-e2e-XXXXXX)
store=$scratch/store
failures=0
source "$(dirname "${BASH_SOURCE[0]}")/../../../base/test/skip.sh"

fail() { printf 'FAIL: %s\n' "$*" >&2; failures=$((failures + 1)); }
finish() {
  [ -n "${KEEP:-}" ] || rm -rf "$scratch"
  [ $failures -eq 0 ] && echo "ok"
  exit $((failures > 0))
}

# expect CODE TEXT command…: checks that the command exits with CODE and that its output matches TEXT (an extended regular
# expression; '' matches anything).
expect() {
  local code=$1 text=$2 output status
  shift 2
  output=$("$@" 2>&1 </dev/null)
  status=$?
  [ $status -eq "$code" ] || fail "'$*' exited with $status, not $code: $output"
  [ -z "$text" ] || grep -qE -- "$text" <<<"$output" || fail "'$*' does not print /$text/: $output"
}

# Sets `base` to the first of 15 consecutive loopback ports that no other test uses while this one runs.
ports_tool=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../../base/test/reserve_ports.py")
reserve_ports() { base=$(/usr/bin/python3 "$ports_tool" $$) || { fail "cannot reserve ports"; finish; }; }

# Prints the pids of processes whose command line contains the scratch directory. That includes every process of a run.
left_over() { pgrep -f -- "$scratch" | grep -vw -e $$ -e "$BASHPID" || true; }

# Prints the stat files among the arguments whose thread has begun to exit (flag 4 in field 9) and is not yet a zombie.
exiting() {
  grep -asH '' "$@" |
    awk -F: '{ file = $1; sub(/.*\) /, ""); split($0, f, " ") } f[1] !~ /[ZX]/ && int(f[7] / 4) % 2 { print file }'
}

# An exiting process loses its command line before it releases its locks and ports. Its test is then unknown, so this waits
# for all processes that are exiting now, for 5 s at most.
await_exits() {
  local threads=(/proc/[0-9]*/task/*/stat)
  for _ in $(seq 250); do
    mapfile -t threads < <(exiting "${threads[@]}")
    [ ${#threads[@]} -gt 0 ] || break
    sleep 0.02
  done
}

# Waits up to 15 s for all processes of the test to exit, and fails the test if any remain.
expect_nothing_left() {
  local left
  for _ in $(seq 150); do
    left=$(left_over)
    [ -n "$left" ] || { await_exits; return 0; }
    sleep 0.1
  done
  fail "$1: still running: $(ps -o pid=,args= -p "$(echo $left | tr ' ' ,)" | cut -c1-200)"
}

# Waits up to 60 s until a file that matches the glob PATTERN contains TEXT. Fails early if process PID exits.
await_text() { # PATTERN TEXT PID
  for _ in $(seq 600); do
    grep -qsE -- "$2" $1 && return 0
    kill -0 "$3" 2>/dev/null || break
    sleep 0.1
  done
  fail "'$2' did not appear in $1"
  return 1
}

# Prints the history of a run, and decompresses it if necessary.
history_of() { # RUN
  if [ -e "$1/history.jsonl" ]; then cat "$1/history.jsonl"; else zstd -dcq "$1/history.jsonl.zst"; fi
}

# Damages a file. Writing a fixed byte would change nothing if the file happened to have that byte there.
invert_byte() { # FILE OFFSET
  local byte
  byte=$(od -An -tu1 -j "$2" -N1 "$1")
  printf '%b' "\\0$(printf %o $((255 - byte)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none ||
    fail "cannot change byte $2 of $1"
}

field() { jq -r ".$2" <<<"$1"; }
