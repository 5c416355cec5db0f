//! Merges seeded patches into seeded Pods, as `kubectl patch --local` does.

use std::io::Write;
use std::process::{Command, Stdio};

use fastrand::Rng;

use super::*;
use crate::merge::merge;
use crate::mistakes::Mistakes;

const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];

struct Generator {
    rng: Rng,
    is_patch: bool,
}

impl Generator {
    fn word(&mut self) -> Value {
        NAMES[self.rng.usize(..NAMES.len())].into()
    }

    /// Some of the fields. A patch deletes others.
    fn some(&mut self, fields: Value) -> Value {
        let Value::Object(fields) = fields else { unreachable!() };
        let choose = |(key, value)| match self.rng.u8(..10) {
            0 if self.is_patch => Some((key, Value::Null)),
            0..4 => None,
            _ => Some((key, value)),
        };
        fields.into_iter().filter_map(choose).collect()
    }

    /// Entries with different keys, in any order.
    fn list(&mut self, key: &str, entry: fn(&mut Self) -> Value) -> Value {
        let mut indexes: Vec<usize> = (0..NAMES.len()).collect();
        self.rng.shuffle(&mut indexes);
        indexes.truncate(self.rng.usize(1..=NAMES.len()));
        let mut entries = Vec::new();
        for index in indexes {
            let deletes = self.is_patch && self.rng.u8(..6) == 0;
            let mut entry = if deletes { json!({"$patch": "delete"}) } else { entry(self) };
            entry[key] =
                if key == "containerPort" { json!(80 + index) } else { json!(NAMES[index]) };
            entries.push(entry);
        }
        if self.is_patch && self.rng.u8(..10) == 0 {
            entries.push(json!({"$patch": "replace"}));
        }
        entries.into()
    }

    fn one(&mut self, field: &str) -> Value {
        let fields = json!({field: self.word()});
        self.some(fields)
    }

    fn container(&mut self) -> Value {
        let claims = json!([{"name": self.word()}]);
        let resources =
            json!({"requests": self.one("cpu"), "limits": self.one("cpu"), "claims": claims});
        let fields = json!({
            "image": self.word(),
            "args": [self.word(), self.word()],
            "envFrom": [{"prefix": self.word()}],
            "resizePolicy": [{"resourceName": self.word()}],
            "resources": self.some(resources),
            "env": self.list("name", |it| it.one("value")),
            "ports": self.list("containerPort", |it| it.one("name")),
            "volumeMounts": self.list("mountPath", |it| it.one("name")),
            "volumeDevices": self.list("devicePath", |it| it.one("name")),
        });
        self.some(fields)
    }

    fn volume(&mut self) -> Value {
        match self.rng.u8(..3) {
            0 => json!({"emptyDir": self.one("medium")}),
            1 => json!({"emptyDir": self.one("sizeLimit")}),
            _ => json!({"secret": {"secretName": self.word(), "items": [{"key": self.word()}]}}),
        }
    }

    fn pod(&mut self) -> Value {
        let fields = json!({
            "priorityClassName": self.word(),
            "tolerations": [{"key": self.word()}, {"key": self.word()}],
            "readinessGates": [{"conditionType": self.word()}],
            "securityContext": {"sysctls": [{"name": self.word()}], "seLinuxOptions": self.one("role")},
            "initContainers": self.list("name", Self::container),
            "ephemeralContainers": self.list("name", |it| it.one("image")),
            "volumes": self.list("name", Self::volume),
            "imagePullSecrets": self.list("name", |_| json!({})),
            "schedulingGates": self.list("name", |_| json!({})),
            "hostAliases": self.list("ip", |it| json!({"hostnames": [it.word()]})),
            "topologySpreadConstraints": self.list("topologyKey", |it| it.one("whenUnsatisfiable")),
            "resourceClaims": self.list("name", |it| {
                let source = ["resourceClaimName", "resourceClaimTemplateName"][it.rng.usize(..2)];
                json!({source: it.word()})
            }),
        });
        let mut pod = self.some(fields);
        pod["containers"] = self.list("name", Self::container);
        let labels = json!({"zone": self.word(), "pool": self.word()});
        pod["nodeSelector"] = self.some(labels);
        if self.is_patch && self.rng.u8(..4) == 0 {
            pod["nodeSelector"]["$patch"] = json!("replace");
        }
        pod
    }
}

