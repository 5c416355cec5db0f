//! A launched service stays in its namespace. In another it would start again beside itself, with
//! empty volumes.

use super::Planner;
use crate::Refusal;
use crate::decide::reasons::NAMESPACE_REMEDY;
use crate::live::{ClusterCache, LiveMetadata, NamespaceCache};
use crate::record::{ReleaseRecord, TargetRecord};

impl<'a> Planner<'a> {
    /// The last launch in the cluster, if it was in this namespace. Refuses a namespace that the
    /// service can't go to.
    pub(super) fn previous(
        &self,
        cluster: &str,
        entry: &ClusterCache,
        cache: &NamespaceCache,
    ) -> Result<Option<(&'a ReleaseRecord, &'a TargetRecord)>, Refusal> {
        let last = (self.input.latest.iter())
            .find_map(|release| Some((release, release.target(cluster).filter(|it| it.latest)?)));
        self.check_stays(cluster, entry, last.map(|(_, it)| it))?;
        let previous = last.filter(|(_, it)| it.setup.namespace == cache.namespace);
        self.check_usable(cluster, entry, cache, previous.map(|(_, it)| it))?;
        Ok(previous)
    }

    /// `previous` is the last launch in the cluster, in whichever namespace.
    fn check_stays(
        &self,
        cluster: &str,
        entry: &ClusterCache,
        previous: Option<&TargetRecord>,
    ) -> Result<(), Refusal> {
        let wanted = self.destination.site(cluster).namespace_in(entry);
        let Some(claim) = self.input.ownership.claim(cluster) else {
            return self.check_not_elsewhere(cluster, entry, wanted);
        };
        let claimed = claim.namespace.as_ref().unwrap_or(&entry.own.namespace);
        // They differ if the settings have given the cluster another namespace since.
        let launched = previous.map_or(claimed, |it| &it.setup.namespace);
        if claim.retired || wanted == claimed || wanted == launched {
            return Ok(());
        }
        let way = format!("have an administrator retire {} in {}", claim.service, claim.stage);
        Err(self.moved(cluster, entry, launched, &way))
    }

    /// The database may be newer than the workload.
    fn check_not_elsewhere(
        &self,
        cluster: &str,
        entry: &ClusterCache,
        wanted: &str,
    ) -> Result<(), Refusal> {
        let is_ours = |object: &LiveMetadata| object.is_launched_by(&self.release.service);
        for namespace in self.destination.elsewhere(cluster) {
            let key = (cluster.to_owned(), namespace.to_owned());
            let is_there = match self.input.answers.found.get(&key) {
                Some(Ok(objects)) => objects.iter().any(is_ours),
                Some(Err(error)) => {
                    let detail = format!(
                        "{} is new in the namespace {wanted}, and {cluster} has not said whether \
                         it runs in {namespace} already: {error}.",
                        self.name
                    );
                    return Err(Refusal::invalid("/clusters", detail)
                        .with_remedy(format!("Try again, or launch without {cluster}.")));
                }
                None => entry
                    .namespace(namespace)
                    .is_some_and(|cache| cache.holders(&self.name).into_iter().any(is_ours)),
            };
            if is_there {
                return Err(self.moved(cluster, entry, namespace, "delete its objects there"));
            }
        }
        Ok(())
    }

    fn moved(&self, cluster: &str, entry: &ClusterCache, launched: &str, way: &str) -> Refusal {
        let wanted = self.destination.site(cluster).namespace_in(entry);
        let detail = format!(
            "{} was launched in the namespace {launched} of {cluster}, and can't move to {wanted}.",
            self.name
        );
        let undo = match launched == entry.own.namespace {
            true => "Leave namespace out".to_owned(),
            false => format!("Keep namespace: {launched}"),
        };
        Refusal::invalid("/bedrock", detail).with_remedy(format!(
            "{undo}. To start again in {wanted}, without its volumes, first {way}."
        ))
    }

    /// A launch binds the service to its namespace, so the first one there has to see it. A cluster
    /// that doesn't answer at all holds up no launch.
    fn check_usable(
        &self,
        cluster: &str,
        entry: &ClusterCache,
        cache: &NamespaceCache,
        previous: Option<&TargetRecord>,
    ) -> Result<(), Refusal> {
        let namespace = &cache.namespace;
        let without = format!("or launch without {cluster}.");
        let (detail, remedy) = if self
            .input
            .answers
            .missing
            .contains(&(cluster.to_owned(), namespace.clone()))
        {
            (format!("{cluster} has no namespace {namespace}."), format!("Create it, {without}"))
        } else if cache.answers() || previous.is_some() || !entry.own.answers() {
            return Ok(());
        } else if let Some(error) = entry.fault_of(cache) {
            (
                format!("The server can't read the namespace {namespace} in {cluster}: {error}."),
                format!("{NAMESPACE_REMEDY}, {without}"),
            )
        } else {
            (
                format!("The server is still reading the namespace {namespace} in {cluster}."),
                format!("Try again, {without}"),
            )
        };
        Err(Refusal::invalid("/clusters", detail).with_remedy(remedy))
    }
}
