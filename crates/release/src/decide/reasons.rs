//! The wording of trouble: labels, remedies and commands.

use bedrock::ServiceKind;

use crate::live::{ObjectKind, kubectl};
use crate::model::{ClusterObject, Culprit, Moment, ReasonCode, StateReason};
use crate::record::{ReleaseRecord, TargetRecord};

pub(super) const NAMESPACE_REMEDY: &str =
    "Check that the namespace exists and that the server has its permissions there";

/// The workload that a reason is about.
pub(crate) struct ReasonScope {
    /// The service of the release, if the reason is about one.
    pub service: Option<String>,
    pub cluster: String,
    pub context: String,
    pub namespace: String,
    pub name: String,
    pub kind: ServiceKind,
    /// The version that a rollback would restore.
    pub back_to: Option<String>,
}

impl StateReason {
    pub(crate) fn new(
        code: ReasonCode,
        label: impl Into<String>,
        since: Moment,
        message: impl Into<String>,
    ) -> Self {
        Self {
            code,
            label: label.into(),
            since,
            object: None,
            message: message.into(),
            remedy: None,
            command: None,
        }
    }

    pub(crate) fn with_remedy(self, remedy: String) -> Self {
        Self { remedy: Some(remedy), ..self }
    }

    /// Keeps the start time of a reason that still applies.
    pub(crate) fn continuing(mut self, old: Option<&Self>) -> Self {
        if let Some(old) = old.filter(|old| (old.code, &old.label) == (self.code, &self.label)) {
            self.since = old.since;
        }
        self
    }
}

impl ReasonScope {
    pub(crate) fn of(release: &ReleaseRecord, target: &TargetRecord) -> Self {
        Self {
            service: Some(release.service.clone()),
            cluster: target.cluster.clone(),
            context: target.setup.context.clone(),
            namespace: target.setup.namespace.clone(),
            name: release.workload(),
            kind: release.details.kind,
            back_to: target.from_version.clone().filter(|_| !target.rolling_back),
        }
    }

    /// Whether a workload with this owner is another service's.
    pub(crate) fn is_rival(&self, owner: Option<&str>) -> bool {
        owner.is_some() && owner != self.service.as_deref()
    }

    /// Why the workload can't be seen. With a `fault`, that is the namespace's alone.
    pub(crate) fn silent(&self, since: Moment, fault: Option<&str>) -> StateReason {
        let Self { cluster, namespace, .. } = self;
        let (code, what) = match fault {
            Some(fault) => (
                ReasonCode::NamespaceUnavailable,
                format!("The server can't read the namespace {namespace} in {cluster}: {fault}"),
            ),
            None => {
                (ReasonCode::ClusterSilent, format!("{cluster} has not answered since {since}"))
            }
        };
        let message = format!("{what}. Its Pods run on.");
        StateReason { object: None, ..self.trouble(code, since, &message, &[]) }
    }

    /// A reason with the operator's, the API server's or our own words. `pods` are those at fault.
    pub(crate) fn trouble(
        &self,
        code: ReasonCode,
        since: Moment,
        words: &str,
        pods: &[&str],
    ) -> StateReason {
        let kind = match code.culprit() {
            Culprit::Budget => ObjectKind::PodDisruptionBudget,
            Culprit::NewPods | Culprit::Workload => ObjectKind::workload(self.kind),
            Culprit::Rollout => ObjectKind::rollout(self.kind),
        };
        let (label, remedy) = self.advice(code, pods.first().unwrap_or(&"a Pod"));
        let object = ClusterObject {
            cluster: Some(self.cluster.clone()),
            kind: kind.to_string(),
            namespace: self.namespace.clone(),
            name: self.name.clone(),
        };
        let message = format!("{}.", words.trim().trim_end_matches('.'));
        StateReason {
            code,
            label,
            since,
            object: Some(object),
            message,
            remedy: Some(remedy),
            command: Some(self.command(code, kind, pods)),
        }
    }

