#!/usr/bin/env bash
# Runs of buckets, directories, fault commands, transactions and file data keep their exit codes and members.
# See harness/test/released/README.md.
export ASAN_OPTIONS=detect_leaks=0
exec "$(dirname "$0")/../released/interface" --check "${ASSAY_BIN:?names the directory of the programs}" targets model-runs data
