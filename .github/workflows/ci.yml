name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:
    inputs:
      depth:
        description: The depth of dev/test
        type: choice
        options: [full, search]
        default: full
  workflow_call:
    inputs:
      depth:
        type: string
        required: true

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (github.event_name == 'schedule' || inputs.depth == 'search') && 300 || 120 }}
    strategy:
      fail-fast: false
      # Together they run what dev/test does at that depth.
      matrix:
        part: [stores, spring, verification, others, checks]
    env:
      DEPTH: ${{ github.event_name == 'schedule' && 'search' || inputs.depth || 'ci' }}
      STORES: holdfast-redis,holdfast-etcd,holdfast-zookeeper,holdfast-jdbc
      SPRING: boot4,workload,libraries
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility tests build the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      # Each part downloads other libraries.
      - uses: actions/cache@v4
        with:
          path: ~/.m2/repository
          key: maven-${{ matrix.part }}-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-${{ matrix.part }}-
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # A test runs the CLI as process 1, in a user namespace.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Test
        env:
          PART: ${{ matrix.part }}
        run: |
          depth=--$DEPTH
          packaging=(clone site)
          [ "$DEPTH" = ci ] || packaging=()
          named=$STORES,$SPRING,verification
          case $PART in
            stores) dev/test "$depth" -pl "$STORES" ;;
            spring) dev/test "$depth" -pl "$SPRING" ;;
            verification) dev/test "$depth" -pl verification ;;
            others) dev/test "$depth" -pl "!${named//,/,!}" ;;
            checks)
              status=0
              dev/check --workflows || status=1
              dev/test-dist "${packaging[@]}" || status=1
              exit "$status"
              ;;
          esac
      # Also after a success, because the reports have the time of each class and test.
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v6
        with:
          name: test-reports-${{ matrix.part }}
          overwrite: true
          path: |
            target/*.log
            **/target/surefire-reports
