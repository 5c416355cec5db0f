//! Frees the Pod templates of cached revisions that nothing can need.

use objects::cached::meta::Meta;
use objects::cached::{CachedRevision, CachedWorkload};
use objects::subject::WorkloadKey;
use resources::statefulset_rollout::{OWNER_ANNOTATION, StatefulsetRollout};

use super::Stores;

impl Stores {
    /// Drops the templates of this revision and its siblings that cannot have to stand in for a rejected one.
    pub(crate) fn drop_idle_templates(&mut self, revision: &Meta) {
        let set = revision.owner.as_ref().and_then(|it| it.workload(&revision.namespace));
        for row in set.filter(|_| self.awake).map(|it| self.idle_templates(&it)).unwrap_or_default()
        {
            self.revisions.shrink(row);
        }
    }

    pub(super) fn drop_all_idle_templates(&mut self) {
        let kept = self.revisions.rows().filter(|it| it.text.is_some());
        for revision in Vec::from_iter(kept.map(|it| it.meta.clone())) {
            self.drop_idle_templates(&revision);
        }
    }

    /// Only a StatefulsetRollout needs templates. One that adopts a set later finds its stable revision among
    /// those that have or may get Pods. A revision that is used again is renumbered, and so arrives again.
    fn idle_templates(&self, set: &WorkloadKey) -> Vec<CachedRevision> {
        let unmanaged = self.workload(set).filter(|it| {
            !it.meta.annotations.contains_key(OWNER_ANNOTATION)
                && self.named_by::<StatefulsetRollout>(set).next().is_none()
        });
        let Some(CachedWorkload { meta, status, .. }) = unmanaged else { return Vec::new() };
        let newest = self.revisions.owned_by(&meta.uid).map(|it| it.revision).max();
        let idle = self.revisions.owned_by(&meta.uid).filter(|it| {
            it.text.is_some()
                && Some(it.revision) != newest
                && ![&status.current_revision, &status.update_revision].contains(&&it.meta.name)
                && !self.pods.owned_by(&meta.uid).any(|pod| pod.pod.revision == it.meta.name)
        });
        idle.map(|it| CachedRevision { text: None, ..it.clone() }).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;
    use crate::cache::Caches;
    use crate::watch::WatchUpdate;
    use objects::kind::Kind;

    #[test]
    fn an_unmanaged_set_keeps_only_the_templates_in_use() {
        for (annotations, expect) in
            [(json!({}), &[2, 4][..]), (json!({OWNER_ANNOTATION: "r"}), &[1, 2, 3, 4])]
        {
            let caches = Caches::new(Box::new(|_, _| {}));
            caches.lock().awake = true;
            let set = json!({
                "metadata": {"name": "db", "uid": "u", "annotations": annotations},
                "spec": {},
                "status": {"currentRevision": "db-2"},
            });
            caches.apply::<CachedWorkload>(
                Kind::StatefulSet,
                WatchUpdate::Applied(from_value(set).unwrap()),
            );
            let owner = json!({
                "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "u", "controller": true,
            });
            for number in 1..=4 {
                let metadata = json!({"name": format!("db-{number}"), "ownerReferences": [owner]});
                let revision =
                    from_value(json!({"metadata": metadata, "revision": number})).unwrap();
                caches.apply::<CachedRevision>((), WatchUpdate::Applied(revision));
            }
            let stores = caches.lock();
            let kept = stores.revisions.rows().filter(|it| it.text.is_some());
            assert_eq!(Vec::from_iter(kept.map(|it| it.revision)), expect);
        }
    }
}
