//! The path to a field of a Pod template. It names the entries of a list by their keys, so it is the
//! same in the template and in each layer of the file.

use std::fmt;

use serde_json::Value;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Step {
    Key(String),
    /// The entry of a list that has this value under this key.
    Entry(&'static str, Value),
}

/// A field of a Pod template, which need not be set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Field<'a> {
    pub(super) steps: Vec<Step>,
    pub(super) value: &'a Value,
}

impl<'a> Field<'a> {
    pub(super) fn root(template: &'a Value) -> Self {
        Self { steps: Vec::new(), value: template }
    }

    fn then(&self, step: Step, value: &'a Value) -> Self {
        Self { steps: self.steps.iter().cloned().chain([step]).collect(), value }
    }

    pub(super) fn key(&self, key: &str) -> Self {
        self.then(Step::Key(key.to_owned()), &self.value[key])
    }

    /// Follows keys that are joined by dots.
    pub(super) fn at(&self, path: &str) -> Self {
        path.split('.').fold(self.clone(), |field, key| field.key(key))
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.value.as_object().into_iter().flatten().map(|(key, _)| key.as_str())
    }

    /// The entries of a list, which `key` tells apart.
    pub(super) fn entries(&self, key: &'static str) -> Vec<Self> {
        let entry = |item: &'a Value| self.then(Step::Entry(key, item[key].clone()), item);
        items(self.value).iter().map(entry).collect()
    }

    /// The containers of all kinds, for a template.
    pub(super) fn containers(&self) -> Vec<Self> {
        let lists = ["spec.initContainers", "spec.containers", "spec.ephemeralContainers"];
        lists.iter().flat_map(|list| self.at(list).entries("name")).collect()
    }

    pub(super) fn text(&self) -> &'a str {
        self.value.as_str().unwrap_or_default()
    }

    pub(super) fn is_set(&self) -> bool {
        !self.value.is_null()
    }

    pub(super) fn is_within(&self, other: &Self) -> bool {
        self.steps.starts_with(&other.steps)
    }

    /// The same field of another template.
    pub(super) fn of<'b>(&self, template: &'b Value) -> &'b Value {
        let follow = |value, step: &Step| step.follow(value).map(|(_, value)| value);
        self.steps.iter().try_fold(template, follow).unwrap_or(&Value::Null)
    }
}

impl Step {
    /// What it leads to, and how a path in a file spells it.
    pub(super) fn follow<'a>(&self, from: &'a Value) -> Option<(String, &'a Value)> {
        match self {
            Self::Key(key) => Some((format!(".{key}"), &from[key])),
            Self::Entry(key, value) => {
                let (index, item) =
                    items(from).iter().enumerate().find(|it| it.1[key] == *value)?;
                Some((format!("[{index}]"), item))
            }
        }
    }
}

/// As in `securityContext.privileged of the container "web"`.
impl fmt::Display for Field<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (owner, steps) = match self.steps.as_slice() {
            [_, Step::Key(list), Step::Key(name)] if list == "annotations" => {
                return write!(f, "the annotation {name}");
            }
            [_, Step::Key(list), Step::Entry(_, name), rest @ ..] => {
                let noun = match list.as_str() {
                    "volumes" => "volume",
                    "initContainers" => "init container",
                    _ => "container",
                };
                (format!("the {noun} {name}"), rest)
            }
            steps => ("the Pod".to_owned(), steps.get(1..).unwrap_or_default()),
        };
        for (index, step) in steps.iter().enumerate() {
            match step {
                Step::Key(key) if index == 0 => f.write_str(key)?,
                Step::Key(key) => write!(f, ".{key}")?,
                Step::Entry(_, value) => write!(f, "[{value}]")?,
            }
        }
        write!(f, "{}{owner}", if steps.is_empty() { "" } else { " of " })
    }
}

pub(super) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
