name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # .ci/run installs packages as root, and then runs the tests as an ordinary user.
  tests:
    runs-on: ubuntu-24.04
    container:
      image: debian:13
      options: --privileged --init
    timeout-minutes: 60
    steps:
      # The restriction belongs to the runner's kernel, so it also applies to an ordinary user in a privileged container.
      - name: Allow unprivileged user namespaces
        run: |
          setting=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          [ ! -e "$setting" ] || echo 0 >"$setting"
      - name: Install Git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: ci/install-toolchain /usr/local
      - run: .ci/run --no-lint

  # The code follows Debian 12's clang-format and linters. This job also works without that release's backports.
  lint:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
    timeout-minutes: 30
    steps:
      - name: Install Git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: ci/install-toolchain /usr/local
      - uses: actions/setup-go@v6
        with:
          go-version-file: harness/campaign/search/test/raftkv/go.mod
          cache: false
      - run: ci/setup browser && ci/check --quick lint

  # Uses action.yml as another repository would, on the runner's own system.
  action:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: etcd is linearizable
        uses: ./
        with:
          system: etcd
          packages: etcd
          seeds: 1..2
          arguments: --time 20s
      - id: duplicate
        name: A queue that delivers a value twice is not linearizable
        uses: ./
        continue-on-error: true
        with:
          histories: histories/examples/queue-twice.jsonl
      - name: The action reported the violation
        run: test "$VERDICT" = invalid
        env:
          VERDICT: ${{ steps.duplicate.outputs.verdict }}
