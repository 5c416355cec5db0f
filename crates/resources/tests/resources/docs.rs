//! The docs speak of every field of the resources, their index of every page; the examples are sound.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use resources::statefulset_rollout::{Capabilities, validate};
use resources::{Severity, crds, parse, rollout};
use serde_json::Value;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// The pages at any depth below a directory.
fn pages(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).expect("a directory of pages") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            found.extend(pages(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            found.push(path);
        }
    }
    found
}

#[test]
fn the_index_links_to_every_page() {
    let docs = root().join("docs");
    let index = fs::read_to_string(docs.join("README.md")).expect("the index");
    let mut missing = Vec::new();
    for page in pages(&docs) {
        let name = page.strip_prefix(&docs).expect("below docs").display().to_string();
        if name != "README.md" && !index.contains(&format!("]({name})")) {
            missing.push(name);
        }
    }
    assert_eq!(missing, Vec::<String>::new());
}

/// The names of a schema's properties, and one level further down where there is one of our own.
fn fields(schema: &Value) -> Vec<String> {
    let mut names = Vec::new();
    for (name, inner) in schema["properties"].as_object().into_iter().flatten() {
        names.push(name.clone());
        // The StatefulSet is described by Kubernetes, a condition by its convention.
        if name != "statefulset" && name != "conditions" {
            names.extend(fields(inner));
            names.extend(fields(&inner["items"]));
        }
    }
    names
}

/// Fields of a kind's CRD that no piece of code on the pages names.
fn undocumented_fields(kind: &str, pages: &[&str], at_least: usize) -> Vec<String> {
    let read = |page| fs::read_to_string(root().join(format!("docs/reference/{page}.md")));
    let page: String = pages.iter().map(|page| read(page).expect("the page")).collect();
    let code: Vec<&str> = page.split('`').skip(1).step_by(2).collect();
    let told = |name: &String| {
        code.iter().any(|words| words.split(|c: char| !c.is_alphanumeric()).any(|w| w == name))
    };
    let mut all = Vec::new();
    for crd in crds() {
        let crd = serde_json::to_value(&crd).expect("a CRD is JSON");
        if crd["spec"]["names"]["kind"] == kind {
            for version in crd["spec"]["versions"].as_array().expect("versions") {
                let properties = &version["schema"]["openAPIV3Schema"]["properties"];
                all.extend(fields(&properties["spec"]));
                all.extend(fields(&properties["status"]));
            }
        }
    }
    assert!(all.len() > at_least, "{} fields are not all", all.len());
    all.sort();
    all.dedup();
    all.into_iter().filter(|name| !told(name)).collect()
}

#[test]
fn every_field_of_the_resources_is_in_the_docs() {
    let none = Vec::<String>::new();
    assert_eq!(undocumented_fields("Rollout", &["rollout"], 70), none);
    // A BatchRelease's page refers to the Rollout's for the fields that they share.
    assert_eq!(undocumented_fields("BatchRelease", &["batchrelease", "rollout"], 30), none);
    assert_eq!(undocumented_fields("StatefulsetRollout", &["statefulsetrollout"], 50), none);
    assert_eq!(undocumented_fields("TrafficRouting", &["trafficrouting", "rollout"], 20), none);
    assert_eq!(undocumented_fields("RolloutCheck", &["rolloutcheck"], 10), none);
    assert_eq!(undocumented_fields("RolloutHistory", &["rollouthistory"], 10), none);
}

#[test]
fn the_examples_have_no_error() {
    let mut kinds = BTreeSet::new();
    for entry in fs::read_dir(root().join("examples")).expect("the examples") {
        let path = entry.expect("an entry").path();
        let text = fs::read_to_string(&path).expect("an example");
        let objects = parse(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        for object in objects {
            let kind = object["kind"].as_str().unwrap_or_default();
            let findings = match kind {
                "StatefulsetRollout" => validate(&object, &Capabilities::default()),
                "Rollout" => rollout::validate(&object, &rollout::ValidationContext::default()),
                _ => continue,
            };
            let leads = object["spec"]["workloadRef"]["kind"].as_str().unwrap_or_default();
            kinds.insert(format!("{kind} {leads}"));
            let errors: Vec<_> =
                findings.iter().filter(|one| one.severity == Severity::Error).collect();
            assert!(errors.is_empty(), "{}: {errors:?}", path.display());
        }
    }
    let all = [
        "Rollout CloneSet",
        "Rollout DaemonSet",
        "Rollout Deployment",
        "Rollout StatefulSet",
        "StatefulsetRollout ",
    ];
    assert_eq!(kinds, all.map(str::to_owned).into());
}
