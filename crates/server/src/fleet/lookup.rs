//! Asks about namespaces what a first launch needs to know once, and so no watch keeps.

use futures::future::{join, join_all};
use release::decide::namespace::{Answers, Questions};
use release::live::{LiveMetadata, ObjectKind};
use tokio::time::timeout;
use verbs::VerbError;
use verbs::read::require_namespace;

use super::{Fleet, PATIENCE, collection};

impl Fleet {
    pub(crate) async fn answer(&self, questions: Questions, workload: &str) -> Answers {
        let missing = questions.exist.into_iter().map(|key| async move {
            let session = self.session(&key.0, &key.1)?;
            timeout(PATIENCE, require_namespace(&session)).await.ok()?.is_err().then_some(key)
        });
        let found = questions.search.into_iter().map(|key| async move {
            let found = timeout(PATIENCE, self.search(&key.0, &key.1, workload)).await;
            let late = || format!("no answer within {} s", PATIENCE.as_secs());
            (key, found.unwrap_or_else(|_| Err(late())))
        });
        let (missing, found) = join(join_all(missing), join_all(found)).await;
        Answers {
            missing: missing.into_iter().flatten().collect(),
            found: found.into_iter().collect(),
            ..Answers::default()
        }
    }

    /// The objects of this name that a launch would have written the Pod template to.
    async fn search(
        &self,
        cluster: &str,
        namespace: &str,
        name: &str,
    ) -> Result<Vec<LiveMetadata>, String> {
        let session = self.session(cluster, namespace).ok_or("it is no longer configured")?;
        let mut objects = Vec::new();
        for kind in [ObjectKind::StatefulsetRollout, ObjectKind::Deployment] {
            let path = format!("{}/{name}", collection(kind, namespace));
            match session.find(&path, &format!("{kind} {namespace}/{name}")).await {
                Ok(found) => objects.extend(found.as_ref().map(LiveMetadata::read)),
                // A namespace that may not be read stops only the services in it.
                Err(VerbError::Forbidden(_) | VerbError::NotServed(_)) => {}
                Err(error) => return Err(error.to_string()),
            }
        }
        Ok(objects)
    }
}
