//! `$pods`, `$namespace` and the other variables in queries and hooks.

/// The variable that stands for the matchers of the namespace and the Pods.
pub const PODS: &str = "pods";
const CLUSTER: &str = "cluster";
/// The names of all variables.
pub const VARIABLES: [&str; 8] =
    [PODS, "namespace", "name", "revision", "podRevision", "version", "step", CLUSTER];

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
    /// The version that its Pod template names.
    pub version: &'a str,
    /// The step's index from 1, or its percent.
    pub step: u32,
    /// The cluster's name; empty if it has none.
    pub cluster: &'a str,
    /// The label by which `$pods` selects the cluster.
    pub cluster_label: Option<&'a str>,
}

impl Variables<'_> {
    /// `text` with `pods` for `$pods`, and the other values as `escape` writes them. It takes one pass, so a value
    /// is never read as a variable.
    pub fn replace(&self, text: &str, pods: Option<&str>, escape: fn(&str) -> String) -> String {
        let mut parts = text.split('$');
        let mut replaced = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let name = leading_name(part);
            let value = match name {
                PODS => pods.map(str::to_owned),
                "step" => Some(self.step.to_string()),
                _ => self.value(name).map(escape),
            };
            match value {
                Some(value) => replaced.extend([&value, &part[name.len()..]]),
                None => replaced.extend(["$", part]),
            }
        }
        replaced
    }

    /// Whether `text` needs the cluster's name, and there is none.
    pub fn lacks_cluster(&self, text: &str) -> bool {
        let needs_it = |name| name == CLUSTER || (name == PODS && self.cluster_label.is_some());
        self.cluster.is_empty() && variables_in(text).any(needs_it)
    }

    fn value(&self, name: &str) -> Option<&str> {
        match name {
            "namespace" => Some(self.namespace),
            "name" => Some(self.name),
            "revision" => Some(self.revision),
            "podRevision" => Some(self.pod_revision),
            "version" => Some(self.version),
            CLUSTER => Some(self.cluster),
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
