name: CI

on:
  push:
    branches: [main]
  pull_request:
  # The nightly run. Starting the workflow by hand runs it too.
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  # A push to main must not cancel the nightly run.
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      # Together, these jobs do what .ci/run does without an argument.
      matrix:
        include:
          - {name: lint and fast tier, part: fast}
          - {name: slow tier 1, part: 1/5}
          - {name: slow tier 2, part: 2/5}
          - {name: slow tier 3, part: 3/5}
          - {name: slow tier 4, part: 4/5}
          - {name: slow tier 5, part: 5/5}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 360 || 90 }}
    env:
      CAVRA_NIGHTLY: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && '1' || '0' }}
    steps:
      - uses: actions/checkout@v4
        with:
          # Version numbers and upgrade tests need the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      # The tests create SSH hosts, network namespaces and control groups, which needs root.
      - name: Build, test and lint
        run: |
          sudo chown -R root: .
          sudo env "PATH=$PATH" "CAVRA_NIGHTLY=$CAVRA_NIGHTLY" .ci/run ${{ matrix.part }}
      - name: Check for skipped tests
        run: sudo .ci/skips
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: test-results-${{ strategy.job-index }}
          path: artifacts/test-results

  packages:
    name: package tests
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - name: Build and test the packages
        run: |
          sudo apt-get install -y --no-install-recommends debootstrap debian-archive-keyring buildah containernetworking-plugins \
            qemu-system-x86
          sudo chown -R root: .
          sudo env "PATH=$PATH:/usr/libexec/docker/cli-plugins" ./cavra test Packages
      - name: Check for skipped tests
        run: sudo .ci/skips
