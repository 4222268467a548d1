# shellcheck shell=bash
# Runs Go for ci/search-benchmark, ci/tidy and tests. The caller sets $go_config to a directory that with_go_settings may create.
raftkv=harness/campaign/search/test/raftkv

# Runs `go` or `gofmt` without cgo, telemetry or downloads of other toolchains. Only a file in the configuration directory turns
# telemetry off, so a private directory replaces the user's. GOENV keeps the user's settings, such as the module proxy.
with_go_settings() { # COMMAND…
  local settings=${GOENV:-${XDG_CONFIG_HOME:-${HOME-}/.config}/go/env}
  mkdir -p "${go_config:?}/go/telemetry"
  echo off >"$go_config/go/telemetry/mode"
  GOENV=$settings XDG_CONFIG_HOME=$go_config GOTOOLCHAIN=local GOWORK=off CGO_ENABLED=0 "$@"
}

# Prints the version of Go that raftkv needs.
go_minimum() { sed -n 's/^go //p' $raftkv/go.mod; }

# Returns 0 if Go is installed, and recent enough for raftkv. The caller must have sourced script.sh.
has_recent_go() {
  command -v go >/dev/null && prints_at_least "$(go_minimum)" with_go_settings go env GOVERSION
}
