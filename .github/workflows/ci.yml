name: CI

on:
  push:
    branches: ["**"]
  pull_request:
  schedule:
    - cron: "17 3 * * 0"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # scripts/setup installs Debian's packages as root, and the tests create namespaces, mounts and cgroups.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the compatibility tests build earlier releases
          persist-credentials: false
      - run: .github/prepare-container
      - uses: mamba-org/setup-micromamba@v2 # for SeaweedFS
      - run: .ci/run

  list-suites:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    container: golang:1.27-bookworm
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          names=$(go run ./test/tools/testplan list | awk '!/\(manual\)$/ { print "\"" $1 "\"" }' | paste -sd ,)
          echo "suites=[$names]" >>"$GITHUB_OUTPUT"

  every-suite:
    needs: list-suites
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list-suites.outputs.suites) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: .github/prepare-container
      - uses: mamba-org/setup-micromamba@v2 # for SeaweedFS
      - run: ./scripts/test ${{ matrix.suite }}
        env:
          FIRESTEEL_REQUIRE_TOOLS: "yes"
          FIRESTEEL_SEED: ${{ github.run_number }}
