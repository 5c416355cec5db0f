//! What a rollout's annotations for pace and order mean, in words.

use std::collections::BTreeMap;

use resources::update_rules::{MAX_UNAVAILABLE, PodSelector, UpdateRules};
use serde::Serialize;
use serde_json::Value;

use crate::facts::workload::WorkloadFacts;

/// The pace and the order of a rollout, where its budget and its kind do not tell them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RulesView {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pace: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// Which annotations cannot be read, and why. None of them applies then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invalid_annotation: Option<String>,
}

impl RulesView {
    pub fn of(rollout: &Value, workload: Option<&WorkloadFacts>) -> Self {
        let rules = match UpdateRules::read(rollout) {
            Ok(rules) => rules,
            Err(invalid) => {
                let each: Vec<String> = invalid.iter().map(ToString::to_string).collect();
                let words = format!("{}. Until then, only a rollback moves Pods", each.join(". "));
                return Self { invalid_annotation: Some(words), ..Self::default() };
            }
        };
        let set = workload.filter(|it| it.kind == objects::Kind::StatefulSet);
        Self {
            pace: set.and_then(|it| pace(&rules, &it.raw, it.replicas(), !it.budgets.is_empty())),
            order: order(&rules, workload.map_or(&[], |it| &it.labels)),
            invalid_annotation: None,
        }
    }
}

/// How many Pods of a StatefulSet go at once, and how to go faster than one. `None` if only its budget decides.
pub fn pace(rules: &UpdateRules, set: &Value, replicas: u32, has_budget: bool) -> Option<String> {
    if replicas < 2 {
        return None;
    }
    if set["spec"]["podManagementPolicy"] != "Parallel" {
        let words = "one Pod at a time, as always under OrderedReady; to go faster, the StatefulSet \
                     must be created with podManagementPolicy Parallel";
        return Some(words.to_owned());
    }
    let limit = engine::inputs::UpdateRules::from(rules).limit(replicas);
    let Some((written, pods)) = rules.max_unavailable.zip(limit) else {
        return (!has_budget).then(|| {
            format!(
                "one Pod at a time; to go faster, create a PodDisruptionBudget or give the rollout \
                 the annotation {MAX_UNAVAILABLE}"
            )
        });
    };
    let source = format!("{MAX_UNAVAILABLE}: {written}");
    Some(match (pods, has_budget) {
        (1, _) => format!("one Pod at a time ({source}); raise that to go faster"),
        (_, true) => format!("{pods} Pods at a time ({source}), or fewer if the budget says so"),
        (_, false) => format!("{pods} Pods at a time ({source})"),
    })
}

/// `None` if the annotations ask for no order. `labels` are those of each Pod, if they are known.
pub fn order(rules: &UpdateRules, labels: &[BTreeMap<String, String>]) -> Option<String> {
    let by = rules.update_by.as_ref().map(|label| format!("one {label} at a time"));
    let last = rules.update_last.as_ref().map(|selector| leaders(selector, labels));
    let parts: Vec<String> = by.into_iter().chain(last).collect();
    (!parts.is_empty()).then(|| parts.join("; "))
}

/// A selector that singles out no Pod is probably a mistake, so that is said.
fn leaders(selector: &PodSelector, labels: &[BTreeMap<String, String>]) -> String {
    let remark = match (labels.iter().filter(|it| selector.matches(it)).count(), labels.len()) {
        (_, 0 | 1) => String::new(),
        (0, all) => format!(" (none of the {all} Pods does now)"),
        (some, all) if some == all => format!(" (all {all} Pods do now, so they go one at a time)"),
        _ => String::new(),
    };
    format!("Pods that match {selector} last{remark}")
}
