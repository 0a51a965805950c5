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
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: ./.github/actions/toolchains
      # For SeaweedFS, whose test fails without it.
      - uses: mamba-org/setup-micromamba@v3
      - uses: actions/cache@v5
        with:
          key: installs-${{ matrix.job }}-${{ hashFiles('.ci/run', 'deno.lock', '**/pom.xml', 'tests/interop/secure/franz/*', 'tests/interop/mirror/kfake/*', 'tests/interop/clients/.python-version') }}
          path: |
            node_modules
            ~/.cache/deno
            ~/.m2/repository
            ~/.npm
            ~/go/pkg/mod
      - name: Allow the user namespaces in which the manual's commands run
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run ok --job=${{ matrix.job }}/3
  # The README's test command, in each system's default shell and in a directory whose name needs care.
  verify:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: macos-latest, shell: "zsh -e {0}" }
          - { runner: windows-latest, shell: pwsh }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    defaults:
      run:
        shell: ${{ matrix.shell }}
    steps:
      - uses: actions/checkout@v6
        with:
          path: my café
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npx -y deno@2.9.11 task verify
        working-directory: my café
  # The gate runs Deno's bundle without compiling it. A compiled one is kept only when it passes the trial.
  deno-compile:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npx -y deno@2.9.11 task compile --with deno
