# Builds the manual's site. To publish it from main, let GitHub Pages deploy from Actions, and set the repository's
# variable PUBLISH_MANUAL to true.
name: Manual

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
        with:
          programs: mdbook
      - run: rustup toolchain install
      - run: cargo xtask test --only manual
      - uses: actions/upload-pages-artifact@v4
        with:
          path: target/manual/book

  publish:
    if: github.event_name == 'push' && vars.PUBLISH_MANUAL == 'true'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    concurrency: pages
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v4
