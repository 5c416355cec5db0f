//! One file, and its objects.

use resources::{ParseError, locate};
use serde_json::Value;

use crate::manifest::{Manifest, Origin};

/// A file with Kubernetes objects, or a `bedrock.yaml`.
#[derive(Clone, Debug)]
pub struct ManifestFile {
    pub name: String,
    pub text: String,
    /// Why it cannot be parsed.
    pub error: Option<ParseError>,
    /// How many services it has, if it is a `bedrock.yaml`.
    pub(crate) services: Option<usize>,
    pub(crate) manifests: Vec<Manifest>,
}

impl ManifestFile {
    pub(crate) fn parse(name: String, text: String) -> Self {
        let (documents, error) = match resources::parse(&text) {
            Ok(documents) => (documents, None),
            Err(error) => (Vec::new(), Some(error)),
        };
        let services = services(&name, &documents);
        let manifests =
            if services.is_none() { located(&name, &text, documents) } else { Vec::new() };
        Self { name, text, error, services, manifests }
    }

    pub fn is_bedrock(&self) -> bool {
        self.services.is_some()
    }
}

/// Tells a `bedrock.yaml` by its keys, since standard input has no name, and by its name if they are misspelt.
fn services(name: &str, documents: &[Value]) -> Option<usize> {
    let has = |key| documents.iter().any(|document| document.get(key).is_some());
    let counts = documents.iter().filter_map(|it| Some(it["services"].as_object()?.len()));
    (!has("apiVersion") && (has("services") || name.ends_with("bedrock.yaml")))
        .then(|| counts.sum())
}

fn located(name: &str, text: &str, objects: Vec<Value>) -> Vec<Manifest> {
    let mut fields = resources::parse::parts(text).into_iter().flat_map(|part| {
        let start = part.in_file((1, 1));
        locate::objects(part.text).into_iter().map(move |it| (start, it))
    });
    let manifest =
        |object| Manifest::at(Origin { file: name.to_owned(), fields: fields.next() }, object);
    objects.into_iter().map(manifest).collect()
}
