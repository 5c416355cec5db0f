//! Writes the Events that `kubectl describe` shows.
//!
//! RBAC: `create` and `patch` on `events` of `events.k8s.io`.
//!
//! We don't use kube's recorder, which reads the wall clock and keeps only the first note of a
//! series. An Event is first prepared, which fixes its name; sending it is then idempotent.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use engine::world::Uid;
use http::Method;
use jiff::{SignedDuration, Timestamp};
use objects::key::Key;
use objects::subject::{Subject, WorkloadKey};
use resources::StoredNotice;
use serde_json::{Value, json};

use crate::act::ApiClient;
use crate::error::Error;
use crate::lease::stamp;
use crate::wire::{self, ApiRequest, Content};

/// A repeat within this time joins the same series, as in Kubernetes' own recorders.
const SERIES: SignedDuration = SignedDuration::from_mins(6);
/// The API server's limit for a note, in bytes.
const NOTE: usize = 1024;
/// How much of an object's name fits into the 253 characters of its Event's name.
const NAME_PREFIX: usize = 236;
/// The timeout for writing an Event.
const TIME_OUT: Duration = Duration::from_secs(5);

/// The content of an Event.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Event {
    /// Whether the type is Warning rather than Normal.
    pub warning: bool,
    /// CamelCase, at most 128 bytes: why it happened.
    pub reason: String,
    /// CamelCase, at most 128 bytes: what was done or tried.
    pub action: String,
    /// A sentence, truncated to 1,024 bytes.
    pub note: String,
}

impl Event {
    /// Whether `notice` reports the same thing, recently enough to be of the same series.
    pub fn repeats(&self, notice: &StoredNotice, now: Timestamp) -> bool {
        (self.reason.as_str(), cut(&self.note)) == (&notice.reason, &notice.note)
            && now.duration_since(notice.time) < SERIES
    }
}

/// The object that an Event is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Regarding {
    api_version: &'static str,
    kind: &'static str,
    key: Key,
}

impl From<&Subject> for Regarding {
    fn from(subject: &Subject) -> Self {
        let (api_version, kind) = (subject.front.api_version(), subject.front.kind());
        Self { api_version, kind, key: subject.key.clone() }
    }
}

impl From<&WorkloadKey> for Regarding {
    fn from(workload: &WorkloadKey) -> Self {
        let (api_version, kind) = (workload.kind.api_version(), workload.kind.name());
        Self { api_version, kind, key: workload.key.clone() }
    }
}

impl fmt::Display for Regarding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind, self.key)
    }
}

impl Regarding {
    /// Name of the object.
    pub fn name(&self) -> &str {
        &self.key.name
    }
}

/// The Event recorder. It remembers recent Events to group repeats into a series.
pub struct Events {
    api_client: ApiClient,
    /// The Pod that runs this process.
    instance: String,
    /// The latest notice of each series, by UID, reason and note.
    series: Mutex<BTreeMap<(Uid, String, String), StoredNotice>>,
}

impl Events {
    /// `instance` names this process, at most 128 bytes.
    pub fn new(api_client: ApiClient, instance: impl Into<String>) -> Self {
        Self { api_client, instance: instance.into(), series: Mutex::default() }
    }

    /// Names the Event for the object `name`: a new one, or the next of a recent series. Makes no request.
    pub fn prepare(&self, name: &str, uid: &Uid, event: Event) -> StoredNotice {
        let time = self.api_client.clock.now();
        let note = cut(&event.note).to_owned();
        let series = self.series.lock().unwrap_or_else(PoisonError::into_inner);
        let last = series.get(&(uid.clone(), event.reason.clone(), note.clone()));
        let (name, count) = match last.filter(|last| event.repeats(last, time)) {
            Some(last) => (last.event.clone(), last.count.saturating_add(1)),
            None => (event_name(name, uid, &event, time), 1),
        };
        let Event { warning, reason, action, .. } = event;
        StoredNotice { event: name, count, time, warning, reason, action, note }
    }

