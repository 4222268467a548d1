#!/usr/bin/env bash
# Searches, known findings, packs and confirmations keep their exit codes and members.
# See harness/test/released/README.md.
export ASAN_OPTIONS=detect_leaks=0
exec "$(dirname "$0")/../released/interface" --check "${ASSAY_BIN:?names the directory of the programs}" searches stored-searches
