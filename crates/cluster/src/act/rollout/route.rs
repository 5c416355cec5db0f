//! Makes a Rollout's Services and routes say a routing.
//!
//! RBAC: `get` and `patch` on `services`, `ingresses` and `httproutes`; `create` and `delete` on the first two.

use engine::reason::Reason;
use engine::traffic::{Routing, Targets, TrafficProblem};
use http::Method;
use objects::traffic::{Change, Objects, Part, Router, Write};
use serde_json::{Value, json};
use tracing::debug;

use super::Writer;
use crate::act::borrowed;
use crate::act::work::managed;
use crate::error::Error;
use crate::observe::rollout::network::forbidden;
use crate::wire::{self, ApiRequest, Content};

impl Writer<'_> {
    /// Reads the objects anew, because the caches keep no `managedFields`.
    pub(super) async fn route(
        &mut self,
        targets: &Targets,
        routing: &Routing,
    ) -> Result<(), Error> {
        let observed = self.observed;
        let mut objects = Objects::new();
        for (part, name) in Part::all(targets) {
            let path = format!("{}/{name}", part.collection(&observed.key.namespace));
            let read = self.read(&path, &format!("{} {name}", part.kind())).await?;
            objects.extend(read.map(|object| (part, object)));
        }
        let router = Router { rollout: &observed.rollout, targets, objects: &objects };
        for write in router.writes(routing) {
            // After an interrupted read, an object only seems to be missing.
            if self.work.report.stopped.is_some() || !self.work.may() {
                break;
            }
            self.send(&write, objects.get(&write.part).unwrap_or(&Value::Null)).await?;
        }
        Ok(())
    }

    async fn send(&mut self, write: &Write, before: &Value) -> Result<(), Error> {
        let Write { part, name, change } = write;
        let (client, title) = (&self.work.api_client.client, part.source().title);
        let collection = part.collection(&self.observed.key.namespace);
        let (path, object) = (format!("{collection}/{name}"), format!("{} {name}", part.kind()));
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
                ("patch", Method::PATCH, managed(&path), Content::MergePatch, patch)
            }
            Change::Delete => ("delete", Method::DELETE, path.clone(), Content::Json, &options),
        };
        let ask = ApiRequest { verb, object: &object, method, path: to, content, body: Some(body) };
        let written = match wire::request_json(client, &ask).await {
            Err(Error::Gone { .. }) if *change == Change::Delete => return Ok(()),
            other => other?,
        };
        self.work.note(title, &written);
        if part.is_borrowed() {
            match borrowed::give_back(client, &object, &path, before, written).await {
                Ok(returned) => self.work.note(title, &returned),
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
    Some(match *code == 403 && message.contains(&format!("cannot {verb} resource")) {
        true => forbidden(&format!("{verb} {object}")),
        false => TrafficProblem { reason: Reason::CannotRoute, message: error.to_string() },
    })
}
