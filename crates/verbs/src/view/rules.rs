//! What a rollout's annotations for pace and order mean, in words.

use api::update_rules::{MAX_UNAVAILABLE, UpdateRules};
use serde::Serialize;
use serde_json::Value;

use crate::facts::workload::WorkloadFacts;

/// The pace and the order of a rollout, where its budget and its kind do not tell them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct RulesView {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pace: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
}

impl RulesView {
    /// Empty if an annotation is invalid: none of them applies then.
    pub(super) fn of(rollout: &Value, workload: Option<&WorkloadFacts>) -> Self {
        let Ok(rules) = UpdateRules::read(rollout) else { return Self::default() };
        let set = workload.filter(|it| it.kind == cluster::Kind::StatefulSet);
        Self {
            pace: set.and_then(|it| pace(&rules, &it.raw, it.replicas(), !it.budgets.is_empty())),
            order: order(&rules),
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
    let limit = engine::order::UpdateRules::from(rules).limit(replicas);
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

/// `None` if the annotations ask for no order.
pub fn order(rules: &UpdateRules) -> Option<String> {
    let by = rules.update_by.as_ref().map(|label| format!("one {label} at a time"));
    let last =
        rules.update_last.as_ref().map(|selector| format!("Pods that match {selector} last"));
    let parts: Vec<String> = by.into_iter().chain(last).collect();
    (!parts.is_empty()).then(|| parts.join("; "))
}
