# Checks the locked crates against the RustSec database. Daily, because advisories come without a commit.
name: Advisories

on:
  schedule:
    - cron: "23 5 * * *"
  pull_request:
    paths: [Cargo.lock, deny.toml]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
        with:
          programs: cargo-deny
      - run: rustup toolchain install
      - run: cargo deny --locked check advisories
