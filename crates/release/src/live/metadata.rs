//! What objects of all kinds have.

use bedrock::{IDENTITY_ANNOTATION, ORDER_ANNOTATIONS, SERVICE_LABEL};
use resources::checks::CHECK_ANNOTATION;
use resources::rollout::names::{ORIGINAL_MIN_READY, ORIGINAL_PROGRESS_DEADLINE};
use resources::slack::RELEASE_URL;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{LiveSurge, TEMPLATE_ANNOTATION, items, text};
use crate::model::{Moment, ReasonCode};

/// Names the release whose cancellation last wrote to the object.
pub const CANCELLED_ANNOTATION: &str = "sluice.dev/cancelled-release";

/// `RELEASE/NUMBER` of the last pause or cancellation, where the number is the target's `wanted`.
pub const FENCE_ANNOTATION: &str = "sluice.dev/release-fence";

/// An object's name and spec, and the release that wrote it.
#[derive(Clone, Debug)]
pub struct LiveMetadata {
    pub name: Box<str>,
    pub generation: Option<i64>,
    /// The status describes this generation.
    pub is_current: bool,
    /// When it was created, or a condition last changed.
    pub changed: Option<Moment>,
    /// The id of the release that wrote it.
    pub release: Option<Box<str>>,
    /// The identity of the attempt that wrote its spec.
    pub identity: Option<Box<str>>,
    /// The hash of the Pod template that this attempt wrote.
    pub template: Option<Box<str>>,
    /// The id of the release whose cancellation last wrote to it.
    pub cancelled: Option<Box<str>>,
    /// The value of [`SERVICE_LABEL`].
    service: Option<Box<str>>,
    /// The [`FENCE_ANNOTATION`].
    pub fence: Option<Box<str>>,
    /// Only a Deployment has one.
    pub(crate) surge: Option<Box<LiveSurge>>,
    manifest: Box<str>,
    /// The values of [`ORDER_ANNOTATIONS`].
    order: [Option<Box<str>>; 2],
    /// The RolloutCheck that a rollout names.
    pub(crate) check: Option<Box<str>>,
}

impl LiveMetadata {
    pub fn read(object: &Value) -> Self {
        let (metadata, status) = (&object["metadata"], &object["status"]);
        let annotations = &metadata["annotations"];
        let generation = metadata["generation"].as_i64();
        let times = items(&status["conditions"]).map(|it| &it["lastTransitionTime"]);
        Self {
            // The API server stores nothing without a name.
            name: text(&metadata["name"]).unwrap_or_default(),
            generation,
            is_current: status["observedGeneration"]
                .as_i64()
                .is_some_and(|seen| Some(seen) >= generation),
            changed: times.chain([&metadata["creationTimestamp"]]).filter_map(time).max(),
            release: annotations[RELEASE_URL]
                .as_str()
                .and_then(|url| url.rsplit('/').next())
                .map(Box::from),
            identity: text(&annotations[IDENTITY_ANNOTATION]),
            template: text(&annotations[TEMPLATE_ANNOTATION]),
            cancelled: text(&annotations[CANCELLED_ANNOTATION]),
            service: text(&metadata["labels"][SERVICE_LABEL]),
            fence: text(&annotations[FENCE_ANNOTATION]),
            surge: LiveSurge::read(object).map(Box::new),
            manifest: own_manifest(object).to_string().as_str().into(),
            order: ORDER_ANNOTATIONS.map(|name| text(&annotations[name])),
            check: text(&annotations[CHECK_ANNOTATION]),
        }
    }

    /// The service and stage that launched it, by its label. A copy under another name has none.
    pub fn owner(&self) -> Option<(&str, &str)> {
        let service = self.service.as_deref()?;
        Some((service, self.name.strip_prefix(service)?.strip_prefix('-')?))
    }

    /// Whether a release of this service wrote it. Older servers set no label.
    pub(crate) fn is_launched_by(&self, service: &str) -> bool {
        self.owner().map_or(self.release.is_some(), |(owner, _)| owner == service)
    }

    /// Each annotation that orders a rollout's Pods, with its value if the object has it.
    pub(crate) fn order(&self) -> impl Iterator<Item = (&'static str, Option<&str>)> {
        ORDER_ANNOTATIONS.into_iter().zip(self.order.iter().map(Option::as_deref))
    }

    /// Whether it names the RolloutCheck that a launch would have written for it.
    pub fn names_own_check(&self) -> bool {
        self.check.as_ref() == Some(&self.name)
    }

    /// The object with only its spec.
    pub fn manifest(&self) -> Value {
        serde_json::from_str(&self.manifest).expect("it was written as JSON")
    }

    /// Whether the attempt of this identity wrote the spec.
    pub fn has_identity(&self, identity: &str) -> bool {
        self.identity.as_deref() == Some(identity)
    }
}

/// The MinReadySeconds strategy holds a Deployment with the largest values. They are no change to list
/// in a plan, and nothing to roll back to, so this has the saved ones in their place.
fn own_manifest(object: &Value) -> Value {
    let mut manifest = json!({"spec": object["spec"]});
    let is_raised = object["spec"]["minReadySeconds"] == i32::MAX - 1;
    if let Some(spec) = manifest["spec"].as_object_mut().filter(|_| is_raised) {
        for (field, annotation) in [
            ("minReadySeconds", ORIGINAL_MIN_READY),
            ("progressDeadlineSeconds", ORIGINAL_PROGRESS_DEADLINE),
        ] {
            let saved = object["metadata"]["annotations"][annotation].as_str();
            match saved.and_then(|it| it.parse::<u32>().ok()) {
                Some(0) | None => spec.remove(field),
                Some(seconds) => spec.insert(field.to_owned(), seconds.into()),
            };
        }
    }
    manifest
}

/// A condition that reports a problem.
#[derive(Clone, Debug)]
pub struct LiveCondition {
    pub code: ReasonCode,
    pub message: Box<str>,
    pub since: Option<Moment>,
}

pub(super) fn time(value: &Value) -> Option<Moment> {
    Moment::deserialize(value).ok()
}
