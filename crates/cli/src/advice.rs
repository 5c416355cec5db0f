//! Words a verb's error for the command line: what happened, and which flag or command helps.

use verbs::VerbError;
use verbs::error::{BadName, Denial, Missing, Outage};
use view::kind;

/// The error with its advice, if there is any.
pub(crate) fn with_advice(error: &VerbError) -> String {
    let advice = match error {
        VerbError::WebhookDown { source, abortable } => {
            let abort = abortable
                .as_ref()
                .map(|command| format!("\nTo roll back without the operator:\n  {command}"));
            return format!(
                "cannot change {}: the operator does not answer, so the change cannot be held. Start the \
                 operator; only `sluice abort` works without it. The API server says: {source}{}",
                source.object,
                abort.unwrap_or_default()
            );
        }
        VerbError::NotServed(rejection) => format!(
            "; install it with `{} crds | {}`",
            rejection.commands.program(),
            rejection.commands.on_cluster("kubectl apply -f -")
        ),
        VerbError::Forbidden(Denial::Permission(_)) => {
            "; ask the cluster's administrator for this permission".to_owned()
        }
        VerbError::Unreachable(Outage::NoResponse { .. } | Outage::NotJson { .. }) => {
            "; is it running, and do --kubeconfig and --context name the right one?".to_owned()
        }
        VerbError::BadName(BadName::Ambiguous { name, .. }) => {
            format!(": use statefulsetrollout/{name} or rollout/{name}")
        }
        VerbError::BadName(BadName::SeveralRollouts { rollouts, .. }) => {
            format!(": use {}", rollouts.join(" or "))
        }
        VerbError::NotFound(missing) => for_missing(missing),
        VerbError::Refused { .. }
        | VerbError::Conflict(_)
        | VerbError::Failed(_)
        | VerbError::BadName(BadName::Invalid { .. })
        | VerbError::Forbidden(Denial::Credentials(_))
        | VerbError::Unreachable(Outage::Unavailable(_)) => String::new(),
    };
    format!("{error}{advice}")
}

fn for_missing(missing: &Missing) -> String {
    match missing {
        Missing::Namespace(place) => format!(
            "; give another with -n, or see `{}`",
            place.commands.on_cluster("kubectl get namespaces")
        ),
        Missing::Rollout { place, .. } | Missing::AnyRollout { place, .. } => {
            format!(
                ". To list the rollouts:\n  {}",
                place.commands.sluice(&place.namespace, &["list"])
            )
        }
        Missing::Workload { name, namesake: Some(other), .. } => {
            format!(", but {} {name} does: use {}/{name}", other.word(), kind::word(*other))
        }
        Missing::StatefulSet { .. } => "; check the name and -n".to_owned(),
        Missing::RolloutOfWorkload { .. } => "; create a Rollout for it".to_owned(),
        Missing::Revision { choices, .. } => format!(". {choices}"),
        Missing::Object(_) | Missing::Workload { namesake: None, .. } => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use cluster::wire::SendError;
    use objects::Kind;
    use verbs::error::SearchScope;

    use super::*;
    use crate::testing::rejection;

    #[test]
    fn only_the_command_line_adds_advice() {
        let place =
            || Box::new(SearchScope { namespace: "shop".into(), commands: rejection().commands });
        let source = Box::new(SendError::TimedOut(Duration::from_secs(30)));
        let (namespace, name) = (|| "shop".to_owned(), || "web".to_owned());
        let namesake = Some(Kind::AdvancedStatefulSet);
        let cases: [(VerbError, &str); 10] = [
            (Outage::NoResponse { address: name(), source }.into(), "--kubeconfig and --context"),
            (
                VerbError::NotServed(rejection()),
                "`sluice crds | kubectl apply -f - --context=east`",
            ),
            (Denial::Permission(rejection()).into(), "administrator for this permission"),
            (VerbError::WebhookDown { source: rejection(), abortable: None }, "`sluice abort`"),
            (Missing::Namespace(place()).into(), "`kubectl get namespaces --context=east`"),
            (
                Missing::AnyRollout { place: place(), name: name() }.into(),
                "sluice list -n shop --context=east",
            ),
            (
                Missing::Workload {
                    kind: Kind::StatefulSet,
                    namespace: namespace(),
                    name: name(),
                    namesake,
                }
                .into(),
                "but Advanced StatefulSet web does: use statefulset.apps.kruise.io/web",
            ),
            (Missing::RolloutOfWorkload { workload: name() }.into(), "create a Rollout"),
            (
                BadName::Ambiguous { namespace: namespace(), name: name() }.into(),
                "use statefulsetrollout/web or rollout/web",
            ),
            (
                BadName::SeveralRollouts {
                    workload: name(),
                    rollouts: vec!["rollout/a".into(), "rollout/b".into()],
                }
                .into(),
                "has several rollouts: use rollout/a or rollout/b",
            ),
        ];
        for (error, advice) in cases {
            assert!(with_advice(&error).contains(advice), "{}", with_advice(&error));
            assert!(!error.to_string().contains(advice), "{error}");
        }
    }
}
