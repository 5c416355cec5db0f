//! What the index keeps of each object that a watch reports.

use bedrock::{IDENTITY_ANNOTATION, SERVICE_LABEL};
use objects::Kind;
use objects::source::Watched;
use release::figure::grouped;
use release::model::Moment;
use resources::rollout::Rollout;
use resources::slack::RELEASE_URL;
use resources::statefulset_rollout::StatefulsetRollout;
use serde::Deserialize;
use serde_json::{Value, json};
use view::workload::essentials;
use view::{Activity, Summary, kind};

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
    json: Option<Box<str>>,
}

/// The marks of a release server's write.
#[derive(Clone, PartialEq)]
pub(crate) struct Launch {
    /// With its stage. Older servers did not say.
    pub service: Option<(String, String)>,
    pub url: String,
}

/// As much of a [`Summary`] as a row shows.
#[derive(Clone, PartialEq)]
pub(crate) struct RowSummary {
    pub activity: Activity,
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
            Some("StatefulsetRollout") => {
                Content::Rollout(SeenRollout::of_statefulset_rollout(object).into())
            }
            Some("Rollout") => Content::Rollout(SeenRollout::of_rollout(object).into()),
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
    fn of_statefulset_rollout(object: &Value) -> Self {
        let listed =
            StatefulsetRollout::deserialize(object).map(|it| Summary::of_statefulset_rollout(&it));
        let workload = match &listed {
            Ok(it) => it.workload_name(),
            Err(_) => object["metadata"]["name"].as_str().unwrap_or_default(),
        };
        Self {
            kind: Some(Kind::StatefulSet),
            workload: workload.into(),
            launch: Launch::read(object),
            summary: RowSummary::or_unreadable(listed),
            json: None,
        }
    }

    fn of_rollout(object: &Value) -> Self {
        let mut metadata = object["metadata"].clone();
        if let Some(fields) = metadata.as_object_mut() {
            fields.remove("managedFields");
        }
        if let Some(annotations) = metadata.get_mut("annotations").and_then(Value::as_object_mut) {
            annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
        }
        let (spec, status) = (&object["spec"], &object["status"]);
        let json = json!({"metadata": metadata, "spec": spec, "status": status}).to_string();
        let reference = Deserialize::deserialize(&spec["workloadRef"]).unwrap_or_default();
        Self {
            kind: kind::of(&reference),
            workload: reference.name.into(),
            launch: Launch::read(object),
            summary: RowSummary::of_rollout(&json, None),
            json: Some(json.into()),
        }
    }

    /// The kind of workload that its summary depends on.
    pub(super) fn depends_on(&self) -> Option<Kind> {
        self.json.as_ref().and(self.kind)
    }

    /// The same rollout beside this workload.
    pub(super) fn with_workload(self, workload: Option<&str>) -> Self {
        let Some(json) = &self.json else { return self };
        Self { summary: RowSummary::of_rollout(json, workload), ..self }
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
    fn of_rollout(rollout: &str, workload: Option<&str>) -> Self {
        let workload: Option<Value> = workload.and_then(|it| serde_json::from_str(it).ok());
        let list = |it: Rollout| Summary::of_rollout(&it, workload.as_ref(), None);
        Self::or_unreadable(serde_json::from_str(rollout).map(list))
    }

    /// One odd object must not hide the others, nor itself.
    fn or_unreadable(listed: Result<Summary, serde_json::Error>) -> Self {
        match listed {
            Ok(listed) => Self::of(&listed),
            Err(error) => Self {
                activity: Activity::Stuck,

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

    pub(crate) fn of(it: &Summary) -> Self {
        let [updated, ready] =
            [it.updated_replicas, it.ready_replicas].map(|it| u32::try_from(it).unwrap_or(0));
        let activity = it.activity();
        let message = match activity {
            Activity::Unready if ready < it.replicas => {
                format!("{} of {} Pods are ready", grouped(ready), grouped(it.replicas))
            }
            Activity::Unready => "a Pod has not stayed ready since it restarted".into(),
            _ => it.remark(),
        };
        Self {
            activity,
            since: it.since().map(Moment::from),
            version: it.version.as_str().into(),
            progress: it.progress().into(),
            replicas: it.replicas,
            updated,
            ready,
            message: message.into(),
            reason: it
                .blocked
                .as_ref()
                .and_then(|it| it.reason.as_ref())
                .map(|it| it.name().into()),
        }
    }
}
