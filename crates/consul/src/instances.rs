//! Which instances belong to a Pod, and whether they pass.
//!
//! A StatefulSet reuses Pod names, and the old Pod's instance may still be passing, so a name alone never
//! matches.

use std::collections::BTreeMap;

use outbound::excerpt;
use serde::Deserialize;

/// The metadata keys of consul-k8s's injector, its catalog sync, and katalog-sync.
const NAME_KEYS: &[&str] = &["pod-name", "external-k8s-ref-name", "external-k8s-pod"];
const NAMESPACE_KEYS: &[&str] = &["k8s-namespace", "external-k8s-ns", "external-k8s-namespace"];

/// What an instance can know about its Pod.
#[derive(Clone, Copy, Debug, Default)]
pub struct PodIdentity<'a> {
    /// `metadata.uid`.
    pub uid: &'a str,
    /// `metadata.namespace`.
    pub namespace: &'a str,
    /// `metadata.name`.
    pub name: &'a str,
    /// `status.podIPs`, one for each IP family.
    pub ips: [Option<&'a str>; 2],
    /// `status.hostIP`.
    pub host_ip: Option<&'a str>,
}

/// The instances of a service, parsed from `/v1/health/service/NAME`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "Vec<RawEntry>")]
pub struct Instances {
    by_uid: BTreeMap<String, Vec<Instance>>,
    /// Only those that name no UID.
    by_address: BTreeMap<String, Vec<Instance>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Instance {
    id: String,
    pod: Option<String>,
    namespace: Option<String>,
    /// Why it does not pass, in words.
    failure: Option<String>,
}

/// What a service says about one Pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PodHealth<'a> {
    /// No instance belongs to the Pod.
    NotRegistered,
    /// All its instances pass.
    Passing,
    /// One of them does not: `check "ready" is critical`.
    Failing(&'a str),
}

impl Instances {
    /// The health of the Pod's instances.
    pub fn health(&self, pod: &PodIdentity<'_>) -> PodHealth<'_> {
        let at = |address: Option<&str>| {
            // Addresses are reused, so an instance that names another Pod is not this one's.
            address.and_then(|it| self.by_address.get(it)).into_iter().flatten().filter(|it| {
                it.pod.as_ref().is_none_or(|name| name == pod.name)
                    && it.namespace.as_ref().is_none_or(|name| name == pod.namespace)
            })
        };
        let by_uid = self.by_uid.get(pod.uid).into_iter().flatten();
        let by_ip = pod.ips.into_iter().flat_map(at);
        let by_name = at(pod.host_ip).filter(|it| it.pod.is_some() || it.id == pod.name);
        let mut own = by_uid.chain(by_ip).chain(by_name).peekable();
        if own.peek().is_none() {
            return PodHealth::NotRegistered;
        }
        own.find_map(|it| it.failure.as_deref()).map_or(PodHealth::Passing, PodHealth::Failing)
    }

    /// One instance with what it would be matched by, to show how the service registers.
    pub fn example(&self) -> String {
        let first = |all: &BTreeMap<String, Vec<Instance>>, word: &str| {
            let (key, instances) = all.first_key_value()?;
            Some(excerpt(format!("{:?} {word} {key}", instances.first()?.id).as_bytes()))
        };
        let by_address = first(&self.by_address, "at");
        by_address.or_else(|| first(&self.by_uid, "with the Pod UID")).unwrap_or_default()
    }

    pub(crate) fn len(&self) -> usize {
        self.by_uid.values().chain(self.by_address.values()).map(Vec::len).sum()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.by_uid.is_empty() && self.by_address.is_empty()
    }
}

impl From<Vec<RawEntry>> for Instances {
    fn from(entries: Vec<RawEntry>) -> Self {
        // A check can be registered after its instance. If others have one, wait for it.
        let expects_check = entries.iter().any(RawEntry::has_service_check);
        let mut instances = Self::default();
        for entry in entries {
            let unchecked = expects_check && !entry.has_service_check();
            let failure =
                entry.failing_check().or_else(|| unchecked.then(|| "no check yet".to_owned()));
            let RawEntry { node, service, .. } = entry;
            let (pod, namespace) = (service.meta(NAME_KEYS), service.meta(NAMESPACE_KEYS));
            let list = match service.uid() {
                Some(uid) => instances.by_uid.entry(uid),
                None if service.address.is_empty() => instances.by_address.entry(node.address),
                None => instances.by_address.entry(service.address),
            };
            list.or_default().push(Instance { id: service.id, pod, namespace, failure });
        }
        instances
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct RawEntry {
    node: RawNode,
    service: RawService,
    checks: Option<Vec<RawCheck>>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct RawNode {
    address: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct RawService {
    #[serde(rename = "ID")]
    id: String,
    address: String,
    tags: Option<Vec<String>>,
    meta: Option<BTreeMap<String, String>>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct RawCheck {
    #[serde(rename = "CheckID")]
    id: String,
    name: String,
    /// Empty for a check of the node.
    #[serde(rename = "ServiceID")]
    service: String,
    status: String,
}

impl RawEntry {
    /// Leaves out the check's output, which may change with every run or hold secrets.
    fn failing_check(&self) -> Option<String> {
        let check = self.checks.iter().flatten().find(|check| check.status != "passing")?;
        let name = if check.name.is_empty() { &check.id } else { &check.name };
        let kind = if check.service.is_empty() { "node check" } else { "check" };
        Some(excerpt(format!("{kind} {name:?} is {}", check.status).as_bytes()))
    }

    fn has_service_check(&self) -> bool {
        let mut checks = self.checks.iter().flatten();
        checks.any(|it| !it.service.is_empty() && !it.id.starts_with("_service_maintenance:"))
    }
}

impl RawService {
    fn meta(&self, keys: &[&str]) -> Option<String> {
        let meta = self.meta.as_ref()?;
        keys.iter().filter_map(|key| meta.get(*key)).find(|value| !value.is_empty()).cloned()
    }

    fn uid(&self) -> Option<String> {
        let tag = || self.tags.iter().flatten().find_map(|tag| tag.strip_prefix("uid:"));
        self.meta(&["pod-uid"]).or_else(|| tag().map(str::to_owned))
    }
}
