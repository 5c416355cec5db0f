# On a tag such as v1.2.3: a GitHub release with the files of `cargo xtask dist`, the image, and the chart.
name: Publish

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  test:
    uses: ./.github/workflows/full.yml

  # Runs the dependencies' build scripts, so it may write nothing, and uses no cache.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER: aarch64-linux-gnu-gcc
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
        with:
          programs: kubernetes-helm
      - name: Install the compilers
        run: |
          rustup toolchain install
          rustup target add aarch64-unknown-linux-gnu
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends gcc-aarch64-linux-gnu libc6-dev-arm64-cross
      - name: Check that the tag names the version
        run: |
          package=$(cargo pkgid sluice)
          test "$GITHUB_REF_NAME" = "v${package##*@}"
      - name: Build
        run: |
          cargo xtask dist --out out/dist \
            --url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME" \
            --target x86_64-unknown-linux-gnu --target aarch64-unknown-linux-gnu
          cargo xtask image --out out/amd64 --target x86_64-unknown-linux-gnu
          cargo xtask image --out out/arm64 --target aarch64-unknown-linux-gnu
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: out
          if-no-files-found: error

  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    env:
      # The host of GitHub's container registry, as a repository variable.
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
        with:
          programs: crane kubernetes-helm
      - uses: actions/download-artifact@v5
        with:
          name: release
          path: out
      - name: Sign in
        env:
          TOKEN: ${{ github.token }}
        run: |
          : "${REGISTRY:?set the repository variable REGISTRY}"
          crane auth login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm registry login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
      - name: Push the image and the chart, and create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          image=$REGISTRY/${GITHUB_REPOSITORY,,}
          crane push out/amd64 "$image:$version-amd64"
          crane push out/arm64 "$image:$version-arm64"
          crane index append --tag "$image:$version" \
            --manifest "$image:$version-amd64" --manifest "$image:$version-arm64"
          helm push "out/dist/sluice-$version.tgz" "oci://$image/charts"
          gh release create "$GITHUB_REF_NAME" out/dist/* --verify-tag --notes-file - <<EOF
          \`\`\`sh
          helm upgrade --install sluice oci://$image/charts/sluice --version $version \\
            -n sluice-system --create-namespace --reset-then-reuse-values --set image.repository=$image
          \`\`\`
          EOF
