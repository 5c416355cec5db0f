//! An OCI image layout with one layer: the binary, its licence, and root certificates for Slack and OIDC.

use super::{Binary, VERSION, archive, gzip, sha256};
use crate::workspace;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

const CERTIFICATES: &str = "etc/ssl/certs/ca-certificates.crt";
const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";

pub(super) fn write(binary: &Binary, out: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(out.join("blobs/sha256"))?;
    let certificates = std::env::var_os("SSL_CERT_FILE");
    let certificates = certificates.map_or_else(|| Path::new("/").join(CERTIFICATES), Into::into);
    let tar = out.join("layer.tar");
    let license = workspace::root().join("LICENSE");
    archive(
        &[("sluice", &binary.path), ("LICENSE", &license), (CERTIFICATES, &certificates)],
        &tar,
    )?;
    let config = json!({
        "os": "linux",
        "architecture": binary.arch,
        "config": {
            // A number, because runAsNonRoot cannot check a name.
            "User": "65532:65532",
            "Entrypoint": ["/sluice"],
            "Labels": {
                "org.opencontainers.image.title": "sluice",
                "org.opencontainers.image.version": VERSION,
                "org.opencontainers.image.licenses": env!("CARGO_PKG_LICENSE"),
            },
        },
        "rootfs": {"type": "layers", "diff_ids": [format!("sha256:{}", sha256(&tar)?)]},
    });
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": store_json(out, &config, "application/vnd.oci.image.config.v1+json")?,
        "layers": [store(out, &gzip(&tar)?, "application/vnd.oci.image.layer.v1.tar+gzip")?],
    });
    let mut image = store_json(out, &manifest, MANIFEST)?;
    image["annotations"] = json!({"org.opencontainers.image.ref.name": VERSION});
    let index = json!({"schemaVersion": 2, "manifests": [image]});
    fs::write(out.join("index.json"), index.to_string())?;
    Ok(fs::write(out.join("oci-layout"), r#"{"imageLayoutVersion":"1.0.0"}"#)?)
}

/// Moves a file among the blobs and returns its descriptor.
fn store(layout: &Path, file: &Path, media_type: &str) -> anyhow::Result<Value> {
    let (digest, size) = (sha256(file)?, file.metadata()?.len());
    fs::rename(file, layout.join("blobs/sha256").join(&digest))?;
    Ok(json!({"mediaType": media_type, "digest": format!("sha256:{digest}"), "size": size}))
}

fn store_json(layout: &Path, value: &Value, media_type: &str) -> anyhow::Result<Value> {
    let file = layout.join("blob.json");
    fs::write(&file, value.to_string())?;
    store(layout, &file, media_type)
}