/// Pods whose first container is `a`.
fn pods(count: usize) -> Vec<Value> {
    let mut generator = Generator { rng: Rng::with_seed(0), is_patch: false };
    let all = std::iter::repeat_with(|| generator.pod());
    all.filter(|it| it["containers"][0]["name"] == "a").take(count).collect()
}

fn patch(seed: u64) -> Value {
    Generator { rng: Rng::with_seed(seed), is_patch: true }.pod()
}

fn merged(pod: &Value, patch: &Value) -> Value {
    let mut pod = pod.clone();
    merge(&mut pod, patch, "", &mut Mistakes::default());
    pod
}

/// Spells out the two things that our merge adds.
fn for_kubectl(mut patch: Value) -> Value {
    for list in ["volumes", "resourceClaims"] {
        let entries = patch.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
        for entry in entries.filter(|it| it.get("$patch").is_none()) {
            entry["$retainKeys"] = entry.as_object().unwrap().keys().cloned().collect();
        }
    }
    let containers = patch["containers"].as_array_mut().unwrap();
    if !containers.iter().any(|it| it["name"] == "a" || it["$patch"] == "replace") {
        containers.insert(0, json!({"name": "a"}));
    }
    patch
}

/// kubectl leaves nulls and directives in what a patch adds, for the API server to drop.
fn cleaned(value: &Value) -> Value {
    match value {
        Value::Object(map) => {
            let kept = map.iter().filter(|(key, it)| !key.starts_with('$') && !it.is_null());
            kept.map(|(key, it)| (key.clone(), cleaned(it))).collect()
        }
        Value::Array(list) => {
            list.iter().filter(|it| it.get("$patch").is_none()).map(cleaned).collect()
        }
        other => other.clone(),
    }
}

fn kubectl_patch(pods: &[Value], patch: &Value) -> Vec<Value> {
    let mut kubectl = Command::new("kubectl")
        .args(["patch", "--local", "--kubeconfig=/dev/null", "-f-", "-ojson", "--type=strategic"])
        .arg(format!("--patch={}", json!({"spec": patch})))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let pod =
        |it| json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": it});
    let input: String = pods.iter().map(|it| pod(it).to_string()).collect();
    let mut stdin = kubectl.stdin.take().unwrap();
    let writer = std::thread::spawn(move || stdin.write_all(input.as_bytes()));
    let output = kubectl.wait_with_output().unwrap();
    assert!(output.status.success(), "{patch}");
    writer.join().unwrap().unwrap();
    let objects = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>();
    objects.map(|it| cleaned(&it.unwrap()["spec"])).collect()
}

#[test]
#[ignore = "needs kubectl"]
fn the_merge_agrees_with_kubectl() {
    let pods = pods(20);
    for seed in 1..=30 {
        let patch = patch(seed);
        let expected = kubectl_patch(&pods, &for_kubectl(patch.clone()));
        assert_eq!(expected.len(), pods.len());
        for (pod, expected) in pods.iter().zip(expected) {
            let found = merged(pod, &patch);
            assert!(found == expected, "seed {seed}\n{pod}\n{patch}\n{found}\n{expected}");
        }
    }
}

#[test]
fn a_merge_leaves_no_directive_and_changes_nothing_the_second_time() {
    for (seed, pod) in (1..).zip(pods(100)) {
        let (patch, empty) = (patch(seed), json!({}));
        let once = merged(&pod, &patch);
        assert_eq!(cleaned(&once), once, "seed {seed}");
        assert_eq!(merged(&once, &patch), once, "seed {seed}");
        assert_eq!((merged(&pod, &empty), merged(&empty, &pod)), (pod.clone(), pod), "seed {seed}");
    }
}
