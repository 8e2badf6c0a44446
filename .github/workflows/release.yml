name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

jobs:
  # The build runs third-party tools, so it gets no write access.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: ./scripts/publish --check "$GITHUB_REF_NAME"
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - run: ./scripts/release --verify
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: dist/release-*/* # the artifact keeps the directory's name
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: dist
      - run: ./scripts/publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
