//! A CycloneDX list of the crates in the binary. `Cargo.lock` would add those of the tests.

use super::{VERSION, output};
use crate::workspace;
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(super) fn of(target: &str) -> anyhow::Result<Value> {
    let linked = tree(&["sluice", "--target", target, "--edges", "normal,no-proc-macro"])?;
    // To cargo it is only a build dependency, but its C code is in the binary.
    let lua = tree(&["lua-src", "--depth", "0"])?;
    let lines = linked.lines().chain(lua.lines());
    let crates: BTreeSet<&str> = lines.map(|line| line.trim_end_matches(" (*)")).collect();
    Ok(json!({
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": {"type": "application", "name": "sluice", "version": VERSION}},
        "components": crates.into_iter().filter_map(component).collect::<Vec<_>>(),
    }))
}

/// `selection` is a package and the flags that choose among its dependencies.
fn tree(selection: &[&str]) -> anyhow::Result<String> {
    let mut cargo = workspace::cargo();
    cargo.args(["tree", "--locked", "--prefix", "none", "--format", "{p}|{l}", "--package"]);
    output(cargo.args(selection))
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
