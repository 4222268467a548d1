# Runs ci/nightly as a matrix with one job per task (docs/master/nightly.md).
name: Nightly

on:
  schedule:
    - cron: "15 22 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      tasks: ${{ steps.plan.outputs.tasks }}
      bookworm: ${{ steps.plan.outputs.bookworm }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: plan
        run: |
          tasks=$(ci/nightly --plan --minutes 60 --seeds 1..100000 --parts 10 --output night)
          echo "tasks=$tasks" >>"$GITHUB_OUTPUT"
          # These jobs depend on Debian 12's versions of servers, linters and libraries.
          bookworm=$(grep -nE '^(gallery|tests)/' night/tasks.txt | cut -d: -f1 | paste -sd,)
          echo "bookworm=[$bookworm]" >>"$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@v6
        with:
          name: night-plan
          path: night
          overwrite: true

  task:
    needs: plan
    runs-on: ubuntu-24.04
    container:
      image: ${{ contains(fromJSON(needs.plan.outputs.bookworm), matrix.task) && 'debian:12' || 'debian:13' }}
      options: --privileged --init
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        task: ${{ fromJSON(needs.plan.outputs.tasks) }}
    env:
      TASK: ${{ matrix.task }}
    steps:
      # zstd must be installed before the corpus is restored. The compressor is part of a cache's version, so a lookup without
      # zstd does not find a cache that was saved with it.
      - name: Install Git and zstd
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates zstd
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: night-plan
          path: night
      # Only guided search uses the corpus. Its task number can change between plans, so the number is not part of the key.
      - id: task
        run: |
          name=$(sed -n "${TASK}s| .*||p" night/tasks.txt)
          printf '%s\n' "name=$name" "kind=${name%%/*}" >>"$GITHUB_OUTPUT"
      - if: steps.task.outputs.kind == 'guided'
        uses: actions/cache@v5
        with:
          path: build/corpus
          key: corpus-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: corpus-
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: ci/install-toolchain /usr/local
      - uses: actions/setup-go@v6
        with:
          go-version-file: harness/campaign/search/test/raftkv/go.mod
          cache: false
      - run: ci/setup master test lint zookeeper
      - if: contains(fromJSON('["gallery", "tests"]'), steps.task.outputs.kind)
        run: ci/install-nightly packages
      - if: contains(fromJSON('["tests/all", "tests/asan"]'), steps.task.outputs.name)
        run: ci/install-nightly histories image
      # With `exec`, the script gets the signal when the job is cancelled or times out.
      - run: exec ci/nightly --task "$TASK" --output night
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: night-${{ matrix.task }}-${{ github.run_attempt }}
          path: |
            night
            !night/*.*
            !night/tasks/*/*/store
            night/tasks/*/*/store/sim

  gather:
    needs: [plan, task]
    if: always() && needs.plan.result == 'success'
    runs-on: ubuntu-24.04
    container:
      image: debian:13
    timeout-minutes: 30
    steps:
      - name: Install Git and Python
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates python3
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: night-*
          merge-multiple: true
          path: night
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: ci/install-toolchain /usr/local
      - run: ci/setup master test
      - if: always()
        run: exec ci/nightly --gather --output night --allowed-skips ci/allowed-skips.txt
      - if: always()
        run: cat night/summary.md >>"$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: summary-${{ github.run_attempt }}
          path: night/*.*
