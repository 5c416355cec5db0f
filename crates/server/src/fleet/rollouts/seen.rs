//! What the index keeps of each object that a watch reports.

use bedrock::{IDENTITY_ANNOTATION, SERVICE_LABEL};
use cluster::Kind;
use cluster::watch::Watched;
use release::figure::grouped;
use release::model::Moment;
use resources::rollout::Rollout;
use resources::slack::RELEASE_URL;
use resources::statefulset_rollout::StatefulsetRollout;
use serde::Deserialize;
use serde_json::{Value, json};
use view::state::RolloutState;
use view::workload::essentials;
use view::{Activity, ListedRollout, Summary, kind};

/// An object, trimmed while it is decoded.
#[derive(Clone, Deserialize)]
#[serde(from = "Value")]
pub(crate) struct Seen {
    pub(super) namespace: String,
    pub(super) name: String,
    resource_version: String,
    pub(super) content: Content,
}

#[derive(Clone)]
pub(super) enum Content {
    Rollout(Box<SeenRollout>),
    /// Its [`essentials`] as JSON, which takes far less memory than a parsed value.
    Workload(Box<str>),
}

#[derive(Clone)]
pub(crate) struct SeenRollout {
    /// `None` if the kind is not supported.
    pub kind: Option<Kind>,
    /// The workload's name.
    pub workload: Box<str>,
    pub launch: Option<Box<Launch>>,
    pub summary: RowSummary,
    /// A Rollout as JSON, because its summary also changes with its workload.
    steps: Option<Box<str>>,
}

/// The marks of a release server's write.
#[derive(Clone, PartialEq)]
pub(crate) struct Launch {
    /// With its stage. Older servers did not say.
    pub service: Option<(String, String)>,
    pub url: String,
}

/// What `sluice list` says about a rollout.
#[derive(Clone, PartialEq)]
pub(crate) struct RowSummary {
    pub activity: Activity,
    /// Whether it is stuck while its operator is silent.
    pub needs_operator: bool,
    pub since: Option<Moment>,
    pub version: Box<str>,
    pub progress: Box<str>,
    pub replicas: u32,
    pub updated: u32,
    pub ready: u32,
    pub message: Box<str>,
    pub reason: Option<Box<str>>,
}

impl Seen {
    pub(in crate::fleet) fn read(object: &Value) -> Self {
        let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default().to_owned();
        // Custom resources name their kind also in a list.
        let content = match object["kind"].as_str() {
            Some("StatefulsetRollout") => Content::Rollout(SeenRollout::of_percent(object).into()),
            Some("Rollout") => Content::Rollout(SeenRollout::of_steps(object).into()),
            _ => Content::Workload(essentials(object).to_string().into()),
        };
        let (namespace, name) = (text("namespace"), text("name"));
        Self { namespace, name, resource_version: text("resourceVersion"), content }
    }
}

impl From<Value> for Seen {
    fn from(object: Value) -> Self {
        Self::read(&object)
    }
}

impl Watched for Seen {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}

impl SeenRollout {
    fn of_percent(object: &Value) -> Self {
        let listed =
            StatefulsetRollout::deserialize(object).map(|it| ListedRollout::of_percent(&it, None));
        let workload = match listed.as_ref().map(|it| &it.summary) {
            Ok(RolloutSummary::StatefulsetRollout(it)) => &it.workload_name,
            _ => object["metadata"]["name"].as_str().unwrap_or_default(),
        };
        Self {
            kind: Some(Kind::StatefulSet),
            workload: workload.into(),
            launch: Launch::read(object),
            summary: RowSummary::or_unreadable(listed),
            steps: None,
        }
    }

    fn of_steps(object: &Value) -> Self {
        let mut metadata = object["metadata"].clone();
        if let Some(fields) = metadata.as_object_mut() {
            fields.remove("managedFields");
        }
        if let Some(annotations) = metadata.get_mut("annotations").and_then(Value::as_object_mut) {
            annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
        }
        let (spec, status) = (&object["spec"], &object["status"]);
        let steps = json!({"metadata": metadata, "spec": spec, "status": status}).to_string();
        let reference = Deserialize::deserialize(&spec["workloadRef"]).unwrap_or_default();
        Self {
            kind: kind::of(&reference),
            workload: reference.name.into(),
            launch: Launch::read(object),
            summary: RowSummary::of_steps(&steps, None),
            steps: Some(steps.into()),
        }
    }

