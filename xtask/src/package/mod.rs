//! `cargo xtask image` and `cargo xtask dist`: what users install. Both need Linux with GNU tar.

mod dist;
mod image;
mod resolver;
mod sbom;

use crate::workspace;
use anyhow::{Context, bail, ensure};
use std::path::{Path, PathBuf};
use std::process::Command;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// A `sluice` binary and its platform.
struct Binary {
    path: PathBuf,
    /// The Rust target.
    target: String,
    /// The architecture, as Go, OCI and krew name it.
    arch: &'static str,
}

/// Runs the task `image` or `dist`.
pub(crate) fn run(task: &str, flags: &[&str]) -> anyhow::Result<()> {
    let (mut targets, mut prebuilt, mut url) = (Vec::new(), None, None);
    let mut out = workspace::root().join("target").join(task);
    for flag in flags.chunks(2) {
        match *flag {
            ["--target", target] => targets.push(target.to_owned()),
            ["--binary", path] => prebuilt = Some(Path::new(path)),
            ["--out", path] => out = std::path::absolute(path)?,
            ["--url", base] if task == "dist" => url = Some(base.trim_end_matches('/')),
            _ => bail!("{task} does not take `{}`; see `cargo xtask help`", flag.join(" ")),
        }
    }
    if targets.is_empty() {
        targets.push(this_target());
    }
    ensure!(
        task == "image" || url.is_some(),
        "dist needs --url: where the files will be published"
    );
    let several = task == "dist" && prebuilt.is_none();
    ensure!(several || targets.len() == 1, "an image, or a --binary, has only one --target");
    let binaries = targets.into_iter().map(|target| Binary::new(target, prebuilt));
    let binaries = binaries.collect::<anyhow::Result<Vec<_>>>()?;
    std::fs::create_dir_all(&out).with_context(|| out.display().to_string())?;
    match url {
        Some(url) => dist::write(&binaries, url, &out)?,
        None => image::write(&binaries[0], &out)?,
    }
    println!("wrote {}", out.display());
    Ok(())
}

impl Binary {
    fn new(target: String, prebuilt: Option<&Path>) -> anyhow::Result<Self> {
        let arch = match target.split_once("-unknown-linux-") {
            Some(("x86_64", _)) => "amd64",
            Some(("aarch64", _)) => "arm64",
            _ => bail!("{target} is not supported: choose Linux on x86_64 or aarch64"),
        };
        let path = match prebuilt {
            Some(path) => path.to_owned(),
            None => {
                resolver::check(&target, &workspace::root().join("target/resolver"))?;
                build(&target)?
            }
        };
        Ok(Self { path, target, arch })
    }
}

/// Linux on this machine's architecture.
pub(crate) fn this_target() -> String {
    format!("{}-unknown-linux-gnu", std::env::consts::ARCH)
}

/// Builds a static binary, which needs no base image.
pub(crate) fn build(target: &str) -> anyhow::Result<PathBuf> {
    let status = static_build(target)
        .args(["--locked", "--package", "sluice"])
        .status()
        .context("cargo build")?;
    ensure!(status.success(), "cannot build for {target}");
    let directory = std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into());
    Ok(workspace::root().join(directory).join(target).join("release/sluice"))
}

fn static_build(target: &str) -> Command {
    let mut cargo = workspace::cargo();
    cargo.args(["build", "--release", "--target", target]);
    cargo.env("RUSTFLAGS", "-C target-feature=+crt-static");
    cargo
}

/// Writes a reproducible tar archive of (name in the archive, source) pairs.
fn archive(files: &[(&str, &Path)], to: &Path) -> anyhow::Result<()> {
    let staging = to.with_extension("staging");
    let mut roots = Vec::new();
    for (name, source) in files {
        let copy = staging.join(name);
        std::fs::create_dir_all(copy.parent().unwrap_or(&staging))?;
        std::fs::copy(source, &copy).with_context(|| source.display().to_string())?;
        roots.extend(name.split('/').next());
    }
    let mut tar = Command::new("tar");
    tar.args(["--create", "--sort=name", "--mtime=@0", "--mode=u=rwX,go=rX"]);
    tar.args(["--owner=0", "--group=0", "--numeric-owner", "--file"]).arg(to);
    output(tar.args(roots).current_dir(&staging))?;
    Ok(std::fs::remove_dir_all(staging)?)
}

/// Replaces a file with its compressed form.
fn gzip(file: &Path) -> anyhow::Result<PathBuf> {
    output(Command::new("gzip").args(["--no-name", "--force"]).arg(file))?;
    Ok(file.with_added_extension("gz"))
}

fn sha256(file: &Path) -> anyhow::Result<String> {
    let line = output(Command::new("sha256sum").stdin(std::fs::File::open(file)?))?;
    Ok(line.chars().take(64).collect())
}

fn output(command: &mut Command) -> anyhow::Result<String> {
    let output = command.output().with_context(|| format!("cannot run {command:?}"))?;
    ensure!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}
