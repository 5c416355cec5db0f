//! What the release server needs to know about its stages and clusters.

use std::path::PathBuf;
use std::time::Duration;

use bedrock::pod_security::Level;
use bedrock::{DNS_LABEL_REMEDY, is_dns_label};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::access_limit::with_value;
use crate::links::{LinkSubject, LinkTemplate};
use crate::model::Link;
use crate::pattern::{check_pattern, matches};

/// The settings of a release service.
#[derive(Clone, Debug)]
pub struct ReleaseSettings {
    /// Where people reach the server, without a trailing slash.
    pub public_url: String,
    /// Where operators reach it, if that differs.
    pub callback_url: Option<String>,
    /// The stages in order. Others that a `bedrock.yaml` names follow by name.
    pub stages: Vec<StageSettings>,
    pub clusters: Vec<ClusterSettings>,
    /// The kubeconfig that has the contexts of `clusters`; by default the one kubectl uses.
    pub kubeconfig: Option<PathBuf>,
    /// A directory with one kubeconfig per cluster, named after it. Files may come, change and go.
    pub kubeconfig_directory: Option<PathBuf>,
    /// The further namespaces whose rollouts are shown, in every cluster; `*` for all.
    pub watch_namespaces: Vec<String>,
    /// Where people have their dashboards and logs.
    pub links: Vec<LinkTemplate>,
    pub timings: ReleaseTimings,
}

impl ReleaseSettings {
    /// The stages `dev`, `staging` and `prod`, and no clusters.
    pub fn new(public_url: &str) -> Self {
        let stage = |name: &str| StageSettings {
            name: name.to_owned(),
            production: name == "prod",
            pod_security: None,
            clusters: None,
            namespaces: Vec::new(),
        };
        Self {
            public_url: public_url.trim_end_matches('/').to_owned(),
            callback_url: None,
            stages: ["dev", "staging", "prod"].map(stage).into(),
            clusters: Vec::new(),
            kubeconfig: None,
            kubeconfig_directory: None,
            watch_namespaces: Vec::new(),
            links: Vec::new(),
            timings: ReleaseTimings::default(),
        }
    }

    pub fn release_url(&self, id: &str) -> String {
        format!("{}/releases/{id}", self.public_url)
    }

    /// The links for a workload, or for one of its Pods.
    pub fn links_for(&self, subject: LinkSubject<'_>) -> Vec<Link> {
        self.links.iter().filter_map(|template| template.link(subject)).collect()
    }

    /// Whether a stage is marked as production.
    pub fn is_production(&self, stage: &str) -> bool {
        self.stages.iter().any(|it| it.name == stage && it.production)
    }

    pub(crate) fn pod_security(&self, stage: &str) -> Option<Level> {
        self.stages.iter().find(|it| it.name == stage)?.pod_security
    }

    pub(crate) fn has_stage(&self, stage: &str) -> bool {
        self.stages.iter().any(|it| it.name == stage)
    }

    /// The clusters and prefixes that a stage is confined to, if it has such a list.
    pub(crate) fn clusters_of(&self, stage: &str) -> Option<&[String]> {
        self.stages.iter().find(|it| it.name == stage)?.clusters.as_deref()
    }

    /// The namespaces that a stage's services may name, besides each cluster's own.
    pub(crate) fn namespaces_of(&self, stage: &str) -> &[String] {
        self.stages.iter().find(|it| it.name == stage).map_or(&[], |it| &it.namespaces)
    }

    /// The stages that list a cluster. If there are any, it is closed to all others.
    pub(crate) fn stages_of(&self, cluster: &str) -> Vec<&String> {
        let lists =
            |stage: &&StageSettings| stage.clusters.iter().flatten().any(|it| matches(it, cluster));
        self.stages.iter().filter(lists).map(|stage| &stage.name).collect()
    }

    /// Returns the first mistake in the stages, clusters and links, with its place.
    pub fn check(&self) -> Result<(), String> {
        for (index, StageSettings { name, clusters, namespaces, .. }) in
            self.stages.iter().enumerate()
        {
            check_name(&format!("stages[{index}].name"), name)?;
            if self.stages[..index].iter().any(|it| it.name == *name) {
                return Err(format!("stages[{index}].name: {name} is listed twice. Remove one."));
            }
            for namespace in namespaces {
                check_name(&format!("stages[{index}].namespaces"), namespace)?;
            }
            for pattern in clusters.iter().flatten() {
                self.check_listed(pattern)
                    .map_err(|error| format!("stages[{index}].clusters: {error}"))?;
            }
        }
        for (index, cluster) in self.clusters.iter().enumerate() {
            if cluster.name.is_empty() {
                return Err(format!(
                    "clusters[{index}].name is empty. Give its name in bedrock.yaml."
                ));
            }
            if let Some(namespace) = &cluster.namespace {
                check_name(&format!("clusters[{index}].namespace"), namespace)?;
            }
            check_watched(
                &format!("clusters[{index}].watchNamespaces"),
                &cluster.watch_namespaces,
            )?;
            if let Some(namespace) = &cluster.operator_namespace {
                check_name(&format!("clusters[{index}].operatorNamespace"), namespace)?;
            }
            if cluster.user_context.as_ref().is_some_and(|it| it.contains(char::is_control)) {
                return Err(format!(
                    "clusters[{index}].userContext has a control character. Give one context's name."
                ));
            }
        }
        check_watched("watchNamespaces", &self.watch_namespaces)?;
        for (index, link) in self.links.iter().enumerate() {
            link.check().map_err(|error| format!("links[{index}].{error}"))?;
        }
        Ok(())
    }

