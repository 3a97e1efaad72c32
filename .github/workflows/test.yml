name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7.0.1
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - run: npx -y deno@2.9.11 task check
      - run: npx -y deno@2.9.11 task test
      - run: npx -y deno@2.9.11 task compile
      - name: Test the executable
        run: npx -y deno@2.9.11 task test tests/e2e/basics_test.ts
        env:
          GOSSIPCHECKD: dist/gossipcheckd
          GCHECK: dist/gcheck

  # The task tries the executable that it has built.
  oldest-deno:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7.0.1
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - run: npx -y deno@2.6.8 task compile

  # Only the client runs on macOS. tests/e2e/install/mac_full_test.ts runs the same tests on an imitation.
  macos:
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, macos-15-intel]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7.0.1
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - run: npx -y deno@2.9.11 test -A --no-check lib/cli tests/e2e/install/mac_client.ts
