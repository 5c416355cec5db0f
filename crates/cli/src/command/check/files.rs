//! The RolloutCheck, as `-f` reads it and `--save` writes it.

use std::path::Path;

use engine::analysis::Spec;
use manifests::ManifestSet;
use resources::checks::{KIND, RolloutCheck};
use serde::Deserialize;
use serde_json::Value;

use super::as_usage;
use crate::exit::Failure;
use crate::input;

/// A valid RolloutCheck.
pub(super) struct ValidCheck {
    /// With its name and spec alone.
    pub(super) manifest: RolloutCheck,
    pub(super) spec: Spec,
}

impl ValidCheck {
    pub(super) fn of(object: &Value) -> Result<Self, Failure> {
        let name = object["metadata"]["name"].as_str().unwrap_or("check");
        let invalid = |why: String| Failure::Usage(format!("{KIND} {name} is invalid: {why}"));
        let spec = Deserialize::deserialize(&object["spec"]);
        let manifest = RolloutCheck::new(name, spec.map_err(|error| invalid(error.to_string()))?);
        let spec = manifest.spec.to_engine();
        let spec = spec.map_err(|error| invalid(format!("{}: {}", error.path, error.text())))?;
        Ok(Self { manifest, spec })
    }
}

/// The only RolloutCheck of a file.
pub(super) fn rollout_check(path: &Path) -> Result<ValidCheck, Failure> {
    let name = input::name(path);
    let set = ManifestSet::parse(vec![(name.clone(), input::read(path).map_err(as_usage)?)]);
    input::require_valid(&set).map_err(as_usage)?;
    match Vec::from_iter(set.checks()).as_slice() {
        [one] => ValidCheck::of(&one.object),
        all => {
            let found = crate::show::counted(all.len(), KIND);
            Err(Failure::Usage(format!("{name} holds {found}; -f takes a file with one")))
        }
    }
}
