# Publishes a release when a tag such as v0.5.0 is pushed (CONTRIBUTING.md, "Releases").
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # Linked on this system, the native command needs glibc 2.34. On a newer one, it would need a newer glibc.
    container: debian:bookworm
    steps:
      - name: Check that the packages can be published
        env:
          HAS_KEY: ${{ secrets.NUGET_API_KEY != '' }}
        run: |
          [ "$HAS_KEY" = true ] || { echo "::error::The repository has no secret NUGET_API_KEY."; exit 1; }
      - name: Install what the checkout, the SDK and the archives need
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends ca-certificates clang crossbuild-essential-arm64 curl git libicu72 zip
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - name: Check that the tag names the version
        run: |
          version=$(dotnet msbuild src/Quorate.Cli -getProperty:Version)
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "::error::Directory.Build.props has the version $version."; exit 1; }
      - name: Build the packages
        env:
          ToolRuntimes: linux-x64;linux-arm64;win-x64;osx-arm64
        run: dotnet pack -c Release -o artifacts/packages
      - name: Build the archives
        run: deploy/build-release --output artifacts/archives linux-x64 linux-arm64 win-x64 osx-arm64 linux-x64-native linux-arm64-native
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts

  images:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 90
    permissions:
      contents: read
      packages: write
    strategy:
      matrix:
        native: [false, true]
    steps:
      - uses: actions/checkout@v4
      - name: Build the image, and start three members
        run: |
          docker compose -f deploy/compose.yaml build --build-arg NATIVE=${{ matrix.native }}
          docker compose -f deploy/compose.yaml up --wait
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - name: Publish the image
        env:
          SUFFIX: ${{ matrix.native && '-native' || '' }}
        run: |
          docker buildx build --push --file deploy/Dockerfile --platform linux/amd64,linux/arm64 --build-arg NATIVE=${{ matrix.native }} \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --tag "ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}$SUFFIX" .

  # This job is the last one, because a package on nuget.org cannot be replaced.
  publish:
    needs: images
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - name: Publish the packages
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: |
          # The tool's main package refers to its packages for each runtime, so it is pushed after them.
          mv "packages/Quorate.Cli.${GITHUB_REF_NAME#v}.nupkg" .
          for package in packages/*.nupkg ./*.nupkg; do
            dotnet nuget push "$package" --source https://api.nuget.org/v3/index.json --api-key "$NUGET_API_KEY" --skip-duplicate
          done
      - name: Publish the archives
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" archives/* --repo "$GITHUB_REPOSITORY" --verify-tag \
            --prerelease=${{ contains(github.ref_name, '-') }} \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
