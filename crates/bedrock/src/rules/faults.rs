//! What Kubernetes would refuse in a whole `PodSpec`, where merging valid parts can lead to it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{DNS_LABEL_REMEDY, is_dns_label};
use crate::mistakes::Mistakes;
use crate::pod::{containers, entries};
use crate::schema::pod_schema;
use crate::suggest::suggest;
use crate::{limits, shape};

const PROBES: [&str; 3] = ["livenessProbe", "readinessProbe", "startupProbe"];
const PROBE_ACTIONS: [&str; 4] = ["exec", "grpc", "httpGet", "tcpSocket"];
const HOOK_ACTIONS: [&str; 4] = ["exec", "httpGet", "sleep", "tcpSocket"];

pub(super) struct Fault<'a> {
    /// Within the `PodSpec`.
    pub(super) path: String,
    pub(super) message: String,
    remedy: String,
    /// A volume that does not exist. Its nearest name is only looked for if the fault is reported.
    volume: Option<&'a str>,
}

pub(super) struct Faults<'a> {
    pod: &'a Value,
    /// The names of the volumes and claims.
    volumes: BTreeSet<&'a str>,
    pub(super) list: Vec<Fault<'a>>,
}

impl<'a> Faults<'a> {
    /// What the API server refuses. `claims` are a StatefulSet's templates.
    pub(super) fn of(pod: &'a Value, claims: Option<&'a Value>) -> Self {
        let claims = claims.into_iter().flat_map(entries).map(|(_, it)| &it["metadata"]["name"]);
        let volumes = entries(&pod["volumes"]).map(|(_, it)| &it["name"]);
        let volumes = claims.chain(volumes).filter_map(Value::as_str).collect();
        let mut faults = Self { pod, volumes, list: Vec::new() };
        faults.template_fields();
        faults.missing_keys();
        faults.names();
        for (index, volume) in entries(&pod["volumes"]) {
            faults.volume(volume, format!("volumes[{index}]"));
        }
        for (list, index, container) in containers(pod) {
            faults.container(list, container, &format!("{list}[{index}]"));
        }
        faults
    }

    pub(super) fn remedy(&self, fault: &Fault<'_>) -> String {
        match fault.volume.filter(|_| !self.volumes.is_empty()) {
            Some(name) => {
                let known: Vec<&str> = self.volumes.iter().copied().collect();
                format!("{} Or add the volume.", suggest(name, &known))
            }
            None => fault.remedy.clone(),
        }
    }

    fn add(&mut self, path: impl Into<String>, message: impl Into<String>, remedy: &str) {
        let (path, message, remedy) = (path.into(), message.into(), remedy.to_owned());
        self.list.push(Fault { path, message, remedy, volume: None });
    }

    /// A patch may leave out any key, but the result may not.
    fn missing_keys(&mut self) {
        let mut mistakes = Mistakes::default();
        shape::check(self.pod, pod_schema(), "", &mut mistakes);
        for it in mistakes.0 {
            self.add(it.path, it.message, &it.remedy);
        }
    }

    /// Fields that a single Pod may have, but not a workload's template.
    fn template_fields(&mut self) {
        if let Some(policy) = self.pod["restartPolicy"].as_str().filter(|it| *it != "Always") {
            let message = format!("a workload's Pods can't have restartPolicy {policy:?}");
            self.add("restartPolicy", message, "Remove it: they always restart.");
        }
        for (field, remedy) in [
            ("activeDeadlineSeconds", "Remove it: they run until they are replaced."),
            ("ephemeralContainers", "Remove it, and add one to a running Pod with kubectl debug."),
        ] {
            if self.pod.get(field).is_some() {
                self.add(field, format!("a workload's Pods can't have {field}"), remedy);
            }
        }
    }

    fn names(&mut self) {
        if self.pod["containers"].as_array().is_some_and(Vec::is_empty) {
            self.add("containers", "no container is left", "Keep at least one.");
        }
        let count = containers(self.pod).count();
        if count > limits::CONTAINERS {
            let remedy = format!("Write at most {}.", limits::CONTAINERS);
            self.add("containers", format!("the Pods have {count} containers"), &remedy);
        }
        let all = containers(self.pod).map(|(list, index, it)| ("container", list, index, it));
        let volumes =
            entries(&self.pod["volumes"]).map(|(index, it)| ("volume", "volumes", index, it));
        let mut seen = BTreeSet::new();
        for (noun, list, index, entry) in all.chain(volumes) {
            let (path, name) = (format!("{list}[{index}].name"), name_of(entry));
            if !is_dns_label(name) {
                self.add(path, format!("{name:?} is not a valid name"), DNS_LABEL_REMEDY);
            } else if !seen.insert((noun, name)) {
                self.add(
                    path,
                    format!("two {noun}s are named {name:?}"),
                    "Give each its own name.",
                );
            }
        }
    }

    fn volume(&mut self, volume: &Value, path: String) {
        let fields = volume.as_object().into_iter().flatten().map(|(key, _)| key.as_str());
        let sources: Vec<&str> = fields.filter(|key| *key != "name").collect();
        if sources.len() > 1 {
            let message = format!("volume {:?} has {}", name_of(volume), sources.join(" and "));
            self.add(path, message, "Keep one of them.");
        }
    }

