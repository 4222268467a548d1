# The logic is in ci/action, and docs/how-to/ci.md is the manual. Inputs reach the shell only through `env`.
name: Assay
description: Test a replicated service for linearizability under faults, or check recorded histories.

inputs:
  system:
    description: The directory that describes your system, or the name of a shipped system. Omit it with `histories`, `merge`, `--s3` or `--dir`.
    default: ""
  for:
    description: The time budget of a search, such as `30m`. It varies the faults and settings, and fails only for new findings.
    default: ""
  seeds:
    description: A seed or a range of seeds. Each seed is one run. The default is `1..3`, or random seeds with `for`.
    default: ""
  shard:
    description: This job's part of the search, such as `2/4`.
    default: ""
  merge:
    description: The downloaded artifacts of all shards, one path or glob pattern per line. The job gives their common verdict.
    default: ""
  histories:
    description: History files to check, one path or glob pattern per line.
    default: ""
  arguments:
    description: More arguments for `assay run` or `assay check`. Quotes group words; variables are not expanded.
    default: ""
  packages:
    description: Names of Assay's package lists to install as well, such as `etcd`.
    default: ""
  master:
    description: Whether to build the reference master too, `true` or `false`. It needs libraft 0.22.1 and RocksDB, and is not in the archive.
    default: "false"
  prepare-runner:
    description: >-
      Whether to allow unprivileged user namespaces and open /dev/fuse and /dev/net/tun to all users: `true`, `false`, or `auto`
      (only on GitHub-hosted runners).
    default: auto
  artifact-name:
    description: The name of the artifact that is uploaded after a search or a failure. The default is unique.
    default: ""
  with-cores:
    description: Whether the artifact includes core dumps, `true` or `false`. They hold the job's environment, with its secrets.
    default: "false"

outputs:
  verdict:
    description: "`valid`, `invalid`, `inconclusive` or `error`."
    value: ${{ steps.finish.outputs.verdict }}
  exit-code:
    description: 0 for `valid`, 1 for `invalid`, 2 for `inconclusive`, and 3 or 64 for `error`.
    value: ${{ steps.finish.outputs.exit-code }}
  failed-seeds:
    description: The seeds whose run failed the job, separated by spaces.
    value: ${{ steps.finish.outputs.failed-seeds }}
  junit:
    description: The path of the JUnit report.
    value: ${{ steps.finish.outputs.junit }}
  results:
    description: The directory with the JUnit report, the summary, the log, and the failed runs or histories.
    value: ${{ steps.finish.outputs.results }}

runs:
  using: composite
  steps:
    # This step installs zstd. It must precede the cache steps, because the compressor is part of a cache's version.
    - id: setup
      name: Check the inputs, fetch the archive and install packages
      shell: bash
      run: exec "$GITHUB_ACTION_PATH/ci/action" setup
      env:
        ACTION_REPOSITORY: ${{ github.action_repository }}
        ACTION_REF: ${{ github.action_ref }}
        INPUT_SYSTEM: ${{ inputs.system }}
        INPUT_FOR: ${{ inputs.for }}
        INPUT_SEEDS: ${{ inputs.seeds }}
        INPUT_SHARD: ${{ inputs.shard }}
        INPUT_MERGE: ${{ inputs.merge }}
        INPUT_HISTORIES: ${{ inputs.histories }}
        INPUT_ARGUMENTS: ${{ inputs.arguments }}
        INPUT_PACKAGES: ${{ inputs.packages }}
        INPUT_MASTER: ${{ inputs.master }}
        INPUT_PREPARE_RUNNER: ${{ inputs.prepare-runner }}
        INPUT_WITH_CORES: ${{ inputs.with-cores }}

    - id: restore
      name: Restore the build
      if: steps.setup.outputs.cache-key != ''
      uses: actions/cache/restore@v5
      with:
        path: ${{ steps.setup.outputs.prefix }}
        key: ${{ steps.setup.outputs.cache-key }}

    - name: Install micromamba, for a newer compiler
      if: steps.setup.outputs.toolchain == 'missing' && steps.restore.outputs.cache-hit != 'true'
      uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
        generate-run-shell: "false"

    - id: build
      name: Build Assay
      shell: bash
      run: exec "$GITHUB_ACTION_PATH/ci/action" build
      env:
        ASSAY_PREFIX: ${{ steps.setup.outputs.prefix }}
        ASSAY_TOOLCHAIN: ${{ steps.setup.outputs.toolchain }}
        INPUT_MASTER: ${{ inputs.master }}

    # actions/cache would save only at the end of a job that passes.
    - name: Save the build
      if: steps.setup.outputs.cache-key != '' && steps.restore.outputs.cache-hit != 'true'
      uses: actions/cache/save@v5
      with:
        path: ${{ steps.setup.outputs.prefix }}
        key: ${{ steps.setup.outputs.cache-key }}

    - id: test
      name: Test
      shell: bash
      run: exec "$GITHUB_ACTION_PATH/ci/action" test
      env:
        ASSAY_PREFIX: ${{ steps.setup.outputs.prefix }}
        INPUT_SYSTEM: ${{ inputs.system }}
        INPUT_FOR: ${{ inputs.for }}
        INPUT_SEEDS: ${{ inputs.seeds }}
        INPUT_SHARD: ${{ inputs.shard }}
        INPUT_MERGE: ${{ inputs.merge }}
        INPUT_HISTORIES: ${{ inputs.histories }}
        INPUT_ARGUMENTS: ${{ inputs.arguments }}
        INPUT_PREPARE_RUNNER: ${{ inputs.prepare-runner }}
        INPUT_WITH_CORES: ${{ inputs.with-cores }}

    # The last three steps also run in a job that is cancelled or times out.
    - id: finish
      name: Complete the report
      if: always()
      shell: bash
      run: exec "$GITHUB_ACTION_PATH/ci/action" finish
      env:
        ASSAY_WORK: ${{ steps.test.outputs.work || steps.build.outputs.work || steps.setup.outputs.work }}

    - name: Upload the failures
      if: always() && steps.test.outputs.results != '' && steps.finish.outputs.verdict != 'valid'
      uses: actions/upload-artifact@v6
      with:
        name: ${{ inputs.artifact-name || steps.test.outputs.artifact-name }}
        path: ${{ steps.test.outputs.results }}

    - name: Upload a search that has passed
      if: always() && steps.finish.outputs.page != '' && steps.finish.outputs.verdict == 'valid'
      uses: actions/upload-artifact@v6
      with:
        name: ${{ inputs.artifact-name || steps.test.outputs.artifact-name }}
        path: ${{ steps.test.outputs.results }}
