//! `$pods`, `$namespace`, `$name` and `$revision` in queries and URLs.

use super::promql::{escaped, literal};
use super::{Pod, Spec};

/// The variable that stands for the matchers of the namespace and the Pods.
pub const PODS: &str = "pods";
/// The names of all variables.
pub const VARIABLES: [&str; 4] = [PODS, "namespace", "name", "revision"];

/// Keeps requests and answers small enough for the proxies on the way.
const NAMES_PER_REQUEST: usize = 200;

/// The workload and its update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Variables<'a> {
    /// The workload's namespace.
    pub namespace: &'a str,
    /// The workload's name.
    pub name: &'a str,
    /// The revision that is rolled out.
    pub revision: &'a str,
}

impl Variables<'_> {
    /// The queries that together ask `text` about all `pods`. Without `$pods` that is one.
    pub fn queries(&self, spec: &Spec, text: &str, pods: &[Pod]) -> Vec<String> {
        let expand = |matchers: &str| {
            replace(text, |name| match name {
                PODS => Some(matchers.to_owned()),
                _ => self.value(name).map(escaped),
            })
        };
        if !variables_in(text).any(|name| name == PODS) {
            return vec![expand("")];
        }
        let Spec { namespace_label, pod_label, .. } = spec;
        let namespace = escaped(self.namespace);
        let query = |pods: &[Pod]| {
            let names: Vec<String> = pods.iter().map(|pod| literal(&pod.name)).collect();
            let names = escaped(&names.join("|"));
            expand(&format!("{namespace_label}=\"{namespace}\",{pod_label}=~\"{names}\""))
        };
        pods.chunks(NAMES_PER_REQUEST).map(query).collect()
    }

    /// The URL to call. No value can end the part of the URL that it stands in.
    pub fn url(&self, url: &str) -> String {
        let encoded = |byte: u8| {
            let is_plain = byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
            if is_plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
        };
        replace(url, |name| Some(self.value(name)?.bytes().map(encoded).collect()))
    }

    fn value(&self, name: &str) -> Option<&str> {
        match name {
            "namespace" => Some(self.namespace),
            "name" => Some(self.name),
            "revision" => Some(self.revision),
            _ => None,
        }
    }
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