    fn container(&mut self, list: &str, container: &'a Value, path: &str) {
        let name = name_of(container);
        if container.get("image").is_none() {
            self.add(format!("{path}.image"), format!("{name} has no image"), "Give it one.");
        }
        for field in ["volumeMounts", "volumeDevices"] {
            for (index, mount) in entries(&container[field]) {
                if let Some(volume) = mount["name"].as_str().filter(|it| !self.volumes.contains(it))
                {
                    self.list.push(Fault {
                        path: format!("{path}.{field}[{index}].name"),
                        message: format!("{name} mounts the unknown volume {volume:?}"),
                        remedy: "Add it under \"volumes\".".to_owned(),
                        volume: Some(volume),
                    });
                }
            }
        }
        for (index, variable) in entries(&container["env"]) {
            if variable["valueFrom"].is_object() && variable["value"].as_str() > Some("") {
                self.add(
                    format!("{path}.env[{index}]"),
                    format!("{} of {name} has both value and valueFrom", name_of(variable)),
                    "Keep one. In a pod_spec, null deletes the other: \"value: null\".",
                );
            }
        }
        self.repeats(container, path);
        let runs_once = list == "initContainers" && container["restartPolicy"] != "Always";
        for field in PROBES.into_iter().chain(["lifecycle"]) {
            if runs_once && container.get(field).is_some() {
                self.add(
                    format!("{path}.{field}"),
                    format!("the init container {name} can't have a {field}"),
                    "Remove it, or make the container a sidecar with \"restartPolicy: Always\".",
                );
            }
        }
        for probe in PROBES {
            let (path, what) = (format!("{path}.{probe}"), format!("the {probe} of {name}"));
            self.one_action(&container[probe], PROBE_ACTIONS, path, &what);
        }
        for hook in ["postStart", "preStop"] {
            let (path, what) =
                (format!("{path}.lifecycle.{hook}"), format!("the {hook} of {name}"));
            self.one_action(&container["lifecycle"][hook], HOOK_ACTIONS, path, &what);
        }
        self.resources(&container["resources"], name, &format!("{path}.resources"));
    }

    fn repeats(&mut self, container: &Value, path: &str) {
        let name = name_of(container);
        for (field, key, remedy) in [
            ("volumeMounts", "mountPath", "Keep one of them."),
            (
                "ports",
                "name",
                "Rename one, or delete it: in a pod_spec, ports merge by containerPort.",
            ),
        ] {
            let mut seen = BTreeSet::new();
            // Backwards, to report the entry that a merge has added: it comes first.
            for (index, entry) in entries(&container[field]).rev() {
                if let Some(value) =
                    entry[key].as_str().filter(|it| !it.is_empty() && !seen.insert(*it))
                {
                    let message = format!("two {field} of {name} have the {key} {value:?}");
                    self.add(format!("{path}.{field}[{index}].{key}"), message, remedy);
                }
            }
        }
    }

    fn one_action(&mut self, handler: &Value, actions: [&str; 4], path: String, what: &str) {
        let found: Vec<&str> = actions.into_iter().filter(|it| handler.get(it).is_some()).collect();
        match found.as_slice() {
            [] if handler.is_object() => {
                let remedy = format!("Add one of: {}.", actions.join(", "));
                self.add(path, format!("{what} does nothing"), &remedy);
            }
            [first, _, ..] => {
                let remedy =
                    format!("Keep one. In a pod_spec, null deletes the other: \"{first}: null\".");
                self.add(path, format!("{what} has {}", found.join(" and ")), &remedy);
            }
            _ => {}
        }
    }

    fn resources(&mut self, resources: &Value, name: &str, path: &str) {
        let amount = |it: &Value| resources::statefulset_rollout::amount(it)?.parse::<i128>().ok();
        let shown = |it: &Value| it.as_str().map_or_else(|| it.to_string(), str::to_owned);
        for kind in ["requests", "limits"] {
            for (resource, value) in resources[kind].as_object().into_iter().flatten() {
                let limit = &resources["limits"][resource];
                if amount(value).is_none() {
                    self.add(
                        format!("{path}.{kind}"),
                        format!("{value} is no amount of {resource}"),
                        "Write one such as 500m, 2 or 8Gi.",
                    );
                } else if amount(limit).is_some_and(|limit| Some(limit) < amount(value)) {
                    let (value, limit) = (shown(value), shown(limit));
                    self.add(
                        path,
                        format!("{name} requests {value} of {resource}, over its limit of {limit}"),
                        "Raise the limit, or lower the request.",
                    );
                }
            }
        }
    }

    /// Adds what Kubernetes accepts, but hardly anybody wants.
    pub(super) fn with_doubts(mut self) -> Self {
        for (list, index, container) in containers(self.pod) {
            self.late_variables(container, &format!("{list}[{index}]"));
        }
        self
    }

    /// `$(NAME)` stays as it is unless `NAME` comes earlier, and a merge puts new variables first.
    fn late_variables(&mut self, container: &Value, path: &str) {
        let mut first = BTreeMap::new();
        for (index, variable) in entries(&container["env"]) {
            first.entry(name_of(variable)).or_insert(index);
        }
        for (index, variable) in entries(&container["env"]) {
            let value = variable["value"].as_str().unwrap_or_default().replace("$$", "");
            let mut used = value.split("$(").skip(1).filter_map(|it| Some(it.split_once(')')?.0));
            if let Some(late) = used.find(|it| first.get(it) > Some(&index)) {
                self.add(
                    format!("{path}.env[{index}]"),
                    format!(
                        "{} comes before {late}, so $({late}) is not replaced",
                        name_of(variable)
                    ),
                    &format!("List \"name: {late}\" above it."),
                );
            }
        }
    }
}

fn name_of(entry: &Value) -> &str {
    entry["name"].as_str().unwrap_or_default()
}
