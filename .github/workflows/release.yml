name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7.0.1
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - uses: actions/setup-go@v7.1.0
        with:
          go-version: "1.27"
          cache: false
      - name: Compare the tag with the version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version deno.json)"
      # The newest Deno that accepts our code cache. Without the cache, the client takes 1.7 to 2.3 times the CPU time (deno task bench start).
      - run: npx -y deno@2.9.9 task release "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: dist/release

  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7.0.1
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - id: list
        run: echo "names=$(npx -y deno@2.9.11 task --quiet test --parts)" >>"$GITHUB_OUTPUT"

  # Every part of the full run. They build the executable and the packages with the Deno of the job "build".
  suite:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    runs-on: ubuntu-24.04
    container:
      image: debian:bookworm
      options: --privileged --init
    timeout-minutes: 90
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
      - run: .ci/run all ${{ matrix.part }}

  # Runs the very files that are going to be published, each on its processor.
  executables:
    needs: build
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    env:
      GOSSIPCHECKD: dist/gossipcheckd
      GCHECK: dist/gcheck
    steps:
      - uses: actions/checkout@v7.0.1
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: dist/release
      - run: |
          for name in "$GOSSIPCHECKD" "$GCHECK"; do
            install "dist/release/gossipcheck-$(uname -m)-unknown-linux-gnu" "$name"
          done
      - run: >-
          npx -y deno@2.9.11 test -A --no-check tests/e2e/basics_test.ts
          tests/e2e/daemon/http/api_executable_long_test.ts
          tests/e2e/daemon/state/crash_executable_long_test.ts
          tests/e2e/monitoring/schedules_executable_long_test.ts

  publish:
    needs: [suite, executables]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7.0.1
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: dist/release
      - name: Publish the packages, with the notes of this version
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          npx -y deno@2.9.11 run -R scripts/release/notes.ts \
            "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME" >dist/notes.md
          find dist/release -maxdepth 1 -type f -print0 |
            xargs -0 gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file dist/notes.md
