# The runs that take too long for the gate. The table of planted bugs is kept as an artifact.
name: long
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v6
        with:
          # The pairs build the last release.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
      - uses: ./.github/actions/toolchains
      - name: Allow the user namespaces in which the manual's commands run
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run long
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: mutations
          path: tests/simulator/MUTATIONS.md
