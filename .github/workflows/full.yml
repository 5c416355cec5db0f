# Every test, with real programs and real clusters.
name: Full test

on:
  push:
    branches: [main]
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  debian:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # .ci/tools takes Chromium, PostgreSQL and Prometheus from Debian.
    container:
      image: rust:1-bookworm
      # The stage `traffic` makes a network namespace.
      options: --init --shm-size=1g --cap-add=SYS_ADMIN --cap-add=NET_ADMIN
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - uses: actions/setup-go@v6
        with:
          go-version-file: tests/controlplane/go.mod
          cache-dependency-path: tests/controlplane/go.sum
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: rustup toolchain install
      - uses: Swatinem/rust-cache@v2
      # The node of tests/node needs cgroup v1, which hosted runners lack. The next job uses kind.
      - run: .ci/run --all --skip node

  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      SLUICE_NODE_KUBECONFIG: kind.kubeconfig
      SLUICE_NODE_IMPORT: kind load image-archive
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: rustup toolchain install
      - uses: Swatinem/rust-cache@v2
      - run: kind create cluster --kubeconfig "$SLUICE_NODE_KUBECONFIG" --wait 5m
      - run: .ci/run --only node
