//! Collects a Rollout's [`Objects`] from a cluster or from files. The caller makes the requests, so the operator,
//! `abort` and a rehearsal read the same, each with its own client and errors.

use std::collections::{BTreeMap, VecDeque};

use engine::traffic::Targets;
use resources::rollout::traffic::kinds::{KindName, NetworkKind, Unserved};
use serde_json::Value;

use super::{Listing, Objects, Part, items, text};

/// A GET request.
pub struct Read {
    /// The API path.
    pub path: String,
    /// What it reads, for errors.
    pub title: String,
}

/// Says what to read next, and keeps the answers.
pub struct Reader<'a> {
    /// What has been found.
    pub objects: Objects,
    /// Why one of them can never be found.
    pub refusal: Option<String>,
    namespace: &'a str,
    targets: &'a Targets,
    discovered: BTreeMap<Part, &'static NetworkKind>,
    steps: VecDeque<Step<'a>>,
}

enum Step<'a> {
    Discover(Part, String),
    Get(&'static NetworkKind, Part, String),
    List(Listing<'a>),
}

impl<'a> Reader<'a> {
    /// The targets may come from a status, which nothing has validated, so a refused kind is left out here too.
    pub fn new(namespace: &'a str, targets: &'a Targets) -> Self {
        let named = Part::all(targets).filter_map(|(part, name)| {
            let kind = part.kind_name(targets);
            match kind.known() {
                _ if matches!(part, Part::Scripted(_)) && kind.refusal().is_some() => None,
                Some(kind) => Some(Step::Get(kind, part, name)),
                None => Some(Step::Discover(part, name)),
            }
        });
        let steps = named.chain(Listing::all(targets).map(Step::List)).collect();
        Self {
            objects: Objects::new(),
            refusal: None,
            namespace,
            targets,
            discovered: BTreeMap::new(),
            steps,
        }
    }

    /// The next request; `None` when all is read.
    pub fn wanted(&self) -> Option<Read> {
        let (path, title) = match self.steps.front()? {
            Step::Discover(part, _) => {
                let kind = part.kind_name(self.targets);
                (kind.prefix(), format!("the kinds of {}", kind.api_version))
            }
            Step::Get(kind, _, name) => (
                format!("{}/{name}", kind.collection(self.namespace)),
                format!("{} {name}", kind.kind),
            ),
            Step::List(Listing { kind, .. }) => {
                (kind.collection(self.namespace), kind.title().to_owned())
            }
        };
        Some(Read { path, title })
    }

    /// Takes the answer to that request; `None` for a 404.
    pub fn store(&mut self, answer: Option<Value>) {
        let (Some(step), Some(answer)) = (self.steps.pop_front(), answer) else { return };
        match step {
            Step::Discover(part, name) => {
                let named = part.kind_name(self.targets);
                match named.discover(&answer) {
                    Ok(kind) => {
                        self.discovered.insert(part, kind);
                        self.steps.push_front(Step::Get(kind, part, name));
                    }
                    Err(Unserved::Missing) => {}
                    Err(why) => {
                        self.refusal = Some(why.message(named, &format!("{} {name}", named.kind)));
                    }
                }
            }
            Step::Get(_, part, _) => drop(self.objects.insert(part, answer)),
            Step::List(listing) => {
                for object in items(&answer["items"]) {
                    offer(&listing, object, &mut self.objects);
                }
            }
        }
    }

    /// Where an object is written; `None` if the cluster does not have its kind.
    pub fn kind(&self, part: Part) -> Option<&'static NetworkKind> {
        part.kind_name(self.targets).known().or(self.discovered.get(&part).copied())
    }
}

/// The objects of these targets among the manifests of their namespace. Of two with one name, the last counts.
pub fn select(targets: &Targets, manifests: &[&Value]) -> Objects {
    let of_kind = |kind: KindName<'_>| -> BTreeMap<&str, &Value> {
        let all = manifests.iter().filter(|it| kind.is(text(&it["apiVersion"]), text(&it["kind"])));
        all.map(|&it| (text(&it["metadata"]["name"]), it)).collect()
    };
    let find = |(part, name): (Part, String)| {
        Some((part, of_kind(part.kind_name(targets)).remove(name.as_str())?.clone()))
    };
    let mut objects = Part::all(targets).filter_map(find).collect();
    for listing in Listing::all(targets) {
        for object in of_kind(listing.kind.name()).into_values() {
            offer(&listing, object, &mut objects);
        }
    }
    objects
}

fn offer(listing: &Listing<'_>, object: &Value, objects: &mut Objects) {
    if listing.concerns(&object.to_string()) {
        listing.add(object.clone(), objects);
    }
}
