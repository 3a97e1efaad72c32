name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: nightly

jobs:
  all:
    runs-on: ubuntu-24.04
    # The tests need root on Debian, and make namespaces and containers of their own.
    container:
      image: debian:bookworm
      options: --privileged --init
    # A job that starts just before the limit may take another 45 minutes.
    timeout-minutes: 330
    env:
      CI_PASSES: /var/tmp/passes.json
    steps:
      - run: apt-get update -qq && apt-get install -y -qq bzip2 ca-certificates curl git zstd
      - uses: actions/checkout@v7.0.1
        with:
          # The upgrade tests run earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v7.1.0
        with:
          go-version: "1.27"
          cache: false
      - uses: mamba-org/setup-micromamba@v3.2.1
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache/restore@v6.1.0
        with:
          path: ${{ env.CI_PASSES }}
          key: passes-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: passes-
      - run: .ci/run all --minutes 240
      - if: always()
        uses: actions/cache/save@v6.1.0
        with:
          path: ${{ env.CI_PASSES }}
          key: passes-${{ github.run_id }}-${{ github.run_attempt }}
