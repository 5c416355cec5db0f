//! A CycloneDX list of the crates in the binary. `Cargo.lock` would add those of the tests.

use super::{VERSION, output};
use crate::workspace;
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(super) fn of(target: &str) -> anyhow::Result<Value> {
    let mut cargo = workspace::cargo();
    cargo.args(["tree", "--locked", "--package", "sluice", "--target", target]);
    cargo.args(["--edges", "normal,no-proc-macro", "--prefix", "none", "--format", "{p}|{l}"]);
    let tree = output(&mut cargo)?;
    let crates: BTreeSet<&str> = tree.lines().map(|line| line.trim_end_matches(" (*)")).collect();
    Ok(json!({
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": {"type": "application", "name": "sluice", "version": VERSION}},
        "components": crates.into_iter().filter_map(component).collect::<Vec<_>>(),
    }))
}

/// `None` for our own crates, which have a path after their version.
fn component(line: &str) -> Option<Value> {
    let (package, license) = line.split_once('|')?;
    let (name, version) = package.split_once(" v").filter(|(_, rest)| !rest.contains(' '))?;
    let purl = format!("pkg:cargo/{name}@{}", version.replace('+', "%2B"));
    let mut component = json!({"type": "library", "name": name, "version": version, "purl": purl});
    if !license.is_empty() {
        component["licenses"] = json!([{"expression": license.replace('/', " OR ")}]);
    }
    Some(component)
}
