#!/usr/bin/env bash
# Observes each effect that the manual promises of a disk or store fault from inside a node, through the real nemesis.
# Arguments go to unittest, as in `-k torn`.
# shellcheck source=harness/test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
needs namespaces fuse python3
[[ $(uname -m) == @(x86_64|aarch64) ]] || skip "the node knows only the system calls of x86_64 and aarch64" ""

SCRATCH=$scratch ASSAY_BIN=$ASSAY_BIN /usr/bin/python3 -B -m unittest discover -s "$(dirname "$0")/effects" "$@" ||
  fail "a node saw something else"
expect_nothing_left "at the end"
finish
