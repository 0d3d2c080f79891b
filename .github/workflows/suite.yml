# Runs one suite in a container that has the other languages' toolchains.
name: Suite

on:
  workflow_call:
    inputs:
      name:
        description: check, test or slow
        type: string
        required: true
      command:
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    # On Debian, as root, `cargo xtask` installs the other programs that it needs.
    container:
      image: rust:1.100.1-trixie
      options: --init --shm-size=1g
      env:
        LANG: C.UTF-8
    timeout-minutes: ${{ inputs.name == 'slow' && 300 || 75 }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility tests read the releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Prepare the container
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
      # Debian's packages of these languages are too old.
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
      - name: Install Maven
        run: |
          curl -LsSf https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/3.10.3/apache-maven-3.10.3-bin.tar.gz | tar zxf - -C /opt
          echo /opt/apache-maven-3.10.3/bin >> "$GITHUB_PATH"
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          cache: false
      - name: Install Docker Compose
        if: inputs.name == 'slow'
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends docker-compose
      - name: Install cargo-nextest
        if: inputs.name == 'slow'
        run: curl -LsSf https://get.nexte.st/latest/linux | tar zxf - -C "$CARGO_HOME/bin"
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ inputs.name }}
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - name: Cache the other languages' downloads and builds
        uses: actions/cache@v5
        with:
          # In a container job, `~` is /github/home, but Java takes the home directory from /etc/passwd.
          path: |
            ~/.cache/go-build
            ~/.cache/pip
            /root/.m2/repository
            ~/.npm
            ~/go/pkg/mod
          key: clients-${{ inputs.name }}-${{ hashFiles('**/go.sum', '**/*pom.xml', '**/package-lock.json', '**/requirements*.txt') }}
          restore-keys: clients-${{ inputs.name }}-
      - run: ${{ inputs.command }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() && inputs.name != 'check' }}
        with:
          name: durations-${{ inputs.name }}
          path: target/test-durations.tsv
