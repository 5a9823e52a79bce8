# Runs .ci/run for every change. For a tag vX.Y.Z it also publishes Debian packages, the portable archive and a container image.
name: CI

on:
  push:
    branches: [main]
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: swift:6.3.1-bookworm
      # The cluster tests create network namespaces and mount file systems.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag is the committed version
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(scripts/version.sh release)"
      - run: apt-get update && apt-get install -y --no-install-recommends make
      # It installs veraPDF.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run

  # A package depends on the shared libraries of the system that built it, so each Debian release gets its own.
  package:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      matrix:
        include:
          - {debian: 12, suite: bookworm}
          - {debian: 13, suite: trixie}
    container:
      image: debian:${{ matrix.debian }}
      # `make test-package` boots a fresh Debian in namespaces.
      options: --init --privileged
    env:
      DEBIAN: ${{ matrix.debian }}
      SUITE: ${{ matrix.suite }}
      # The toolchain for Debian 12 also runs on Debian 13.
      TOOLCHAIN: https://download.swift.org/swift-6.3.1-release/debian12/swift-6.3.1-RELEASE/swift-6.3.1-RELEASE-debian12.tar.gz
    steps:
      - name: Install Swift
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git gnupg libncurses6 libsqlite3-0 libxml2 make
          cd "$(mktemp -d)"
          curl -fsSL --compressed https://www.swift.org/keys/all-keys.asc | gpg --import
          curl -fsSL -o swift.tar.gz "$TOOLCHAIN" -o swift.tar.gz.sig "$TOOLCHAIN.sig"
          gpg --verify swift.tar.gz.sig swift.tar.gz
          mkdir /opt/swift
          tar -xzf swift.tar.gz -C /opt/swift --strip-components=1
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The checkout belongs to the runner's user. Without this, the build cannot read its commit.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make package
      - run: make test-package
      - name: Name the files after the Debian release
        run: |
          mkdir release
          for file in dist/ocr-cluster*; do
            name=${file#dist/}
            case $name in
            # One portable archive serves every distribution: that of the fully tested release.
            *-portable-*) if [ "$DEBIAN" = 12 ]; then cp "$file" release/; fi ;;
            *) cp "$file" "release/${name/amd64/debian${DEBIAN}_amd64}" ;;
            esac
          done
      - uses: actions/upload-artifact@v4
        with:
          name: debian${{ matrix.debian }}
          path: release

  publish:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          path: release
          merge-multiple: true
      - name: Try the portable archive on Ubuntu, without root
        run: |
          mkdir portable
          tar -xzf release/ocr-cluster-*-portable-amd64.tar.gz -C portable --strip-components=1
          NODE_CLOUD_PROVIDER=none portable/bin/ocr-node run Samples/eng_notice.webp | grep "reading room"
      - name: Build, try and push the image
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          mkdir image
          cp release/*_debian12_amd64.deb image/
          docker build --tag "$image" --file packaging/Containerfile --build-arg LANGUAGES="eng deu fra ita por spa" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" image
          docker run --rm --env NODE_CLOUD_PROVIDER=none --volume "$PWD/Samples:/scans:ro" "$image" \
            run /scans/eng_notice.webp | grep "reading room"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$image"
      - name: Create the release
        run: |
          (cd release && sha256sum ocr-cluster* >SHA256SUMS)
          awk '/^## / { section++; next } section == 1' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file notes.md release/*