    /// The label and the remedy. Unlike the operator's remedies, these are for somebody who has
    /// `bedrock.yaml` and the verbs of a release.
    fn advice(&self, code: ReasonCode, pod: &str) -> (String, String) {
        use ReasonCode::*;
        let back = self.back_to.as_deref();
        let leave =
            back.map_or("Launch a fixed version".to_owned(), |to| format!("Roll back to {to}"));
        let retry = match self.kind {
            ServiceKind::StatefulSet => " and retry",
            // It goes on by itself.
            ServiceKind::Deployment => "",
        };
        let pair = |label: &str, remedy: &str| (label.to_owned(), remedy.to_owned());
        match code {
            LeakFound | HoldLost => {
                pair("Pods updated too early", &or_roll_back("Retry to accept that", back))
            }
            BudgetExhausted => {
                pair("blocked by a budget", "Fix the Pods it names, or wait for what uses it up.")
            }
            UnhealthyPodsHoldBudget => pair(
                "blocked by a budget",
                "Fix them, or set the budget's unhealthyPodEvictionPolicy to AlwaysAllow.",
            ),
            BudgetNeverAllows => pair(
                "budget allows nothing",
                "Allow at least 1 in disruption_policy and launch again.",
            ),
            AmbiguousBudget => pair("two budgets", "Delete one, or narrow its selector."),
            BudgetNotReady | ApiServerBusy => {
                pair("waits for the API server", "It goes on by itself.")
            }
            LowerPodNotReady => (format!("{pod} isn't ready"), format!("Fix {pod}.")),
            NodeUnavailable => pair(
                "waits for Nodes",
                "It goes on by itself once they are back; the version is not at fault.",
            ),
            GroupMemberDown => {
                pair("waits for its group", "It goes on by itself once that member is up.")
            }
            WriteRefused => {
                pair("write refused", "Grant the missing right, or change the policy that refuses.")
            }
            OwnedByAnother => pair("managed by another", "Delete one of the two."),
            CannotHold => pair("can't keep old Pods", "Promote to 100%, or fix them."),
            WorkloadPaused => pair("Deployment is paused", "Resume it."),
            DiscoveryUnreachable | ServiceVanished => pair(
                "not confirmed by Consul",
                "Bring Consul or the service back; it goes on by itself.",
            ),
            ServiceUnmatched => pair(
                "Pods aren't in Consul",
                "Register each Pod in the service, or correct consul_services and launch again.",
            ),
            NoOperator => pair("no operator", &format!("Start the operator in {}.", self.cluster)),
            ChangedSincePlan => pair(
                "changed since the plan",
                "Retry to overwrite the change, or cancel this cluster.",
            ),
            UnknownRelease => pair(
                "not in the database",
                "Cancel this cluster to keep what runs, or retry to overwrite it.",
            ),
            StableRevisionUnreadable => pair(
                "no way back",
                "Let the server get controllerrevisions and replicasets, or end that rollout first.",
            ),
            ClusterNotConfigured => pair(
                "no longer configured",
                "Configure the cluster again, or cancel it in this release.",
            ),
            NamespaceUnavailable => pair("namespace unavailable", &format!("{NAMESPACE_REMEDY}.")),
            ClusterSilent => pair("no answer", "Check the network and the server's credentials."),
            ImageUnavailable => {
                pair("image can't be pulled", &format!("{leave}, or push the image{retry}."))
            }
            PodsCrash => pair("new Pods crash", &format!("{leave}.")),
            PodsNotReady => pair("new Pods aren't ready", &format!("{leave}.")),
            PodsUnschedulable | PodsNotCreated => {
                pair("no room for new Pods", &or_roll_back("Add room or quota", back))
            }
            PodStuck => pair(
                &format!("{pod} won't terminate"),
                "Delete the Node if it is gone, or check the Pod's finalizers.",
            ),
            NoProgress => pair("no progress", &format!("{leave}, or fix the cause{retry}.")),
            WorkloadDeleted => pair("deleted", "Retry to create it again."),
            InvalidManifest => pair("refused as invalid", "Correct bedrock.yaml and launch again."),
            ServiceDown => pair("down", &or_roll_back("Launch a fixed version", back)),
            Degraded => pair("not all Pods are ready", "See which, and why."),
            Edited => pair("edited by hand", "Launch a version to replace that."),
            TwoVersions => pair("cancelled", &or_roll_back("Launch it again to finish", back)),
            CheckFailed => pair(
                "a check failed",
                &format!("{leave}, retry to watch it again, or promote and skip the checks."),
            ),
            CheckInconclusive => pair(
                "a check is inconclusive",
                "It goes on by itself once the check can tell. Or promote and skip the checks.",
            ),
            ChecksUnavailable => pair(
                "can't write the check",
                "It needs an operator and a RolloutCheck definition that know all its fields, the \
                 right to get, create and patch rolloutchecks, and a name that is free. Fix that, or \
                 change check in bedrock.yaml.",
            ),
            RevisionRejected => {
                pair("rejected earlier", &format!("{leave}, or retry to release it again."))
            }
            Checking | Moving | NotSeenYet | PhaseReached | Paused | WaitsForClusters
            | StoppedByFailure | NotPassed | Frozen | FreezeEnded | Succeeded | RolledBack
            | Superseded | Cancelled | Other => {
                pair("see details", &or_roll_back("Fix the cause", back))
            }
        }
    }

