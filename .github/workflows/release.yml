name: Release

# A tag publishes. A manual run is a dry run.
on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Builds dist/, with the web UI's engine, and tests it on all five platforms.
  ci:
    uses: ./.github/workflows/ci.yml

  slow:
    uses: ./.github/workflows/suite.yml
    with:
      name: slow
      command: cargo xtask test --slow

  # After a failure, rerun the failed jobs. Those for crates.io, PyPI, npm and Go skip what they have published.
  publish:
    needs: [ci, slow]
    strategy:
      fail-fast: false
      matrix:
        registry: [crates, pypi, npm, maven, go, image, github]
    runs-on: ubuntu-24.04
    environment: release
    # After a burst of five, crates.io accepts one new crate per ten minutes.
    timeout-minutes: ${{ matrix.registry == 'crates' && 330 || 90 }}
    permissions:
      contents: write
      id-token: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: actions/setup-node@v7
        if: matrix.registry == 'npm'
        with:
          node-version: "26"
          registry-url: https://registry.npmjs.org
          package-manager-cache: false
      - run: pipx install twine
        if: matrix.registry == 'pypi'
      - run: gh auth setup-git
        if: matrix.registry == 'go'
        env:
          GH_TOKEN: ${{ github.token }}
      - run: .github/publish ${{ matrix.registry }} ${{ github.event_name == 'push' && '--upload' || '' }}
        env:
          CARGO_REGISTRY_TOKEN: ${{ matrix.registry == 'crates' && secrets.CARGO_REGISTRY_TOKEN || '' }}
          MAVEN_TOKEN: ${{ matrix.registry == 'maven' && secrets.MAVEN_TOKEN || '' }}
          MAVEN_SIGNING_KEY: ${{ matrix.registry == 'maven' && secrets.MAVEN_SIGNING_KEY || '' }}
          GH_TOKEN: ${{ contains(fromJSON('["go", "image", "github"]'), matrix.registry) && github.token || '' }}
