name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  # ./test --mutants for each change, and ./test --full every night. ./test installs Debian's packages itself, as root.
  linux:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      image: debian:bookworm
      options: --init --privileged # some tests mount a small file system, or create network namespaces
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5]
    env:
      TIER: ${{ github.event_name == 'schedule' && 'full' || 'mutants' }}
    steps:
      - name: Install what the checkout and the SDK need
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends ca-certificates clang curl git libicu72 openssl procps python3 zlib1g-dev zstd
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the upgrade tests build earlier releases
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: |
            8.0.x
            11.0.x
      - uses: actions/setup-node@v7 # for the web console's type checker and linter
        with:
          node-version: 26
      - uses: azure/setup-helm@v5
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - name: Install actionlint
        run: GOBIN=/usr/local/bin go install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
      - name: Install Spark and Flink
        if: env.TIER == 'full'
        run: |
          apt-get install -q -y --no-install-recommends python3-pip
          pip install --no-deps --target /opt/systems pyspark==4.1.2 apache-flink-libraries==2.1.0
          echo QUORATE_INTEROP_SYSTEMS=/opt/systems >>"$GITHUB_ENV"
      - name: Install micromamba, with which ./test installs the Kubernetes API server
        if: env.TIER == 'full'
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Cache the builds of earlier releases
        uses: actions/cache@v6
        with:
          path: ~/.cache/quorate
          key: releases-${{ env.TIER }}-${{ matrix.part }}-${{ hashFiles('tests/build-release', 'tests/releases.txt') }}
      - name: Test
        run: |
          git config --global --add safe.directory "$PWD"
          ./test "--$TIER" --part ${{ matrix.part }}/${{ strategy.job-total }}
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.part }}
          path: .build/test/**/*.log
          include-hidden-files: true

  # ./test builds the image only with stand-ins for the base images and the compiler.
  image:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        native: [false, true]
    steps:
      - uses: actions/checkout@v7
      - run: docker build --file deploy/Dockerfile --tag quorate --build-arg NATIVE=${{ matrix.native }} .
      - run: tests/start-artifact image quorate

  # The quick tests that need no Linux system call, signal or other project's program.
  portable:
    strategy:
      fail-fast: false
      matrix:
        include:
          - os: macos-latest
            projects: Smoke Kernel Protocols Primitives Storage Transport ZooKeeper Runtime Typed
          - os: windows-latest
            projects: Smoke Kernel Protocols Primitives Storage Transport ZooKeeper Client
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - name: Build
        run: dotnet build Quorate.slnx -c Release
      - name: Test
        shell: bash
        run: |
          code=0
          for project in ${{ matrix.projects }}; do
            dotnet test "tests/Quorate.$project.Tests" -c Release --no-build --filter 'Tier!=Slow&Tier!=Full&Platform!=Linux' || code=1
          done
          exit $code
      - name: Build and start quorate.cmd
        if: runner.os == 'Windows'
        run: .\quorate.cmd --version
