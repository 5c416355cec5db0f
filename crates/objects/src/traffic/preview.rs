//! The user's own Service in the place of the canary Service. A release only pins it and marks it.

use engine::traffic::CanaryPods;
use serde_json::{Value, json};

use super::{Part, Router, items, service};
use crate::workload::unmark;

/// Annotation with the Rollout that has borrowed the Service.
const PREVIEW_OF: &str = "sluice.dev/preview-of";

pub(super) fn borrower(preview: &Value) -> Option<&str> {
    preview["metadata"]["annotations"][PREVIEW_OF].as_str()
}

impl Router<'_> {
    /// The preview Service, selecting `pods`; `None` if it cannot be borrowed.
    pub(super) fn borrowed_preview(&self, pods: &CanaryPods) -> Option<Value> {
        let preview = self.get(Part::PreviewService).filter(|it| self.unusable(it).is_none())?;
        let revision = match pods {
            CanaryPods::Revision(revision) => Some(revision.as_str()),
            CanaryPods::All => None,
        };
        let mut borrowed = service::pinned(preview, self.label(), revision);
        borrowed["metadata"]["annotations"][PREVIEW_OF] = json!(self.owner.id());
        Some(borrowed)
    }

    /// The preview Service as it is without this release.
    pub(super) fn restored_preview(&self) -> Option<Value> {
        let Some(borrowed) = self.ours(Part::PreviewService) else {
            return self.get(Part::PreviewService).cloned();
        };
        let mut restored = service::pinned(borrowed, self.label(), None);
        unmark(&mut restored, "annotations", PREVIEW_OF);
        Some(restored)
    }

    /// Why the preview Service cannot be borrowed.
    pub(super) fn preview_obstacle(&self) -> Option<(Part, String)> {
        Some((Part::PreviewService, self.unusable(self.get(Part::PreviewService)?)?))
    }

    fn unusable(&self, preview: &Value) -> Option<String> {
        if let Some(other) = borrower(preview).filter(|it| *it != self.owner.id()) {
            return Some(format!(
                "is in a release of Rollout {other}; give each Rollout its own previewService, or remove \
                 the annotation {PREVIEW_OF} if that one is gone"
            ));
        }
        if let Some(why) = service::unusable(preview) {
            return Some(why.to_owned());
        }
        // A route's canary backend is a copy of the stable one, which names its port by number or by name.
        let stable = self.get(Part::Service).filter(|_| self.targets.has_routes())?;
        let has = |port: &Value| {
            let mut own = items(&preview["spec"]["ports"]).iter();
            own.any(|it| it["port"] == port["port"] && it["name"] == port["name"])
        };
        let missing = items(&stable["spec"]["ports"]).iter().find(|it| !has(it))?;
        Some(format!(
            "lacks port {} of Service {}; give both the same ports, with the same names",
            missing["port"], self.targets.service
        ))
    }
}
