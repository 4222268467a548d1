# Builds and tests the files of a tag, and attaches them to a draft release (docs/reference/releases.md).
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # The archive needs the glibc of the system that builds it, so this is the oldest supported one.
  build:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init
    timeout-minutes: 60
    steps:
      # The restriction belongs to the runner's kernel, so it also applies to an ordinary user in a privileged container.
      - name: Allow unprivileged user namespaces
        run: |
          setting=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          [ ! -e "$setting" ] || echo 0 >"$setting"
      # The archive gets this system's libraries, and the mirrors have sources only for their current versions.
      - name: Upgrade the libraries and install Git
        run: |
          apt-get update
          apt-get upgrade -y
          apt-get install -y --no-install-recommends git ca-certificates
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: The tag names the version
        shell: bash
        run: |
          source ci/packaging/archive.sh
          [ "$GITHUB_REF_NAME" = "v$(source_version)" ] ||
            { echo "::error::CMakeLists.txt has version $(source_version): tag the commit as v$(source_version), or change the version"; exit 1; }
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: ci/install-toolchain /usr/local
      - run: ci/setup master package
      - run: ci/package --test archive debs sources
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: build/packages
          if-no-files-found: error
          overwrite: true

  # Only this job can write to the repository, and it runs none of its code.
  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: sha256sum --check --strict SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Assay ${GITHUB_REF_NAME#v}" --notes "" ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
