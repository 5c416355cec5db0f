//! The rules of `sluice lint`. What is in one file is known when another is checked.

mod annotations;
mod bedrock_file;
pub mod budgets;
mod checks;
mod kind;
mod report;
pub mod routes;
mod shared;
pub mod steps;

use objects::traffic::script::{Effect, Run};
use objects::{Front, Kind};
use resources::rollout::{self, ValidationContext, WorkloadClaim};
use resources::statefulset_rollout::{self, Capabilities, denies};
use resources::{Finding, FindingKind};
use serde_json::Value;

pub use self::report::{LintReport, LocatedFinding};
use crate::object::{is_budget, is_check, resource, stored, workload_kind};
use crate::set::ManifestSet;
use crate::{fields, scripts};

/// Checks every file and object.
pub fn lint(set: &ManifestSet, run_script: Run) -> LintReport {
    let claims =
        set.objects().filter(|it| it["kind"] == "Rollout").filter_map(WorkloadClaim::of).collect();
    let linter = Linter { set, claims, managed: set.managed(), run_script };
    let mut report = LintReport::default();
    for file in set.files() {
        if let Some(services) = file.services {
            *report.services.get_or_insert(0) += services;
            report.remarks.extend(bedrock_file::check(file));
        }
        report.remarks.extend(LocatedFinding::malformed(file));
        for manifest in &file.manifests {
            let findings = linter.object(&manifest.object, &mut report);
            report.remarks.extend(findings.iter().map(|it| LocatedFinding::of(file, manifest, it)));
        }
    }
    report
}

struct Linter<'a> {
    set: &'a ManifestSet,
    claims: Vec<WorkloadClaim>,
    /// The workloads that a Rollout or BatchRelease names.
    managed: Vec<&'a Value>,
    run_script: Run,
}

impl Linter<'_> {
    /// Counts an object in the report, and returns its findings.
    fn object(&self, object: &Value, report: &mut LintReport) -> Vec<Finding> {
        if let Some(wrong) = kind::misspelt(object) {
            return vec![wrong];
        }
        let (count, mut findings) = match resource(object) {
            Some(Front::StatefulsetRollout) => {
                (&mut report.rollouts, self.statefulset_rollout(object))
            }
            Some(Front::Rollout | Front::BatchRelease) => {
                (&mut report.rollouts, self.rollout(object, &mut report.scripts))
            }
            Some(Front::TrafficRouting) => {
                let findings =
                    shared::check(object, self.set, self.run_script, &mut report.scripts);
                (report.traffic_routings.get_or_insert(0), findings)
            }
            None if is_check(object) => (&mut report.checks, self.check(object)),
            None => (&mut report.others, self.other(object)),
        };
        *count += 1;
        findings.extend(checks::misnamed(object, self.set));
        findings
    }

    fn statefulset_rollout(&self, object: &Value) -> Vec<Finding> {
        let mut findings = statefulset_rollout::validate(object, &Capabilities::default());
        let mut more = fields::rollout(object);
        // The CRD describes a few Pod fields too.
        more.retain(|it| !findings.contains(it));
        findings.extend(more);
        findings.extend(annotations::check(object));
        findings.extend(self.blocked(Kind::StatefulSet, object, "spec.statefulset.spec.selector"));
        findings
    }

    /// A Rollout or BatchRelease.
    fn rollout(&self, object: &Value, effects: &mut Vec<Effect>) -> Vec<Finding> {
        let workload = self.set.workload_of(object).map(|it| &it.object);
        let context =
            ValidationContext { others: &self.claims, workload, ..ValidationContext::default() };
        let mut findings = rollout::validate(object, &context);
        findings.extend(fields::rollout(object));
        if !denies(&findings)
            && object["kind"] == "Rollout"
            && let Some(stored) = stored(object)
        {
            match workload {
                Some(workload) => findings.extend(steps::check(object, &stored, workload)),
                None => findings.extend(self.misnamed(object)),
            }
            findings.extend(routes::check(&stored, self.set, self.run_script, effects));
            findings.extend(annotations::check(&stored));
            findings.extend(shared::misnamed(&stored, self.set));
            findings.extend(shared::exposed(&stored, self.set));
        }
        // The webhook keeps the wording of OpenKruise, which has no remedy.
        let with_remedy = |it: Finding| match it.kind {
            FindingKind::InvalidSize => {
                it.with_action("write it like 5 or 20%, without quotes or spaces")
            }
            _ => it,
        };
        findings.into_iter().map(with_remedy).collect()
    }

    fn check(&self, object: &Value) -> Vec<Finding> {
        let mut findings = resources::checks::validate(object);
        findings.extend(checks::unused(object, self.set));
        findings.extend(checks::steps(object, self.set));
        findings.extend(checks::neighbours(object, self.set));
        findings
    }

    fn other(&self, object: &Value) -> Vec<Finding> {
        match workload_kind(object) {
            Some(kind) if self.managed.contains(&object) => {
                let mut findings = fields::workload(kind, object);
                findings.extend(self.blocked(kind, object, "spec.selector"));
                findings.extend(resources::update_rules::misplaced(object, ""));
                findings
            }
            None if is_budget(object) => fields::budget(object),
            _ => Vec::from_iter(scripts::misplaced(object)),
        }
    }

    fn blocked(&self, kind: Kind, object: &Value, path: &str) -> Option<Finding> {
        budgets::block(kind, &self.set.budgets_of(object)).map(|why| Finding::warning(path, why))
    }

    fn misnamed(&self, rollout: &Value) -> Option<Finding> {
        let path = if rollout["spec"]["objectRef"].is_null() {
            "spec.workloadRef"
        } else {
            "spec.objectRef"
        };
        Some(Finding::warning(path, self.set.misnamed_workload(rollout)?))
    }
}