    /// The kind of workload that its summary depends on.
    pub(super) fn depends_on(&self) -> Option<Kind> {
        self.steps.as_ref().and(self.kind)
    }

    /// The same rollout beside this workload.
    pub(super) fn with_workload(self, workload: Option<&str>) -> Self {
        let Some(steps) = &self.steps else { return self };
        Self { summary: RowSummary::of_steps(steps, workload), ..self }
    }
}

impl Launch {
    /// Other tools also set the URL, for Slack. So it alone makes no launch.
    fn read(object: &Value) -> Option<Box<Self>> {
        let metadata = &object["metadata"];
        metadata["annotations"].get(IDENTITY_ANNOTATION)?;
        let url = metadata["annotations"][RELEASE_URL].as_str()?.to_owned();
        let Some(service) = metadata["labels"][SERVICE_LABEL].as_str() else {
            return Some(Self { service: None, url }.into());
        };
        // A copy under another name is nobody's release.
        let stage = metadata["name"].as_str()?.strip_prefix(service)?.strip_prefix('-')?;
        Some(Self { service: Some((service.to_owned(), stage.to_owned())), url }.into())
    }
}

impl RowSummary {
    fn of_steps(rollout: &str, workload: Option<&str>) -> Self {
        let workload: Option<Value> = workload.and_then(|it| serde_json::from_str(it).ok());
        let list = |it: Rollout| ListedRollout::of_steps(&it, workload.as_ref(), None, None);
        Self::or_unreadable(serde_json::from_str(rollout).map(list))
    }

    /// One odd object must not hide the others, nor itself.
    fn or_unreadable(listed: Result<ListedRollout, serde_json::Error>) -> Self {
        match listed {
            Ok(listed) => Self::of(&listed),
            Err(error) => Self {
                activity: Activity::Stuck,
                needs_operator: false,
                since: None,
                version: Box::default(),
                progress: Box::default(),
                replicas: 0,
                updated: 0,
                ready: 0,
                message: format!("this version of Sluice cannot read it: {error}").into(),
                reason: None,
            },
        }
    }

    pub(crate) fn of(listed: &ListedRollout) -> Self {
        let (counts, blocked, message) = match &listed.summary {
            RolloutSummary::StatefulsetRollout(it) => {
                let counts = [it.replicas, it.updated_replicas, it.ready_replicas];
                (counts, it.blocked.as_ref(), it.reason.clone())
            }
            RolloutSummary::Rollout(it) => {
                let counts = [it.replicas.into(), it.updated_replicas, it.ready_replicas];
                let message = match it.state {
                    RolloutState::Healthy => String::new(),
                    _ => format!("waits for {}", it.waits_for),
                };
                (counts, it.blocked.as_ref(), message)
            }
            RolloutSummary::BatchRelease(it) => ([0; 3], None, it.message.clone()),
        };
        let [replicas, updated, ready] = counts.map(|it| u32::try_from(it).unwrap_or(0));
        let message = match (listed.activity, blocked) {
            (RolloutActivity::Unready, _) if ready < replicas => {
                format!("{} of {} Pods are ready", grouped(ready), grouped(replicas))
            }
            (RolloutActivity::Unready, _) => "a Pod has not stayed ready since it restarted".into(),
            (_, Some(blocked)) => blocked.message.clone(),
            (_, None) => message,
        };
        Self {
            activity: match listed.activity {
                RolloutActivity::Stuck => Activity::Stuck,
                RolloutActivity::Unready => Activity::Unready,
                RolloutActivity::Approval => Activity::Approval,
                RolloutActivity::Paused => Activity::Paused,
                RolloutActivity::Moving => Activity::Moving,
                RolloutActivity::Idle => Activity::Idle,
            },
            needs_operator: listed.activity.needs_operator(),
            since: listed.since.map(Moment::from),
            version: listed.summary.version().into(),
            progress: listed.summary.progress().into(),
            replicas,
            updated,
            ready,
            message: message.into(),
            reason: blocked.and_then(|it| it.reason.as_ref()).map(|it| it.name().into()),
        }
    }
}
