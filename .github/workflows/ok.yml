name: ok
on: [push, pull_request]
permissions:
  contents: read
jobs:
  ok:
    strategy:
      fail-fast: false
      matrix:
        job: [1, 2, 3]
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      # For SeaweedFS, whose test fails without it.
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/cache@v4
        with:
          key: installs-${{ matrix.job }}-${{ hashFiles('.ci/run', 'deno.lock', '**/pom.xml', 'tests/interop/secure/franz/*') }}
          path: |
            node_modules
            ~/.cache/deno
            ~/.m2/repository
            ~/.npm
            ~/go/pkg/mod
      - run: .ci/run ok --job=${{ matrix.job }}/3
  # The gate runs Deno's bundle without compiling it. A compiled one is kept only when it passes the trial.
  deno-compile:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: npx -y deno@2.9.6 task compile --with deno
