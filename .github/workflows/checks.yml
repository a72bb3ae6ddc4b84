# Each job only calls a target of make, so that it can be repeated on any machine.
name: checks

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  gate:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - &go
        uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - &python
        uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - &micromamba
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: make gate

  macos:
    if: github.event_name != 'schedule'
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - *go
      - *python
      - run: make demo
      - run: make test
      - run: make e2e.gate python.gate

  release-check:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: [guards, slow, e2e, versions, race, tables, keep, iceberg, catalogs, delta, trino, glue, uneven, clouds,
               deployment, python, platforms, faults, chaos, hosts, launch, fuzz, vulnerabilities, release]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # earlier releases are built from the history
      - *go
      - *python
      - *micromamba
      - run: git config --global --add safe.directory "$PWD"
      # As root, because tests mount disks, create networks and install packages. With VULNDB, a database that does not
      # answer is a failure.
      - run: sudo -E env "PATH=$PATH" "HOME=$HOME" make release-check PART=${{ matrix.part }} VULNDB=https://vuln.go.dev
