//! `sluice lint`: checks manifests offline and reports findings with line and column.

pub(crate) mod bedrock;
pub(super) mod budgets;
mod checks;
pub(super) mod cross;
mod fields;
pub(super) mod kind;
mod report;
mod routes;
mod rules;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use cluster::Kind;
use resources::rollout::{self, WorkloadClaim};
use resources::statefulset_rollout::{Capabilities, denies, validate};
use resources::{ParseError, locate};
use serde_json::Value;

use self::kind::{ManifestKind, kind, workload_kind};
use self::report::{LintReport, LocatedFinding, words};
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::show::counted;
use crate::show::paint::Paint;

/// Check manifests or a bedrock.yaml offline
///
/// It checks Rollouts, StatefulsetRollouts, BatchReleases and RolloutChecks.
/// Their workloads, PodDisruptionBudgets, Services and routes are checked too, if they are in the files.
#[derive(clap::Args, Debug)]
pub(crate) struct LintArgs {
    /// Manifests in YAML or JSON, or folders of them; - is standard input
    #[arg(short, long = "filename", value_name = "FILE", required = true, num_args = 1..)]
    filename: Vec<PathBuf>,

    /// Also read the subfolders of -f
    #[arg(short = 'R', long)]
    recursive: bool,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,
}

/// Runs the command.
pub(crate) fn run(flags: &LintArgs, out: &mut Out) -> CommandResult {
    let files = crate::input::read_all(&flags.filename, flags.recursive)?;
    let report = lint_all(&files);
    let errors = report.remarks.iter().any(|remark| remark.severity == "error");
    if report.rollouts + report.checks == 0 && report.services.is_none() && !errors {
        let others = counted(report.others, "object");
        return Err(Failure::Failed(format!(
            "nothing to check in {others}: no StatefulsetRollout or RolloutCheck, and no Rollout or BatchRelease of \
             rollouts.kruise.io"
        )));
    }
    out.document(flags.output.into(), &report, |paint| words(&report, paint))?;
    Ok(if errors { Exit::Failed } else { Exit::Done })
}

/// Name and text of each file; what is in one is known when another is checked.
fn lint_all(files: &[(String, String)]) -> LintReport {
    let parsed = files.iter().filter_map(|(_, text)| resources::parse(text).ok());
    let objects: Vec<Value> = parsed.flatten().collect();
    let claims: Vec<WorkloadClaim> = objects
        .iter()
        .filter(|one| one["kind"] == "Rollout")
        .filter_map(WorkloadClaim::of)
        .collect();
    let stored = objects.iter().filter_map(|it| rollout::to_stored(it).ok());
    let managed = stored.filter_map(|it| cross::workload_of(&it, &objects)).collect();
    let manifests = Manifests { objects: &objects, claims: &claims, managed };
    let mut report = LintReport::default();
    for (name, text) in files {
        lint(name, text, &manifests, &mut report);
    }
    report
}

/// The objects of all files.
struct Manifests<'a> {
    objects: &'a [Value],
    claims: &'a [WorkloadClaim],
    /// The workloads that a Rollout or BatchRelease names.
    managed: Vec<&'a Value>,
}

