//! The volume claims of a CloneSet: one for each template and Pod, tied to the Pod by its instance id.

use super::{INSTANCE, KIND, Reconcile};
use crate::behaviour::statefulset::replica;
use crate::behaviour::{View, WriteRequest, own};
use crate::json::{Value, json};
use crate::object::{self, CLAIMS, Key, Object};

/// The set's claims that are not being deleted.
pub(super) fn owned(view: &dyn View, set: &Value) -> Vec<Object> {
    let claims = view.controlled_by(&CLAIMS, object::uid(set));
    claims.filter(|claim| !object::is_terminating(claim)).cloned().collect()
}

impl Reconcile<'_> {
    /// Creates the claims that a new Pod lacks, and adds their volumes to it.
    pub(super) fn create_claims(&mut self, pod: &mut Value, id: &str) {
        let name = object::name(pod);
        for mut claim in replica::claims(self.set, name) {
            if self.claims.iter().all(|known| object::name(known) != object::name(&claim)) {
                claim["metadata"]["labels"][INSTANCE] = id.into();
                claim["metadata"]["ownerReferences"] = json!([own::reference(self.set, KIND)]);
                self.writes.push(WriteRequest::Create { collection: CLAIMS, object: claim });
            }
        }
        if let Some(volumes) = replica::volumes(self.set, name, &pod["spec"]["volumes"]) {
            pod["spec"]["volumes"] = volumes;
        }
    }

    /// Deletes the claims of a Pod that the controller itself deletes.
    pub(super) fn delete_claims(&mut self, pod: &Value) {
        let id = object::label(pod, INSTANCE);
        let claims = self.claims.iter().filter(|claim| object::label(claim, INSTANCE) == id);
        self.writes.extend(claims.map(|claim| WriteRequest::delete(Key::of(CLAIMS, claim), claim)));
    }
}
