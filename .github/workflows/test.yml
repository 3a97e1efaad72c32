name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7.0.1
      - run: npx -y deno@2.9.6 task check
      - run: npx -y deno@2.9.6 task test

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
      - run: npx -y deno@2.9.6 test -A --no-check lib/cli tests/e2e/install/mac_client.ts
