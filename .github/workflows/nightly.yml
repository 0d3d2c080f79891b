name: Nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  slow:
    uses: ./.github/workflows/suite.yml
    with:
      name: slow
      command: cargo xtask test --slow

  simulator:
    strategy:
      fail-fast: false
      matrix:
        profile: [default, strict]
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: Swatinem/rust-cache@v2
      - run: cargo build --locked --release --package klamm-sim
      - name: Run 10,000 new seeds
        env:
          PROFILE: ${{ matrix.profile }}
          SHARD: ${{ matrix.shard }}
        # Each run of this workflow has its own range, and a rerun repeats it. Only `strict` is clean,
        # so violations in another profile (exit code 1) are counted, and do not fail the job.
        run: |
          first=$((100000000 + GITHUB_RUN_NUMBER * 10000))
          status=0
          target/release/klamm-sim --profile "$PROFILE" --seeds "$first..$((first + 9999))" --shard "$SHARD/4" --minutes 1 --brief --keep-going > sim.log 2>&1 || status=$?
          cat sim.log
          grep -E '^[0-9]+ seeds, [0-9]+ failed' sim.log >> "$GITHUB_STEP_SUMMARY"
          if grep -q ') panicked: ' sim.log; then exit 1; fi
          if [ "$PROFILE" = strict ] || [ "$status" != 1 ]; then exit "$status"; fi
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          if-no-files-found: ignore
          name: simulator-${{ matrix.profile }}-${{ matrix.shard }}
          path: klamm-sim-*.kdl

  fuzz:
    strategy:
      fail-fast: false
      matrix:
        target: [http, internal, recording, records, request, sasl, scenario, schema, script]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      RUSTUP_TOOLCHAIN: nightly
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install nightly --profile minimal
      - uses: Swatinem/rust-cache@v2
        with:
          workspaces: tests/fuzz
      - name: Continue with the corpus of earlier runs
        uses: actions/cache@v5
        with:
          path: tests/fuzz/corpus/${{ matrix.target }}
          key: corpus-${{ matrix.target }}-${{ github.run_id }}
          restore-keys: corpus-${{ matrix.target }}-
      - run: cargo install --locked cargo-fuzz
      - name: Fuzz for 15 minutes
        run: |
          corpus=("tests/fuzz/corpus/$TARGET")
          mkdir -p "${corpus[0]}"
          if [ "$TARGET" = scenario ]; then corpus+=(scenarios); fi
          if [ "$TARGET" = recording ]; then cp crates/cluster/klamm-world/src/recording/format-4.rec "${corpus[0]}"; fi
          cargo fuzz run --fuzz-dir tests/fuzz "$TARGET" "${corpus[@]}" -- \
            -max_total_time=900 -timeout=60 -malloc_limit_mb=160 -rss_limit_mb=1024
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: fuzz-${{ matrix.target }}
          path: tests/fuzz/artifacts

  explanations:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: Swatinem/rust-cache@v2
      - name: Check the explanations on 1,000 new seeds
        run: |
          first=$((100000000 + GITHUB_RUN_NUMBER * 1000))
          KLAMM_TEST_SEEDS="$first..$((first + 1000))" cargo test --locked --package klamm-scenario --test it explanations

  instructions:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          # The last release is built from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: Swatinem/rust-cache@v2
      - run: sudo apt-get update && sudo apt-get install --yes valgrind
      - name: Compare the instruction counts with the last release
        run: cargo xtask bench --instructions --rounds 5

  growth:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: Swatinem/rust-cache@v2
      - name: Check that ten times the size costs at most 13 times as much
        run: ulimit -Sn hard && cargo xtask bench --growth
