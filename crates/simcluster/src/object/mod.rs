//! Objects as JSON, the keys they are stored under, and the few fields that everything reads.

pub mod pod;
pub mod pod_facts;

use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use jiff::Timestamp;

use crate::json::{Json, Text, Value};
use crate::object::pod_facts::PodFacts;

/// A stored object: shared between the store, the watch log and every reader, never copied.
#[derive(Clone, Default)]
pub struct Object(Arc<Stored>);

#[derive(Default)]
struct Stored {
    value: Value,
    labels: Value,
    facts: OnceLock<PodFacts>,
}

impl Object {
    /// From now on it does not change.
    pub fn new(value: Value) -> Self {
        Self(Arc::new(Stored { labels: labels(&value).clone(), value, facts: OnceLock::new() }))
    }

    /// Whether both are one in memory.
    pub fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// `metadata.labels`, without a search.
    pub fn labels(&self) -> &Value {
        &self.0.labels
    }

    /// What controllers ask of a Pod at every look. It is read only once.
    pub fn facts(&self) -> &PodFacts {
        self.0.facts.get_or_init(|| PodFacts::of(self))
    }
}

impl Deref for Object {
    type Target = Value;

    fn deref(&self) -> &Value {
        &self.0.value
    }
}

impl AsRef<Value> for Object {
    fn as_ref(&self) -> &Value {
        self
    }
}

impl PartialEq for Object {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Json for Object {
    fn json(&self) -> Value {
        Value::clone(self)
    }
}

impl fmt::Debug for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

/// The collection that an object lives in, whichever version it is read through.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Collection {
    /// API group, empty for the core group.
    pub group: Text,
    /// Plural resource name, as in a URL.
    pub plural: Text,
}

impl Collection {
    /// A collection whose names are known at compile time.
    pub const fn known(group: &'static str, plural: &'static str) -> Self {
        Self { group: Text::known(group), plural: Text::known(plural) }
    }
}

/// Pods.
pub const PODS: Collection = Collection::known("", "pods");
/// Nodes.
pub const NODES: Collection = Collection::known("", "nodes");
/// Namespaces.
pub const NAMESPACES: Collection = Collection::known("", "namespaces");
/// StatefulSets.
pub const STATEFULSETS: Collection = Collection::known("apps", "statefulsets");
/// Deployments.
pub const DEPLOYMENTS: Collection = Collection::known("apps", "deployments");
/// ReplicaSets.
pub const REPLICASETS: Collection = Collection::known("apps", "replicasets");
/// DaemonSets.
pub const DAEMONSETS: Collection = Collection::known("apps", "daemonsets");
/// ControllerRevisions.
pub const CONTROLLER_REVISIONS: Collection = Collection::known("apps", "controllerrevisions");
/// PodDisruptionBudgets.
pub const BUDGETS: Collection = Collection::known("policy", "poddisruptionbudgets");
/// PersistentVolumeClaims.
pub const CLAIMS: Collection = Collection::known("", "persistentvolumeclaims");
/// CustomResourceDefinitions.
pub const CRDS: Collection = Collection::known("apiextensions.k8s.io", "customresourcedefinitions");

/// Where one object is stored. The order (collection, namespace, name) is the order of lists.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key {
    /// The collection.
    pub collection: Collection,
    /// Empty for cluster-scoped kinds.
    pub namespace: Text,
    /// Object name.
    pub name: Text,
}

impl Key {
    /// The key of `name` in `namespace` (empty for cluster-scoped kinds).
    pub fn new(collection: Collection, namespace: &str, name: &str) -> Self {
        Self { collection, namespace: namespace.into(), name: name.into() }
    }

    /// The key of a stored object of `collection`.
    pub fn of(collection: Collection, object: &Value) -> Self {
        Self::new(collection, namespace(object), name(object))
    }
}

fn meta<'a>(object: &'a Value, field: &str) -> &'a str {
    object["metadata"][field].as_str().unwrap_or_default()
}

/// `metadata.name`, empty when absent.
pub fn name(object: &Value) -> &str {
    meta(object, "name")
}

/// `metadata.namespace`, empty when absent.
pub fn namespace(object: &Value) -> &str {
    meta(object, "namespace")
}

/// `metadata.uid`, empty when absent.
pub fn uid(object: &Value) -> &str {
    meta(object, "uid")
}

/// `metadata.resourceVersion`, empty when absent.
pub fn resource_version(object: &Value) -> &str {
    meta(object, "resourceVersion")
}

/// `metadata.generation`, 0 when absent.
pub fn generation(object: &Value) -> i64 {
    object["metadata"]["generation"].as_i64().unwrap_or_default()
}

/// Whether `metadata.deletionTimestamp` is set.
pub fn is_terminating(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

/// `metadata.labels`, `null` when absent.
pub fn labels(object: &Value) -> &Value {
    &object["metadata"]["labels"]
}

/// One label's value.
pub fn label<'a>(object: &'a Value, key: &str) -> Option<&'a str> {
    object["metadata"]["labels"].get(key)?.as_str()
}

/// One annotation's value.
pub fn annotation<'a>(object: &'a Value, key: &str) -> Option<&'a str> {
    object["metadata"]["annotations"].get(key)?.as_str()
}

/// The owner reference with `controller: true`, if any.
pub fn controller(object: &Value) -> Option<&Value> {
    object["metadata"]["ownerReferences"]
        .as_array()?
        .iter()
        .find(|owner| owner["controller"].as_bool() == Some(true))
}

/// A time as the server prints it: whole seconds.
pub fn stamp(now: Timestamp) -> String {
    Timestamp::from_second(now.as_second()).unwrap_or(now).to_string()
}
