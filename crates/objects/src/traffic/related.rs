//! Finds the objects that a provider needs and the spec does not name.
//!
//! They are searched, not followed by reference, so one that has lost its last reference is still restored. The
//! search never leaves the namespace: a Rollout's author may have no rights elsewhere.

use engine::traffic::Targets;
use resources::rollout::traffic::kinds::NetworkKind;
use serde_json::Value;

use super::{Objects, Part, Router, providers, text};

/// The search through one kind.
pub struct Listing<'a> {
    /// What is listed.
    pub kind: &'static NetworkKind,
    targets: &'a Targets,
}

impl<'a> Listing<'a> {
    /// Those that the providers of these targets ask for.
    pub fn all(targets: &'a Targets) -> impl Iterator<Item = Self> {
        let kinds = providers::of(targets).flat_map(|it| it.listed());
        kinds.map(move |&kind| Self { kind, targets })
    }

    /// Whether the object with this JSON names one of the Services. It spares parsing all others, and a reconcile
    /// for each of their changes.
    pub fn concerns(&self, json: &str) -> bool {
        json.contains(&self.targets.service)
            || self.targets.canary_service().is_some_and(|name| json.contains(&name))
    }

    /// Adds an object that [concerns](Self::concerns) the targets, unless they name it.
    pub fn add(&self, object: Value, objects: &mut Objects) {
        let (&Self { kind, targets }, name) = (self, text(&object["metadata"]["name"]));
        let is_it = |part: Part| {
            part.kind_name(targets) == kind.name() && part.name(targets).as_deref() == Some(name)
        };
        if Part::references(targets).any(is_it) {
            return;
        }
        let number = name.rsplit_once('.').and_then(|(_, it)| it.parse().ok()).unwrap_or(0);
        let part = Some(Part::Generated(kind, number)).filter(|it| is_it(*it));
        objects.insert(part.unwrap_or(Part::Related(kind, objects.len())), object);
    }
}

impl Router<'_> {
    /// The objects of a kind, whether the spec names them or not.
    pub(super) fn of_kind(&self, kind: &NetworkKind) -> impl Iterator<Item = (Part, &Value)> {
        let all = self.objects.iter().map(|(part, object)| (*part, object));
        all.filter(move |(part, _)| part.kind_name(self.targets) == kind.name())
    }

    /// The name of an object, from the spec or else from itself.
    pub fn name(&self, part: Part) -> Option<String> {
        let own = || Some(self.get(part)?["metadata"]["name"].as_str()?.to_owned());
        part.name(self.targets).or_else(own)
    }

    /// Its kind and name.
    pub fn title(&self, part: Part) -> String {
        format!("{} {}", part.kind(self.targets), self.name(part).unwrap_or_default())
    }
}
