# A tag such as v0.1.0 becomes a release with executables for every system, a Debian package and two packages for npm.
# The executables are Bun's, like the one that the tests run. Each file passes the trial on its own system first.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  build:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: npx -y deno@2.9.6 task compile --with bun --target all --no-trial
      - run: install -m 755 dist/sluice-linux-x64 dist/sluice && npx -y deno@2.9.6 task package-deb && rm dist/sluice
      - run: npx -y deno@2.9.6 task package
      - name: Add the install script and the checksums of all files
        run: |
          url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME
          sed "s|^release_url=.*|release_url=$url|" scripts/install.sh >dist/install.sh
          cd dist
          sha256sum ./*.deb ./*.tgz ./install.sh | sed 's| \./| |' >>SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist

  trial:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-latest, file: sluice-linux-x64 }
          - { runner: ubuntu-24.04-arm, file: sluice-linux-arm64 }
          - { runner: macos-15-intel, file: sluice-darwin-x64 }
          - { runner: macos-latest, file: sluice-darwin-arm64 }
          - { runner: windows-latest, file: sluice-windows-x64.exe }
          - { runner: windows-11-arm, file: sluice-windows-arm64.exe }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    env:
      FILE: dist/${{ matrix.file }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist
      - name: The executable
        run: chmod +x "$FILE" && npx -y deno@2.9.6 task trial "$FILE"
      - name: The package for npm
        run: |
          npm install --global ./dist/sluice-[0-9]*.tgz
          npx -y deno@2.9.6 task trial node "$(npm root --global)/sluice/src/package/sluice.js"
      - name: The install script
        if: runner.os != 'Windows'
        run: sh dist/install.sh "file://$PWD/dist" "$RUNNER_TEMP/bin" && cmp "$FILE" "$RUNNER_TEMP/bin/sluice"
      - name: The Debian package
        if: matrix.file == 'sluice-linux-x64'
        run: sudo apt-get install -y ./dist/*.deb && npx -y deno@2.9.6 task trial /usr/bin/sluice

  publish:
    needs: trial
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist
      - run: gh release create "$GITHUB_REF_NAME" --generate-notes --notes "The executables are built with Bun." dist/*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
