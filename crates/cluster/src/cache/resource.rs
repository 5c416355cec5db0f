//! Cached objects of our own resources. They are typed, except for an embedded workload.

use std::fmt::Debug;
use std::sync::Arc;

use engine::front::statefulset_rollout::repeat::Synced;
use objects::cached::meta::Meta;
use objects::json::LAST_APPLIED;
use objects::key::Key;
use objects::kind::Kind;
use objects::ownership::{last_syncer, synced};
use objects::source::{Source, Watched};
use objects::subject::{Front, Subject, WorkloadKey};
use resources::rollout::{BatchRelease, BatchReleaseStatus, Rollout, RolloutStatus};
use resources::statefulset_rollout::{StatefulsetRollout, StatefulsetRolloutStatus};
use resources::update_rules::UpdateRules;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use tracing::warn;

use crate::cache::placement::ReadRules;
use crate::cache::written::{PendingStatuses, Statuses};

/// A resource of one of the fronts.
pub trait Served: DeserializeOwned + Clone + Debug + Send + Sync + 'static {
    /// Its front.
    const FRONT: Front;
    /// The API endpoint to list and watch.
    const SOURCE: Source;
    /// The type of its `status`.
    type Status: Clone + Debug + Send + Sync;

    /// The workload that it refers to, if that kind is supported.
    fn workload(&self, meta: &Meta) -> Option<WorkloadKey>;

    /// Replaces the status.
    fn set_status(&mut self, status: Self::Status);

    /// The statuses of this front that we wrote ourselves.
    fn written(all: &mut PendingStatuses) -> &mut Statuses<Self::Status>;
}

/// An object of a served resource.
#[derive(Clone, Debug)]
pub struct Resource<T> {
    /// Metadata.
    pub meta: Meta,
    /// The object, or the parse error if the installed CRD allows values that this version does not
    /// know.
    pub object: Result<Arc<T>, String>,
    /// The workload that it names.
    pub workload: Option<WorkloadKey>,
    /// The update rules among its annotations.
    pub(crate) rules: ReadRules,
    /// What `managedFields` says of the writers of a StatefulsetRollout.
    pub(crate) synced: Synced,
    /// Whether Argo CD or Flux has written `spec.changeID`.
    pub(crate) change_id_synced: bool,
}

impl<T: Served> Watched for Resource<T> {
    fn resource_version(&self) -> &str {
        &self.meta.resource_version
    }
}

impl<T> PartialEq for Resource<T> {
    fn eq(&self, other: &Self) -> bool {
        self.meta.uid == other.meta.uid && self.meta.resource_version == other.meta.resource_version
    }
}

impl<'de, T: Served> Deserialize<'de> for Resource<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut object = Value::deserialize(deserializer)?;
        let meta = Meta::deserialize(&object["metadata"]).map_err(serde::de::Error::custom)?;
        let change_id_synced = last_syncer(&object, "/spec/changeID").is_some();
        let synced = match T::FRONT {
            Front::StatefulsetRollout => synced(&object),
            Front::Rollout | Front::BatchRelease | Front::TrafficRouting => Synced::default(),
        };
        if let Some(metadata) = object["metadata"].as_object_mut() {
            metadata.remove("managedFields");
            if let Some(annotations) =
                metadata.get_mut("annotations").and_then(Value::as_object_mut)
            {
                annotations.remove(LAST_APPLIED);
            }
        }
        let subject = Subject::new(T::FRONT, meta.key());
        let read = T::deserialize(&object).or_else(|error| {
            // A status from another operator version must not block the rollout; the engine
            // rebuilds it.
            let (kind, Key { namespace, name }) = (subject.front.kind(), &subject.key);
warn!(kind, namespace, name, %error, "cannot read the whole object; leaving out its status");
            if let Some(object) = object.as_object_mut() {
                object.remove("status");
            }
            T::deserialize(&object).map_err(|error| error.to_string())
        });
        let workload = read.as_ref().ok().and_then(|read| read.workload(&meta));
        let rules = UpdateRules::readable(&meta.annotations);
        Ok(Self { meta, object: read.map(Arc::new), workload, rules, synced, change_id_synced })
    }
}

impl<T: Served> Resource<T> {
    /// Its key in the work queue.
    pub fn subject(&self) -> Subject {
        Subject::new(T::FRONT, self.meta.key())
    }

    /// Whether the desired state differs: the UID, generation, deletion or update rules and, for
    /// Rollouts and BatchReleases, any annotation.
    pub fn desired_state_differs(&self, other: &Self) -> bool {
        let wishes = T::FRONT != Front::StatefulsetRollout
            && self.meta.annotations != other.meta.annotations;
        self.meta.uid != other.meta.uid
            || self.meta.generation != other.meta.generation
            || self.meta.deletion_timestamp != other.meta.deletion_timestamp
            || self.rules != other.rules
            || wishes
    }
}

impl Resource<StatefulsetRollout> {
    /// The labels of the Pod template that it asks for, null where there are none.
    pub fn template_labels(&self) -> &Value {
        let template = self.object.as_ref().ok().and_then(|all| all.spec.statefulset.template());
        template.map_or(&Value::Null, |template| &template["metadata"]["labels"])
    }
}

impl Served for StatefulsetRollout {
    const FRONT: Front = Front::StatefulsetRollout;
    const SOURCE: Source =
        Source::of("statefulsetrollouts", &["/apis/bedrock.operator.slack.com/v1"]);
    type Status = StatefulsetRolloutStatus;

    fn workload(&self, meta: &Meta) -> Option<WorkloadKey> {
        let name = self.spec.statefulset.name().unwrap_or(&meta.name);
        Some(WorkloadKey::new(Kind::StatefulSet, Key::new(meta.namespace.as_str(), name)))
    }

    fn set_status(&mut self, status: Self::Status) {
        self.status = Some(status);
    }

    fn written(all: &mut PendingStatuses) -> &mut Statuses<Self::Status> {
        &mut all.statefulset_rollouts
    }
}

impl Served for Rollout {
    const FRONT: Front = Front::Rollout;
    const SOURCE: Source = Source::of("rollouts", &["/apis/rollouts.kruise.io/v1beta1"])
        .optional("rollouts.rollouts.kruise.io");
    type Status = RolloutStatus;

    fn workload(&self, meta: &Meta) -> Option<WorkloadKey> {
        named(meta, &self.spec.workload_ref)
    }

    fn set_status(&mut self, status: Self::Status) {
        self.status = Some(status);
    }

    fn written(all: &mut PendingStatuses) -> &mut Statuses<Self::Status> {
        &mut all.rollouts
    }
}

impl Served for BatchRelease {
    const FRONT: Front = Front::BatchRelease;
    const SOURCE: Source = Source::of("batchreleases", &["/apis/rollouts.kruise.io/v1beta1"])
        .optional("batchreleases.rollouts.kruise.io");
    type Status = BatchReleaseStatus;

    fn workload(&self, meta: &Meta) -> Option<WorkloadKey> {
        named(meta, self.spec.workload_ref.as_ref()?)
    }

    fn set_status(&mut self, status: Self::Status) {
        self.status = Some(status);
    }

    fn written(all: &mut PendingStatuses) -> &mut Statuses<Self::Status> {
        &mut all.releases
    }
}

fn named(meta: &Meta, named: &resources::rollout::WorkloadRef) -> Option<WorkloadKey> {
    let kind = Kind::of(named.group(), &named.kind)?;
    Some(WorkloadKey::new(kind, Key::new(meta.namespace.as_str(), named.name.as_str())))
}