    fn command(&self, code: ReasonCode, kind: ObjectKind, pods: &[&str]) -> String {
        use ReasonCode::*;
        let object = format!("{}/{}", kind.plural(), self.name);
        let arguments = match (code, pods) {
            (ClusterSilent | PodStuck | NodeUnavailable, _) => vec!["get", "nodes"],
            (NamespaceUnavailable, _) => vec!["get", "rolebindings"],
            (AmbiguousBudget, _) => vec!["get", "pdb"],
            (WorkloadDeleted, _) => vec!["get", "events"],
            (WorkloadPaused, _) => vec!["rollout", "resume", &object],
            (ServiceDown | Degraded, []) => vec!["get", "pods"],
            (PodsCrash, [pod, ..]) => vec!["logs", "--previous", pod],
            (ChecksUnavailable, _) => vec!["get", resources::checks::PLURAL],
            (CheckFailed | CheckInconclusive | RevisionRejected, _)
            | (BudgetNeverAllows | WriteRefused | OwnedByAnother | InvalidManifest, _)
            | (_, []) => {
                vec!["describe", &object]
            }
            _ => ["describe", "pod"].into_iter().chain(pods.iter().copied().take(3)).collect(),
        };
        self.kubectl(&self.namespace, arguments)
    }

    pub(super) fn kubectl<'a>(
        &'a self,
        namespace: &'a str,
        arguments: impl IntoIterator<Item = &'a str>,
    ) -> String {
        kubectl(&self.context, namespace, arguments)
    }
}

/// Why nothing has been heard of a target.
pub(super) fn silence(
    release: &ReleaseRecord,
    target: &TargetRecord,
    since: Moment,
) -> StateReason {
    let scope = ReasonScope::of(release, target);
    if !target.observed.unconfigured {
        return scope.silent(since, target.observed.namespace_fault.as_deref());
    }
    let words = format!(
        "{} is no longer configured in the server, with the namespace {}. Its Pods run on",
        scope.cluster, scope.namespace
    );
    let reason = scope.trouble(ReasonCode::ClusterNotConfigured, since, &words, &[]);
    let remedy = reason.remedy.filter(|_| target.outcome.is_none());
    StateReason { object: None, command: None, remedy, ..reason }
}

/// Completes a remedy with the way back, if there is one.
pub(super) fn or_roll_back(remedy: &str, to: Option<&str>) -> String {
    to.map_or(format!("{remedy}."), |to| format!("{remedy}, or roll back to {to}."))
}