    /// A typo in a stage's list would leave the intended cluster open to other stages.
    fn check_listed(&self, pattern: &str) -> Result<(), String> {
        check_pattern(pattern)?;
        // A directory may get the cluster later.
        if self.kubeconfig_directory.is_some()
            || self.clusters.iter().any(|it| matches(pattern, &it.name))
        {
            return Ok(());
        }
        Err(format!("{pattern:?} matches no cluster. Correct it, or add the cluster."))
    }
}

/// Only a watch of all namespaces could find those with a prefix.
fn check_watched(path: &str, namespaces: &[String]) -> Result<(), String> {
    namespaces.iter().filter(|it| *it != "*").try_for_each(|name| check_name(path, name))
}

fn check_name(path: &str, name: &str) -> Result<(), String> {
    if is_dns_label(name) {
        return Ok(());
    }
    Err(format!("{path}: {name:?} is not a valid name. {DNS_LABEL_REMEDY}"))
}

/// An environment such as `dev` or `prod`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct StageSettings {
    pub name: String,
    /// The page asks for confirmation in production.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub production: bool,
    /// The Pod Security level that its Pods must meet. Without one, what `pod_spec` adds must meet
    /// `baseline`.
    #[serde(default, deserialize_with = "with_value", skip_serializing_if = "Option::is_none")]
    pub pod_security: Option<Level>,
    /// The only clusters it may launch in; a trailing `*` makes a prefix. Without the list, it may
    /// launch in those that no stage lists.
    #[serde(default, deserialize_with = "with_value", skip_serializing_if = "Option::is_none")]
    pub clusters: Option<Vec<String>>,
    /// The namespaces that its services may name, besides each cluster's own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub namespaces: Vec<String>,
}

/// A cluster. If the kubeconfig directory has a file of this name, that file is used.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ClusterSettings {
    /// Its name in `bedrock.yaml`.
    pub name: String,
    /// Its kubeconfig context; by default its name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub context: Option<String>,
    /// Its context in people's kubeconfigs, for the commands that they are shown; by default
    /// `context`. If it is empty, commands name none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_context: Option<String>,
    /// Connects with the server's own ServiceAccount.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_cluster: bool,
    /// Where services run; by default the context's namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// Its Consul datacenter. Without one, rollouts don't wait for Consul.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dc: Option<String>,
    /// Where the operator has its Lease; by default `sluice-system` or the services' namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operator_namespace: Option<String>,
    /// The further namespaces whose rollouts are shown; `*` for all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub watch_namespaces: Vec<String>,
}

/// Intervals and time limits.
#[derive(Clone, Copy, Debug)]
pub struct ReleaseTimings {
    /// How often unfinished releases are compared with the caches.
    pub tick: Duration,
    /// How long a cluster may not answer before it is silent.
    pub silent_after: Duration,
    /// How long trouble lasts before it needs a person.
    pub needs_you_after: Duration,
    /// How long an operator may take to see a write. It has half of that to renew a Lease that has ended.
    pub no_operator_after: Duration,
    /// The delay before a failed write is repeated, and between reads of the kubeconfig directory.
    pub retry: Duration,
    /// How long a replica's right to write to the clusters lasts without renewal.
    pub lease: Duration,
    /// How long a namespace is watched for the sake of a plan alone.
    pub planned_watch: Duration,
}

impl ReleaseTimings {
    /// How long Pods are missing outside a release before it shows. If they are many, the server
    /// then watches them, so that it knows the cause by the time that it needs a person.
    pub fn notice_after(&self) -> Duration {
        self.needs_you_after / 2
    }

    /// How often an operator's Lease is read while a release is unfinished.
    pub fn lease_read_interval(&self) -> Duration {
        self.silent_after / 6
    }
}

impl Default for ReleaseTimings {
    fn default() -> Self {
        Self {
            tick: Duration::from_millis(250),
            silent_after: Duration::from_secs(30),
            needs_you_after: Duration::from_secs(30),
            no_operator_after: Duration::from_secs(60),
            retry: Duration::from_secs(5),
            lease: Duration::from_secs(15),
            planned_watch: Duration::from_secs(300),
        }
    }
}
