name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { architecture: x86_64, runner: ubuntu-latest }
          - { architecture: aarch64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    # The aarch64 build is untried, and must not hold up a release.
    continue-on-error: ${{ matrix.architecture == 'aarch64' }}
    timeout-minutes: 45
    # The packages take their libraries from Debian 12. buildah needs to create mounts.
    container:
      image: swift:6.3-bookworm
      options: --privileged
    env:
      STORAGE_DRIVER: vfs
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v5
      - name: Install buildah, and security updates for the bundled libraries
        run: apt-get update && apt-get upgrade -y && apt-get install -y --no-install-recommends buildah
      - name: Build the release
        run: bash deploy/release.sh /tmp/release "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v6
        with:
          name: release-${{ matrix.architecture }}
          path: /tmp/release
          compression-level: 0

  draft:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release-x86_64
          path: x86_64
      - uses: actions/download-artifact@v7
        continue-on-error: true
        with:
          name: release-aarch64
          path: aarch64
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          mkdir release
          for sums in */SHA256SUMS; do
            (cd "${sums%/*}" && sha256sum --check SHA256SUMS && mv weir* ../release)
          done
          cd release
          sha256sum weir* >SHA256SUMS
          notes="$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/deploy/docs/changelog.md"
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Weir ${GITHUB_REF_NAME#v}" --notes "[Release notes]($notes). The aarch64 files are untested." ./*
