//! What a run does: the style, provider and steps, and what happens to each release.

use simcluster::json::{Value, json};

use super::provider::Provider;
use crate::order::ROLLOUTS;
use crate::rollout;
use crate::rollout::kind::Kind;

pub(super) const FIRST_IMAGE: &str = "app:v1";
/// The readiness gate of a load balancer.
pub(super) const GATE: &str = "example.com/registered";

/// One run.
#[derive(Clone, Debug)]
pub struct Script {
    /// Where new Pods come from.
    pub style: Style,
    /// What routes the requests.
    pub provider: Provider,
    /// `gracePeriodSeconds`. Below the proxy's lag, the promises must break.
    pub grace: u32,
    /// The workload's kind.
    pub kind: &'static Kind,
    /// Its size.
    pub replicas: u32,
    /// Whether all its Pods wait for a load balancer.
    pub has_gates: bool,
    /// The plan.
    pub steps: Vec<Step>,
    /// What happens to each new version.
    pub releases: Vec<Vec<(Cue, Mishap)>>,
}

/// A release style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// Batches.
    Partition,
    /// A second Deployment.
    Canary,
    /// Surge Pods.
    BlueGreen,
}

/// A step.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    /// Its part of the Pods.
    pub percent: u32,
    /// Its requests.
    pub traffic: Traffic,
    /// The duration of its pause; `None` waits for an approval.
    pub seconds: Option<u64>,
}

/// Which requests a step gives its Pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Traffic {
    /// As many as any other Pod gets.
    Unrouted,
    /// This percentage.
    Share(u32),
    /// Those with a header.
    Header,
}

/// When a mishap comes.
#[derive(Clone, Copy, Debug)]
pub enum Cue {
    /// This many seconds after the one before.
    After(u64),
    /// In the pause of this step.
    Pause(u32),
    /// This many seconds after the last step.
    Ending(u64),
}

/// What happens in mid-release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mishap {
    /// Another one starts, and waits for the Lease.
    KillOperator,
    /// The user applies the Services and routes again.
    Apply,
    /// The user edits them in the cluster.
    Edit,
    /// Everything is lost, and comes back from a backup.
    Restore,
    /// The operator takes over from a version that has refused the Rollout with this reason and message.
    Upgrade(&'static str, &'static str),
    /// All Pods but the stable ones are deleted.
    LoseNewPods,
    /// All stable Pods are deleted.
    LoseOldPods,
    /// To this many replicas.
    Scale(u32),
    /// To the first step.
    JumpBack,
    /// An edit gives the current step this share, if its size allows one.
    GiveShare(u32),
    /// To the stable image.
    RollBack,
    /// Another image.
    ThirdVersion,
    /// Another image, of which only one Pod gets ready. It is rolled back after a minute.
    SickVersion,
    /// The route's status gets an entry that nobody updates.
    StaleStatus,
    /// Disables the Rollout, and enables it once it has let go.
    Disable,
    /// To test the promises: the operator writes nothing more, and gets no allowance for that.
    MuteOperator,
    /// To test the promises: the canary's ReplicaSet is given to the user's Deployment.
    ExposeCanary,
    /// To test the promises: the generated Service is deleted.
    LosePreview,
    /// To test the promises: this JSON is merged into the Rollout's status.
    Forge(&'static str),
}

impl Script {
    /// The workload and its Rollout, each with its collection.
    pub(super) fn objects(&self) -> [(String, Value); 2] {
        let start = rollout::script::Start {
            kind: self.kind,
            replicas: self.replicas,
            management: "Parallel",
            strategy: match self.kind.name {
                "CloneSet" => json!({"type": "ReCreate", "maxSurge": 1, "maxUnavailable": 0}),
                "Deployment" => json!({"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}),
                _ => json!({"type": "RollingUpdate"}),
            },
            budget: None,
            min_ready: 0,
            steps: Value::Null,
            back_in_batches: false,
            rollout_id: false,
            standby: false,
            min_ready_gate: false,
            applier: false,
            rolls_back: false,
        };
        let mut entries = self.provider.entries();
        entries.iter_mut().for_each(|it| it["gracePeriodSeconds"] = json!(self.grace));
        let steps = Vec::from_iter(self.steps.iter().map(|step| step.manifest()));
        let mut strategy = json!({"steps": steps, "trafficRoutings": entries});
        if self.provider == Provider::IstioSubsets {
            strategy["disableGenerateCanaryService"] = json!(true);
        }
        if self.style == Style::Canary {
            strategy["enableExtraWorkloadForCanary"] = json!(true);
        }
        let mut rollout = rollout::script::rollout(&start);
        rollout["spec"]["strategy"] = json!({(self.field()): strategy});
        let mut workload = rollout::script::workload(&start, FIRST_IMAGE);
        workload["spec"]["template"]["spec"] = self.pod_spec(FIRST_IMAGE);
        [(self.kind.path(), workload), (ROLLOUTS.into(), rollout)]
    }

    /// A sick image needs the gate, which is what keeps its Pods unready.
    pub(super) fn pod_spec(&self, image: &str) -> Value {
        let mut spec = json!({"containers": [{"name": "main", "image": image}]});
        if self.has_gates || image.ends_with("sick") {
            spec["readinessGates"] = json!([{"conditionType": GATE}]);
        }
        spec
    }

    /// The field of the status that has the step.
    pub(super) fn status_field(&self) -> &'static str {
        if self.style == Style::BlueGreen { "blueGreenStatus" } else { "canaryStatus" }
    }

    /// The field of `spec.strategy`.
    fn field(&self) -> &'static str {
        if self.style == Style::BlueGreen { "blueGreen" } else { "canary" }
    }
}

impl Step {
    fn manifest(self) -> Value {
        let mut step = json!({"replicas": format!("{}%", self.percent), "pause": {}});
        if let Some(seconds) = self.seconds {
            step["pause"]["duration"] = json!(seconds);
        }
        match self.traffic {
            Traffic::Unrouted => {}
            Traffic::Share(share) => step["traffic"] = json!(format!("{share}%")),
            Traffic::Header => {
                step["matches"] = json!([{"headers": [{"name": "x-canary", "value": "yes"}]}]);
            }
        }
        step
    }
}

impl Traffic {
    /// Its percent of the ordinary requests, if it is routed.
    pub(super) fn percent(self) -> Option<f64> {
        match self {
            Self::Unrouted => None,
            Self::Share(share) => Some(share.into()),
            Self::Header => Some(0.0),
        }
    }
}

impl Mishap {
    pub(super) fn moves_pods_or_steps(self) -> bool {
        !matches!(
            self,
            Self::KillOperator
                | Self::Apply
                | Self::Edit
                | Self::Upgrade(..)
                | Self::StaleStatus
                | Self::MuteOperator
                | Self::Forge(_)
        )
    }
}