fn lint(file: &str, text: &str, manifests: &Manifests<'_>, report: &mut LintReport) {
    if bedrock::is_bedrock(file, text) {
        return bedrock::lint(file, text, report);
    }
    let remark = |(line, column), message| LocatedFinding {
        file: file.to_owned(),
        line,
        column,
        severity: "error",
        object: String::new(),
        path: String::new(),
        message,
    };
    let objects = match resources::parse(text) {
        Ok(objects) => objects,
        Err(ParseError::Malformed { line, column, message }) => {
            let number = |n: u64| usize::try_from(n).unwrap_or(1);
            report.remarks.push(remark((number(line), number(column)), message));
            return;
        }
        Err(error) => return report.remarks.push(remark((1, 1), error.to_string())),
    };
    let parts = resources::parse::parts(text);
    let places: Vec<_> = parts
        .iter()
        .flat_map(|part| locate::objects(part.text).into_iter().map(move |it| (part, it)))
        .collect();
    for (index, object) in objects.iter().enumerate() {
        let place =
            |path: &str| places.get(index).map_or((1, 1), |(part, it)| part.in_file(it.find(path)));
        let mut findings = match kind(object) {
            ManifestKind::Percent => {
                report.rollouts += 1;
                of_percent(object, manifests.objects)
            }
            ManifestKind::Batches => {
                report.rollouts += 1;
                of_batches(object, manifests)
            }
            ManifestKind::Check => {
                report.checks += 1;
                let mut findings = resources::checks::validate(object);
                findings.extend(checks::unused(object, manifests.objects));
                findings.extend(checks::steps(object, manifests.objects));
                findings
            }
            ManifestKind::Other => {
                report.others += 1;
                of_other(object, manifests)
            }
            ManifestKind::Wrong(field, message) => {
                let object = title(object);
                report.remarks.push(LocatedFinding {
                    object,
                    path: field.to_owned(),
                    ..remark(place(field), message)
                });
                continue;
            }
        };
        findings.extend(checks::misnamed(object, manifests.objects));
        for finding in findings {
            let severe = denies(std::slice::from_ref(&finding));
            report.remarks.push(LocatedFinding {
                severity: if severe { "error" } else { "warning" },
                object: title(object),
                path: finding.path.clone(),
                ..remark(place(&finding.path), finding.text())
            });
        }
    }
}

fn of_percent(object: &Value, objects: &[Value]) -> Vec<resources::Finding> {
    let mut findings = validate(object, &Capabilities::default());
    let mut more = fields::rollout(object);
    // The CRD describes a few Pod fields too.
    more.retain(|it| !findings.contains(it));
    findings.extend(more);
    findings.extend(rules::check(object));
    findings.extend(cross::blocked(
        Kind::StatefulSet,
        object,
        "spec.statefulset.spec.selector",
        objects,
    ));
    findings
}

fn of_other(object: &Value, manifests: &Manifests<'_>) -> Vec<resources::Finding> {
    match workload_kind(object) {
        Some(kind) if manifests.managed.contains(&object) => {
            cross::workload(kind, object, manifests.objects)
        }
        None if object["kind"] == "PodDisruptionBudget" => fields::budget(object),
        _ => Vec::new(),
    }
}

/// Fails with the first errors of the files, if they have any. Otherwise returns their warnings.
pub(super) fn require_valid(files: &[(String, String)]) -> Result<Vec<String>, Failure> {
    let (errors, warnings): (Vec<_>, Vec<_>) =
        lint_all(files).remarks.into_iter().partition(|it| it.severity == "error");
    let line = |it: &LocatedFinding| it.line(Paint::default());
    if errors.is_empty() {
        return Ok(warnings.iter().map(line).collect());
    }
    let first: Vec<String> = errors.iter().take(5).map(line).collect();
    Err(Failure::Failed(format!(
        "invalid manifest; see `sluice lint` for all findings\n{}",
        first.join("\n")
    )))
}

/// A Rollout or BatchRelease, beside the others of the files.
fn of_batches(object: &Value, manifests: &Manifests<'_>) -> Vec<resources::Finding> {
    let stored = rollout::to_stored(object).ok();
    let context = rollout::ValidationContext {
        others: manifests.claims,
        workload: stored.as_ref().and_then(|it| cross::workload_of(it, manifests.objects)),
        ..rollout::ValidationContext::default()
    };
    let mut findings = rollout::validate(object, &context);
    findings.extend(fields::rollout(object));
    if !denies(&findings) && object["kind"] == "Rollout" {
        findings.extend(cross::check(object, manifests.objects));
        findings.extend(cross::misnamed(object, manifests.objects, &manifests.managed));
        findings.extend(routes::check(object, manifests.objects));
        findings.extend(stored.iter().flat_map(rules::check));
    }
    // The webhook keeps the wording of OpenKruise, which has no remedy.
    for finding in findings.iter_mut().filter(|it| it.kind == resources::FindingKind::InvalidSize) {
        finding.message.push_str("; write it like 5 or 20%, without quotes or spaces");
    }
    findings
}

fn title(object: &Value) -> String {
    let text = |field: &str| object["metadata"][field].as_str();
    let parts: Vec<&str> = [text("namespace"), text("name")].into_iter().flatten().collect();
    parts.join("/")
}
