name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # Together, the first two jobs do what `.ci/run` does. The nightly workflow runs the slow tests.
  check:
    uses: ./.github/workflows/suite.yml
    with:
      name: check
      command: cargo xtask check

  test:
    uses: ./.github/workflows/suite.yml
    with:
      name: test
      command: .ci/run --no-check

  other-platforms:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: cargo xtask check --platforms

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: cargo test --locked --no-fail-fast

  release:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: Swatinem/rust-cache@v2
      - name: Download the pinned Debian packages of the klamm-kafka image
        env:
          # A time at which Debian 12 had these versions. Its mirrors drop superseded packages.
          SNAPSHOT: 20261226T000000Z
        run: |
          mkdir -p target/release-tools/debian
          mapfile -t packages < <(sed -E 's/.*  (.*)_(.*)_(.*)\.deb/\1:\3=\2/; s/%3a/:/' packages/image/kafka/debian-packages.sha256)
          echo "deb [check-valid-until=no] http://snapshot.debian.org/archive/debian/$SNAPSHOT bookworm main" > "$RUNNER_TEMP/sources.list"
          docker run --rm -v "$RUNNER_TEMP/sources.list:/etc/apt/sources.list:ro" \
            -v "$PWD/target/release-tools/debian:/debs" -w /debs debian:12 \
            sh -c 'dpkg --add-architecture arm64 && apt-get update && apt-get download "$@"' sh "${packages[@]}"
      - name: Build the release for all platforms
        run: cargo xtask release --home "github.com/$GITHUB_REPOSITORY"
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
          retention-days: 3

  platforms:
    needs: release
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, archive: x86_64-linux }
          - { runner: ubuntu-24.04-arm, archive: aarch64-linux }
          - { runner: macos-15, archive: aarch64-macos }
          - { runner: macos-15-intel, archive: x86_64-macos }
          - { runner: windows-2025, archive: x86_64-windows }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - name: Test the binary and the packages
        env:
          ARCHIVE: ${{ matrix.archive }}
          KLAMM_DIST: dist
        run: |
          python -m pip install --requirement tests/platforms/requirements.txt
          python -c 'import shutil, sys; shutil.unpack_archive(sys.argv[1], "unpacked")' dist/klamm-*-"$ARCHIVE".*
          KLAMM=$(echo unpacked/*/klamm*) python -m pytest --verbose tests/platforms

  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          rust-version: "1.100.1"
          arguments: --workspace --all-features
          command: check licenses bans sources
