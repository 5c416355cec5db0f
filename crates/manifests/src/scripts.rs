//! Tries a team's routing scripts, for `lint` and `plan`.

use engine::traffic::Split;
use objects::traffic::Router;
use objects::traffic::script::{CONFIG_MAP, Effect, NAMESPACE, Run, Scripts, Sources, config_map};
use resources::Finding;
use serde_json::Value;

use crate::object::{has_scripts, own_namespace};
use crate::set::ManifestSet;

/// The ConfigMap is not where the operator reads it. Without a namespace, it usually lands in that of the application.
pub(crate) fn misplaced(object: &Value) -> Option<Finding> {
    let is_named = object["kind"] == "ConfigMap" && object["metadata"]["name"] == CONFIG_MAP;
    (is_named && own_namespace(object) != Some(NAMESPACE)).then(|| {
        let (place, verb) = match own_namespace(object) {
            Some(other) => (format!("is in namespace {other}"), "write"),
            None => ("has no namespace".to_owned(), "add"),
        };
        let words = format!(
            "{place}, but scripts are read only in {NAMESPACE}; {verb} `namespace: {NAMESPACE}`"
        );
        Finding::warning("metadata", words)
    })
}

/// The scripts in the files, before any has run.
pub fn of_files(set: &ManifestSet) -> Scripts {
    let found = set.manifests().rfind(|it| has_scripts(&it.object));
    let sources = found.map_or(Sources::Unknown, |it| Sources::Known(it.object["data"].clone()));
    Scripts { sources, results: Vec::new() }
}

/// What the scripts of one entry of `trafficRoutings` do.
#[derive(Default)]
pub struct Trial {
    pub effects: Vec<Effect>,
    /// Why the operator would block the release.
    pub problem: Option<String>,
    /// Why a script could not be tried.
    pub untried: Option<String>,
}

impl Trial {
    /// Runs the router's scripts for every step.
    pub fn of(router: &Router<'_>, steps: &[Option<Split>], run: Run) -> Self {
        let scripts = router.run_scripts(steps, run);
        let router = Router { scripts: &scripts, ..*router };
        let untried = router.scripted_parts().find_map(|part| {
            let missing = match scripts.sources {
                Sources::Known(_) if router.objects.contains_key(&part) => return None,
                Sources::Known(_) => "it".to_owned(),
                _ => config_map().title,
            };
            let object = router.title(part);
            Some(format!(
                "{object} needs a script, which was not tried; add {missing} to the files"
            ))
        });
        Self { effects: router.effects(steps), problem: router.script_problem(steps), untried }
    }
}
