//! Checks every Pod that a service's `pod_spec`s add up to, and traces each fault back to its line.

use std::collections::BTreeSet;

use serde_json::Value;

use super::faults::Faults;
use super::known_image;
use crate::layer::{Layer, trace};
use crate::merge::merge;
use crate::mistakes::Mistakes;
use crate::pod::containers;
use crate::{Bedrock, ServiceSpec, limits};

/// The `PodSpec` of one or more clusters.
#[derive(Clone)]
struct Pod<'a> {
    spec: Value,
    layers: Vec<Layer<'a>>,
    /// Such as ` in prod`; empty if no stage has changed it.
    scope: String,
    /// A merge has failed, so further faults may only be its consequences.
    is_broken: bool,
}

/// Goes through the Pods of a file.
pub(super) struct Pods<'a> {
    bedrock: &'a Bedrock,
    /// How much of [`limits::MERGED_BYTES`] is used.
    bytes: usize,
    /// The path and message of each report, because many Pods share a layer.
    reported: BTreeSet<(String, String)>,
}

impl<'a> Pods<'a> {
    pub(super) fn new(bedrock: &'a Bedrock) -> Self {
        Self { bedrock, bytes: 0, reported: BTreeSet::new() }
    }

    /// Reports the faults that a `pod_spec` brings.
    pub(super) fn check(&mut self, service: &ServiceSpec, path: &str, out: &mut Mistakes) {
        if service.patches().next().is_none() {
            return;
        }
        let (base, claims) = (service.base_pod(), service.volume_claim_templates.as_ref());
        let own: BTreeSet<String> =
            Faults::of(&base, claims).list.into_iter().map(|it| it.message).collect();
        self.visit(service, &base, path, out, |pods, pod, out| {
            let mut faults = Faults::of(&pod.spec, claims);
            faults.list.retain(|it| !own.contains(&it.message));
            pods.report(pod, &faults, out);
        });
    }

    /// Reports the faults of the service's own keys. They are no errors, because stored versions must
    /// stay readable.
    pub(super) fn warn(&mut self, service: &ServiceSpec, path: &str, out: &mut Mistakes) {
        let (base, claims) = (service.base_pod(), service.volume_claim_templates.as_ref());
        let (mut unprobed, mut is_probed_somewhere) = (None, false);
        self.visit(service, &base, path, out, |pods, pod, out| {
            pods.report(pod, &Faults::of(&pod.spec, claims).with_doubts(), out);
            if containers(&pod.spec).any(|(_, _, it)| it.get("readinessProbe").is_some()) {
                is_probed_somewhere = true;
            } else {
                unprobed.get_or_insert_with(|| pod.scope.clone());
            }
        });
        if let Some(scope) = unprobed {
            let scope = match (is_probed_somewhere, scope.as_str()) {
                (false, _) => "",
                (true, "") => " in some stages",
                (true, scope) => scope,
            };
            out.add(
                format!("{path}.containers"),
                format!("the Pods have no readiness probe{scope}, so a release goes on as soon as they start"),
                "Give a container a \"readiness_probe\".",
            );
        }
    }

    /// Calls `each` once for every distinct Pod that some cluster gets.
    fn visit<'s>(
        &mut self,
        service: &'s ServiceSpec,
        base: &'s Value,
        path: &str,
        out: &mut Mistakes,
        mut each: impl FnMut(&mut Self, &Pod<'s>, &mut Mistakes),
    ) {
        let layers = vec![Layer { path: path.to_owned(), fields: base, is_patch: false }];
        let own = Pod { spec: base.clone(), layers, scope: String::new(), is_broken: false };
        let patched = self.patched(&own, service.pod_spec.as_ref(), path, String::new(), out);
        let of_service = patched.unwrap_or(own);
        let mut is_used = false;
        let mut each = |pods: &mut Self, pod: &Pod<'s>, out: &mut Mistakes| {
            if !pod.is_broken && !out.is_full() {
                each(pods, pod, out);
            }
        };
        for (name, stage) in &service.stages {
            let (path, scope) = (format!("{path}.stages.{name}"), format!(" in {name}"));
            let of_stage = self.patched(&of_service, stage.pod_spec.as_ref(), &path, scope, out);
            let mut plain: BTreeSet<&String> = stage.clusters.iter().collect();
            for (cluster, changes) in &stage.cluster_overrides {
                let path = format!("{path}.cluster_overrides.{cluster}");
                let (below, scope) =
                    (of_stage.as_ref().unwrap_or(&of_service), format!(" in {cluster} of {name}"));
                if let Some(pod) = self.patched(below, changes.pod_spec.as_ref(), &path, scope, out)
                {
                    plain.remove(cluster);
                    each(self, &pod, out);
                }
            }
            match of_stage {
                _ if plain.is_empty() => {}
                Some(pod) => each(self, &pod, out),
                None => is_used = true,
            }
        }
        if is_used {
            each(self, &of_service, out);
        }
    }

    /// The Pod with the `pod_spec` below `path`, if there is one.
    fn patched<'s>(
        &mut self,
        below: &Pod<'s>,
        patch: Option<&'s Value>,
        path: &str,
        scope: String,
        out: &mut Mistakes,
    ) -> Option<Pod<'s>> {
        let patch = patch.filter(|_| self.bytes <= limits::MERGED_BYTES && !out.is_full())?;
        let (path, before) = (format!("{path}.pod_spec"), out.0.len());
        for (list, index, container) in containers(patch) {
            if let Some(image) = container["image"].as_str() {
                known_image(self.bedrock, image, &format!("{path}.{list}[{index}].image"), out);
            }
        }
        let mut pod = Pod { scope, ..below.clone() };
        self.bytes += pod.spec.to_string().len();
        if self.bytes > limits::MERGED_BYTES {
            out.add(
                &path,
                format!("the file's different Pods have over {} MiB", limits::MERGED_BYTES >> 20),
                "Move values to a ConfigMap, or services to a file of their own.",
            );
        }
        merge(&mut pod.spec, patch, &path, out);
        pod.is_broken |= out.0.len() > before;
        pod.layers.push(Layer { path, fields: patch, is_patch: true });
        Some(pod)
    }

    fn report(&mut self, pod: &Pod<'_>, faults: &Faults<'_>, out: &mut Mistakes) {
        for fault in faults.list.iter().take(limits::MISTAKES) {
            let Some((layer, path)) = trace(&pod.layers, &pod.spec, &fault.path) else {
                continue;
            };
            // A line of the service can be wrong in just one stage.
            let scope = if layer + 1 == pod.layers.len() { "" } else { &pod.scope };
            if self.reported.insert((path.clone(), fault.message.clone())) {
                out.add(path, format!("{}{scope}", fault.message), faults.remedy(fault));
            }
        }
    }
}
