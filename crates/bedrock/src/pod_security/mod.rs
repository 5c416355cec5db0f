//! Judges the Pods of a file by the Pod Security Standards.

mod added;
mod field;
mod place;
mod standards;
#[cfg(test)]
mod tests;

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::mistakes::Mistakes;
use super::{Bedrock, BedrockError, PodSpecs, RenderError, ServiceSpec, StageSpec};
use field::Field;
pub use standards::violations;

/// A level of the Pod Security Standards. Each forbids what the one before it does, and more.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    Privileged,
    Baseline,
    Restricted,
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Privileged => "privileged",
            Self::Baseline => "baseline",
            Self::Restricted => "restricted",
        })
    }
}

/// A field of a Pod template that a level does not allow.
#[derive(Debug)]
pub struct Violation<'a> {
    field: Field<'a>,
    /// Continues a sentence that begins with the field.
    problem: String,
    fix: &'static str,
}

impl fmt::Display for Violation<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.field, self.problem)
    }
}

/// A service in one cluster of a stage.
pub struct Target<'a> {
    service_name: &'a str,
    stage_name: &'a str,
    cluster: &'a str,
    service: &'a ServiceSpec,
    stage: &'a StageSpec,
}

impl<'a> Target<'a> {
    pub fn new(
        bedrock: &'a Bedrock,
        service_name: &'a str,
        stage_name: &'a str,
        cluster: &'a str,
    ) -> Result<Self, RenderError> {
        let (service, stage) = bedrock.stage(service_name, stage_name)?;
        Ok(Self { service_name, stage_name, cluster, service, stage })
    }

    /// What the stage's level forbids, with its place in the file's `text`. Without a level, what
    /// `pod_spec` adds must meet the baseline.
    pub fn check(&self, level: Option<Level>, text: &str) -> Vec<BedrockError> {
        let mut mistakes = Mistakes::default();
        self.visit(level, |path, it| mistakes.add(path, it.to_string(), format!("{}.", it.fix)));
        if mistakes.0.is_empty() { Vec::new() } else { mistakes.located(text) }
    }

    /// What `lint` says about this target.
    pub fn warnings(&self, text: &str) -> Vec<BedrockError> {
        let mut mistakes = Mistakes::default();
        self.warn(&mut mistakes);
        mistakes.located(text)
    }

    fn warn(&self, out: &mut Mistakes) {
        self.visit(None, |path, violation| {
            let message = format!("{violation}, which exceeds the Pod Security level baseline");
            if !out.0.iter().any(|it| it.path == path && it.message == message) {
                let remedy = "the server's settings need podSecurity: privileged for the stage";
                out.add(path, message, format!("{}, or {remedy}.", violation.fix));
            }
        });
    }

    fn visit(&self, level: Option<Level>, mut found: impl FnMut(String, &Violation<'_>)) {
        let PodSpecs { base, merged } = self.service.pod_specs(self.stage, self.cluster);
        if level.is_none() && base == merged {
            return;
        }
        let [before, after] = [base, merged].map(
            |spec| json!({"metadata": {"annotations": self.service.pod_annotations}, "spec": spec}),
        );
        let all = match level {
            Some(level) => violations(&after, level),
            None => added::added(&before, &after),
        };
        for violation in all.iter().take(super::limits::MISTAKES) {
            found(place::path(self, &before["spec"], &after["spec"], &violation.field), violation);
        }
    }

    fn cluster_patch(&self) -> Option<&'a Value> {
        self.stage.cluster_overrides.get(self.cluster)?.pod_spec.as_ref()
    }
}

/// Warns of what a stage without a level refuses. Only the server knows which stages have one.
pub(crate) fn warn(bedrock: &Bedrock, out: &mut Mistakes) {
    for (service_name, service) in &bedrock.services {
        for (stage_name, stage) in &service.stages {
            let target = |cluster| Target { service_name, stage_name, cluster, service, stage };
            let targets = stage.clusters.iter().map(String::as_str).map(target);
            let (patched, alike): (Vec<_>, Vec<_>) =
                targets.partition(|it| it.cluster_patch().is_some());
            for target in alike.iter().take(1).chain(&patched) {
                if !out.is_full() {
                    target.warn(out);
                }
            }
        }
    }
}
