//! Recovers the [`Details`] of a status that has none: an operator before 0.10.0 wrote it, or an older CRD
//! has pruned them.
//!
//! The phrases are those of 0.9.0, and stay when a message is reworded.

use engine::explain::{BatchDetails, Details, HeldBy, PodFault, StrandedDetails};

use crate::update_rules::{MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST};

const HELD_BY: [(&str, HeldBy); 4] = [
    ("the Nodes, or let the PodDisruptionBudget", HeldBy::Budget),
    ("the Nodes, or raise the rollout's annotation", HeldBy::Annotation),
    ("the Nodes, or raise maxUnavailable", HeldBy::Workload),
    ("ValidatingAdmissionPolicy", HeldBy::AdmissionPolicy),
];

/// `message` says what the rollout waits for, and `nodes` which Pods are down because of Nodes.
pub(super) fn details(message: &str, nodes: Option<&str>) -> Details {
    let named =
        [MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST].into_iter().filter(|it| message.contains(it));
    let pod =
        message.rsplit_once(" is not ready").and_then(|(before, _)| before.rsplit_once("Pod "));
    Details {
        pod: pod.map(|(_, name)| name.to_owned()),
        fault: fault(message),
        annotations: named.map(str::to_owned).collect(),
        held_by: HELD_BY.iter().find(|it| message.contains(it.0)).map(|it| it.1),
        member: member(message),
        stranded: nodes.and_then(stranded),
        batch: None,
    }
}

/// Reads `canaryStatus.message`.
pub(super) fn batch(message: &str) -> Option<BatchDetails> {
    let (state, rest) =
        message.strip_prefix("BatchRelease is at state ")?.split_once(", rollout-id ")?;
    let (_, rest) = rest.split_once(", step ")?;
    let (step, rest) = rest.split_once(", ").unwrap_or((rest, ""));
    let numbered =
        rest.strip_prefix(&format!("batch {step} of ")).and_then(|it| it.split_once(": "));
    let message = super::non_empty(numbered.map_or(rest, |it| it.1));
    Some(BatchDetails { step: step.parse().ok()?, ready: state == "Ready", message })
}

fn fault(message: &str) -> Option<PodFault> {
    let says = |words, fault| message.contains(words).then_some(fault);
    let mut reasons = message.split("is not ready: ").skip(1).map(first_word);
    reasons
        .find_map(PodFault::of_reason)
        .or_else(|| says("ended with exit code", PodFault::Crashing))
        .or_else(|| says("cannot be created", PodFault::NotCreated))
}

fn member(message: &str) -> Option<String> {
    let (_, rest) =
        message.split_once("until all Pods of ").or(message.split_once("it is the turn of "))?;
    Some(first_word(rest).to_owned())
}

fn stranded(message: &str) -> Option<StrandedDetails> {
    let (before, list) = message.split_once(" down because of Nodes: ")?;
    let count = before.rsplit(' ').find_map(|word| word.parse().ok())?;
    let names = list.split("), ").filter_map(|it| Some(it.split_once(" (")?.0));
    let pods = names.filter(|it| !it.contains(' ')).map(str::to_owned).collect();
    Some(StrandedDetails { count, pods })
}

fn first_word(text: &str) -> &str {
    text.split([' ', ':', ',', ';']).next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_state_of_a_batch() {
        for (state, rest, expected) in [
            ("", "", None),
            ("Ready", "", None),
            ("Verifying", ", 3 updated, step 9, none ready", Some("3 updated, step 9, none ready")),
            ("Verifying", ", batch 2 of 3: no Pod", Some("no Pod")),
        ] {
            let said = format!("BatchRelease is at state {state}, rollout-id a, step 2{rest}");
            let (ready, message) = (state == "Ready", expected.map(str::to_owned));
            assert_eq!(batch(&said), Some(BatchDetails { step: 2, ready, message }));
        }
        assert_eq!(batch("BatchRelease is at state Ready"), None);
    }

    #[test]
    fn reads_the_pod_and_its_fault() {
        for (rest, expected) in [
            (": CrashLoopBackOff: restarted 2 times", Some(PodFault::Crashing)),
            (" after container app ended with exit code 1", Some(PodFault::Crashing)),
            (": CreateContainerConfigError (node a)", Some(PodFault::Misconfigured)),
            (": Unhealthy: Error 500", None),
            (" (node a)", None),
        ] {
            let read = details(&format!("waiting for 1 Pod; Pod web-1 is not ready{rest}"), None);
            assert_eq!((read.pod.as_deref(), read.fault), (Some("web-1"), expected), "{rest}");
        }
    }

    #[test]
    fn reads_stranded_pods() {
        let said = "4 Pods are down because of Nodes: a-1 (Unschedulable: 1 node(s), 2 more), \
                    a-2 (Node n is unreachable) and 2 more";
        assert_eq!(
            stranded(said),
            Some(StrandedDetails { count: 4, pods: vec!["a-1".into(), "a-2".into()] })
        );
    }
}