    /// Writes the Event, or finds that it is there already. Takes five seconds at most.
    ///
    /// # Errors
    /// The API server's error, or [`Error::Unknown`] if it does not answer.
    pub async fn send(
        &self,
        about: &Regarding,
        uid: &Uid,
        notice: &StoredNotice,
    ) -> Result<(), Error> {
        let written = tokio::time::timeout(TIME_OUT, self.write(about, uid, notice)).await;
        written.map_err(|elapsed| Error::Unknown {
            verb: "write",
            object: format!("event about {about}"),
            message: elapsed.to_string(),
            retry_after: None,
        })??;
        let now = self.api_client.clock.now();
        let mut series = self.series.lock().unwrap_or_else(PoisonError::into_inner);
        series.retain(|_, last| now.duration_since(last.time) < SERIES);
        series.insert((uid.clone(), notice.reason.clone(), notice.note.clone()), notice.clone());
        Ok(())
    }

    async fn write(
        &self,
        about: &Regarding,
        uid: &Uid,
        notice: &StoredNotice,
    ) -> Result<(), Error> {
        if notice.count > 1 {
            match self.count(about, notice).await {
                // The Event has expired, so create it again.
                Err(error) if error.is_gone() => {}
                other => return other,
            }
        }
        match self.create(about, uid, notice).await {
            // An earlier attempt, or the previous leader, created it.
            Err(error) if error.is_conflict() => Ok(()),
            other => other,
        }
    }

    async fn create(
        &self,
        about: &Regarding,
        uid: &Uid,
        notice: &StoredNotice,
    ) -> Result<(), Error> {
        let body = json!({
            "apiVersion": "events.k8s.io/v1",
            "kind": "Event",
            "metadata": { "name": notice.event, "namespace": about.key.namespace },
            "eventTime": stamp(notice.time),
            "type": if notice.warning { "Warning" } else { "Normal" },
            "reason": notice.reason,
            "action": notice.action,
            "note": notice.note,
            "reportingController": "sluice.dev/operator",
            "reportingInstance": self.instance,
            "regarding": {
                "apiVersion": about.api_version,
                "kind": about.kind,
                "namespace": about.key.namespace,
                "name": about.key.name,
                "uid": uid.0,
            },
        });
        self.request("create", Method::POST, Content::Json, about, None, &body).await
    }

    async fn count(&self, about: &Regarding, notice: &StoredNotice) -> Result<(), Error> {
        let body = json!({
            "series": { "count": notice.count, "lastObservedTime": stamp(notice.time) },
        });
        let name = Some(notice.event.as_str());
        self.request("patch", Method::PATCH, Content::MergePatch, about, name, &body).await
    }

    async fn request(
        &self,
        verb: &'static str,
        method: Method,
        content: Content,
        about: &Regarding,
        name: Option<&str>,
        body: &Value,
    ) -> Result<(), Error> {
        let events = format!("/apis/events.k8s.io/v1/namespaces/{}/events", about.key.namespace);
        let path = name.map_or_else(|| events.clone(), |name| format!("{events}/{name}"));
        let object = format!("event about {about}");
        let ask = ApiRequest { verb, object: &object, method, path, content, body: Some(body) };
        wire::request_json(&self.api_client.client, &ask).await.map(drop)
    }
}

/// A deterministic name, so that a retry creates no duplicate and runs are reproducible.
fn event_name(rollout: &str, uid: &Uid, event: &Event, now: Timestamp) -> String {
    let hash = resources::canonical::fingerprint(&json!([
        uid.0,
        event.reason,
        event.action,
        event.note,
        now.as_microsecond(),
    ]));
    let head: String = rollout.chars().take(NAME_PREFIX).collect();
    format!("{head}.{hash}")
}

/// Whether `notice` names an Event the way [`Events::prepare`] does for this object. Users can write a
/// status, and the name becomes part of a request's path.
pub fn is_named_for(about: &Regarding, notice: &StoredNotice) -> bool {
    notice.event.rsplit_once('.').is_some_and(|(head, hash)| {
        head.chars().eq(about.name().chars().take(NAME_PREFIX))
            && hash.bytes().all(|byte| byte.is_ascii_hexdigit())
    })
}

fn cut(note: &str) -> &str {
    let mut end = note.len().min(NOTE);
    while !note.is_char_boundary(end) {
        end -= 1;
    }
    &note[..end]
}
