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
  # Every test on each change, and every seed each night. ./test installs the other projects' programs from Debian, as root.
  linux:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      image: debian:bookworm
      options: --init --privileged # the disk-full tests mount a small file system
    strategy:
      fail-fast: false
      matrix:
        arguments: >-
          ${{ fromJSON(github.event_name == 'schedule'
            && '["--full Simulation", "--full Interop", "--full Protocols Primitives Storage Runtime Kernel Transport",
                 "--full Browser Cli Contract Typed ZooKeeper AspNetCore DistributedLock Docs Net8 Packages Release Samples Style WebService"]'
            || '["--all"]') }}
    steps:
      - name: Install what the checkout and the SDK need
        run: apt-get update -q && apt-get install -q -y --no-install-recommends ca-certificates clang curl git libicu72 openssl procps python3 zlib1g-dev
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade tests build older releases
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: |
            8.0.x
            10.0.x
      - uses: actions/setup-node@v4 # for the web console's type checker and linter
        with:
          node-version: 22
      - name: Install Spark and Flink
        if: matrix.arguments == '--full Interop'
        run: |
          apt-get install -q -y --no-install-recommends python3-pip
          pip install --no-deps --target /opt/systems pyspark==4.1.2 apache-flink-libraries==2.1.0
          echo QUORATE_INTEROP_SYSTEMS=/opt/systems >>"$GITHUB_ENV"
      - name: Test
        shell: bash
        env:
          ARGUMENTS: ${{ matrix.arguments }}
        run: |
          git config --global --add safe.directory "$PWD"
          read -ra arguments <<<"$ARGUMENTS"
          ./test "${arguments[@]}"
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: .build/test/*.log
          include-hidden-files: true

  # The tests that need no Linux system call, signal or other project's program.
  portable:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - name: Build
        run: dotnet build Quorate.slnx -c Release
      - name: Test
        shell: bash
        run: |
          for project in Kernel Protocols Primitives Storage Transport Runtime Typed ZooKeeper; do
            dotnet test "tests/Quorate.$project.Tests" -c Release --no-build --filter 'Tier!=Slow'
          done
