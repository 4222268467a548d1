#!/usr/bin/env bash
# Stored histories keep their verdicts, and models and their clients keep their protocols.
# See harness/test/released/README.md.
export ASAN_OPTIONS=detect_leaks=0
exec "$(dirname "$0")/../released/interface" --check "${ASSAY_BIN:?names the directory of the programs}" \
  stored-models verdicts model-command model-protocol
