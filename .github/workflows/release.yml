# A tag such as v0.1.0 becomes a release. `deno task release` makes its files, and each passes the trial on its own
# system first. The executables are Bun's, like the one that the tests run.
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
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: >-
          npx -y deno@2.9.11 task release "$GITHUB_REF_NAME"
          "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: dist/release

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
      FILE: dist/release/${{ matrix.file }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: dist/release
      - name: The executable
        run: chmod +x "$FILE" && npx -y deno@2.9.11 task trial "$FILE"
      - name: The code signature
        if: matrix.file == 'sluice-darwin-arm64'
        run: codesign --verify --strict "$FILE"
      - name: The package for npm
        run: |
          npm install --global ./dist/release/sluice-[0-9]*.tgz
          npx -y deno@2.9.11 task trial node "$(npm root --global)/sluice/src/package/sluice.js"
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - name: The wheel
        run: |
          python -m pip install --no-index --find-links dist/release sluice-broker
          python -c 'import sluice_broker; b = sluice_broker.Broker(); b.restart(); b.reset(); b.stop()'
      - name: The install script
        if: runner.os != 'Windows'
        run: sh dist/release/install.sh "file://$PWD/dist/release" "$RUNNER_TEMP/bin" && cmp "$FILE" "$RUNNER_TEMP/bin/sluice"
      - name: The Debian package
        if: runner.os == 'Linux'
        run: |
          sudo apt-get install -y ./dist/release/*_"$(dpkg --print-architecture)".deb
          npx -y deno@2.9.11 task trial /usr/bin/sluice
      - name: The executable for musl
        if: runner.os == 'Linux'
        run: |
          docker run --rm -v "$PWD/dist/release:/release:ro" alpine:3.22 sh -ec '
            apk add --quiet curl libstdc++ && sh /release/install.sh file:///release
            sluice broker & echo tried | sluice produce trial --timeout 20s && sluice consume trial --from start -n 1'

  publish:
    needs: trial
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: dist/release
      - run: gh release create "$GITHUB_REF_NAME" --generate-notes --notes "The executables are built with Bun." dist/release/*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  # Publishes the tested tarballs, if the variable PUBLISH_TO_NPM is true. They are prebuilt, so installing them builds
  # nothing. npm authenticates with the job's OIDC token (trusted publishing); CONTRIBUTING.md describes the setup.
  npm:
    needs: publish
    if: vars.PUBLISH_TO_NPM == 'true'
    runs-on: ubuntu-latest
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          check-latest: true
      # Trusted publishing needs npm 11.5.1 or later.
      - run: npm install --global npm@12.2.3
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: dist/release
      - run: |
          for name in sluice sluice-client; do
            npm publish "./dist/release/$name-${GITHUB_REF_NAME#v}.tgz"
          done

  # One archive for `docker load` for each processor. If the variable IMAGE names a repository, it also gets an image
  # for both.
  image:
    needs: publish
    runs-on: ubuntu-latest
    permissions:
      contents: write
    env:
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - uses: actions/checkout@v6
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - run: |
          for processor in amd64 arm64; do
            docker buildx build -f scripts/deploy/Dockerfile --platform "linux/$processor" -t "sluice:${GITHUB_REF_NAME#v}" --load .
            docker run --rm --platform "linux/$processor" "sluice:${GITHUB_REF_NAME#v}" --version
            docker save "sluice:${GITHUB_REF_NAME#v}" | gzip >"$RUNNER_TEMP/sluice-image-$processor.tar.gz"
          done
          gh release upload "$GITHUB_REF_NAME" "$RUNNER_TEMP"/sluice-image-*.tar.gz
        env:
          GH_TOKEN: ${{ github.token }}
      - if: env.IMAGE != ''
        run: |
          echo "$PASSWORD" | docker login "${IMAGE%%/*}" --username "$LOGIN" --password-stdin
          docker buildx build -f scripts/deploy/Dockerfile --platform linux/amd64,linux/arm64 -t "$IMAGE:${GITHUB_REF_NAME#v}" --push .
        env:
          LOGIN: ${{ secrets.IMAGE_USER }}
          PASSWORD: ${{ secrets.IMAGE_PASSWORD }}
