//! Makes Services and routes say a routing.
//!
//! RBAC: `get` and `patch` on Services and routes; `create` and `delete` on the kinds that are generated; `list` on
//! those that a provider searches.

use engine::reason::Reason;
use engine::traffic::{Routing, Targets, TrafficProblem};
use http::Method;
use objects::traffic::script::Scripts;
use objects::traffic::{Change, Owner, Part, Read, Reader, Router, Write};
use resources::rollout::traffic::kinds::NetworkKind;
use serde_json::{Value, json};
use tracing::debug;

use crate::act::borrowed;
use crate::act::work::{ActionRun, managed};
use crate::cache::network::forbidden;
use crate::error::Error;
use crate::wire::{self, ApiRequest, Content};

impl ActionRun<'_> {
    /// Reads the objects anew, because the caches keep no `managedFields`, and an earlier entry may share them.
    pub(super) async fn route(
        &mut self,
        owner: Owner<'_>,
        scripts: &Scripts,
        targets: &Targets,
        routing: &Routing,
    ) -> Result<(), Error> {
        let namespace = self.subject.key.namespace.clone();
        let mut reader = Reader::new(&namespace, targets);
        while let Some(Read { path, title }) = reader.wanted() {
            reader.store(self.read(&path, &title).await?);
        }
        let objects = &reader.objects;
        let router = Router { owner, targets, objects, scripts };
        for write in router.writes(routing) {
            // After an interrupted read, an object only seems to be missing.
            if self.report.stopped.is_some() || !self.may() {
                break;
            }
            let Some(kind) = reader.kind(write.part) else { continue };
            self.send(kind, &write, objects.get(&write.part).unwrap_or(&Value::Null)).await?;
        }
        Ok(())
    }

    async fn send(
        &mut self,
        kind: &NetworkKind,
        write: &Write,
        before: &Value,
    ) -> Result<(), Error> {
        let Write { part, name, change } = write;
        let (client, title) = (&self.api_client.client, kind.title());
        let collection = kind.collection(&self.subject.key.namespace);
        let (path, object) = (format!("{collection}/{name}"), format!("{} {name}", kind.kind));
        let options = json!({
            "apiVersion": "v1",
            "kind": "DeleteOptions",
            "preconditions": {"uid": before["metadata"]["uid"]},
        });
        let (verb, method, to, content, body) = match change {
            Change::Create(new) => {
                ("create", Method::POST, managed(&collection), Content::Json, new)
            }
            Change::Patch(patch) => {
                // The API server would drop a field that a script has misspelt, and say nothing.
                let strict =
                    if matches!(part, Part::Scripted(_)) { "&fieldValidation=Strict" } else { "" };
                ("patch", Method::PATCH, managed(&path) + strict, Content::MergePatch, patch)
            }
            Change::Delete => ("delete", Method::DELETE, path.clone(), Content::Json, &options),
        };
        let ask = ApiRequest { verb, object: &object, method, path: to, content, body: Some(body) };
        let written = match wire::request_json(client, &ask).await {
            Err(Error::Gone { .. }) if *change == Change::Delete => return Ok(()),
            other => other?,
        };
        self.note(title, &written);
        if part.is_borrowed() {
            match borrowed::give_back(client, &object, &path, before, written).await {
                Ok(returned) => self.note(title, &returned),
                Err(error) => debug!(%error, "the next reconcile gives the fields back"),
            }
        }
        Ok(())
    }
}

/// What a user must fix after `Action::Route` has failed with this error; `None` if trying again may do.
pub fn routing_problem(error: &Error) -> Option<TrafficProblem> {
    let Error::Refused { verb, object, code, message } = error else { return None };
    // A quota or an admission policy answers 403 too.
    Some(match denied_resource(message).filter(|_| *code == 403) {
        Some((group, plural)) => forbidden(&format!("{verb} {object}"), group, plural),
        None => TrafficProblem { reason: Reason::CannotRoute, message: error.to_string() },
    })
}

/// The API group and plural in a refusal by RBAC: `cannot patch resource "PLURAL" in API group "GROUP"`.
fn denied_resource(message: &str) -> Option<(&str, &str)> {
    let (_, rest) = message.split_once(" cannot ")?.1.split_once(" resource \"")?;
    let (plural, rest) = rest.split_once("\" in API group \"")?;
    Some((rest.split_once('"')?.0, plural))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refusal_by_rbac_names_a_chart_value() {
        let problem = |message: &str| {
            let (object, message) = ("DestinationRule web".to_owned(), message.to_owned());
            routing_problem(&Error::Refused { verb: "create", object, code: 403, message }).unwrap()
        };
        let denied = r#"User "a" cannot create resource "destinationrules" in API group "networking.istio.io""#;
        assert!(problem(denied).message.contains("trafficRouting.istio=true"));
        assert_eq!(problem("exceeded quota: objects").reason, Reason::CannotRoute);
    }
}
