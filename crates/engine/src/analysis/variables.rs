//! `$pods`, `$namespace` and the other variables in queries and URLs.

use super::promql::{escaped, literal};
use super::{Pod, Query, Spec};

/// The variable that stands for the matchers of the namespace and the Pods.
pub const PODS: &str = "pods";
const CLUSTER: &str = "cluster";
/// The names of all variables.
pub const VARIABLES: [&str; 6] = [PODS, "namespace", "name", "revision", "podRevision", CLUSTER];

/// Keeps answers small enough for the proxies on the way.
const MOST_NAMES: usize = 200;
/// VictoriaMetrics refuses a query of more than 16 KiB.
const MOST_BYTES: usize = 16_000;
/// A query that is too long by itself must not become one request for each Pod.
const FEWEST_NAMES: usize = 5;

/// The workload and its update.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Variables<'a> {
    /// The workload's namespace.
    pub namespace: &'a str,
    /// The workload's name.
    pub name: &'a str,
    /// The revision that is rolled out.
    pub revision: &'a str,
    /// The same as the label of its Pods has it.
    pub pod_revision: &'a str,
    /// The cluster's name; empty if it has none.
    pub cluster: &'a str,
    /// The label by which `$pods` selects the cluster.
    pub cluster_label: Option<&'a str>,
}

impl Variables<'_> {
    /// The queries that together ask `text`, with the labels of `query`, about all `pods` in their order. Without
    /// `$pods` that is one.
    pub fn queries(&self, spec: &Spec, query: &Query, text: &str, pods: &[Pod]) -> Vec<String> {
        let expand = |names: &str| {
            replace(text, |name| match name {
                PODS => Some(self.matchers(spec, query, names)),
                _ => self.value(name).map(escaped),
            })
        };
        let (bare, uses) = (expand(""), variables_in(text).filter(|name| *name == PODS).count());
        let Some(room) = MOST_BYTES.saturating_sub(bare.len()).checked_div(uses) else {
            return vec![bare];
        };
        alternatives(pods, room).iter().map(|names| expand(names)).collect()
    }

    /// Whether `text` needs the cluster's name, and there is none.
    pub fn lacks_cluster(&self, text: &str) -> bool {
        let needs_it = |name| name == CLUSTER || (name == PODS && self.cluster_label.is_some());
        self.cluster.is_empty() && variables_in(text).any(needs_it)
    }

    /// The URL to call. No value can end the part of the URL that it stands in.
    pub fn url(&self, url: &str) -> String {
        let encoded = |byte: u8| {
            let is_plain = byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
            if is_plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
        };
        replace(url, |name| Some(self.value(name)?.bytes().map(encoded).collect()))
    }

    fn matchers(&self, spec: &Spec, query: &Query, names: &str) -> String {
        let equal = |label: &str, value: &str| format!("{label}=\"{}\",", escaped(value));
        let cluster = self.cluster_label.map(|it| equal(it, self.cluster)).unwrap_or_default();
        let namespace_label = query.namespace_label.as_ref().unwrap_or(&spec.namespace_label);
        let namespace = equal(namespace_label, self.namespace);
        format!("{cluster}{namespace}{}=~\"{names}\"", spec.pod_label_of(query))
    }

    fn value(&self, name: &str) -> Option<&str> {
        match name {
            "namespace" => Some(self.namespace),
            "name" => Some(self.name),
            "revision" => Some(self.revision),
            "podRevision" => Some(self.pod_revision),
            CLUSTER => Some(self.cluster),
            _ => None,
        }
    }
}

/// The Pods' names as patterns `a|b|c` of up to `room` bytes.
fn alternatives(pods: &[Pod], room: usize) -> Vec<String> {
    let (mut patterns, mut count) = (Vec::<String>::new(), 0);
    for pod in pods {
        let name = escaped(&literal(&pod.name));
        let has_room = |pattern: &&mut String| {
            count < FEWEST_NAMES || (count < MOST_NAMES && pattern.len() + name.len() < room)
        };
        if let Some(pattern) = patterns.last_mut().filter(has_room) {
            pattern.extend(["|", &name]);
            count += 1;
        } else {
            patterns.push(name);
            count = 1;
        }
    }
    patterns
}

/// The names of the variables in a text, known or not. `$1` and a lone `$` are none.
pub fn variables_in(text: &str) -> impl Iterator<Item = &str> {
    text.split('$').skip(1).map(leading_name).filter(|name| !name.is_empty())
}

fn leading_name(text: &str) -> &str {
    if text.starts_with(|c: char| c.is_ascii_digit()) {
        return "";
    }
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next().unwrap_or_default()
}

/// Replaces in one pass, so that a value is never read as a variable.
fn replace(text: &str, value: impl Fn(&str) -> Option<String>) -> String {
    let mut parts = text.split('$');
    let mut replaced = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let name = leading_name(part);
        match value(name) {
            Some(value) => replaced.extend([&value, &part[name.len()..]]),
            None => replaced.extend(["$", part]),
        }
    }
    replaced
}
