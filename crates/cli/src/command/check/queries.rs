//! `--queries` and `--preset`: the checks as they would be written without presets, ready to copy and change.

use engine::analysis::{self, Check, Rule, Tolerance};
use resources::checks::{CheckSpec, RolloutCheckSpec, Worse};
use serde_json::json;

use super::files::ValidCheck;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};

pub(super) fn of_preset(name: &str) -> Result<ValidCheck, Failure> {
    ValidCheck::of(&json!({"spec": {"checks": [{"name": name, "preset": name}]}}))
}

pub(super) fn print(check: &ValidCheck, format: PlainFormat, out: &mut Out) -> CommandResult {
    let written = &check.manifest.spec;
    let checks = written.expanded_checks().into_iter().zip(&check.spec.checks);
    let checks = checks.map(|(expanded, check)| without_preset(expanded, check)).collect();
    let spec = RolloutCheckSpec { checks, range_seconds: None, ..written.clone() };
    out.document(format.into(), &spec, |_| resources::to_yaml(&spec)).map_err(Failure::Output)?;
    Ok(Exit::Done)
}

/// Adds what the preset says besides its queries.
fn without_preset(mut spec: CheckSpec, check: &Check) -> CheckSpec {
    let Some(query) = spec.preset.take().and(check.query()) else { return spec };
    spec.follows_load = query.follows_load;
    match query.rule {
        Rule::Max(limit) => spec.max = Some(limit.get()),
        Rule::Min(limit) => spec.min = Some(limit.get()),
        Rule::Compare { worse, tolerance } => {
            spec.worse = (worse == analysis::Worse::Lower).then_some(Worse::Lower);
            match tolerance {
                Tolerance::Percent(percent) => spec.tolerance_percent = Some(percent.get()),
                Tolerance::Amount(amount) => spec.tolerance = Some(amount.get()),
            }
        }
    }
    spec
}
