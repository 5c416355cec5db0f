//! `image` and `dist`, around a stand-in for the binary. The real build is part of `test --all`.

#![cfg(target_os = "linux")]

use std::net::TcpListener;
use std::process::Command;

/// Runs a script in an empty directory.
fn check(script: &str) {
    let directory = tempfile::tempdir().expect("a directory");
    let address = TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr());
    let output = Command::new("bash")
        .args(["-euxo", "pipefail", "-c", script])
        .env("XTASK", env!("CARGO_BIN_EXE_xtask"))
        .env("REGISTRY", address.expect("a free port").to_string())
        .current_dir(&directory)
        .output()
        .expect("bash");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
#[ignore = "needs crane"]
fn the_image_is_reproducible_and_survives_a_registry() {
    check(
        r#""$XTASK" image --binary /bin/echo --out one
        (umask 077; "$XTASK" image --binary /bin/echo --out two)
        diff -r one two
        crane registry serve --address "$REGISTRY" >/dev/null 2>&1 &
        trap "kill $!" EXIT
        for _ in {1..100}; do crane catalog "$REGISTRY" && break; sleep 0.2; done
        crane push one "$REGISTRY/sluice:test"
        crane validate --remote "$REGISTRY/sluice:test"
        crane config "$REGISTRY/sluice:test" | grep '"User":"65532:65532"'
        crane export "$REGISTRY/sluice:test" files.tar
        tar xf files.tar
        test "$(./sluice runs)" = runs
        grep 'Apache License' LICENSE
        test -s etc/ssl/certs/ca-certificates.crt"#,
    );
}

#[test]
#[ignore = "needs helm"]
fn release_files_match_their_checksums_and_list_no_test_dependency() {
    check(
        r#""$XTASK" dist --binary /bin/echo --url https://example.org/v1/ --out .
        test "$(sha256sum --check SHA256SUMS | wc -l)" = 4
        archive=$(ls *.tar.gz)
        grep "uri: https://example.org/v1/$archive" sluice.yaml
        grep "sha256: $(sha256sum <"$archive" | cut -c-64)" sluice.yaml
        tar xf "$archive"
        test "$(./sluice runs)" = runs
        grep 'Apache License' LICENSE
        tar xOf sluice-*.tgz sluice/LICENSE | cmp - LICENSE
        helm template sluice-*.tgz | grep 'kind: CustomResourceDefinition'
        grep pkg:cargo/rustls@ *.cdx.json
        grep pkg:cargo/lua-src@ *.cdx.json
        ! grep -E 'pkg:cargo/(proptest|engine)@' *.cdx.json"#,
    );
}
