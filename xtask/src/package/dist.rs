//! The files of a release: archives, SBOMs, the chart, a krew manifest and checksums.

use super::{Binary, VERSION, archive, gzip, output, sbom, sha256};
use crate::workspace;
use std::fs;
use std::path::Path;
use std::process::Command;

/// `url` is where the files will be published.
pub(super) fn write(binaries: &[Binary], url: &str, out: &Path) -> anyhow::Result<()> {
    let [readme, license] = ["README.md", "LICENSE"].map(|name| workspace::root().join(name));
    let mut files = vec!["sluice.yaml".to_owned(), format!("sluice-{VERSION}.tgz")];
    let mut krew = format!(
        "apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: sluice
spec:
  version: v{VERSION}
  shortDescription: Watch, approve and roll back Sluice rollouts
  platforms:
"
    );
    for Binary { path, target, arch } in binaries {
        let name = format!("sluice-{VERSION}-{target}");
        let tar = out.join(format!("{name}.tar"));
        archive(&[("sluice", path), ("README.md", &readme), ("LICENSE", &license)], &tar)?;
        let digest = sha256(&gzip(&tar)?)?;
        krew.push_str(&format!(
            "  - selector:
      matchLabels: {{os: linux, arch: {arch}}}
    uri: {url}/{name}.tar.gz
    sha256: {digest}
    bin: sluice
"
        ));
        fs::write(out.join(format!("{name}.cdx.json")), format!("{:#}\n", sbom::of(target)?))?;
        files.extend([format!("{name}.tar.gz"), format!("{name}.cdx.json")]);
    }
    fs::write(out.join("sluice.yaml"), krew)?;
    let chart = workspace::root().join("deploy/chart/sluice");
    output(Command::new("helm").arg("package").arg(chart).current_dir(out))?;
    let checksums = output(Command::new("sha256sum").args(files).current_dir(out))?;
    Ok(fs::write(out.join("SHA256SUMS"), checksums)?)
}
