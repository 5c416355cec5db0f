//! `--feature-gates`, in the syntax of Kubernetes: `Name=true,Other=false`.

use controller::Gates;
use process::flags::go;
use std::collections::BTreeMap;

/// Former OpenKruise Rollouts gates that have no effect here, each with the reason.
const WITHOUT_EFFECT: [(&str, &str); 1] =
    [("AppendPodSelector", "it only affects the Services of canary releases")];

/// Sets every gate that is not set by name, since all of them are alpha.
const ALL_ALPHA: &str = "AllAlpha";
/// Accepted, although there are no beta gates.
const ALL_BETA: &str = "AllBeta";

/// Selects a gate's field.
type GateField = fn(&mut Gates) -> &mut bool;

/// The gates by name.
const NAMES: [(&str, GateField); 4] = [
    ("AdvancedDeployment", |gates| &mut gates.advanced_deployment),
    ("KeepWorkloadPausedOnRolloutDeletion", |gates| {
        &mut gates.keep_workload_paused_on_rollout_deletion
    }),
    ("MinReadySecondsStrategy", |gates| &mut gates.min_ready_seconds_strategy),
    ("RolloutHistory", |gates| &mut gates.rollout_history),
];

/// One `Name=value` item; `None` for an empty item.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Item(Option<(String, bool)>);

/// Parses one item of the list.
///
/// # Errors
/// Names the problem and the known gates; clap adds the flag and the value.
pub fn item(text: &str) -> Result<Item, String> {
    let text = text.trim();
    if text.is_empty() {
        return Ok(Item(None));
    }
    let (name, value) = text.split_once('=').ok_or_else(|| {
        format!("a value is missing, as in {text}=true; known gates: {}", known())
    })?;
    let (name, value) = (name.trim(), value.trim());
    if !accepted().any(|known| known == name) {
        return Err(format!("{name} is not known; known gates: {}", known()));
    }
    let value = go::boolean(value).map_err(|wanted| format!("{name} is {wanted}"))?;
    Ok(Item(Some((name.to_owned(), value))))
}

fn known() -> String {
    NAMES.map(|(name, _)| name).join(", ")
}

/// Every name that the flag accepts.
pub(crate) fn accepted() -> impl Iterator<Item = &'static str> {
    let gates = NAMES.map(|(name, _)| name).into_iter();
    gates.chain(WITHOUT_EFFECT.map(|(name, _)| name)).chain([ALL_ALPHA, ALL_BETA])
}

/// Combines the items into gates and warnings. The last item for a name wins.
pub fn gates(items: &[Item]) -> (Gates, Vec<String>) {
    let set: BTreeMap<&str, bool> = items
        .iter()
        .filter_map(|Item(item)| item.as_ref().map(|(name, value)| (name.as_str(), *value)))
        .collect();
    let mut gates = Gates::default();
    for (name, gate) in NAMES {
        if let Some(value) = set.get(name).or(set.get(ALL_ALPHA)) {
            *gate(&mut gates) = *value;
        }
    }
    let remarks = WITHOUT_EFFECT.iter().filter(|(name, _)| set.contains_key(name));
    let remarks = remarks.map(|(name, why)| format!("gate {name} has no effect: {why}"));
    (gates, remarks.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<(Gates, Vec<String>), String> {
        let items: Result<Vec<Item>, String> = text.split(',').map(item).collect();
        Ok(gates(&items?))
    }

    #[test]
    fn gates_are_set_by_name_and_the_last_one_counts() {
        fn check(text: &str, expect: Gates) {
            assert_eq!(read(text).unwrap().0, expect, "{text}");
        }
        let all = Gates {
            advanced_deployment: true,
            min_ready_seconds_strategy: true,
            keep_workload_paused_on_rollout_deletion: true,
            rollout_history: true,
        };
        check("", Gates::default());
        check("AdvancedDeployment=true", Gates::default());
        check("AllBeta=true", Gates::default());
        check(
            "AdvancedDeployment=true,RolloutHistory=true",
            Gates { rollout_history: true, ..Gates::default() },
        );
        check(
            " AdvancedDeployment = F , ",
            Gates { advanced_deployment: false, ..Gates::default() },
        );
        check("RolloutHistory=true,RolloutHistory=false", Gates::default());
        check("AllAlpha=1", all);
        check(
            "MinReadySecondsStrategy=false,AllAlpha=true",
            Gates { min_ready_seconds_strategy: false, ..all },
        );
    }

    #[test]
    fn an_unknown_gate_is_refused_and_the_known_ones_are_listed() {
        fn check(text: &str, set_state: &str) {
            let error = read(text).unwrap_err();
            assert!(error.contains(set_state), "{text}: {error}");
        }
        check("Advanced=true", "Advanced is not known; known gates: AdvancedDeployment, ");
        check("AdvancedDeployment", "a value is missing, as in AdvancedDeployment=true");
        check("AdvancedDeployment=yes", "AdvancedDeployment is true or false");
        check("=true", "known gates:");
    }

    #[test]
    fn an_ignored_gate_is_accepted_with_a_remark() {
        let (gates, remarks) = read("AppendPodSelector=true").unwrap();
        assert_eq!(gates, Gates::default());
        assert_eq!(remarks.len(), 1);
        assert!(remarks[0].contains("AppendPodSelector has no effect"), "{remarks:?}");
        let (_, remarks) = read("MinReadySecondsStrategy=true").unwrap();
        assert!(remarks.is_empty(), "{remarks:?}");
    }
}
