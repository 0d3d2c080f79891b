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

  # After a failure, rerun the failed jobs. Those for crates.io, PyPI and npm skip what they have published.
  publish:
    needs: [ci, slow]
    strategy:
      fail-fast: false
      matrix:
        registry: [crates, pypi, npm, maven, image, github]
    runs-on: ubuntu-24.04
    environment: release
    timeout-minutes: 90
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
      - run: .github/publish ${{ matrix.registry }} ${{ github.event_name == 'push' && '--upload' || '' }}
        env:
          CARGO_REGISTRY_TOKEN: ${{ matrix.registry == 'crates' && secrets.CARGO_REGISTRY_TOKEN || '' }}
          MAVEN_TOKEN: ${{ matrix.registry == 'maven' && secrets.MAVEN_TOKEN || '' }}
          MAVEN_SIGNING_KEY: ${{ matrix.registry == 'maven' && secrets.MAVEN_SIGNING_KEY || '' }}
          MAVEN_GROUP: ${{ vars.MAVEN_GROUP }}
          GH_TOKEN: ${{ contains(fromJSON('["image", "github"]'), matrix.registry) && github.token || '' }}
