#!/usr/bin/env bash
# Tests a shipped S3 store's description, and the built-in client against its real servers.
#   s3_stores_test.sh SYSTEM PACKAGE FLAG…     a run with these flags must be valid
set -euo pipefail
source "$(dirname "$0")/../../base/test/skip.sh"
needs namespaces
command -v micromamba >/dev/null || skip "micromamba is not installed" "install it from conda-forge"
system=$1 package=$2
shift 2
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

micromamba create -y -q -p "$scratch/conda" -c conda-forge "$package"
PATH=$scratch/conda/bin:$PATH
"$ASSAY_BIN/assay" system try "$system"
if [ "$system" = minio ]; then
  # Directly after its start, MinIO can miss acknowledged objects (docs/reference/bugs-found.md), so the load begins later.
  system=$scratch/minio
  cp -r "$(dirname "$0")/../minio" "$system"
  cat >>"$system/system" <<'END'
setup       export AWS_ACCESS_KEY_ID=assay AWS_SECRET_ACCESS_KEY=assay-test; unset AWS_SESSION_TOKEN S3_HEADERS;
            "$ASSAY-s3" setup http://$HOST:$PORT/assay $RUN && sleep 25
setup-time  5m
END
fi
"$ASSAY_BIN/assay" run --system "$system" --store "$scratch/a store" --nemesis none --request-timeout 30s "$@"
