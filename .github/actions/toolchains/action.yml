name: toolchains
description: Sets up the releases of Python, Go, Java and Maven that .ci/run requires.
runs:
  using: composite
  steps:
    - uses: actions/setup-python@v6
      with:
        python-version-file: tests/interop/clients/.python-version
    # The Python that is set up last comes first on the PATH.
    - uses: actions/setup-python@v6
      with:
        python-version: "3.15"
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27"
        cache: false
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: "25"
    - name: Set up Maven
      shell: bash
      env:
        VERSION: 3.10.3
      run: |
        curl -fsSL --retry 3 "https://archive.apache.org/dist/maven/maven-3/$VERSION/binaries/apache-maven-$VERSION-bin.tar.gz" |
          tar -xz -C "$RUNNER_TEMP"
        echo "$RUNNER_TEMP/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
